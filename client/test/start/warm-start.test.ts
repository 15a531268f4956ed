// A page's first reads at its origin. simulation/starts.test.mjs has the faults, and choice/choose.test.ts the order of the rules.
import axios from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type Glbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { request, TRANSPORTS } from '../support/visitor.js'
import { transport } from '../support/lazy-ways.js'
import { cluster, fakePage, pool, World, type Handler } from '../world.js'

const ORIGIN = 'http://page'
const AGENTS = ['http://a1', 'http://a2', 'http://a3']
const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']
const GATEWAY = expect.stringMatching(/^http:\/\/g\d$/) as string
/** A new connection takes this long. */
const CONNECT_MS = 200
const LATER_MS = 120_000

type Call = World['calls'][number]

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

const storageOf = (items: Map<string, string>) =>
  ({ getItem: (key: string) => items.get(key) ?? null, setItem: (key: string, text: string) => void items.set(key, text) })

/** A browser that has visited the site before, and has stored its pool. */
class Site {
  readonly world = new World()
  /** The sessionStorage of the tab that is opened next. */
  tab = new Map<string, string>()
  readonly #options: GlbpOptions

  constructor(options: GlbpOptions) {
    this.#options = options
    cluster(this.world)
    this.world.hosts.set(ORIGIN, {})
    this.setGateways({ ms: CONNECT_MS })
    vi.stubGlobal('localStorage', storageOf(this.world.kept))
  }

  static async visited(options: GlbpOptions = {}): Promise<Site> {
    const site = new Site(options)
    const glbp = site.open()
    await site.world.pass(1000)
    await site.leave(glbp)
    return site
  }

  setGateways(handler: Handler): void {
    for (const url of GATEWAYS) this.world.hosts.set(url, handler)
  }

  open(): Glbp {
    const { page, window } = fakePage(ORIGIN)
    Object.assign(window, { sessionStorage: storageOf(this.tab) })
    const { storage: _, ...env } = this.world.env()
    const glbp = createGlbp(this.world.options({ gateways: ['/'], sharedSessions: true, credentials: 'include', env: { ...env, page }, ...this.#options }))
    glbp.start()
    return glbp
  }

  async leave(glbp: Glbp, ms = LATER_MS): Promise<void> {
    glbp.stop()
    await this.world.pass(ms)
    this.world.calls.length = 0
  }

  /** @returns the attempts of the request that `send` makes. */
  async attempts(send: () => Promise<unknown>, ms = 3000): Promise<Call[]> {
    const before = this.world.calls.length
    const sent = send()
    await this.world.pass(ms)
    await sent
    return this.world.calls.slice(before).filter(({ path, method }) => path.startsWith('/api') && method !== 'HEAD')
  }

  async hostsOf(glbp: Glbp, init?: GlbpInit, ms?: number): Promise<string[]> {
    return (await this.attempts(() => glbp.fetch('/api', init), ms)).map(({ origin }) => origin)
  }

  /** Opens a page, sends one request and leaves. @returns its first attempt. */
  async load(send: (glbp: Glbp) => Promise<unknown>, awayMs?: number): Promise<Call> {
    const glbp = this.open()
    const [first] = await this.attempts(() => send(glbp))
    await this.leave(glbp, awayMs)
    return first!
  }

  get knocks(): Call[] {
    return this.world.calls.filter(({ method, init }) => method === 'HEAD' && init.credentials === 'include')
  }
}

describe('a read', () => {
  it.each(TRANSPORTS)('goes to the origin until the gateway has responded, with %s', async (transport) => {
    const site = await Site.visited()
    const glbp = site.open()
    const hostsOf = async (ms: number) => (await site.attempts(() => request(glbp, transport), ms)).map(({ origin }) => origin)
    expect([await hostsOf(100), await hostsOf(200), await hostsOf(1000)]).toEqual([[ORIGIN], [ORIGIN], [glbp.active?.url]])
    expect(site.knocks).toMatchObject([{ origin: glbp.active?.url }])
  })

  it('stays at the origin on a first visit, when the pool arrives', async () => {
    const site = new Site({})
    const glbp = site.open()
    await site.world.pass(100)
    expect([glbp.active?.url, await site.hostsOf(glbp)]).toEqual([GATEWAY, [ORIGIN]])
  })

  it('goes to the origin for 5 s at most', async () => {
    const site = await Site.visited({ probe: { timeoutMs: 9000 } })
    site.setGateways(({ method, init }) => (method === 'HEAD' && init.credentials === 'include' ? 'stall' : {}))
    const glbp = site.open()
    await site.world.pass(4900)
    expect([await site.hostsOf(glbp, {}, 100), await site.hostsOf(glbp)]).toEqual([[ORIGIN], [GATEWAY]])
  })

  it('leaves the origin if CORS hides only the response with cookies', async () => {
    const site = await Site.visited()
    site.setGateways(({ method, init }) => (method === 'HEAD' && init.credentials === 'include' ? 'down' : { ms: 0 }))
    const glbp = site.open()
    await site.world.pass(100)
    expect(await site.hostsOf(glbp)).toEqual([GATEWAY])
  })

  it('may be a POST that is declared as one', async () => {
    const site = await Site.visited()
    expect(await site.hostsOf(site.open(), { method: 'POST', body: '{}', glbp: { read: true } })).toEqual([ORIGIN])
  })

  it.each<Handler>([{ status: 500 }, { status: 502 }, { status: 503 }, 'down'])('is retried after %j', async (fault) => {
    const site = await Site.visited()
    site.world.hosts.set(ORIGIN, (call) => (call.path === '/api' ? fault as never : {}))
    site.setGateways(({ path }) => (path === '/api' ? { status: 401 } : { ms: 1000 }))
    const glbp = site.open()
    const response = glbp.fetch('/api')
    await site.world.pass(200)
    expect([(await response).status, site.world.count(ORIGIN, /api/)]).toEqual([401, 1])
  })

  it('avoids the origin after a failure there, although no gateway has responded yet', async () => {
    const site = await Site.visited()
    site.world.hosts.set(ORIGIN, ({ path }) => ({ status: path === '/api' ? 503 : 200 }))
    site.setGateways({ ms: 500 })
    const glbp = site.open()
    void glbp.fetch('/api')
    await site.world.pass(300)
    expect(await site.hostsOf(glbp)).toEqual([GATEWAY])
  })

  it("still tries two gateways, since the first may be the origin's host", async () => {
    const site = await Site.visited()
    const glbp = site.open()
    for (const url of [ORIGIN, glbp.pick().url]) site.world.hosts.set(url, ({ path }) => ({ status: path === '/api' ? 503 : 200 }))
    expect(await site.hostsOf(glbp)).toEqual([ORIGIN, GATEWAY, GATEWAY])
  })

  it('leaves a hung origin soon after a late first pool', async () => {
    const site = new Site({})
    site.world.hosts.set(ORIGIN, 'stall')
    for (const agent of AGENTS) site.world.hosts.set(agent, { body: pool(), ms: 500 })
    const [first, copy] = await site.attempts(() => site.open().fetch('/api'), 6000)
    expect([first?.origin, copy?.origin]).toEqual([ORIGIN, GATEWAY])
    expect(copy!.at - first!.at).toBeLessThan(1500)
  })

  it('is not retried after a 500 from a gateway', async () => {
    const site = await Site.visited()
    const glbp = site.open()
    await site.world.pass(1000)
    site.setGateways({ status: 500 })
    expect(await site.hostsOf(glbp)).toEqual([GATEWAY])
  })
})

describe('the origin does not stand in', () => {
  it.each<[string, GlbpInit]>([
    ['a POST', { method: 'POST' }],
    ['a PUT', { method: 'PUT' }],
    ['a write with a key', { method: 'POST', headers: { 'Idempotency-Key': '1' } }],
    ['a write that may be repeated', { method: 'POST', glbp: { retry: true } }],
    ['a GET that is no read', { glbp: { read: false } }],
    ['a read that is never retried', { glbp: { retry: false } }],
    ['a read with a short timeout', { glbp: { timeout: 4000 } }],
    ['a read with a key', { glbp: { key: 'cart' } }],
    ['a read with a large body', { method: 'POST', body: 'x'.repeat(100_000), glbp: { read: true } }],
  ])('for %s', async (_, init) => {
    const site = await Site.visited()
    expect(await site.hostsOf(site.open(), init)).toEqual([GATEWAY])
  })

  it.each<GlbpOptions>([
    { gateways: [] }, { gateways: [{ url: '/', weight: 0 }] }, { sharedSessions: false }, { prefer: { zone: 'a' } }, { stayOn: 'version' },
    { loadBalancing: 'host-dependent' }, { tries: 2 },
  ])('with %j', async (options) => {
    const site = await Site.visited(options)
    expect([await site.hostsOf(site.open(), { credentials: 'omit' }), site.knocks]).toEqual([[GATEWAY], []])
  })

  it('for a write of a user who returns to an old pool', async () => {
    const site = await Site.visited()
    await site.world.pass(3_600_000)
    for (const agent of AGENTS) site.world.hosts.set(agent, { body: pool(), ms: CONNECT_MS })
    expect(await site.hostsOf(site.open(), { method: 'POST' })).toEqual([GATEWAY])
  })

  it("on the tab's next page, while the connection to the gateway is open", async () => {
    const site = await Site.visited()
    const get = (glbp: Glbp) => glbp.fetch('/api')
    const hosts = [await site.load(get, 1000), await site.load(get, 61_000), await site.load(get, 1000)].map(({ origin }) => origin)
    site.tab = new Map()
    expect([...hosts, (await site.load(get)).origin]).toEqual([ORIGIN, GATEWAY, ORIGIN, ORIGIN])
  })
})

it('the client connects only after the first response, which may set a cookie', async () => {
  const site = await Site.visited()
  site.world.hosts.set(ORIGIN, ({ path }) => ({ ms: path === '/api' ? 1000 : 2 }))
  const [first] = await site.attempts(() => site.open().fetch('/api'))
  expect(site.knocks.map(({ at }) => at - first!.at)).toEqual([1000])
})

describe("the origin's cache", () => {
  const read = (path = '/api', init: GlbpInit = {}) => (glbp: Glbp) => glbp.fetch(path, init)
  const write = read('/api/other', { method: 'POST' })
  const modeOf = async (site: Site, send = read()) => {
    const { origin, init } = await site.load(send)
    expect(origin).toBe(ORIGIN)
    return init.cache
  }

  it('serves a URL that was revalidated after the last write', async () => {
    const site = await Site.visited()
    expect([await modeOf(site), await modeOf(site), await modeOf(site, read('/api?page=2'))]).toEqual(['no-cache', undefined, 'no-cache'])
    await site.load(write)
    expect([await modeOf(site), await modeOf(site)]).toEqual(['no-cache', undefined])
  })

  it('does not serve a read after a write of the same page', async () => {
    const site = await Site.visited()
    await modeOf(site)
    site.setGateways(({ path }) => ({ ms: path === '/health' ? 0 : 1000 }))
    const glbp = site.open()
    void glbp.fetch('/api', { method: 'PUT' })
    expect(await site.attempts(() => glbp.fetch('/api'))).toMatchObject([{ origin: ORIGIN, init: { cache: 'no-cache' } }])
  })

  it('does not keep what was read while the write of another tab may have been running', async () => {
    const site = await Site.visited()
    await site.load(write, 1000)
    site.tab = new Map()
    expect([await modeOf(site), await modeOf(site)]).toEqual(['no-cache', 'no-cache'])
  })

  it('does not keep what was read during a long upload', async () => {
    const site = await Site.visited()
    site.setGateways(({ path }) => ({ ms: path === '/health' ? CONNECT_MS : 2 * LATER_MS }))
    const uploader = site.open()
    void uploader.fetch('/upload', { method: 'POST' })
    await site.world.pass(LATER_MS)
    expect([await modeOf(site), await modeOf(site)]).toEqual(['no-cache', 'no-cache'])
  })

  it('is not trusted after a failed revalidation, or once the storage was cleared', async () => {
    const site = await Site.visited()
    site.world.hosts.set(ORIGIN, { status: 429 })
    await modeOf(site)
    site.world.hosts.set(ORIGIN, {})
    expect(await modeOf(site)).toBe('no-cache')
    site.world.kept.clear()
    expect(await modeOf(site)).toBe('no-cache')
  })

  it('is never trusted with storageKey: false, which stores nothing', async () => {
    const site = await Site.visited({ storageKey: false })
    await site.load(write)
    expect([await modeOf(site), await modeOf(site), site.world.kept.size, site.tab.size]).toEqual(['no-cache', 'no-cache', 0, 0])
  })

  it('is left to an app that sets the mode itself', async () => {
    expect(await modeOf(await Site.visited(), read('/api', { cache: 'force-cache' }))).toBe('force-cache')
  })

  it('is revalidated with a header by axios, only for a written URL, and unless the app has set that header', async () => {
    const site = await Site.visited()
    const headerOf = async (params: object, headers = {}) => {
      const { init } = await site.load((glbp) => axios('/api', { params, headers, adapter: glbpAdapter(glbp, { adapter: transport(site.world.env().fetch!) }) }))
      return new Headers(init.headers).get('Cache-Control')
    }
    for (const page of [1, 3]) await site.load(read(`/api?page=${page}`, { method: 'PUT' }))
    expect([await headerOf({ page: 1 }), await headerOf({ page: 1 }), await headerOf({ page: 2 })]).toEqual(['max-age=0', null, null])
    expect(await headerOf({ page: 3 }, { 'cache-control': 'no-cache' })).toBe('no-cache')
  })
})

describe('no request waits', () => {
  const delayOf = async (site: Site, glbp: Glbp) => {
    const calledAt = Date.now()
    const [first] = await site.attempts(() => glbp.fetch('/api'))
    return { origin: first?.origin, ms: first!.at - calledAt, credentials: first?.init.credentials }
  }

  it('for a pool, if its session is at the listed origin', async () => {
    const site = new Site({ sharedSessions: false })
    await site.load((glbp) => glbp.fetch('/api'))
    for (const agent of AGENTS) site.world.hosts.set(agent, 'stall')
    expect(await delayOf(site, site.open())).toMatchObject({ origin: ORIGIN, ms: 0 })
  })

  it('for a repeated check of cookies, whose result still counts for later requests', async () => {
    const site = await Site.visited({ credentials: undefined })
    const glbp = site.open()
    await site.world.pass(LATER_MS)
    expect(await delayOf(site, glbp)).toEqual({ origin: GATEWAY, ms: 0, credentials: 'include' })
    await site.world.pass(LATER_MS)
    site.setGateways(({ method, init }) => (method === 'HEAD' && init.credentials === 'include' ? 'down' : {}))
    await delayOf(site, glbp)
    expect(await delayOf(site, glbp)).toEqual({ origin: GATEWAY, ms: 0, credentials: undefined })
  })
})
