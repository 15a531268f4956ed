// The health of one gateway, as a table of transitions without I/O. monitor.ts finds the events.
//
//   healthy       nothing shows that it is worse than another gateway
//   unresponsive  it is silent while another responds, and may only be stalled
//   failing       it refuses or fails probes while another does better; its requests may still finish
//   dead          it has been silent or gone for `deadAfter`, or it is silent and the agents have lost its host
//
// Applications see a gateway as down if it is failing or dead, or unresponsive after a failed probe: see `Member.isDown`.
import type { Health } from '../types.js'
import { GRADE, hasResponse, observe, type Evidence, type GatewayEvent } from './evidence.js'

/** What the decisions need besides the gateway's own evidence. */
export interface Facts {
  now: number
  /** The option of that name. */
  deadAfter: number
  /** The browser reports that it has no network. */
  isOffline: boolean
  /** The highest grade among the latest probes of the other gateways; 0 if there are none. */
  bestOtherGrade: number
  /** The pool, of whatever age, lacks the gateway or shows its host as lost. */
  isAbsent: boolean
  /** A current pool shows its host as lost, and the options trust that. */
  isLossCertain: boolean
}

interface Transition {
  from: readonly Health[]
  on: GatewayEvent['type']
  /** Gets the evidence that includes the event. */
  when?: (evidence: Evidence, facts: Facts) => boolean
  to: Health
}

const ANY: readonly Health[] = ['healthy', 'unresponsive', 'failing', 'dead']
export const SILENT: readonly Health[] = ['unresponsive', 'dead']
export const FAILED: readonly Health[] = ['failing', 'dead']

/** The first row that matches fires. A failed probe alone never ends `healthy`: the `found-` events need another gateway as a control. */
const TRANSITIONS: readonly Transition[] = [
  { from: ANY, on: 'found-silent', when: isLossCertain, to: 'dead' },
  { from: ANY, on: 'found-silent', when: hasSilenceLasted, to: 'dead' },
  { from: ANY, on: 'found-silent', to: 'unresponsive' },
  { from: ['unresponsive'], on: 'pool-changed', when: isLossCertain, to: 'dead' },

  { from: ANY, on: 'found-rejecting', when: isLongGone, to: 'dead' },
  { from: ANY, on: 'found-rejecting', to: 'failing' },

  { from: ANY, on: 'probed', when: isAsGoodAsAny, to: 'healthy' },
  { from: SILENT, on: 'probed', when: hasResponse, to: 'failing' },
  { from: SILENT, on: 'heard', to: 'healthy' },
  { from: ANY, on: 'reset', to: 'healthy' },
]

function isLossCertain(_: Evidence, facts: Facts): boolean {
  return facts.isLossCertain
}

function hasSilenceLasted({ silentSince }: Evidence, { now, deadAfter }: Facts): boolean {
  return now - silentSince >= deadAfter
}

/** A gateway that shuts down refuses connections too, so its requests get time to finish. */
function isLongGone({ outcome, outcomeSince, heardAt }: Evidence, { now, deadAfter, isAbsent }: Facts): boolean {
  return outcome === 'refused' && isAbsent && now - Math.max(heardAt, outcomeSince) >= deadAfter
}

function isAsGoodAsAny({ outcome }: Evidence, { bestOtherGrade }: Facts): boolean {
  return !!outcome && GRADE[outcome] > 0 && GRADE[outcome] >= bestOtherGrade
}

/** The events that the rest of the client must hear of even if no row matches. */
const PUBLISHED: readonly GatewayEvent['type'][] = ['probed', 'suspected', 'suspicion-checked']

export interface Step {
  /** It has `health` whenever a row has fired, even one that leads to the same state. */
  changes: Partial<Evidence>
  /** The rest of the client must look at the gateway again. */
  publishes: boolean
}

/** What follows from an event. */
export function step(before: Evidence, event: GatewayEvent, facts: Facts): Step {
  const changes = observe(before, event, facts.now)
  const row = TRANSITIONS.find(({ from, on, when }) =>
    on === event.type && from.includes(before.health) && (!when || when({ ...before, ...changes }, facts)))
  if (!row) return { changes, publishes: PUBLISHED.includes(event.type) }
  // No gateway is blamed while the browser is offline.
  if (facts.isOffline && row.to !== 'healthy') return { changes, publishes: false }
  return { changes: { ...changes, ...enter(row.to, before.health, facts.now) }, publishes: true }
}

function enter(health: Health, from: Health, now: number): Partial<Evidence> {
  return {
    health,
    ...(health === 'healthy' && FAILED.includes(from) && { recoveredAt: now }),
    ...(!SILENT.includes(health) && { silentSince: Infinity }),
  }
}
