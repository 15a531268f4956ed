// Probes must not keep a connection to a drained gateway open, and the page must still find that gateway when it needs it.
// tests/support/drained-exit.mjs has real BFFs that wait for such a connection.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const MINUTE = 60_000
/** The default interval, with its jitter. */
const ROUTINE_MS = 6000
const [G1, G2, G3] = ['http://g1', 'http://g2', 'http://g3']
const ACTIVE = { state: 'active', alive: true, weight: 100, latency: 2 }
const DRAINED = { ...ACTIVE, state: 'draining', weight: 0 }
const DOWN = { ...DRAINED, state: 'down', alive: false }
/** The BFF no longer accepts its agent's connections, but still responds on those that are open. */
const CLOSING = { ...DOWN, latency: null }

/** An active page on a healthy site. The page strongly prefers g1. */
async function setUp(options: Partial<GlbpOptions> = {}) {
  const world = new World()
  world.page = fakePage().page
  const served = pool({ weights: [100, 1, 1] })
  cluster(world, () => served)
  const glbp = createGlbp(world.options({ sharedSessions: true, ...options }))
  glbp.start()
  await world.browse(glbp, 10_000)
  expect(glbp.active!.url).toBe(G1)

  /** Changes the pool's first entries, and waits until the page has polled. */
  async function publish(...entries: Partial<PoolGateway>[]) {
    entries.forEach((entry, index) => Object.assign(served.gateways[index]!, entry))
    served.version++
    while (glbp.pool!.version < served.version) await world.browse(glbp, 100, 100)
  }

  /** The times between the gateway's probes in the next two minutes. */
  async function probeGaps(url: string) {
    const count = world.calls.length
    await world.browse(glbp, 2 * MINUTE)
    const times = world.calls.slice(count).filter(({ origin, path }) => origin === url && path === '/health').map(({ at }) => at)
    expect(times.length).toBeGreaterThan(2)
    return times.slice(1).map((at, index) => at - times[index]!)
  }

  /** The gateway that serves a request within a second. */
  async function serverOf(init?: Parameters<typeof glbp.fetch>[1]) {
    const onText = vi.fn()
    glbp.fetch('/call', init).then((response) => response.text()).then(onText, onText)
    await world.pass(1000)
    return `http://${onText.mock.lastCall?.[0]}`
  }

  return { world, glbp, publish, probeGaps, serverOf }
}

describe('a page probes only every 30 s', () => {
  it.each<[string, Partial<PoolGateway>, Partial<GlbpOptions>]>([
    ['a drained gateway', DRAINED, {}],
    ['a drained gateway whose BFF is shutting down', CLOSING, {}],
    ['a drained gateway that had its session', DRAINED, { sharedSessions: false, credentials: 'include' }],
    ['a drained gateway, even with a short probe.intervalMs', DRAINED, { probe: { intervalMs: 500 } }],
  ])('%s', async (_, entry, options) => {
    const { publish, probeGaps } = await setUp(options)
    await publish(entry)
    expect(Math.min(...await probeGaps(G1))).toBeGreaterThanOrEqual(30_000)
  })
})

describe('a page keeps up its routine probes of', () => {
  it('the gateways that are not drained', async () => {
    const { publish, probeGaps } = await setUp()
    await publish(DRAINED)
    for (const url of [G2, G3]) expect(Math.max(...await probeGaps(url))).toBeLessThan(1.1 * ROUTINE_MS)
  })

  it('a gateway that is down with a latency, and so may only have a queue', async () => {
    const { publish, probeGaps } = await setUp()
    await publish(DOWN)
    expect(Math.max(...await probeGaps(G1))).toBeLessThan(1.1 * ROUTINE_MS)
  })

  it('a drained gateway that has a session with a key, while the page uses another drained one', async () => {
    const { world, glbp, publish, probeGaps, serverOf } = await setUp()
    world.hosts.set(G3, 'down')
    await publish(DRAINED, DRAINED, DOWN)
    const key = ['a', 'b', 'c', 'd', 'e', 'f'].find((one) => glbp.pick(one).url !== glbp.active!.url)!
    const { url } = glbp.pick(key)
    expect(Math.max(...await probeGaps(url))).toBeLessThan(1.1 * ROUTINE_MS)
    expect(await serverOf({ method: 'POST', glbp: { key } })).toBe(url)
  })

  it('a gateway that only an outdated pool shows as drained', async () => {
    const { world, glbp, publish, probeGaps } = await setUp()
    await publish(DRAINED)
    for (const agent of ['http://a1', 'http://a2', 'http://a3']) world.hosts.set(agent, 'down')
    await world.browse(glbp, 20_000)
    expect(Math.max(...await probeGaps(G1))).toBeLessThan(1.1 * ROUTINE_MS)
  })
})

describe('after a minute of a drain', () => {
  async function drained() {
    const site = await setUp()
    await site.publish(DRAINED)
    await site.world.browse(site.glbp, MINUTE)
    return site
  }

  it('the pool that ends the drain makes the gateway eligible at once, and its routine probes resume', async () => {
    const { world, glbp, publish, serverOf } = await drained()
    await publish(ACTIVE, DRAINED, DRAINED)
    expect(glbp.explain()[0]!.eligible).toBe(true)
    expect(await serverOf({ method: 'POST' })).toBe(G1)
    expect(Date.now() - world.calls.findLast(({ origin, path }) => origin === G1 && path === '/health')!.at).toBeLessThan(ROUTINE_MS)
  })

  it('so it does if the BFF was restarted meanwhile', async () => {
    const { world, glbp, publish } = await drained()
    world.hosts.set(G1, 'down')
    await publish(CLOSING)
    await world.browse(glbp, MINUTE)
    expect(glbp.gateways[0]!.health).toBe('failing')
    world.hosts.set(G1, {})
    await publish(ACTIVE)
    await world.pass(100)
    expect(glbp.explain()[0]!.eligible).toBe(true)
  })

  // A read is not copied to a drained gateway, so it waits until a hung one is dead.
  it.each([['down', 100], ['stall', 15_000]] as const)('a read finds the gateway when all others fail (%s), before the pool shows that', async (fault, ms) => {
    const { world, glbp, serverOf } = await drained()
    for (const url of [G2, G3]) world.hosts.set(url, fault)
    const response = glbp.fetch('/first').then((one) => one.text())
    await world.pass(ms)
    expect(await Promise.race([response, 'nothing'])).toBe('g1')
    expect(await serverOf({ method: 'POST' })).toBe(G1)
  })

  it('a session with a key has left the gateway', async () => {
    const { glbp, publish, serverOf } = await setUp()
    expect(glbp.pick('cart').url).toBe(G1)
    await publish(DRAINED)
    expect([G2, G3]).toContain(await serverOf({ method: 'POST', glbp: { key: 'cart' } }))
  })

  it('a session with a key that waits at a gateway in maintenance sends no POST there once its BFF has gone', async () => {
    const { world, glbp, publish, serverOf } = await setUp({ deadAfter: 2 * MINUTE })
    const post = { method: 'POST', glbp: { key: 'cart' } }
    expect(await serverOf(post)).toBe(G1)
    await publish(CLOSING)
    await world.browse(glbp, 10_000)
    expect(await serverOf(post)).toBe(G1)
    world.hosts.set(G1, 'down')
    await world.browse(glbp, 8000)
    expect([G2, G3]).toContain(await serverOf(post))
  })
})
