// What can be worse in a story as a whole. Each harm takes the history of one build and of the other, and returns its words or false.
import { GATEWAY_FAULTS, LIVE_FAULTS } from '../history.mjs'
import { hasSucceeded, isMuchLonger, isMuchMore } from './measures.mjs'

/** Differences of up to these sizes are normal. */
const SPARE_ATTEMPTS = 2
const SPARE_PROBES = 10
const SPARE_RECOVERIES = 1

const sum = (amounts) => amounts.reduce((total, amount) => total + amount, 0)
const inAllTabs = ({ tabs }, amountOf) => sum(tabs.map(amountOf))

/** A request that only one build serves would reveal a move only there, so it does not count. */
function sessionMoves({ requests }, other) {
  const hosts = requests.filter((request, index) => request.wantsCookies && hasSucceeded(request) && hasSucceeded(other.requests[index])).map(({ host }) => host)
  return hosts.slice(1).filter((host, index) => host !== hosts[index]).length
}

export const logouts = (own, other) => !own.setup.sharedSessions && sessionMoves(own, other) > sessionMoves(other, own) && 'a session moves more often'

const recoveries = (history) => inAllTabs(history, (tab) => tab.recoveries)

export const flaps = (own, other) => recoveries(own) > recoveries(other) + SPARE_RECOVERIES && 'the event recovered fires more often'

const blamesHealthy = (history) => history.tabs.some(({ blames }) =>
  blames.some(({ at, host }) => !history.any([...GATEWAY_FAULTS, ...LIVE_FAULTS], 0, at, host)))

export const blames = (own, other) => blamesHealthy(own) && !blamesHealthy(other) && 'a gateway that never failed is reported as down'

function closedMs(history) {
  const endOf = (tab) => Math.min(tab.to, tab.stoppedAt, history.endedAt)
  const wantedMs = inAllTabs(history, (tab) => sum(tab.connections.map(({ from }) => endOf(tab) - from)))
  // A connection to a silent gateway still looks open, but carries nothing.
  const workingMs = ({ tab, host, from, to }) => {
    const until = Math.min(to, endOf(tab))
    const silences = history.during(['hang', 'power-off'], from, until, host)
    return until - from - sum(silences.map((silence) => Math.min(silence.to, until) - Math.max(silence.from, from)))
  }
  return wantedMs - sum(history.connections.map(workingMs))
}

export const disconnected = (own, other) => isMuchLonger(closedMs(own), closedMs(other)) && 'live connections are down much longer'

const retries = ({ requests }) => sum(requests.map(({ attempts }) => attempts.slice(1).length))

export const retriesMore = (own, other) => isMuchMore(retries(own), retries(other), SPARE_ATTEMPTS) && 'requests are retried much more often'

export const probesMore = (own, other) => isMuchMore(own.ownRequests, other.ownRequests, SPARE_PROBES) && 'the client probes or polls much more often'
