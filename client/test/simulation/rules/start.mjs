// The promises about the page's origin in "Where a page starts" of docs/client.md.
import { FAULTS } from '../history.mjs'

const START_MS = 5000

/** Whether this is a read that has gone to the site's own name at the start of its page, or of the page's lazy client. */
export const isWarmStart = ({ isAtSite, from, request: { method, tab } }) => isAtSite && method === 'GET' && from - (tab.clientArrivedAt ?? tab.from) < START_MS

/** Once a tab has a pool, the site's own name gets no write from it, and no read after the start. A fault can leave no other gateway. */
export function* originLeft(history) {
  if (!history.setup.sharedSessions) return
  for (const { name, tab, from, attempts: [first] } of history.requests) {
    if (!first?.isAtSite || isWarmStart(first) || history.any([...FAULTS, 'drain', 'absent'], 0, first.from)) continue
    if (tab.pools.some(({ at }) => at < from)) yield `${name} went to the page's origin at ${first.from} ms`
  }
}

/** After a write of any tab at a gateway, a read at the site's own name revalidates. The stories never read a URL twice. */
export function* freshAfterWrite({ setup, requests }) {
  if (!setup.sharedSessions) return
  const attempts = requests.flatMap((request) => request.attempts)
  const writes = attempts.filter(({ request, isAtSite }) => request.method !== 'GET' && !isAtSite)
  for (const { request, isAtSite, cache, firstTurn } of attempts) {
    if (isAtSite && request.method === 'GET' && cache !== 'no-cache' && writes.some((write) => write.firstTurn < firstTurn))
      yield `${request.name} may come from the origin's cache`
  }
}
