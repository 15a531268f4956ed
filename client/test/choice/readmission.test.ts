// What a page does when a probe passes late on a full site. readmission-rule.test.ts tests when that readmits the gateway.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { cluster, fakePage, pool, World, type Answer, type Handler } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

/** What the pool shows of a gateway, and how it responds. */
type State = [Partial<PoolGateway>, Handler]
type Init = Parameters<Glbp['fetch']>[1]
const QUEUE_MS = 3000
const UP = { state: 'active', alive: true, weight: 100, latency: 800 }
const DOWN = { ...UP, state: 'down', alive: false, weight: 0 }
const queue = (api: Answer = { ms: QUEUE_MS }): Handler => ({ path }) => (path === '/live' ? 'stall' : path === '/health' ? { ms: QUEUE_MS } : api)
const LATE: State = [DOWN, queue()]
/** Its probes just pass. Its weight is so low that the page prefers any other gateway that it may use. */
const BUSY: State = [{ ...UP, weight: 1 }, { ms: 1500 }]
const HEAVY: State = [UP, BUSY[1]]
const DOWN_BUSY: State = [DOWN, BUSY[1]]
const IDLE: State = [{ ...UP, weight: 1, latency: 2 }, {}]
/** Other gateways, of which one confirms that the site is full. */
const CONFIRMING = [BUSY, BUSY, LATE]
const BUSY_POOL = pool({ weights: [100, 1, 1] })
for (const gateway of BUSY_POOL.gateways) gateway.latency = UP.latency
Object.assign(BUSY_POOL.gateways[0]!, DOWN)

interface Scene {
  options?: Partial<GlbpOptions>
  /** The page comes from g2. */
  hasOrigin?: boolean
  /** The state of g1, and those of the others. */
  own?: State
  others?: State[]
  /** What the pool has shown of g1 before. */
  before?: Partial<PoolGateway>
}

/** A page has seen an idle site, which then gets the queues of the scene. The result is that of the moment after g1's first late reply. */
async function afterLateReply({ options, hasOrigin, own = LATE, others = [BUSY, BUSY], before }: Scene = {}) {
  const world = new World()
  const { page, show } = fakePage(hasOrigin ? 'http://g2' : undefined)
  world.page = page
  const states = [own, ...others]
  const served = pool({ weights: [100, ...others.map(() => 1)], labels: states.map(() => ({ zone: 'a' })) })
  Object.assign(served.gateways[0]!, before)
  cluster(world, () => served, states.length)
  const glbp = createGlbp(world.options({ sharedSessions: true, ...options }))
  glbp.start()
  await world.browse(glbp, 1000)

  function set(index: number, [entry, handler]: State) {
    world.hosts.set(served.gateways[index]!.url, handler)
    Object.assign(served.gateways[index]!, entry)
    served.version++
  }

  others.forEach((state, index) => set(index + 1, state))
  set(0, [own[0], BUSY[1]])
  // This is long enough for a session to leave a gateway that is down.
  await world.browse(glbp, 18_000)
  set(0, own)
  const earlierCalls = world.calls.length
  const probe = () => world.calls.slice(earlierCalls).find(({ origin, path }) => origin === 'http://g1' && path === '/health')
  for (let seconds = 0; seconds < 60 && !probe(); seconds++) {
    // This keeps the page active without a request.
    glbp.pick()
    await world.pass(1000)
  }
  await world.pass(probe()!.at + QUEUE_MS + 1 - Date.now())

  /** The gateway that a request is first sent to, without a wait. */
  async function routeOf(init?: Init) {
    const count = world.calls.length
    glbp.fetch('/call', init).catch(() => undefined)
    await world.pass(1)
    return world.calls.slice(count).find(({ path }) => path === '/call')!.origin
  }

  return { world, glbp, set, show, routeOf }
}

describe('on a full site, a page', () => {
  it('returns to a gateway when its probe passes late, with reads and writes alike', async () => {
    const { routeOf } = await afterLateReply()
    expect([await routeOf(), await routeOf({ method: 'POST' })]).toEqual(['http://g1', 'http://g1'])
  })

  it('keeps pick() and active away from that gateway, because apps open their own sockets there', async () => {
    const { glbp, routeOf } = await afterLateReply()
    expect([glbp.pick().url, glbp.active!.url]).not.toContain('http://g1')
    expect(await routeOf()).toBe('http://g1')
  })

  it('returns there if the agent of another gateway confirms a timeout', async () => {
    const { routeOf } = await afterLateReply({ own: [UP, queue()], others: CONFIRMING })
    expect(await routeOf()).toBe('http://g1')
  })

  it('gives that gateway its last weight, less what its queue takes', async () => {
    const { glbp } = await afterLateReply()
    const [own, ...others] = glbp.explain()
    expect(own!.eligible).toBe(true)
    expect(own!.latencyFactor).toBeCloseTo(Math.exp(-QUEUE_MS / 4000))
    expect(own!.share).toBeCloseTo((100 * own!.latencyFactor) / others.reduce((sum, other) => sum + other.latencyFactor, 100 * own!.latencyFactor))
  })

  it('stays at a gateway that it prefers by weight', async () => {
    const { glbp, routeOf } = await afterLateReply({ before: { weight: 1 }, others: [HEAVY, HEAVY] })
    expect(glbp.explain()[0]!.eligible).toBe(true)
    expect(await routeOf()).not.toBe('http://g1')
  })

  it('keeps the meaning of probe.timeoutMs, status and overloaded', async () => {
    const { glbp } = await afterLateReply({ own: [UP, queue()], others: [BUSY, [BUSY[0], {}]] })
    expect(glbp.status).toBe('ok')
    expect(glbp.explain()[0]).toMatchObject({ health: 'unresponsive', alive: false, overloaded: false })
  })

  it('sends no retry there', async () => {
    const { world, set, routeOf } = await afterLateReply({ before: { weight: 5 }, others: [HEAVY, BUSY] })
    set(1, [{}, { status: 502 }])
    expect(await routeOf()).toBe('http://g2')
    await world.pass(500)
    expect(world.calls.filter(({ path }) => path === '/call').map(({ origin }) => origin)).toEqual(['http://g2', 'http://g3'])
  })

  it.each(['socket', 'events'] as const)('opens no %s there', async (kind) => {
    const { world, glbp } = await afterLateReply()
    await glbp[kind]('/feed')
    expect([...world.sockets, ...world.streams].map(({ url }) => url)).toEqual([expect.stringMatching(/g[23]\/feed/)])
  })

  it('sends no request with a key there', async () => {
    const { glbp, routeOf } = await afterLateReply()
    expect([glbp.pick('cart').url, await routeOf({ glbp: { key: 'cart' } })]).not.toContain('http://g1')
  })

  it.each<[string, Scene]>([
    ['the sessions are separate', { options: { sharedSessions: false } }],
    ['it has the option stayOn', { options: { stayOn: 'zone' } }],
    ['it has the option prefer', { options: { prefer: { zone: 'a' } } }],
    ['it has the option deadAfter', { options: { deadAfter: 10_000 } }],
    ['the app supplies the pool, so that no agent can keep a POST waiting', { options: { agents: [], pool: BUSY_POOL } }],
    ...(['host-dependent', 'round-robin', 'best', 'two-choices'] as const)
      .map((loadBalancing): [string, Scene] => [`it uses ${loadBalancing}`, { options: { loadBalancing } }]),
    ['its own origin passes its probes', { hasOrigin: true, others: [BUSY, BUSY, BUSY] }],
    ['the gateway is drained', { own: [{ ...UP, state: 'draining', weight: 0 }, queue()], others: CONFIRMING }],
    ['the gateway was drained before it went down', { before: { state: 'draining', weight: 0 } }],
    ['the gateway is in maintenance, or was drained while it was down', { own: [{ ...DOWN, latency: null }, queue()], others: CONFIRMING }],
    ["the gateway's host is lost", { own: [{ ...DOWN, agent_state: 'silent' }, queue()], others: CONFIRMING }],
    ['no agent confirms a timeout', { own: [UP, queue()] }],
    ['the only gateway that is down passes its probes', { own: [UP, queue()], others: [BUSY, DOWN_BUSY] }],
    ['one more gateway is slow, and three are idle', { others: [HEAVY, IDLE, IDLE, IDLE] }],
  ])('does not return if %s', async (_, scene) => {
    const { glbp, routeOf } = await afterLateReply(scene)
    expect(await routeOf()).not.toBe('http://g1')
    expect(glbp.explain()[0]!.eligible).toBe(false)
  })

  it.each<[string, Init]>([
    ['a PUT', { method: 'PUT' }],
    ['a POST with the option retry', { method: 'POST', glbp: { retry: true } }],
    ['a POST with an Idempotency-Key', { method: 'POST', headers: { 'Idempotency-Key': '1' } }],
  ])('keeps a write away that would be sent twice if that gateway became dead: %s', async (_, init) => {
    const { routeOf } = await afterLateReply()
    expect(await routeOf(init)).not.toBe('http://g1')
    expect(await routeOf({ method: 'POST' })).toBe('http://g1')
  })

  it.each<[string, Scene, Init, boolean]>([
    ['its timeout is twice the queue', {}, { glbp: { timeout: 2 * QUEUE_MS } }, false],
    ['its timeout is longer than that', {}, { glbp: { timeout: 2 * QUEUE_MS + 1 } }, true],
    ['the option timeout is too short', { options: { timeout: 2 * QUEUE_MS } }, {}, false],
    ['the option tryTimeout is too short', { options: { timeout: 10_000, tryTimeout: QUEUE_MS } }, {}, false],
    ['no gateway is usable, and its timeout exceeds the queue', { others: [DOWN_BUSY, DOWN_BUSY] }, { glbp: { timeout: QUEUE_MS + 1 } }, true],
    ['no gateway is usable, and its timeout does not', { others: [DOWN_BUSY, DOWN_BUSY] }, { glbp: { timeout: QUEUE_MS } }, false],
  ])('sends a POST there only if it has the time: %s', async (_, scene, init, isSent) => {
    const { glbp, routeOf } = await afterLateReply(scene)
    expect(glbp.explain()[0]!.eligible).toBe(true)
    expect(await routeOf({ method: 'POST', ...init }) === 'http://g1').toBe(isSent)
  })

  it('does not return by a pool that it no longer follows', async () => {
    const { show, routeOf } = await afterLateReply()
    show('hidden')
    expect(await routeOf()).not.toBe('http://g1')
  })

  it('does not return again to a gateway that has failed its request', async () => {
    const { world, glbp, set, routeOf } = await afterLateReply()
    set(0, [DOWN, queue({ status: 502 })])
    expect(await routeOf()).toBe('http://g1')
    await world.pass(10)
    const count = world.count('http://g1', /browse/)
    await world.browse(glbp, 30_000, 250)
    expect(world.count('http://g1', /browse/)).toBe(count)
  })
})

describe('if the gateway hangs just after its late reply, a page', () => {
  /** For how long after a hang a page with four requests a second still sends some to g1. */
  async function leavingMs({ world, glbp, set }: Awaited<ReturnType<typeof afterLateReply>>) {
    const hungAt = Date.now()
    set(0, [{}, 'stall'])
    await world.browse(glbp, 15_000, 250)
    vi.clearAllTimers()
    return Math.max(hungAt, ...world.calls.filter(({ origin, path }) => origin === 'http://g1' && path === '/browse').map(({ at }) => at)) - hungAt
  }

  it('leaves it as fast as a gateway whose probes passed in time', async () => {
    const others: State[] = [BUSY, [BUSY[0], { ms: 300 }]]
    const timelyMs = await leavingMs(await afterLateReply({ own: [UP, { ms: 300 }], others }))
    expect(timelyMs).toBeGreaterThan(0)
    expect(await leavingMs(await afterLateReply({ others }))).toBeLessThanOrEqual(timelyMs)
  })

  it('leaves it within a probe interval, even without a request', async () => {
    const { world, set, routeOf } = await afterLateReply()
    set(0, [{}, 'stall'])
    await world.pass(5000)
    expect(await routeOf()).not.toBe('http://g1')
  })
})

describe('a POST that a late reply has brought to a gateway', () => {
  const FAST: State = [BUSY[0], {}]

  /** The others lose their queues, so the gateway alone is silent. The pool no longer shows it as down. */
  async function post(fault: Handler) {
    const { world, glbp, set } = await afterLateReply()
    set(0, [UP, fault])
    const onEnd = vi.fn()
    glbp.fetch('/order', { method: 'POST' }).then(({ status }) => onEnd(status), onEnd)
    await world.pass(1)
    for (const index of [1, 2]) set(index, FAST)
    await world.pass(19_000)
    expect([world.count('http://g1', /order/), glbp.gateways[0]!.health]).toEqual([1, 'dead'])
    expect(onEnd).not.toHaveBeenCalled()
    return { world, set, onEnd }
  }

  it('is not aborted when that gateway becomes dead', async () => {
    const { world, onEnd } = await post(queue({ ms: 30_000 }))
    await world.pass(11_000)
    expect(onEnd).toHaveBeenCalledWith(200)
  })

  it('ends when the host is lost', async () => {
    const { world, set, onEnd } = await post('stall')
    set(0, [{ ...DOWN, agent_state: 'silent' }, 'stall'])
    await world.pass(3000)
    expect(onEnd).toHaveBeenCalledWith(expect.objectContaining({ outcomeUnknown: true }))
  })

  it('waits no longer than at any hung BFF', async () => {
    const { world, onEnd } = await post('stall')
    await world.pass(58_000)
    expect(onEnd).toHaveBeenCalledWith(expect.objectContaining({ outcomeUnknown: true }))
  })
})
