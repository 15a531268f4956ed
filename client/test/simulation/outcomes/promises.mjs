// What the user ends up with, whichever entry the page has loaded. Each function yields a sentence for each violation.
// These follow the promises of docs/client.md and their exceptions, and know nothing of how the client keeps them.
import { AGENT_FAULTS, GATEWAY_FAULTS, RECOVERY_MS } from '../history.mjs'
import { isWarmStart } from '../rules/start.mjs'
import { ORDERS } from './store.mjs'

/** "An old pool" in docs/client.md. */
const OLD_POOL_MS = 600_000

const hasSucceeded = ({ status, error }) => status === 200 && !error
const writesOf = ({ requests }) => requests.filter(({ method }) => method !== 'GET')
const applicationsOf = ({ applied }, request) => applied.filter((write) => write.request === request)

/** Whether a BFF hung with this write while its agent was silent too. Nobody can distinguish that from a host without power. */
function wasPaused(history, { attempt: { host, from }, at }) {
  return history.during(['hang'], from, at, host).some((hang) => history.any(AGENT_FAULTS, hang.from, hang.to, host))
}

/**
 * If one tab sends two writes to one URL with PUT, PATCH or DELETE, and both succeed, the later one is stored.
 * Exceptions: a write with `retry: true`, and one that a paused host applies late.
 */
export function* laterWriteStored(history) {
  const writes = writesOf(history).filter((write) => hasSucceeded(write) && write.method !== 'POST' && !write.step.flags.includes('retry'))
  for (const [index, later] of writes.entries()) {
    const { version } = applicationsOf(history, later).at(-1)
    for (const earlier of writes.slice(0, index).filter(({ tab, path }) => tab === later.tab && path === later.path)) {
      const late = applicationsOf(history, earlier).find((write) => write.version > version && !wasPaused(history, write))
      if (late) yield `${earlier.name} and ${later.name} have both succeeded, and ${late.attempt.host} has stored the earlier one over the later`
    }
  }
}

/** A write that was applied is never reported as refused, or as failed without `outcomeUnknown`. An abort, and a status from 500 up, count as unknown. */
export function* appliedNotDenied(history) {
  for (const write of writesOf(history)) {
    const { name, status, to, isInDoubt } = write
    if (to === Infinity || hasSucceeded(write) || isInDoubt || !applicationsOf(history, write).length) continue
    yield `${name} was applied, and ${status ? `gets ${status}` : 'rejects'} without outcomeUnknown`
  }
}

/** With `idempotencyKey: true`, no order is applied twice. Nor is one without that option, since that app repeats no order that is in doubt. */
export function* orderedOnce({ applied }) {
  const orders = Map.groupBy(applied.filter(({ request }) => request.path === ORDERS), ({ request }) => request.step)
  for (const writes of orders.values()) {
    if (writes.length > 1) yield `one order was applied as ${writes.map(({ request, attempt }) => `${request.name} at ${attempt.host}`).join(' and as ')}`
  }
}

/**
 * A read that begins after a successful write to its URL sees that write, in any tab. The stories use the default cache mode, at most 50 URLs,
 * and a working storage. Exception: a disabled client stores nothing, so a client that is enabled later cannot know of its writes.
 */
export function* readSeesWrite(history) {
  const writes = writesOf(history).filter(hasSucceeded)
  for (const { name, tab, path, version, firstTurn } of history.requests.filter((read) => read.version !== undefined)) {
    for (const write of writes.filter((one) => one.path === path && one.lastTurn < firstTurn)) {
      if (write.tab.isDisabled && !tab.isDisabled) continue
      const [written] = applicationsOf(history, write)
      if (written?.version > version) yield `${name} gets version ${version}, although ${write.name} had stored version ${written.version}`
    }
  }
}

const stateIn = (pool, host) => pool?.gateways.find(({ id }) => id === host)?.state

/**
 * Whether the tab knew of a drain that is still in effect, both at the app's call and at this attempt. An old pool is no knowledge, since its hosts
 * may belong to others by now. Nor is a stored pool that no agent has confirmed to this tab, if a move would log the user out, because the drain may have ended.
 */
function knowsOfDrain(history, { request, host, pool, from }) {
  const isCurrent = request.polledAt > from - OLD_POOL_MS && (history.setup.sharedSessions || request.isPoolConfirmed)
  return isCurrent && [request.pool, pool].every((one) => stateIn(one, host) === 'draining') && history.any(['drain'], from, from, host)
}

/**
 * Whether a gateway is in rotation and works. A fault of the user's own link is no fault of the gateway.
 * A tab learns of a recovery from its next probe, and a hidden tab sends none, so a gateway must have worked for that long.
 */
function worksInRotation(history, host, { request, pool, from }) {
  return stateIn(pool, host) === 'active' && !history.any(['drain'], from, from, host)
    && !history.any(GATEWAY_FAULTS, history.lastAwake(request.tab, request.from) - RECOVERY_MS, from, host)
}

/**
 * Whether a write follows an earlier one of its URL to this host, since at another it could overtake that one, and it cannot wait.
 * That is a hidden tab's `keepalive` write, and those that have to leave before it.
 */
function followsWrite(history, { request, host, from }) {
  const { tab, path, firstTurn } = request
  const line = writesOf(history).filter((write) => write.tab === tab && write.path === path && write.from <= from)
  const isInFlight = ({ attempts }) => attempts.some((attempt) => attempt.host === host && attempt.to >= from)
  return history.any(['hidden'], from, from, tab)
    && line.some((write) => write.firstTurn >= firstTurn && write.step.flags.includes('keepalive'))
    && line.some((write) => write.firstTurn < firstTurn && isInFlight(write))
}

/**
 * A client that knows of a drain sends no new request of the app there, while a gateway in rotation works. That includes retries and copies,
 * and the site's own name, which leads to g0. Exceptions: the first reads at the page's origin, and a write that has to follow another.
 */
export function* drainRespected(history) {
  for (const attempt of history.requests.flatMap(({ attempts }) => attempts)) {
    const { request, host, from } = attempt
    // A device that is offline sends nothing.
    if (history.during(['offline'], from, from).some(({ to }) => to > from)) continue
    if (!knowsOfDrain(history, attempt) || isWarmStart(attempt) || followsWrite(history, attempt)) continue
    const other = history.hosts.find((one) => one !== host && worksInRotation(history, one, attempt))
    if (other) yield `${request.name} went to ${attempt.isAtSite ? 'the origin on ' : ''}${host}, which the tab knew to be draining, while ${other} worked`
  }
}

/** A client could keep all those promises by holding its requests for ever. So each one must settle once the faults have ended. */
export function* allSettle({ requests }) {
  for (const { name, tab, to } of requests) if (tab.isOpen && to === Infinity) yield `${name} never settles`
}
