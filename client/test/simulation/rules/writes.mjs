// The promises about writes in "A request in flight" of docs/client.md.
import { FAULTS } from '../history.mjs'
import { CALM_MS } from '../world.mjs'

/** A write waits this long at a stalled BFF. */
const STALL_MS = 75_000

const keylessWrites = (history) => history.requests.filter(({ method, hasKey, attempts }) => method !== 'GET' && !hasKey && attempts.length)
const keylessPosts = (history) => keylessWrites(history).filter(({ method }) => method === 'POST')

/** The fault that a request has met, if there has been no other lately. */
function onlyFault(history, { from, to }) {
  const faults = history.during(FAULTS, from - CALM_MS, to)
  return faults.length === 1 ? faults[0] : undefined
}

/** No POST without a key is applied twice. */
export function* appliedOnce(history) {
  for (const { name, attempts } of keylessPosts(history)) {
    const hosts = attempts.filter(({ isApplied }) => isApplied).map(({ host }) => host)
    if (hosts.length > 1) yield `${name} was applied by ${hosts.join(' and ')}`
  }
}

/** No write without a key is retried while its BFF hangs. That BFF could apply it after a newer one. */
export function* staysAtHang(history) {
  for (const request of keylessWrites(history)) {
    const [first, retry] = request.attempts
    const fault = retry && onlyFault(history, request)
    if (fault?.kind === 'hang' && fault.subject === first.host && fault.to > retry.from) yield `${request.name} was retried while ${first.host} hung`
  }
}

/** A write that was sent and then rejects says that it may have been applied. */
export function* outcomeUnknown(history) {
  for (const { name, method, attempts, error } of history.requests) {
    if (method !== 'GET' && attempts.length && error && !error.outcomeUnknown) yield `${name} rejects without outcomeUnknown`
  }
}

/** If the retry of a POST gets no response, the app does not get the earlier 502, which says that nothing was applied. */
export function* lastResponse(history) {
  for (const { name, status, attempts } of keylessPosts(history)) {
    const { result } = attempts.at(-1)
    if (status && status !== result) yield `${name} gets ${status}, although its last attempt ended with ${result}`
  }
}

/** A crash behind a proxy fails no POST that the BFF has not seen, while the other gateways are in rotation. */
export function* crashHidden(history) {
  for (const request of keylessPosts(history)) {
    const { name, from, to, status, attempts } = request
    if (status !== 502 || !attempts.at(-1).isUnsent || history.any(['drain', 'absent'], from - CALM_MS, to)) continue
    if (onlyFault(history, request)?.kind === 'refuse') yield `${name} gets 502, although no BFF has seen it`
  }
}

/** A POST or PUT without a timeout waits for a stalled BFF whose host is alive. */
export function* stallAwaited(history) {
  if (history.setup.timeout) return
  for (const request of keylessWrites(history).filter(({ error }) => error)) {
    const waitedMs = request.to - request.attempts.at(-1).from
    if (onlyFault(history, request)?.kind === 'hang' && waitedMs < STALL_MS) yield `${request.name} gives up on a stalled BFF after ${waitedMs} ms`
  }
}
