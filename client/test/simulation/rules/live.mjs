// A promise of "Live connections" in docs/client.md. How connections follow a drain is in pool.mjs.
import { FAULTS } from '../history.mjs'
import { CALM_MS } from '../world.mjs'

/** The time for finding a gateway that accepts the connection. */
const SEARCH_MS = 5000
/** A connection at a drained gateway tries the other one every 30 s, which takes it up to 3 s in a hidden tab. */
const CLOSED_SHARE = 0.1

const overlapMs = (span, from, to) => Math.max(0, Math.min(span.to, to) - Math.max(span.from, from))

/** While one gateway refuses live connections, those outside a session stay open at another, even at a drained one. */
export function* connectionsStay(history) {
  if (!history.setup.sharedSessions) return
  for (const refusal of history.during(['refuse-live'], 0, Infinity)) {
    const isOnlyFault = history.during(FAULTS, refusal.from - CALM_MS, refusal.to).length === 1
    if (!isOnlyFault || history.any(['absent'], refusal.from - CALM_MS, refusal.to)) continue
    for (const tab of history.tabs) {
      for (const { path, from: askedAt } of tab.connections) {
        const [from, to] = [Math.max(askedAt, refusal.from), Math.min(tab.to, tab.stoppedAt, refusal.to)]
        const own = history.connections.filter((connection) => connection.tab === tab && connection.path === path)
        const openMs = own.reduce((sum, connection) => sum + overlapMs(connection, from, to), 0)
        if (to - from - openMs > SEARCH_MS + CLOSED_SHARE * Math.max(0, to - from)) yield `${path} of ${tab.name} is open for ${openMs} of ${to - from} ms`
      }
    }
  }
}
