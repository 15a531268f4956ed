// One page on a full site, where a gateway whose probes pass late then fails in earnest. Readmission must not make that worse.
import { Random } from '../clock.mjs'
import { hasFailed } from '../harms/measures.mjs'
import { play } from '../world.mjs'

const HOSTS = ['g0', 'g1', 'g2']
const SETUP = { proxy: true, sharedSessions: true, roundTripMs: 60, timeout: 10_000, healthMs: 2 }

/** Each has the fault, and one second of the user's work. */
export const FAULTS = {
  'a route takes 5 s, and a queue turns into a hang': { step: 'hang HOST', work: ['get A cookies slower', 'wait 1000'] },
  'a gateway starts to return 502': { step: 'api-status HOST 502', work: ['get A cookies', 'wait 500', 'post A cookies', 'wait 500'] },
}

/** All gateways get a queue, and that of `late` then outgrows the probes' timeout. The seed decides the moment of the fault. */
function storyOf({ step, work }, seed, late, failing) {
  const working = (seconds) => Array(seconds).fill(work).flat()
  const steps = [
    'open A', 'wait 1000', ...HOSTS.map((host) => `overload ${host} 1200`), ...working(12),
    `overload ${late} 2500`, ...working(6 + new Random(seed, 'fault').below(8)), step.replace('HOST', failing), ...working(15), 'wait 10000',
  ]
  return { seed, setup: SETUP, steps }
}

/** Plays the fault at each gateway in turn. @returns how many requests have failed in all three stories. */
export async function countFailures(createGlbp, fault, seed) {
  let failed = 0
  for (const failing of HOSTS) {
    const { requests } = await play(createGlbp, storyOf(fault, seed, 'g0', failing), { withEnding: false, fixedDraw: true })
    failed += requests.filter(hasFailed).length
  }
  return failed
}
