// One page on a site that is busy but well, while the user's own link is full. That makes every probe late, and must readmit no gateway.
import { hasSucceeded } from '../harms/measures.mjs'
import { play } from '../world.mjs'

const SETUP = { proxy: true, sharedSessions: true, roundTripMs: 60, timeout: 10_000, healthMs: 2, http: 2 }
const LINK_FULL_AT_MS = 49_000
const SIX_SECONDS = ['get A cookies', 'wait 2000', 'get A cookies', 'wait 2000', 'post A cookies', 'wait 2000']
const working = (seconds) => Array(seconds / 6).fill(SIX_SECONDS).flat()

/**
 * All gateways respond in 300 ms for long enough that the pool shows it. The link then has a queue of 2.5 s for a minute.
 * @param {string[]} faults steps to take at the start of that minute.
 * @returns for that minute: how many requests were served, and how often they changed the gateway.
 */
export async function playFullLink(createGlbp, seed, faults = []) {
  const steps = [
    'open A', 'wait 1000', ...['g0', 'g1', 'g2'].map((host) => `overload ${host} 300`), ...working(48),
    ...faults, 'queue 2500', ...working(60), 'online', 'wait 10000',
  ]
  const { requests } = await play(createGlbp, { seed, setup: SETUP, steps }, { withEnding: false, fixedDraw: true })
  const sent = requests.filter(({ from, attempts }) => from >= LINK_FULL_AT_MS && attempts.length)
  const hosts = sent.map(({ attempts }) => attempts[0].host)
  return {
    served: sent.filter(hasSucceeded).length,
    changes: hosts.slice(1).filter((host, index) => host !== hosts[index]).length,
  }
}
