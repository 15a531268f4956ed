import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp } from '../../src/index.js'
import { seeded, siteTest, sleep } from '../support/servers.js'
import { fakePage, World, type Handler } from '../world.js'

const MINUTE = 60_000
afterEach(() => void vi.useRealTimers())

function setUp(count: number, handler: Handler = {}) {
  const world = new World()
  world.page = fakePage().page
  const gateways = Array.from({ length: count }, (_, k) => `http://g${k}`)
  for (const url of gateways) world.hosts.set(url, handler)
  const glbp = createGlbp({ gateways, env: world.env() })
  glbp.start()
  /** The most probes in any minute. */
  const peak = () => {
    const times = world.calls.filter(({ path }) => path === '/health').map(({ at }) => at)
    return Math.max(...times.map((from) => times.filter((at) => at >= from && at < from + MINUTE).length))
  }
  return { world, glbp, peak }
}

it.each([[2, 5], [20, 5], [100, 5], [20, 1500], [3, 30_000]])('%i gateways with responses of %i ms: at most 45 probes a minute, 4 when idle', async (count, ms) => {
  const { world, glbp, peak } = setUp(count, ({ path }) => (path === '/health' ? {} : { ms }))
  await world.browse(glbp, 3 * MINUTE, 1700)
  expect(peak()).toBeLessThanOrEqual(45)
  await world.pass(MINUTE)
  world.calls.length = 0
  await world.pass(10 * MINUTE)
  expect(world.calls.length).toBeLessThanOrEqual(40)
  expect(world.calls.length).toBeGreaterThan(15)
})

it.each<[string, Handler]>([
  ['is missing', ({ path }) => (path === '/health' ? { status: 404 } : {})],
  ['lacks CORS', ({ path, init }) => (path === '/health' && init.mode !== 'no-cors' ? 'down' : {})],
])('the limit holds if /health %s, with one warning, and sessions still fail over', async (_, handler) => {
  const { world, glbp, peak } = setUp(20, handler)
  await world.browse(glbp, 2 * MINUTE)
  expect(peak()).toBeLessThanOrEqual(45)
  expect([glbp.status, world.warnings.length]).toEqual(['ok', 1])
  const degraded = vi.fn()
  glbp.on('degraded', degraded)
  world.hosts.set(glbp.pick().url, 'down')
  const response = glbp.fetch('/api', { credentials: 'include' })
  await world.pass(1000)
  expect((await response).status).toBe(200)
  expect(degraded).not.toHaveBeenCalled()
})

// With heavy jitter some probes are late, and their controls may exceed the budget.
it.each([[2, 700, 700, 45], [20, 700, 700, 45], [20, 1500, 1500, 45], [20, 100, 900, 55]])(
  '%i gateways with round trips of %i to %i ms: late probes do not keep triggering each other', async (count, least, most, limit) => {
    const random = seeded(1)
    const { world, glbp, peak } = setUp(count, () => ({ ms: Math.round(least + random() * (most - least)) }))
    await world.browse(glbp, MINUTE)
    world.calls.length = 0
    await world.browse(glbp, 2 * MINUTE)
    expect(peak()).toBeLessThanOrEqual(limit)
    await world.pass(MINUTE)
    world.calls.length = 0
    await world.pass(5 * MINUTE)
    expect(peak()).toBeLessThanOrEqual(15)
  })

it('a 429 slows probing down and counts as alive', async () => {
  const { world, glbp, peak } = setUp(3, ({ path }) => (path === '/health' ? { status: 429 } : {}))
  await world.browse(glbp, 3 * MINUTE)
  expect(peak()).toBeLessThanOrEqual(6)
  expect([glbp.status, world.warnings]).toEqual(['ok', []])
})

it.each(['down', 'stall'] as const)('an idle page with 20 gateways reports a total outage (%s) and its end', async (fault) => {
  const { world, glbp, peak } = setUp(20)
  await world.pass(2 * MINUTE)
  for (const url of world.hosts.keys()) world.hosts.set(url, fault)
  await world.pass(1.5 * MINUTE)
  expect(glbp.status).toBe('degraded')
  await world.pass(MINUTE)
  world.calls.length = 0
  await world.pass(2 * MINUTE)
  expect(peak()).toBeLessThanOrEqual(45)
  for (const url of world.hosts.keys()) world.hosts.set(url, {})
  await world.pass(6000)
  expect(glbp.status).toBe('ok')
})

siteTest('real servers: an idle page probes few of 20 gateways', async (site, expect) => {
  await site.gateways(20, () => undefined)
  site.client()
  await sleep(7000)
  expect(site.probes.length).toBeGreaterThanOrEqual(3)
  expect(site.probes.length).toBeLessThanOrEqual(15)
}, false)
