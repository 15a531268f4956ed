// A write that cannot be sent elsewhere waits at a stalled BFF while the agents report that its host is alive.
import axios from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpInit, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const AGENTS = ['http://a1', 'http://a2', 'http://a3']
const DOWN: Partial<PoolGateway> = { state: 'down', alive: false, weight: 0 }
const UP: Partial<PoolGateway> = { state: 'active', alive: true, weight: 100 }
const UPLOAD = new Uint8Array(100_000)
const FOREVER_MS = 3_600_000
/** The world refuses the WebSocket that accompanies a late probe, unless this path stalls. */
const KNOCK_PATH = '/live'

/** A page whose gateway has just served it. */
async function setUp(options: GlbpOptions = {}) {
  const world = new World()
  const tab = fakePage()
  const served = pool()
  world.page = tab.page
  cluster(world, () => served)
  const glbp = createGlbp(world.options({ sharedSessions: true, ...options }))
  glbp.start()
  await world.pass(100)
  void glbp.fetch('/login', { method: 'POST', credentials: 'include' })
  await world.pass(100)
  const home = glbp.active!.url

  /** The BFF responds to nothing for `ms`, and then to everything. */
  function stall(ms = FOREVER_MS) {
    const wakesAt = Date.now() + ms
    world.hosts.set(home, ({ path }) => (path === KNOCK_PATH ? 'stall' : { body: home, ms: Math.max(0, wakesAt - Date.now()) + 2 }))
  }

  function report(change: Partial<PoolGateway>, afterMs = 0) {
    setTimeout(() => {
      Object.assign(served.gateways.find(({ url }) => url === home)!, change)
      served.version++
    }, afterMs)
  }

  /** Lets two minutes pass. @returns the result, with the seconds that it took. */
  async function outcomeOf(pending: Promise<object>) {
    const sentAt = Date.now()
    let outcome = { seconds: Infinity }
    const settle = (result: object) => (outcome = { ...result, seconds: (Date.now() - sentAt) / 1000 })
    pending.then(settle, settle)
    await world.pass(120_000)
    return outcome
  }

  const send = (init?: GlbpInit) =>
    outcomeOf(glbp.fetch('/order', { method: 'POST', credentials: 'include', ...init }).then(async (response) => ({ servedBy: await response.text() })))
  const sentTo = () => world.calls.filter(({ path }) => path === '/order').map(({ origin }) => origin)
  return { world, tab, glbp, served, home, stall, report, outcomeOf, send, sentTo }
}

const between = (min: number, max: number) => expect.toSatisfy((seconds: number) => seconds >= min && seconds <= max, `${min} to ${max} s`)
const rejected = (min: number, max: number) => ({ code: 'ERR_NETWORK', outcomeUnknown: true, seconds: between(min, max) })

describe.each(['visible', 'hidden'])('in a %s tab, a POST at a stalled BFF', (visibility) => {
  async function stalled(ms?: number) {
    const site = await setUp()
    site.tab.show(visibility)
    site.stall(ms)
    site.report(DOWN, 3000)
    return site
  }

  it.each([20, 70])('gets its response after %d s', async (seconds) => {
    const { home, report, send, sentTo } = await stalled(seconds * 1000)
    report(UP, seconds * 1000 + 1000)
    expect(await send()).toEqual({ servedBy: home, seconds: between(seconds, seconds + 0.1) })
    expect(sentTo()).toEqual([home])
  })

  it('is rejected after 75 s', async () => {
    const { home, send, sentTo } = await stalled()
    expect(await send()).toMatchObject(rejected(75, 76))
    expect(sentTo()).toEqual([home])
  })

  it('is rejected as soon as the host is lost', async () => {
    const { report, send } = await stalled()
    report({ agent_state: 'silent' }, 30_000)
    expect(await send()).toMatchObject(rejected(30, 32))
  })

  it('is rejected when the gateway leaves the pool', async () => {
    const { served, home, send } = await stalled()
    setTimeout(() => Object.assign(served, { version: served.version + 1, gateways: served.gateways.filter(({ url }) => url !== home) }), 30_000)
    expect(await send()).toMatchObject(rejected(30, 37))
  })

  it('is rejected if the agents see a recovery, and the page does not', async () => {
    const { report, send } = await stalled()
    report(UP, 30_000)
    expect(await send()).toMatchObject(rejected(32, 37))
  })

  it('is rejected if the host is lost during a second hang', async () => {
    const { world, home, stall, report, send } = await stalled()
    setTimeout(() => world.hosts.set(home, {}), 15_000)
    report(UP, 15_000)
    setTimeout(stall, 25_000)
    report(DOWN, 28_000)
    report({ agent_state: 'silent' }, 80_000)
    expect(await send()).toMatchObject(rejected(80, 82))
  })

  it('keeps waiting for a slow response of a BFF that has recovered', async () => {
    const { world, home, report, send } = await stalled()
    world.hosts.set(home, ({ path }) => (path === '/order' ? { body: home, ms: 100_000 } : 'stall'))
    setTimeout(() => world.hosts.set(home, {}), 30_000)
    report(UP, 30_000)
    expect(await send()).toEqual({ servedBy: home, seconds: 100 })
  })

  it.each(['down', 'stall'] as const)('is rejected after 10 s without a pool (%s)', async (answer) => {
    const { world, send } = await stalled()
    setTimeout(() => AGENTS.forEach((url) => world.hosts.set(url, answer)), 30_000)
    expect(await send()).toMatchObject(rejected(39, 42))
  })

  it('outlasts 5 s without a pool', async () => {
    const { world, served, home, send } = await stalled(50_000)
    setTimeout(() => AGENTS.forEach((url) => world.hosts.set(url, 'down')), 30_000)
    setTimeout(() => AGENTS.forEach((url) => world.hosts.set(url, { body: served })), 35_000)
    expect(await send()).toMatchObject({ servedBy: home })
  })
})

describe('polling', () => {
  const pollsIn = async (world: World, ms: number) => {
    const polls = () => AGENTS.reduce((sum, url) => sum + world.count(url), 0)
    const before = polls()
    await world.pass(ms)
    return polls() - before
  }

  it('is shared by the waiting writes of a hidden tab, and ends with them', async () => {
    const { world, tab, glbp, stall, report } = await setUp()
    const abort = new AbortController()
    tab.show('hidden')
    stall()
    report(DOWN, 3000)
    for (let k = 0; k < 5; k++) glbp.fetch('/order', { method: 'POST', signal: abort.signal }).catch(() => undefined)
    await world.pass(20_000)
    expect(await pollsIn(world, 20_000)).toEqual(between(19, 41))
    abort.abort()
    await world.pass(1000)
    expect(await pollsIn(world, 120_000)).toBe(0)
    expect(world.open).toBe(0)
  })

  it("does not blame the agents for a hidden tab's late timers", async () => {
    let minMs = 0
    const after = (ms: number, run: () => void) => {
      const timer = setTimeout(run, Math.max(ms, minMs))
      return () => clearTimeout(timer)
    }
    const world = new World()
    const served = pool({ weights: [100, 0] })
    const tab = fakePage()
    world.page = tab.page
    cluster(world, () => served)
    const glbp = createGlbp(world.options({ env: { ...world.env(), after } }))
    glbp.start()
    await world.pass(100)
    tab.show('hidden')
    world.hosts.set('http://g1', ({ path }) => (path === '/order' ? { ms: 70_000 } : 'stall'))
    const response = glbp.fetch('/order', { method: 'POST' })
    await world.pass(3000)
    Object.assign(served.gateways[0]!, DOWN)
    served.version++
    await world.pass(12_000)
    minMs = 20_000
    await world.pass(60_000)
    expect((await response).status).toBe(200)
  })
})

describe('which requests wait', () => {
  async function stalledFor20s(options?: GlbpOptions) {
    const site = await setUp(options)
    site.stall(20_000)
    site.report(DOWN, 3000)
    return site
  }

  it.each<[string, () => GlbpInit]>([
    ['a PATCH', () => ({ method: 'PATCH' })],
    ['an upload', () => ({ body: UPLOAD })],
    ['a PUT', () => ({ method: 'PUT' })],
    ['a DELETE', () => ({ method: 'DELETE' })],
    ['a PUT with retry: false', () => ({ method: 'PUT', glbp: { retry: false } })],
    ['a PUT of a stream', () => ({ method: 'PUT', body: new Blob(['order']).stream(), duplex: 'half' })],
  ])('%s waits', async (_, init) => {
    const { home, send } = await stalledFor20s()
    expect(await send(init())).toEqual({ servedBy: home, seconds: between(20, 20.1) })
  })

  it.each<GlbpInit>([{ method: 'GET' }, { method: 'PUT', glbp: { retry: true } }, { headers: { 'Idempotency-Key': '7' } }, { glbp: { retry: true } }])(
    "a session's %j still moves after 10 s", async (init) => {
      const { home, send } = await stalledFor20s({ sharedSessions: false })
      expect(await send(init)).toEqual({ servedBy: expect.not.stringContaining(home), seconds: between(10, 13) })
    })

  it.each<GlbpInit>([{ glbp: { retry: true } }, { headers: { 'Idempotency-Key': '7' } }])('%j waits if it has no attempt left', async (init) => {
    const { home, stall, report, send, sentTo } = await setUp({ tries: 1 })
    stall(20_000)
    report(DOWN, 3000)
    expect(await send(init)).toEqual({ servedBy: home, seconds: between(20, 21) })
    expect(sentTo()).toEqual([home])
  })

  it('a GET with retry: false is still rejected after 10 s', async () => {
    const { send } = await stalledFor20s()
    expect(await send({ method: 'GET', glbp: { retry: false } })).toMatchObject({ outcomeUnknown: false, seconds: between(10, 13) })
  })

  it('the session moves on while its POST waits', async () => {
    const { glbp, home, send, sentTo } = await stalledFor20s({ sharedSessions: false })
    setTimeout(() => void glbp.fetch('/order', { method: 'POST', credentials: 'include' }), 14_000)
    expect(await send()).toMatchObject({ servedBy: home })
    expect(sentTo()).toEqual([home, expect.not.stringContaining(home)])
  })
})

describe("the caller's timeout", () => {
  async function stalled(ms: number, options?: GlbpOptions) {
    const site = await setUp(options)
    site.stall(ms)
    site.report(DOWN, 3000)
    return site
  }

  describe.each<[string, (ms: number) => { options?: GlbpOptions; init?: GlbpInit }]>([
    ['glbp.timeout', (timeout) => ({ init: { glbp: { timeout } } })],
    ['the option timeout', (timeout) => ({ options: { timeout } })],
    ['the option tryTimeout', (tryTimeout) => ({ options: { tryTimeout } })],
  ])('as %s', (_, limit) => {
    it.each([30, 100])('ends the wait after %d s', async (seconds) => {
      const { options, init } = limit(seconds * 1000)
      const { send } = await stalled(FOREVER_MS, options)
      expect(await send(init)).toMatchObject({ code: 'ETIMEDOUT', outcomeUnknown: true, seconds })
    })
  })

  it('does not outlast the host', async () => {
    const { report, send } = await stalled(FOREVER_MS)
    report({ agent_state: 'silent' }, 90_000)
    expect(await send({ glbp: { timeout: Infinity } })).toMatchObject(rejected(90, 92))
  })

  it('also replaces the 75 s of a text that is over 64 KiB only in UTF-8', async () => {
    const { send } = await stalled(FOREVER_MS, { timeout: 100_000 })
    expect(await send({ body: '字'.repeat(25_000) })).toMatchObject({ code: 'ETIMEDOUT', seconds: 100 })
  })

  it('leaves 75 s to an upload, which the options do not limit', async () => {
    const { send } = await stalled(FOREVER_MS, { timeout: 5000 })
    expect(await send({ body: UPLOAD })).toMatchObject(rejected(75, 76))
  })

  it.each([[0, { code: 'ERR_NETWORK', cause: { outcomeUnknown: true }, seconds: between(75, 76) }], [110_000, { status: 200, seconds: between(90, 91) }]])(
    'as the timeout of axios, %d', async (timeout, expected) => {
      const { glbp, world, outcomeOf } = await stalled(90_000)
      const http = axios.create({ adapter: glbpAdapter(glbp, { adapter: 'fetch' }), timeout, env: { fetch: world.env().fetch!, Request: null as never } })
      expect(await outcomeOf(http.post('/order').catch(({ code, cause }) => ({ code, cause })))).toMatchObject(expected)
    })
})

describe('a POST is still rejected after 10 s', () => {
  it.each<[string, GlbpOptions, Partial<PoolGateway>, number]>([
    ['if only this client cannot reach the gateway', {}, UP, 0],
    ['without agents', { agents: [], gateways: ['http://g1', 'http://g2'] }, DOWN, 3000],
    ['with an explicit deadAfter', { deadAfter: 10_000 }, DOWN, 3000],
    ['if slow checks have not found the stall yet', {}, DOWN, 15_000],
    ['if panic mode keeps the gateway in rotation', {}, { state: 'suspect' }, 3000],
  ])('%s', async (_, options, change, afterMs) => {
    const { home, stall, report, send, sentTo } = await setUp(options)
    stall(20_000)
    report(change, afterMs)
    expect(await send()).toMatchObject(rejected(10, 13))
    expect(sentTo()).toEqual([home])
  })

  it('if the agents fell silent right after they had reported the stall', async () => {
    const { world, stall, report, send } = await setUp()
    stall()
    report(DOWN)
    setTimeout(() => AGENTS.forEach((url) => world.hosts.set(url, 'down')), 1000)
    expect(await send()).toMatchObject(rejected(10, 13))
  })
})

it('a POST at a lost host is still rejected at once', async () => {
  const { stall, report, send } = await setUp()
  stall()
  report({ ...DOWN, agent_state: 'silent' }, 1000)
  expect(await send()).toMatchObject(rejected(1, 2))
})
