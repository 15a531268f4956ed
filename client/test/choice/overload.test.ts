// What a page does while all gateways are overloaded. overload-rule.test.ts tests when that is.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { cluster, fakePage, pool, World, type Handler } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

/** What the pool shows of a gateway, and how it responds. */
type State = [Partial<PoolGateway>, Handler]
const UP = { state: 'active', alive: true, weight: 100, latency: 500, agent_state: undefined }
const DOWN = { ...UP, state: 'down', alive: false, weight: 0 }
const slow: Handler = ({ path }) => (path === '/live' ? 'stall' : { ms: 6000 })
const FAST: State = [{ ...UP, latency: 2 }, {}]
const BUSY: State = [UP, { ms: 100 }]
const LATE: State = [UP, slow]
const QUEUED: State = [DOWN, slow]
const DRAINED: State = [{ ...UP, state: 'draining', weight: 0, latency: 2 }, {}]
const DRAINED_AND_DOWN: State = [{ ...DOWN, latency: null }, slow]
const LOST: State = [{ ...DOWN, agent_state: 'silent' }, 'stall']
const SESSIONS = { sharedSessions: false, credentials: 'include' } as const

async function setUp(options: Partial<GlbpOptions> = {}) {
  const world = new World()
  const { page, show } = fakePage()
  world.page = page
  const served = pool({ labels: [{ version: '1' }, { version: '2' }, { version: '3' }] })
  cluster(world, () => served)
  const open = () => {
    const client = createGlbp(world.options({ sharedSessions: true, ...options }))
    client.start()
    return client
  }
  const glbp = open()
  await world.browse(glbp, 1000)
  const home = glbp.active!.url

  /** The first state is that of the page's usual gateway. */
  function set(own: State, ...others: State[]) {
    for (const gateway of served.gateways) {
      const [entry, handler] = gateway.url === home ? own : others.shift()!
      Object.assign(gateway, entry)
      world.hosts.set(gateway.url, handler)
    }
    served.version++
  }

  async function spend(ms: number, own: State, ...others: State[]) {
    set(own, ...others)
    await world.browse(glbp, ms)
  }

  return { world, glbp, home, open, show, set, spend }
}

describe('in an overload, a page', () => {
  it('returns to its usual gateway, although only another one is up', async () => {
    const { glbp, home, spend } = await setUp()
    await spend(7000, [DOWN, {}], FAST, FAST)
    expect(glbp.active!.url).not.toBe(home)
    await spend(15_000, QUEUED, LATE, LATE)
    expect(glbp.active!.url).toBe(home)
  })

  it('returns as soon as the gateway that had room is late too', async () => {
    const { world, glbp, home, set, spend } = await setUp()
    await spend(20_000, QUEUED, QUEUED, BUSY)
    expect(glbp.active!.url).not.toBe(home)
    set(QUEUED, QUEUED, LATE)
    await world.browse(glbp, 8000)
    expect(glbp.active!.url).toBe(home)
  })

  it('returns at once, although its last request there has failed', async () => {
    const { world, glbp, home, spend } = await setUp()
    world.hosts.set(home, ({ path }) => (path === '/browse' ? { status: 504 } : {}))
    await world.browse(glbp, 1000)
    await spend(7000, [DOWN, {}], FAST, FAST)
    expect(glbp.active!.url).not.toBe(home)
    await spend(20_000, QUEUED, LATE, LATE)
    expect(glbp.active!.url).toBe(home)
  })

  it.each([['copies no read', 15_000, 1], ['copies reads again afterwards', 40_000, 2]])('%s', async (_, calmAtMs, attempts) => {
    const { world, glbp, set, spend } = await setUp()
    await spend(10_000, BUSY, QUEUED, QUEUED)
    await spend(calmAtMs - 10_000, BUSY, BUSY, BUSY)
    set(LATE, BUSY, BUSY)
    void glbp.fetch('/read')
    await world.pass(3000)
    expect(world.calls.filter(({ path }) => path === '/read')).toHaveLength(attempts)
  })

  it('warns once, and shows it in explain() while it lasts', async () => {
    const { world, glbp, spend } = await setUp()
    const warnings = () => world.warnings.filter((text) => text.includes('overloaded'))
    await spend(15_000, BUSY, BUSY, BUSY)
    expect(warnings()).toEqual([])
    await spend(15_000, QUEUED, QUEUED, QUEUED)
    expect(glbp.explain()).toMatchObject(Array(3).fill({ overloaded: true, share: 1 / 3 }))
    await spend(30_000, BUSY, BUSY, BUSY)
    expect(glbp.explain()).toMatchObject(Array(3).fill({ overloaded: false }))
    expect(warnings()).toHaveLength(1)
  })

  it('does not trust a pool that it no longer follows', async () => {
    const { world, glbp, show, spend } = await setUp()
    await spend(15_000, QUEUED, QUEUED, QUEUED)
    show('hidden')
    await world.pass(60_000)
    expect(glbp.explain()).toMatchObject(Array(3).fill({ overloaded: false }))
  })

  describe.each([['with shared sessions', {}], ['with a session', SESSIONS]])('%s', (_, options) => {
    it.each<[string, State, number]>([
      ['has crashed', [DOWN, { status: 502 }], 15_000],
      ['has lost its host', LOST, 7000],
      ['is drained', [{ ...UP, state: 'draining', weight: 0 }, slow], 7000],
      ['is drained while it is down', DRAINED_AND_DOWN, 18_000],
      // The responses that are on their way still arrive for 6 s.
      ['hangs', [DOWN, 'stall'], 22_000],
    ])('leaves a gateway that %s', async (_fault, state, withinMs) => {
      const { glbp, home, spend } = await setUp(options)
      await spend(15_000, QUEUED, QUEUED, QUEUED)
      expect(glbp.active!.url).toBe(home)
      await spend(withinMs, state, QUEUED, QUEUED)
      expect(glbp.active!.url).not.toBe(home)
    })
  })

  it('names another gateway for the app\'s sockets once no queue explains the silence of its own, and moves its requests later', async () => {
    const { world, glbp, home, spend } = await setUp()
    await spend(15_000, QUEUED, QUEUED, QUEUED)
    await spend(16_000, [DOWN, 'stall'], QUEUED, QUEUED)
    expect([glbp.active!.url, glbp.pick().url]).not.toContain(home)
    void glbp.fetch('/read')
    await world.pass(10)
    expect(world.count(home, /read/)).toBe(1)
  })

  it('keeps naming a gateway that replies as late as the others', async () => {
    const { world, glbp, home, spend } = await setUp()
    await spend(15_000, QUEUED, QUEUED, QUEUED)
    const named = new Set([glbp.active!.url])
    glbp.on('update', () => named.add(glbp.active!.url))
    await world.browse(glbp, 60_000)
    expect(named).toEqual(new Set([home]))
  })

  it.each(['round-robin', 'best', 'two-choices'] as const)('still spreads its requests with %s', async (loadBalancing) => {
    const { world, glbp, spend } = await setUp({ loadBalancing })
    await spend(15_000, QUEUED, QUEUED, QUEUED)
    for (let count = 0; count < 30; count++) void glbp.fetch('/read')
    await world.pass(100)
    for (const { url } of glbp.gateways) expect(world.count(url, /read/)).toBeGreaterThan(5)
  })

  it('keeps its value of stayOn', async () => {
    const { glbp, spend } = await setUp({ stayOn: 'version' })
    const moved = vi.fn()
    glbp.on('moved', moved)
    await spend(15_000, LATE, QUEUED, QUEUED)
    await spend(15_000, QUEUED, QUEUED, BUSY)
    expect(moved).not.toHaveBeenCalled()
  })

  it('moves its live connection from a drained gateway to an overloaded one', async () => {
    const { world, glbp, home, spend } = await setUp()
    await glbp.socket('/feed')
    world.sockets[0]!.tell('open')
    await spend(15_000, LATE, QUEUED, QUEUED)
    await spend(9000, [{ ...UP, state: 'draining', weight: 0 }, slow], QUEUED, QUEUED)
    expect(new URL(world.sockets[1]!.url).host).not.toBe(new URL(home).host)
  })

  it('keeps its live connection', async () => {
    const { world, glbp, spend } = await setUp()
    await glbp.socket('/feed')
    world.sockets[0]!.tell('open')
    await spend(15_000, LATE, QUEUED, QUEUED)
    await spend(30_000, QUEUED, QUEUED, BUSY)
    expect(world.sockets.map(({ readyState }) => readyState)).toEqual([1])
  })

  it('keeps its session, also across a reload', async () => {
    const { world, glbp, home, open, spend } = await setUp(SESSIONS)
    await spend(40_000, QUEUED, QUEUED, BUSY)
    glbp.stop()
    await world.browse(open(), 30_000)
    expect(new Set(world.calls.filter(({ path }) => path === '/browse').map(({ origin }) => origin))).toEqual(new Set([home]))
  })

  it('does not take a gateway for dead that replies only to probes, and late', async () => {
    const { world, glbp, set } = await setUp(SESSIONS)
    const healths = new Set<string>()
    glbp.on('update', () => glbp.gateways.forEach(({ health }) => healths.add(health)))
    set(QUEUED, QUEUED, BUSY)
    await world.pass(60_000)
    expect(healths).toEqual(new Set(['healthy', 'unresponsive']))
  })

  it.each([
    { was: 'lost', away: LOST, back: FAST },
    { was: 'lost, and has slow checks', away: LOST, back: BUSY },
    { was: 'drained', away: DRAINED, back: FAST },
  ])('takes its session back without a further wait if its usual gateway was $was', async ({ away, back }) => {
    const { glbp, home, spend } = await setUp(SESSIONS)
    await spend(7000, away, FAST, FAST)
    await spend(30_000, away, QUEUED, QUEUED)
    expect(glbp.active!.url).not.toBe(home)
    await spend(7000, back, QUEUED, QUEUED)
    expect(glbp.active!.url).toBe(home)
  })

  it.each([
    { soonerMs: 7000, stays: true },
    { soonerMs: 17_000, stays: false },
  ])('lets a session that a deploy has moved wait 10 s, if its usual gateway recovers $soonerMs ms sooner', async ({ soonerMs, stays }) => {
    const { glbp, home, spend } = await setUp(SESSIONS)
    await spend(7000, DRAINED, FAST, FAST)
    await spend(7000, FAST, FAST, FAST)
    const holder = glbp.active!.url
    expect(holder).not.toBe(home)
    await spend(30_000, QUEUED, QUEUED, QUEUED)
    await spend(soonerMs, BUSY, QUEUED, QUEUED)
    await spend(15_000, BUSY, BUSY, BUSY)
    expect(glbp.active!.url).toBe(stays ? holder : home)
  })
})

describe('while all gateways are down, a page', () => {
  const RESPONDING: State = [DOWN, {}]
  const WITHOUT_LATENCY: State = [{ ...DOWN, latency: null }, {}]
  const CRASHED: State = [DOWN, { status: 502 }]

  it.each<[string, State, State, State]>([
    ['all pass its probes', RESPONDING, WITHOUT_LATENCY, RESPONDING],
    ['the drain leaves too few for an overload', QUEUED, DRAINED_AND_DOWN, LOST],
  ])('leaves the one that loses its latency, if %s', async (_, before, drained, third) => {
    const { glbp, home, spend } = await setUp()
    await spend(15_000, before, before, third)
    expect(glbp.active!.url).toBe(home)
    await spend(7000, drained, before, third)
    expect(glbp.active!.url).not.toBe(home)
  })

  it.each([['no session', {}], ['a session', SESSIONS]])('with %s, does not prefer a lost host to one without a latency after a reload', async (_, options) => {
    const { world, glbp, home, open, spend } = await setUp(options)
    await spend(15_000, WITHOUT_LATENCY, LOST, LOST)
    glbp.stop()
    const reloaded = open()
    await world.pass(100)
    expect(reloaded.pool!.gateways.filter(({ alive }) => alive)).toEqual([])
    const response = reloaded.fetch('/orders', { method: 'POST' }).catch((error: unknown) => error)
    expect(reloaded.active!.url).toBe(home)
    await world.pass(100)
    expect(await response).toMatchObject({ status: 200 })
  })

  it('lets its session wait 10 s at the one without a latency, as at any gateway that is down', async () => {
    const { world, glbp, home, spend } = await setUp(SESSIONS)
    await spend(10_000, WITHOUT_LATENCY, RESPONDING, RESPONDING)
    expect(glbp.active).toMatchObject({ url: home, state: 'down' })
    await world.browse(glbp, 7000)
    expect(glbp.active!.url).not.toBe(home)
  })

  it.each<[string, State, Partial<GlbpOptions>]>([
    ['the others have none either', WITHOUT_LATENCY, {}],
    ['the others have none either, and it has a session', WITHOUT_LATENCY, SESSIONS],
    ['the others have crashed', CRASHED, {}],
  ])('stays at a gateway without a latency if %s', async (_, others, options) => {
    const { glbp, home, spend } = await setUp(options)
    await spend(30_000, WITHOUT_LATENCY, others, others)
    expect(glbp.pool!.gateways.find(({ url }) => url === home)).toMatchObject({ alive: false, latency: null })
    expect(glbp.active!.url).toBe(home)
  })
})

it('a page stays at a healthy gateway that has no latency', async () => {
  const { glbp, home, spend } = await setUp()
  await spend(15_000, [{ ...UP, latency: null }, {}], FAST, FAST)
  expect(glbp.pool!.gateways.find(({ url }) => url === home)!.latency).toBeNull()
  expect(glbp.active!.url).toBe(home)
})
