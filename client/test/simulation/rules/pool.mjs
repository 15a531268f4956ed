// The promises about drains and pools: docs/deploys.md, docs/pool.md, and "Live connections" in docs/client.md.
import { SPREAD_MS } from '../cluster.mjs'
import { AGENT_FAULTS, GATEWAY_FAULTS, LIVE_FAULTS, NETWORK_FAULTS, PATH_FAULTS, RECOVERY_MS } from '../history.mjs'
import { CALM_MS } from '../world.mjs'
import { isWarmStart } from './start.mjs'

/** `drain --wait` gives clients 1.25 × refresh_ms + 2 s, once all agents have the pool. */
const DRAIN_WAIT_MS = SPREAD_MS + 8250
const LEAVE_MS = 8000
const PUSH_MS = 1000
/** A response that is this late still leaves time to push a drain within a second. */
const SLIGHTLY_LATE_MS = 300
/** An agent that has not responded in this time counts as unreachable. */
const RESPONSE_MS = 2000

const isRunning = (tab, from, to) => tab.from <= from && to < Math.min(tab.to, tab.stoppedAt)
const isVisible = (history, tab, from, to) => isRunning(tab, from, to) && !history.any(['hidden'], from, to, tab)

function entryAt(tab, time, host) {
  return tab.pools.findLast(({ at }) => at <= time)?.pool.gateways.find(({ id }) => id === host)
}

/** The pool may also show a drained gateway as down, or be too old to list it. */
function knowsOfDrain(tab, time, host) {
  return tab.pools.some(({ at }) => at <= time) && !['active', 'suspect'].includes(entryAt(tab, time, host)?.state)
}

/** When `drain --wait` returns. Its time starts over if an agent goes down. */
function waitReturnsAt(history, drain) {
  let time = drain.from + DRAIN_WAIT_MS
  for (const { from } of history.during(AGENT_FAULTS, drain.from - RESPONSE_MS, Infinity)) {
    if (from < time) time = Math.max(time, from + RESPONSE_MS + DRAIN_WAIT_MS)
  }
  return time
}

/** Whether a gateway other than `host` has been in rotation and reachable for long enough that every tab can know. */
function isAnotherUsable(history, host, from, to) {
  return !history.any(NETWORK_FAULTS, from - RECOVERY_MS, to) && history.hosts.some((other) => other !== host
    && !history.any([...GATEWAY_FAULTS, 'refuse-live'], from - RECOVERY_MS, to, other) && !history.any(['drain', 'absent'], from - DRAIN_WAIT_MS, to, other))
}

const drainsOf = (history) => history.during(['drain'], 0, Infinity)

/** A tab that stayed visible, and could reach an agent of the majority, knows of a drain when `drain --wait` returns. */
export function* drainKnown(history) {
  for (const drain of drainsOf(history)) {
    const time = waitReturnsAt(history, drain)
    if (drain.to <= time || history.any(PATH_FAULTS, drain.from, time)) continue
    for (const tab of history.tabs) {
      if (isVisible(history, tab, drain.from, time) && !knowsOfDrain(tab, time, drain.subject))
        yield `${tab.name} does not know at ${time} ms that ${drain.subject} is draining`
    }
  }
}

/** With `events` or `long-poll`, healthy agents deliver a drain within a second. */
export function* drainPushed(history) {
  if (history.setup.follow === 'poll') return
  for (const { subject, from, to } of drainsOf(history)) {
    const time = from + PUSH_MS
    const faults = history.during([...AGENT_FAULTS, ...PATH_FAULTS], from - CALM_MS, time)
    if (to <= time || faults.some(({ lateMs = Infinity }) => lateMs > SLIGHTLY_LATE_MS)) continue
    for (const tab of history.tabs) {
      if (isVisible(history, tab, from, time) && !knowsOfDrain(tab, time, subject))
        yield `${tab.name} does not know at ${time} ms that ${subject} is draining`
    }
  }
}

/**
 * Connections leave within 8 s after `drain --wait`, if another gateway is usable. One that arrives later leaves as quickly.
 * Exception: no pool can drain the site's own name, so a session stays there, and its connections with it.
 */
export function* connectionsLeave(history) {
  for (const drain of drainsOf(history)) {
    for (const { tab, host, isAtSite, from, to } of history.connections.filter(({ host }) => host === drain.subject)) {
      if (isAtSite && !history.setup.sharedSessions) continue
      const start = Math.max(from, waitReturnsAt(history, drain))
      const end = start + LEAVE_MS
      const couldKnow = isVisible(history, tab, start - DRAIN_WAIT_MS, end) && !history.any(PATH_FAULTS, start - DRAIN_WAIT_MS, end)
      if (end < Math.min(to, drain.to) && couldKnow && isAnotherUsable(history, host, start, end))
        yield `${tab.name} is still connected to the drained ${host} at ${end} ms`
    }
  }
}

/**
 * A tab that has seen a drain sends no new request there, even if it is hidden and the request cannot wait.
 * Exception, from "Probe cost": a hidden tab has no regular probes, so it can still blame the others for a fault that has ended.
 * Another: no pool can drain the site's own name, so a session stays there, and a page's first reads go there.
 */
export function* drainRemembered(history) {
  for (const { name, tab, from, attempts: [first] } of history.requests.filter(({ attempts }) => attempts.length)) {
    const { host, isAtSite } = first
    if ((isAtSite && !history.setup.sharedSessions) || isWarmStart(first)) continue
    const knowsBetter = (time) => entryAt(tab, time, host)?.state === 'draining'
      && history.hosts.some((other) => other !== host && entryAt(tab, time, other)?.weight > 0)
    const mayBlameOthers = history.any([...GATEWAY_FAULTS, ...NETWORK_FAULTS, ...LIVE_FAULTS], history.lastAwake(tab, from) - CALM_MS, first.from)
    const [drain] = history.during(['drain'], from, from, host)
    const hasSeenThisDrain = drain && tab.pools.some(({ at }) => at > drain.from && at < from)
    if (hasSeenThisDrain && knowsBetter(from - 1) && knowsBetter(first.from) && !mayBlameOthers)
      yield `${name} went to ${host}, which the tab knew to be draining`
  }
}

/** A tab does not take a minority's pool while it can reach the other agents. */
export function* majority(history) {
  for (const tab of history.tabs) {
    for (const { at, pool } of tab.pools) {
      if (!pool.majority && !history.any(PATH_FAULTS, at - RESPONSE_MS, at)) yield `${tab.name} took the pool of the minority at ${at} ms`
    }
  }
}
