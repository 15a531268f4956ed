// The promises of "Sessions that are not shared" and "Where a page starts" in docs/client.md.
import { GATEWAY_FAULTS, NETWORK_FAULTS, PATH_FAULTS, RECOVERY_MS } from '../history.mjs'

/** A fault or drain still counts for this long after its end, because the news takes a poll to arrive. */
const NEWS_MS = 10_000
/** A silent gateway is dead after 10 s, counted from a probe that may have left just before the silence. */
const SILENCE_MS = 9500

/** Whether "When a session moves" lists something that happened to this gateway. */
function mayLoseSession(history, host, from, to) {
  if (history.any(['refuse', 'power-off', 'lost', 'drain'], from, to, host)) return true
  // A limit: if the network holds up the news of a drain until after that has ended, the late pool moves a session that has begun there since.
  if (history.during(PATH_FAULTS, from, to).some((fault) => history.any(['drain'], fault.from - NEWS_MS, to, host))) return true
  const silences = history.during(['hang', 'late-gateway'], from, to, host)
  if (!silences.length) return false
  const endedAt = Math.max(...silences.map((span) => span.to))
  // Another limit: a recovery goes unnoticed for as long as the user's network is out.
  const noticedAt = Math.max(endedAt, ...history.during(['offline', 'dropout'], endedAt, endedAt).map((fault) => fault.to))
  return Math.min(noticedAt, to) - silences[0].from >= SILENCE_MS
}

/** A limit: the gateway joined while this tab was hidden or offline, and the tab gets no pool in time. Its request goes elsewhere, but the session stays. */
function hasMissedJoin(history, host, { request: { tab, keepalive, from }, from: sentAt }) {
  // A request that follows `show` at once is no better informed than one of the hidden tab.
  const asleepSince = history.during(['hidden'], from - NEWS_MS, from, tab)[0]?.from ?? from
  const lostAgents = history.during(PATH_FAULTS, asleepSince - NEWS_MS, asleepSince)
  const blindSince = Math.min(asleepSince, ...lostAgents.map((fault) => fault.from))
  return history.any(['absent'], blindSince - NEWS_MS, from, host) && (keepalive || lostAgents.length > 0 || history.any(PATH_FAULTS, from, sentAt))
}

/** Another one: a hidden tab found the gateway down earlier, and no probe shows in time that it is back. */
function hasMissedRecovery(history, host, { request: { tab, keepalive, from }, from: sentAt }) {
  const isHidden = history.any(['hidden'], from, from, tab)
  const mayBlame = isHidden && history.any(GATEWAY_FAULTS, history.lastAwake(tab, from) - RECOVERY_MS, from - NEWS_MS, host)
  return mayBlame && (keepalive || history.any(GATEWAY_FAULTS, from, sentAt, host) || history.any(NETWORK_FAULTS, from, sentAt))
}

/** Another one: the request had its gateway, and was waiting for the check of cookies, when the session had to leave that gateway. */
const isOvertaken = (history, holder, { host, request }) => request.from < holder.from && mayLoseSession(history, host, request.from, holder.from)

/** Tabs share one session, but each page from a gateway starts at its origin, wherever the others are. */
function attemptsBySession({ setup, requests, tabs }) {
  const attempts = requests.filter(({ wantsCookies }) => wantsCookies).flatMap((request) => request.attempts)
    .sort((a, b) => a.firstTurn - b.firstTurn)
  return setup.origin === 'cdn' ? [attempts] : tabs.map((tab) => attempts.filter(({ request }) => request.tab === tab))
}

/** "When a session begins": when a write is sent, or a response arrives. */
const beginsAt = ({ request, firstTurn, lastTurn, result }) => (request.method !== 'GET' ? firstTurn : result === 200 ? lastTurn : Infinity)

/** A session never leaves a gateway that has been healthy and in rotation since the session was last used. */
export function* session(history) {
  if (history.setup.sharedSessions) return
  for (const attempts of attemptsBySession(history)) {
    const [first] = attempts.toSorted((a, b) => beginsAt(a) - beginsAt(b))
    // The latest attempt at each gateway that may have the session. There are two if an attempt has either moved it or missed it.
    let holders = [first]
    // A limit: what another tab has sent before the session began, even in the same millisecond, can have gone elsewhere.
    for (const attempt of attempts.filter(({ firstTurn }) => firstTurn >= beginsAt(first))) {
      const { host, from, request } = attempt
      const others = holders.filter((holder) => holder.host !== host)
      const blamed = others.filter((holder) => hasMissedRecovery(history, holder.host, attempt))
      const missed = others.filter((holder) => blamed.includes(holder) || hasMissedJoin(history, holder.host, attempt) || isOvertaken(history, holder, attempt))
      // If the hidden tab's probe times out, it also moves the session. A keepalive request waits for no probe.
      const mayHaveSession = (blamed.length > 0 && !request.keepalive)
        || holders.some((holder) => holder.host === host || mayLoseSession(history, holder.host, holder.from - NEWS_MS, from))
      if (!mayHaveSession && !missed.length) yield `${request.name} took the session from the healthy ${holders[0].host} to ${host} at ${from} ms`
      holders = mayHaveSession || !missed.length ? [attempt, ...missed] : missed
    }
  }
}
