// What a page's first requests meet in the setup of docs/https.md, where the site's own name leads to g0.
import { describe, expect, it } from 'vitest'
import { SITE } from './cluster.mjs'
import { loadClient, seeds } from './load.mjs'
import { appliedOnce } from './rules/writes.mjs'
import { createWorld, takeStep } from './world.mjs'

const ROUND_TRIP_MS = 150
const createGlbp = await loadClient({ source: process.env.SOURCE })

const APPS = {
  cookies: { options: { credentials: 'include' } },
  'a token and axios': { token: true, axios: {} },
}
const VISITS = {
  'a first visit': [],
  'a return': ['open Z', 'wait 4000', 'close Z', 'wait 400000'],
  'a return with an old pool': ['open Z', 'wait 4000', 'close Z', 'wait 700000'],
}
/** `before` happens while the user is away, and `during` just after the first requests were called. */
const FAULTS = {
  dead: { before: ['refuse g0'] },
  'dead without a proxy': { before: ['refuse g0'], setup: { proxy: false } },
  hung: { before: ['hang g0'] },
  drained: { before: ['drain g0'] },
  restarting: { before: ['drain g0'], during: ['wait 100', 'refuse g0', 'wait 1000', 'restore g0'] },
}

/** Returns the requests of all seeds. The step `await` lets time pass until they have settled. */
async function requestsOf(setup, steps) {
  const requests = []
  for (const seed of seeds('1-20')) {
    const world = createWorld(createGlbp, { seed, setup: { origin: SITE, http: 2, proxy: true, roundTripMs: ROUND_TRIP_MS, sharedSessions: true, ...setup } })
    const isPending = () => world.history.requests.some(({ to, from }) => to === Infinity && world.clock.now - from < 15_000)
    for (const step of steps) {
      if (step !== 'await') await takeStep(world, step)
      else while (isPending()) await takeStep(world, 'wait 25')
    }
    requests.push(...world.history.requests)
  }
  return requests
}

const longestMs = (requests) => Math.max(...requests.map(({ from, to }) => to - from))
const shareOfG0 = (requests) => requests.filter(({ host }) => host === 'g0').length / requests.length
const READ = ['get A cookies', 'await']

describe.each(Object.entries(APPS))('an app with %s', { timeout: 0 }, (_, app) => {
  describe.each(Object.entries(VISITS))('on %s', (_visit, earlier) => {
    it('takes one round trip for each read, before and after it moves to its gateway', async () => {
      const requests = await requestsOf({ ...app, token: false }, [...earlier, 'open A', ...Array(8).fill(READ).flat()])
      expect(longestMs(requests)).toBeLessThan(1.5 * ROUND_TRIP_MS)
      expect(requests.filter(({ attempts }) => attempts[0].isAtSite).length).toBeLessThan(requests.length * 0.8)
    })

    it.each(Object.entries(FAULTS))("loses no read, and applies no write twice, if the origin's BFF is %s", async (_fault, { before, during = [], setup }) => {
      const requests = await requestsOf({ ...app, ...setup },
        [...earlier, ...before, 'wait 10000', 'open A', 'get A cookies', 'get A cookies', 'post A cookies', ...during, 'await', ...READ])
      const reads = requests.filter(({ method }) => method === 'GET')
      expect(reads.filter(({ status }) => status !== 200).map(({ name }) => name)).toEqual([])
      expect(longestMs(reads)).toBeLessThan(2500)
      expect([...appliedOnce({ requests })]).toEqual([])
    })
  })

  it('retries a read on a return if the origin is drained and broken, and sends no write to its name', async () => {
    const requests = await requestsOf(app, [...VISITS['a return'], 'drain g0', 'api-status g0 500', 'wait 10000', 'open A', 'post A cookies', ...READ])
    const atSite = requests.filter(({ attempts }) => attempts.some(({ isAtSite }) => isAtSite))
    expect(atSite.map(({ method, attempts }) => `${method} ${attempts.length}`)).toEqual(seeds('1-20').map(() => 'GET 2'))
    // The stored pool does not show the drain, so the page's own gateway may be g0 too.
    expect(atSite.filter(({ host }) => host !== 'g0').map(({ status }) => status)).toSatisfy((all) => all.length > 0 && all.every((status) => status === 200))
  })

  it('retries a read on a first visit if the origin is drained and broken, once the pool has named another gateway', async () => {
    const requests = await requestsOf(app, ['drain g0', 'api-status g0 500', 'wait 10000', 'open A', ...READ])
    expect(requests.map(({ status, attempts }) => `${attempts[0].isAtSite} ${status}`)).toEqual(seeds('1-20').map(() => 'true 200'))
  })

  it("returns the 500 of a first visit's read after one retry if all gateways send it", async () => {
    const requests = await requestsOf(app, ['api-status g0 500', 'api-status g1 500', 'api-status g2 500', 'open A', ...READ])
    expect(requests.map(({ status, attempts }) => `${status} ${attempts.length}`)).toEqual(seeds('1-20').map(() => '500 2'))
  })

  it.each([['get', 404], ['post', 500]])("sends a first visit's %s only once if it gets %i", async (method, status) => {
    const requests = await requestsOf(app, [...['g0', 'g1', 'g2'].map((host) => `api-status ${host} ${status}`), 'open A', `${method} A cookies`, 'await'])
    expect(requests.map((request) => `${request.status} ${request.attempts.length}`)).toEqual(seeds('1-20').map(() => `${status} 1`))
  })

  it("follows a drain after the page's first second", async () => {
    expect(shareOfG0(await requestsOf(app, [...VISITS['a return'], 'drain g0', 'wait 10000', 'open A', 'wait 1000', ...READ]))).toBe(0)
  })
})
