// What a crowd's users have got.

/** The site is well once no request fails for this long, and at most `SLOW_SHARE` of them are slow. */
export const CALM_MS = 20_000
const SLOW_MS = 2000
const SLOW_SHARE = 0.05

const hasFailed = ({ to, status }) => to < Infinity && status !== 200

/** The time from the fault's end until the site was well, or Infinity. */
export function recoveryMs({ requests }, endedAt, now) {
  for (let start = endedAt; start + CALM_MS <= now; start += 1000) {
    const sent = requests.filter(({ from }) => from >= start && from < start + CALM_MS)
    const slow = sent.filter(({ from, to }) => to - from >= SLOW_MS)
    if (sent.every(({ status }) => status === 200) && slow.length <= SLOW_SHARE * sent.length) return start - endedAt
  }
  return Infinity
}

/** How often a page was served by another gateway than before, from its first response on. Without shared sessions, each is a logout. */
function countMoves({ tabs, requests }) {
  return tabs.flatMap((tab) => {
    const served = requests.filter((request) => request.tab === tab && request.status === 200)
    const loginAt = Math.min(...served.map(({ to }) => to))
    const attempts = served.map(({ attempts, host }) => attempts.findLast((attempt) => attempt.host === host))
    const later = attempts.filter(({ from }) => from >= loginAt).sort((a, b) => a.from - b.from)
    return later.slice(1).filter(({ host }, index) => host !== later[index].host)
  }).length
}

export function outcomeOf(history, endedAt, now) {
  const { requests, connections, log } = history
  const failed = requests.filter(hasFailed)
  const repeated = requests.filter(({ attempts }) => attempts.filter(({ isApplied }) => isApplied).length > 1)
  return {
    warned: log.filter(({ text }) => text.includes('seem overloaded')).length,
    failed: failed.length,
    recoveryS: recoveryMs(history, endedAt, now) / 1000,
    copied: repeated.filter(({ method }) => method === 'GET').length,
    doubled: repeated.filter(({ method }) => method === 'POST').length,
    brokenWrites: failed.filter(({ method, status }) => method === 'POST' && status === 502).length,
    moves: countMoves(history),
    reconnections: connections.length - new Set(connections.map(({ tab }) => tab)).size,
  }
}

export const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]

/** How the requests fared that were sent during the scene's steps. `firstPercent` is the share of them that the first host has served. */
export function speedOf({ requests }, startedAt, endedAt) {
  const sent = requests.filter(({ from }) => from >= startedAt && from < endedAt)
  const applied = sent.flatMap(({ attempts }) => attempts).filter(({ isApplied }) => isApplied)
  const percent = (count) => Math.round((1000 * count) / sent.length) / 10
  return {
    medianMs: Math.round(median(sent.map(({ from, to }) => to - from))),
    extraPercent: percent(applied.length - new Set(applied.map(({ request }) => request)).size),
    firstPercent: percent(sent.filter(({ host }) => host === 'g0').length),
  }
}
