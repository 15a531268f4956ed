// Lets a page's requests return to a gateway as soon as a probe has passed there after its timeout. Without that, the gateway would
// run empty while the others overflow. client/src/README.md#readmission has the rule.
import type { Core } from '../core.js'
import type { LateReply } from '../gateways/evidence.js'
import type { Latency } from '../gateways/latency.js'
import { agentMeasuresQueue, isInService, queueOfMostOthersMs, wholeQueueMs, type Measured } from '../gateways/load.js'
import type { Member } from '../gateways/member.js'
import { sortByRank } from '../order.js'
import type { Explanation } from '../types.js'
import { effectiveWeight, methodName, methodOf } from './methods.js'
import { queueFactor } from './queues.js'
import type { Ranker } from './ranker.js'
import type { Ranking } from './ranking.js'

/** A late reply counts for as long as a timely one, which the next routine probe replaces after about this time. */
const REPLY_TTL_MS = 5000
/** A gateway has a fault of its own if its queue exceeds twice the longest other one by this much. */
const OWN_FAULT_MS = 1000

/** What the rule needs to know of a gateway. */
export type Applicant = Measured & Pick<Member, 'heardAt' | 'pausedUntil' | 'silentSince' | 'suspected'> & { latency: Pick<Latency, 'lateResponseMs'> }

export interface Facts {
  now: number
  /** The option of that name. */
  deadAfter: number
  /** All gateways, including the one in question. */
  gateways: readonly Applicant[]
  /** When the page first sent a request there after the latest late reply. */
  usedAt: number | undefined
}

/** Whether the late reply still shows that the gateway works. */
function isReplyValid(gateway: Applicant, { at, ms }: LateReply, { now, deadAfter, usedAt = now }: Facts): boolean {
  const isRequestLate = now - Math.max(usedAt, gateway.heardAt) >= gateway.latency.lateResponseMs
  // A gateway that becomes dead loses its requests, so a new one must get through the queue before then.
  const hasTime = now + ms - gateway.silentSince < deadAfter
  // A BFF that shuts down still works through its queue, but refuses newer probes.
  const isOnlySlow = gateway.outcome === 'timeout' && !gateway.suspected && gateway.pausedUntil <= now
  return now - at < REPLY_TTL_MS && !isRequestLate && hasTime && isOnlySlow
}

/** @returns the queue that the gateway's late reply has measured, or undefined if that reply does not readmit it. */
export function readmittedQueueMs(gateway: Applicant, facts: Facts): number | undefined {
  const { gateways } = facts
  if (!gateway.lateReply || !isInService(gateway) || !isReplyValid(gateway, gateway.lateReply, facts)) return undefined
  const othersMs = queueOfMostOthersMs(gateway, gateways)
  if (othersMs === undefined || !agentMeasuresQueue(gateway, gateways)) return undefined
  const queueMs = wholeQueueMs(gateway, gateways)
  return queueMs < 2 * othersMs + OWN_FAULT_MS ? queueMs : undefined
}

/**
 * Chooses the gateway for the first attempt of a request outside a session. It changes neither the ranking nor any gateway, so
 * sessions, live connections, retries, copies and probes are routed as without it.
 *
 * A page can therefore be at a gateway that it would otherwise still avoid, at the moment when that gateway fails. Its requests also
 * use up the budget for probes at other moments, so just after an overload, it notices some faults later and others sooner.
 */
export class Readmission {
  readonly #core: Core
  readonly #ranker: Ranker
  readonly #usedAt = new WeakMap<LateReply, number>()

  constructor(core: Core, ranker: Ranker) {
    this.#core = core
    this.#ranker = ranker
  }

  /** The readmitted gateway that the page prefers to the ranking's choice, if there is one. */
  get choice(): Member | undefined {
    const weights = this.#readmitted()
    if (!weights.size) return undefined
    const { current } = this.#ranking
    if (current && this.#isCurrentUsable) weights.set(current, this.#ranking.weightOf(current))
    const [best] = sortByRank([...weights], ([member, weight]) => [this.#ranking.scoreOf(member, weight)])
    return best?.[0] === current ? undefined : best?.[0]
  }

  /** Like `choice`, for an attempt with a time limit. It leaves a usable gateway only if the queue takes less than half of that time. */
  choiceWithin(limitMs: number): Member | undefined {
    const { choice } = this
    return choice?.lateReply && choice.lateReply.ms < (this.#isCurrentUsable ? limitMs / 2 : limitMs) ? choice : undefined
  }

  /** The first attempt of a request leaves for this gateway. */
  noteRequest({ lateReply }: Member): void {
    if (lateReply && !this.#usedAt.has(lateReply)) this.#usedAt.set(lateReply, this.#core.env.now())
  }

  /** The ranking's explanation, with the shares of the readmitted gateways. */
  explain(): Explanation[] {
    const explanations = this.#ranking.explain()
    const readmitted = this.#readmitted()
    if (!readmitted.size) return explanations
    const rivals = this.#ranking.usable().filter(({ url }) => explanations.some((one) => one.url === url && one.eligible))
    const weights = [...readmitted, ...rivals.map((member) => [member, this.#ranking.weightOf(member)] as const)]
    const total = weights.reduce((sum, [, weight]) => sum + weight, 0)
    return explanations.map((explanation) => {
      const [member, weight = 0] = weights.find(([{ url }]) => url === explanation.url) ?? []
      const shared = { ...explanation, eligible: !!member, share: weight / total }
      if (!member || !readmitted.has(member)) return shared
      const usualWeight = this.#ranking.usualWeightOf(member)
      return { ...shared, effectiveWeight: effectiveWeight(member, usualWeight), latencyFactor: weight / usualWeight }
    })
  }

  get #ranking(): Ranking {
    return this.#ranker.ranking
  }

  /** The readmitted gateways, with their weights. */
  #readmitted(): Map<Member, number> {
    const { env, options: { deadAfter }, registry: { list } } = this.#core
    const weights = new Map<Member, number>()
    if (!list.some(({ lateReply }) => lateReply) || !this.#isPageFree) return weights
    // A queue on the user's own link makes every probe late, and no gateway is better than another then.
    if (!this.#ranking.wasTimeoutConfirmed) return weights
    for (const member of list) {
      const usedAt = member.lateReply && this.#usedAt.get(member.lateReply)
      const queueMs = readmittedQueueMs(member, { now: env.now(), deadAfter, gateways: list, usedAt })
      if (queueMs === undefined || this.#ranking.hasFailedRequests(member)) continue
      // The usual weight of a drained gateway is 0.
      const weight = (this.#ranking.usualWeightOf(member) * queueFactor(queueMs)) / member.latency.slowness
      if (weight > 0) weights.set(member, weight)
    }
    return weights
  }

  get #isCurrentUsable(): boolean {
    const ranking = this.#ranking
    return !!ranking.current && ranking.usable().includes(ranking.current)
  }

  /** Whether nothing but the gateways' load decides where this page's requests go. */
  get #isPageFree(): boolean {
    const { options: { sharedSessions, stayOn, prefer = {}, trustsHostLoss }, trust } = this.#core
    const staysWithOne = !methodOf(this.#core) && methodName(this.#core) !== 'host-dependent'
    // With the option `deadAfter`, or without agents, a write cannot outwait a gateway that becomes dead. `StallWait` lets it do so otherwise.
    const mayWritesWait = trustsHostLoss && trust.mayAskAboutStall
    if (!sharedSessions || !staysWithOne || stayOn || Object.keys(prefer).length || !mayWritesWait || !trust.countsAsEvidence) return false
    const { current } = this.#ranking
    // The page's own origin needs no preflight, so it comes first for as long as it is usable and not slow.
    const isAtOrigin = !!current?.sameOrigin && current.latency.slowness === 1 && this.#isCurrentUsable
    return !isAtOrigin && !current?.isSpare
  }
}
