// An overload ends when its cause does, and a busy site stays fast, although the clients' own traffic fills the queues.
import { describe, expect, it } from 'vitest'
import { playWithBalancer } from './crowd/balancer.mjs'
import { playCrowd, USERS } from './crowd/crowd.mjs'
import { playFullLink } from './crowd/full-link.mjs'
import { countFailures, FAULTS } from './crowd/full-site.mjs'
import { SCENES } from './crowd/scenes.mjs'
import { loadClient } from './load.mjs'

const SEED = 1
const TWENTY_SEEDS = Array.from({ length: 20 }, (_, index) => index + 1)
const createGlbp = await loadClient({ source: process.env.SOURCE })

/** @param {(seed: number) => Promise<number>} measure */
async function meanOf(seeds, measure) {
  let sum = 0
  for (const seed of seeds) sum += await measure(seed)
  return sum / seeds.length
}

// The figures without readmission are those of glbpd 0.18.0, for the same seeds.
describe('readmission', { timeout: 0 }, () => {
  it('saves a fifth of the failures in a spike', async () => {
    const meanWithout = 201.5
    expect(await meanOf(TWENTY_SEEDS, async (seed) => (await playCrowd(createGlbp, SCENES.spike, seed)).failed)).toBeLessThan(0.8 * meanWithout)
  })

  it('lets a nearly full site recover within 20 s of a lost host', async () => {
    expect(await meanOf([1, 2], async (seed) => (await playCrowd(createGlbp, SCENES['bench-six-lost'], seed)).recoveryS)).toBeLessThanOrEqual(20)
  })

  // With the 502, readmission does cost something: over 100 seeds, the mean is 1.32 instead of 1.08. The page returns to the late gateway,
  // whose probes still pass, and its POSTs fail there until the first 502 has come through the queue. The other gateways fail no more.
  it.each([
    { fault: 'a route takes 5 s, and a queue turns into a hang', meanWithout: 8.45, deviation: 0.76 },
    { fault: 'a gateway starts to return 502', meanWithout: 1.1, deviation: 0.45 },
  ])('fails no more requests, beyond the spread of the seeds, if $fault', async ({ fault, meanWithout, deviation }) => {
    expect(await meanOf(TWENTY_SEEDS, (seed) => countFailures(createGlbp, FAULTS[fault], seed))).toBeLessThanOrEqual(meanWithout + deviation)
  })

  // If a late reply needed no confirmation, 25 of the 30 requests would change the gateway, and each change can cost a preflight on that link.
  it.each([
    { site: 'is well', faults: [], changes: 0 },
    { site: 'has a crashed BFF', faults: ['refuse g0'], changes: 3 },
    { site: 'has a hung BFF', faults: ['hang g0'], changes: 1 },
  ])("adds no change of the gateway while the user's link is full, on a busy site that $site", async ({ faults, changes }) => {
    for (const seed of TWENTY_SEEDS) {
      const outcome = await playFullLink(createGlbp, seed, faults)
      expect(outcome.changes).toBeLessThanOrEqual(changes)
      expect(outcome.served).toBeGreaterThan(20)
    }
  })
})

describe('a crowd', { timeout: 0 }, () => {
  it.each(['spike', 'lost', 'drain', 'few-pages'])('is well within 30 s of a load balancer in the scene %s', async (name) => {
    const control = await playWithBalancer(SCENES[name], SEED)
    const { recoveryS, doubled, warned } = await playCrowd(createGlbp, SCENES[name], SEED)
    expect(control.recoveryS).toBeLessThan(Infinity)
    expect(recoveryS).toBeLessThanOrEqual(control.recoveryS + 30)
    expect(doubled).toBe(0)
    expect(warned).toBeGreaterThan(0)
  })

  it('has no wave of logouts in a spike', async () => {
    const { moves, failed, recoveryS } = await playCrowd(createGlbp, SCENES['sessions-spike'], SEED)
    expect(moves).toBeLessThan(0.25 * USERS.pages)
    expect(failed).toBeLessThan(100)
    expect(recoveryS).toBeLessThan(Infinity)
  })

  // Sessions can end up too unevenly spread for the site to recover, so one seed says little.
  // Without the rule for an overload, these seeds log each page out three times, fail 76 to 234 requests, and never recover.
  it('has no wave of logouts after a lost host', async () => {
    const outcomes = []
    for (const seed of [1, 2, 3]) outcomes.push(await playCrowd(createGlbp, SCENES['sessions-lost'], seed))
    const averageLogouts = outcomes.reduce((sum, { moves }) => sum + moves, 0) / outcomes.length
    expect(averageLogouts).toBeLessThan(USERS.pages)
    // About one seed in four does not recover, and logs each page out up to one and a half times.
    expect(Math.max(...outcomes.map(({ moves }) => moves))).toBeLessThan(1.75 * USERS.pages)
    expect(Math.max(...outcomes.map(({ failed }) => failed))).toBeLessThan(76)
    expect(outcomes.filter(({ recoveryS }) => recoveryS < Infinity).length).toBeGreaterThanOrEqual(2)
  })

  // A client that takes each queue for a hang sends over 10 % extra requests here.
  it('keeps a busy site fast while one host is drained', async () => {
    const control = await playWithBalancer(SCENES['busy-drain'], SEED)
    const { medianMs, extraPercent, doubled } = await playCrowd(createGlbp, SCENES['busy-drain'], SEED)
    expect(medianMs).toBeLessThan(1.6 * control.medianMs)
    expect(extraPercent).toBeLessThan(8)
    expect(doubled).toBe(0)
  })

  it('loses nothing in a rolling deploy of a busy site', async () => {
    expect(await playCrowd(createGlbp, SCENES['busy-deploy'], SEED)).toMatchObject({ failed: 0, doubled: 0 })
  })

  it('gives a host of half the speed less traffic, and fails no request there', async () => {
    const { failed, firstPercent } = await playCrowd(createGlbp, SCENES['half-speed'], SEED)
    expect(failed).toBe(0)
    expect(firstPercent).toBeLessThan(27)
  })

  it('finds no overload on a busy day', async () => {
    expect(await playCrowd(createGlbp, SCENES.calm, SEED)).toMatchObject({ failed: 0, warned: 0, recoveryS: 0 })
  })
})
