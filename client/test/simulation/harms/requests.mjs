// What can be worse for one request. Each harm takes `{ request, history }` of one build and of the other, and returns its words or false.
import { earlierInTab, hasFailed, hasSucceeded, isMuchLonger, isWrite, overtakenBy } from './measures.mjs'

const isKeylessPost = ({ method, hasKey }) => method === 'POST' && !hasKey
const kindOf = (request) => (!isWrite(request) ? 'a read' : isKeylessPost(request) ? 'a POST' : 'a write that can be retried')

/** A request that never settles has waited until its tab closed, or until the story ended. */
const waitedMs = ({ request: { from, to, tab }, history }) => Math.min(to, tab.to, history.endedAt) - from

function causeOf({ attempts }) {
  if (!attempts.length) return 'before it is sent'
  return attempts.at(-1).gatewayState === 'up' ? 'at a running gateway' : 'at a gateway that was already down'
}

export const fails = ({ request }, other) => hasFailed(request) && hasSucceeded(other.request) && `${kindOf(request)} fails ${causeOf(request)}`

export const waits = (own, other) => !hasFailed(own.request) && hasSucceeded(other.request)
  && isMuchLonger(waitedMs(own), waitedMs(other)) && `${kindOf(own.request)} takes much longer`

export const failsLate = (own, other) => !hasSucceeded(own.request) && hasFailed(other.request)
  && isMuchLonger(waitedMs(own), waitedMs(other)) && `${kindOf(own.request)} takes much longer to fail`

/** For a harm that a request shows by itself. It counts if the other build does not show it. */
const harm = (text, shows) => (own, other) => shows(own.request, own.history) && !shows(other.request, other.history) && text

export const appliedTwice = harm('a POST is applied twice', (request) =>
  isKeylessPost(request) && request.attempts.filter(({ isApplied }) => isApplied).length > 1)

export const copied = harm('a PUT is in flight at two gateways', ({ method, attempts }) =>
  method === 'PUT' && attempts.some(({ from }, index) => from < attempts[index - 1]?.to))

export const outcomeHidden = harm('a write that was applied rejects without outcomeUnknown', (request) =>
  isWrite(request) && request.error?.outcomeUnknown === false && request.attempts.some(({ isApplied }) => isApplied))

export const losesCookies = harm('a request is sent without its cookies', ({ wantsCookies, attempts }) =>
  wantsCookies && attempts.some(({ hasCookies }) => !hasCookies))

const goesToDrained = harm('a request is first sent to a drained gateway', ({ attempts: [first] }, history) =>
  !!first && history.any(['drain'], first.from, first.from, first.host))

/** A request whose tab closed while it waited does not show where the other build would have sent it. */
const wasLostWithTab = ({ attempts, to, tab }) => !attempts.length && to > tab.to

export const ignoresDrain = (own, other) => !wasLostWithTab(other.request) && goesToDrained(own, other)

export const overtakes = harm('a write leaves before an earlier one', (request, history) =>
  isWrite(request) && !request.keepalive && overtakenBy(request, history).length > 0)

function isFalselyOk({ request, history }) {
  const settled = earlierInTab(request, history).filter(({ to }) => to < request.from).slice(-2)
  return request.shownStatus === 'ok' && settled.length === 2 && [...settled, request].every(hasFailed)
}

// If only one build fails the request, that is the harm `fails`. So the next two compare the status for the same outcome.
export const falseOk = (own, other) => isFalselyOk(own) && hasFailed(other.request)
  && other.request.shownStatus !== 'ok' && 'the status is ok while requests keep failing'

export const falseDegraded = ({ request }, other) => request.shownStatus === 'degraded' && [request, other.request].every(hasSucceeded)
  && other.request.shownStatus !== 'degraded' && 'the status is degraded while a request succeeds'
