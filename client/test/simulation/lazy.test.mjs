// Page loads with glbp-client/lazy on the site of the setup page, whose name leads to g0. The ordinary entry is the control.
import { describe, expect, it } from 'vitest'
import { SITE } from './cluster.mjs'
import { runEntry } from './entries.mjs'
import { loadClient, seeds } from './load.mjs'
import { play } from './world.mjs'

const eager = await loadClient({ source: process.env.SOURCE, withEntries: true })
const SEEDS = seeds('1-20')
const SETUP = { origin: SITE, http: 2, proxy: true, roundTripMs: 150, sharedSessions: true, options: { credentials: 'include' } }
/** By this time, the client and its first pool have arrived. */
const FIRST_POOL_MS = 1500
const EARLIER_VISIT = ['open Z', 'get Z cookies', 'wait 4000', 'close Z', 'wait 400000']
/** Odd seeds begin with reads, and even seeds with a write. */
const requestsOf = (seed) => [...(seed % 2 ? ['get', 'get', 'post'] : ['post', 'get', 'get']), 'put', 'get', 'post'].map((method) => `${method} A cookies`)

/** The steps before the page opens, and those after its second request. */
const FAULTS = {
  'healthy': [[], []],
  'dead': [['refuse g0'], []],
  'hung': [['hang g0'], []],
  'drained and broken': [['drain g0', 'api-status g0 500'], []],
  'restarting before the page': [['drain g0', 'wait 3000', 'refuse g0'], ['restore g0']],
  'restarting under the page': [['drain g0'], ['refuse g0']],
}

/** Stands in for the result of `loadClient`, with the lazy entry. entries.mjs describes `file`. */
function lazyClient(file = {}) {
  const entries = new WeakMap()
  function createGlbp({ env, ...options }) {
    entries.set(env.page, runEntry(eager.bundles, env, { file }))
    return entries.get(env.page).createGlbp(options)
  }
  return Object.assign(createGlbp, { adapterIn: ({ page }) => entries.get(page).glbpAdapter })
}

/** Plays a page load for each seed. Half of them are first visits. @returns the requests of those pages. */
async function loadPages(createGlbp, setup, [before, during]) {
  const requests = []
  for (const seed of SEEDS) {
    const [first, second, ...later] = requestsOf(seed)
    const steps = [...(seed % 4 < 2 ? [] : EARLIER_VISIT), ...before, 'wait 10000', 'open A', first, second, `wait ${seed * 20}`, ...during,
      ...later.flatMap((step) => [step, `wait ${seed * 50}`]), 'wait 20000', 'restore g0', 'wait 15000']
    await new Promise(setImmediate)
    const history = await play(createGlbp, { seed, setup: { ...SETUP, ...setup }, steps }, { withEnding: false })
    requests.push(...history.requests.filter(({ tab }) => tab.name === 'A').map((request) => ({ ...request, name: `seed ${seed}: ${request.name}` })))
  }
  return requests
}

const isWrite = ({ method }) => method !== 'GET'
const timesApplied = ({ attempts }) => attempts.filter(({ isApplied }) => isApplied).length
const failed = (requests) => requests.filter(({ status }) => status !== 200)
const names = (requests) => requests.map(({ name }) => name)

function expectWritesOnce(requests) {
  const posts = requests.filter(({ method }) => method === 'POST')
  expect(names(posts.filter((post) => timesApplied(post) > 1 || (post.status === 200 && !timesApplied(post))))).toEqual([])
  expect(names(requests.filter(({ to }) => to === Infinity))).toEqual([])
}

describe.each([['fetch', {}], ['axios', { axios: {} }]])('with %s', { timeout: 0 }, (_, setup) => {
  it.each(Object.entries(FAULTS))("the origin's BFF is %s: reads are served, and no more writes fail than with the ordinary entry", async (_name, fault) => {
    const requests = await loadPages(lazyClient(), setup, fault)
    expectWritesOnce(requests)
    expect(requests.some(({ from, tab, attempts: [first] }) => first.isAtSite && first.from === from && from === tab.from)).toBe(true)
    // A broken release responds with 500. A stored pool does not show its drain, so the page's own gateway may be on that host too.
    const isExcused = ({ status, from, tab, attempts }) => status === 500 && from - tab.from < FIRST_POOL_MS && !attempts.at(-1).isAtSite
    expect(names(failed(requests).filter((request) => !isWrite(request) && !isExcused(request)))).toEqual([])
    const lostWrites = (all) => failed(all).filter(isWrite).length
    if (lostWrites(requests)) expect(lostWrites(requests)).toBeLessThanOrEqual(lostWrites(await loadPages(eager, setup, fault)))
  })

  describe.each([
    ['missing', { missingMs: Infinity }], ['missing for a second', { missingMs: 1000 }], ['hanging', { ms: Infinity }],
    ['just in time', { ms: 9900 }], ['just too late', { ms: 10_100 }],
  ])('the file is %s', (_name, file) => {
    it('and the origin is healthy: everything is served, within 10 s and a few round trips', async () => {
      const requests = await loadPages(lazyClient(file), setup, FAULTS.healthy)
      expectWritesOnce(requests)
      expect(names(failed(requests))).toEqual([])
      expect(Math.max(...requests.map(({ from, to }) => to - from))).toBeLessThan(12_000)
    })

    it.each(['dead', 'hung'])("and the origin's BFF is %s: no write is applied twice", async (fault) => {
      const requests = await loadPages(lazyClient(file), setup, FAULTS[fault])
      expectWritesOnce(requests)
      expect(requests.some(({ attempts: [first] }) => first.gatewayState !== 'up')).toBe(true)
    })
  })
})
