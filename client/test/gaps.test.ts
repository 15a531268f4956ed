// Failures that probes alone do not reveal, each with a control in which nothing may move.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpInit, type GlbpOptions } from '../src/index.js'
import { cluster, fakePage, pool, World, type Answer } from './world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']
const COOKIES = { credentials: 'include' } as const
const slug = (count: number) => `/api/posts/title-${String(count).replace(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!)}`

function setUp(api: (isHome: boolean, path: string) => Answer, options: GlbpOptions = {}, server = false) {
  const world = new World()
  if (server) world.page = undefined
  const load = () => createGlbp({ gateways: GATEWAYS, env: world.env(), ...options })
  const glbp = load()
  const home = glbp.pick().url
  for (const url of GATEWAYS) world.hosts.set(url, ({ path }) => (path === '/health' ? {} : api(url === home, path)))
  glbp.start()
  let sent = 0
  /** Sends a request each second. @returns how many were not served. */
  const run = async (seconds: number, init: GlbpInit = {}, path: (count: number) => string = () => '/api') => {
    let served = 0
    for (let k = 0; k < seconds; k++) {
      glbp.fetch(path(sent++), init).then(({ ok }) => ok && served++, () => undefined)
      await world.pass(1000)
    }
    return seconds - served
  }
  const used = () => new Set(world.calls.filter(({ path }) => !/health|pool/.test(path)).map(({ origin }) => origin))
  return { world, glbp, home, run, used, load }
}

describe('a session', () => {
  it('of a new visitor leaves a broken release, with its socket, and the next page follows', async () => {
    const { world, glbp, home, run, load } = setUp((isHome) => ({ status: isHome ? 500 : 200 }))
    await glbp.socket('/live')
    world.sockets[0]!.tell('open')
    expect(await run(8, COOKIES)).toBe(5)
    const { url } = glbp.pick()
    expect(url).not.toBe(home)
    expect([load().pick().url, world.sockets.at(-1)!.url]).toEqual([url, `${url.replace('http', 'ws')}/live`])
    expect(await run(32, COOKIES)).toBe(0)
  })

  it.each([['GET', 200], ['GET', 401], ['POST', 500]])('begins with a %s that gets %i, and then stays', async (method, first) => {
    const { home, run, used, load } = setUp((isHome, path) => ({ status: path === '/first' ? first : isHome ? 500 : 200 }))
    await run(1, { ...COOKIES, method }, () => '/first')
    expect([await run(20, COOKIES), used(), load().pick().url]).toEqual([20, new Set([home]), home])
  })

  it('has one provisional gateway, although the first pool prefers another', async () => {
    const { world, glbp, home, run, used } = setUp(() => ({ ms: 3000 }), { agents: ['http://a1/pool/web'] })
    world.hosts.set('http://a1', { ms: 300, body: pool({ load_balancing: 'round-robin', weights: GATEWAYS.map((url) => (url === home ? 1 : 999)) }) })
    await run(6, COOKIES)
    expect([glbp.pool?.load_balancing, used(), glbp.pick().url]).toEqual(['round-robin', new Set([home]), home])
  })

  it.each<[GlbpOptions, GlbpInit, number]>([
    [{}, COOKIES, 1], [{}, {}, 0], [{}, { ...COOKIES, glbp: { key: 'alice' } }, 0],
    [{ sharedSessions: false }, COOKIES, 0], [{ sharedSessions: true }, COOKIES, 0], [{ loadBalancing: 'host-dependent' }, COOKIES, 0],
  ])('with %j and %j causes %i warning', async (options, init, count) => {
    const { world, run } = setUp(() => ({}), options)
    await run(3, init)
    expect(world.warnings).toEqual(Array(count).fill(expect.stringContaining('sharedSessions')))
  })

  it.each([true, false])('90 browsers visit during a drain, and again the next day; sharedSessions: %s', async (sharedSessions) => {
    const visits: string[][] = [[], [], []]
    for (let seed = 0; seed < 90; seed++) {
      const world = new World(seed)
      cluster(world)
      for (const [day, weight] of [100, 0, 100].entries()) {
        // The first two visits store a session, as they do before a team sets the option.
        const glbp = createGlbp({ pool: pool({ weights: [weight, 100, 100] }), sharedSessions: sharedSessions && day === 2, env: world.env() })
        void glbp.fetch('/api', COOKIES).then(({ ok }) => ok && visits[day]!.push(glbp.pick().url))
        await world.pass(100)
        vi.setSystemTime(Date.now() + 86_400_000)
      }
    }
    expect(visits.map((urls) => new Set(urls).size)).toEqual([3, 2, sharedSessions ? 3 : 2])
    expect(visits[2]).toEqual(visits[sharedSessions ? 0 : 1])
  })
})

it.each<[Answer, GlbpInit]>([['down', {}], ['stall', {}], ['down', COOKIES], [{ status: 502 }, COOKIES]])('a POST after a pause avoids a gateway that is %j, with %j', async (answer, init) => {
  const { world, home, run } = setUp(() => ({}))
  await run(1, init)
  await world.pass(32_000)
  world.hosts.set(home, answer)
  await world.pass(15_000)
  expect(await run(1, { ...init, method: 'POST' })).toBe(0)
})

describe.each([false, true])('server: %s', (server) => {
  it('new requests avoid an API that hangs, and none is aborted', async () => {
    const { world, run } = setUp((isHome) => (isHome ? 'stall' : {}), {}, server)
    expect(await run(60)).toBeGreaterThanOrEqual(5)
    expect(await run(300)).toBeLessThanOrEqual(15)
    expect(world.calls.filter(({ path, init }) => path === '/api' && init.signal?.aborted)).toEqual([])
  })

  it.each([1, 8])('%i long polls of 60 s move nothing', async (count) => {
    const { world, glbp, home, run, used } = setUp((_, path) => ({ ms: path === '/poll' ? 60_000 : 2 }), {}, server)
    const poll = (): unknown => glbp.fetch('/poll').then(poll)
    for (let k = 0; k < count; k++) poll()
    expect([await run(300), world.warnings, used()]).toEqual([0, [], new Set(server ? GATEWAYS : [home])])
  })

  it.each([1000, 30])('paths with one of %i titles leave the gateway that fails them', async (titles) => {
    const { run } = setUp((isHome, path) => ({ status: isHome && path.includes('posts') ? 500 : 200 }), {}, server)
    const path = (count: number) => (count % 3 ? '/api/me' : slug(count / 3 % titles))
    await run(90, {}, path)
    expect(await run(600, {}, path)).toBeLessThanOrEqual(10)
  })

  it('titles that fail everywhere blame nobody', async () => {
    const { world, run } = setUp((_, path) => ({ status: path.includes('posts') ? 500 : 200 }), {}, server)
    expect([await run(300, {}, (count) => (count % 3 ? '/api/me' : slug(count))), world.warnings]).toEqual([100, []])
  })
})

it.each([[520, 0], [521, 0], [524, 0], [530, 0], [529, 1]])('after a status %i, %i requests fail', async (status, failed) => {
  expect(await setUp((isHome) => (isHome ? { status } : {})).run(1)).toBe(failed)
})

describe('a pool of addresses that do not respond, and a static list that does', () => {
  function visit(world: World) {
    cluster(world)
    for (const url of GATEWAYS) world.hosts.set(url, 'stall')
    world.hosts.set('http://static', { body: 'static' })
    const glbp = createGlbp(world.options({ gateways: ['http://static'] }))
    glbp.start()
    return glbp
  }

  it.each<GlbpInit>([{}, COOKIES, { method: 'POST' }])('%j takes about 1 s on every visit', async (init) => {
    const world = new World()
    for (let k = 0; k < 3; k++) {
      const glbp = visit(world)
      await world.pass(20)
      const served: string[] = []
      void glbp.fetch('/api', init).then(() => served.push(world.calls.filter(({ path }) => path === '/api').at(-1)!.origin))
      await world.pass(1200)
      expect(served).toEqual(['http://static'])
      glbp.stop()
    }
  })

  it('the pool is used as soon as one of its gateways responds', async () => {
    const world = new World()
    const glbp = visit(world)
    await world.pass(1500)
    world.hosts.set('http://g2', {})
    await world.browse(glbp, 20_000)
    expect(glbp.pick().url).toBe('http://g2')
  })
})

it('apiPaths leaves all other requests to fetch', async () => {
  const { page, window } = fakePage()
  Object.assign(window.location, { href: 'http://page/shop/' })
  const send = vi.fn((input: unknown) => Promise.resolve(new Response(String(input))))
  vi.stubGlobal('fetch', send)
  const glbp = createGlbp({ gateways: ['http://g1'], apiPaths: ['/api/', '/graphql'], env: { page } })
  vi.stubGlobal('fetch', glbp.fetch)
  const sentTo = async (target: string) => (await fetch(target)).text()
  for (const target of ['/logo.svg', '/apiary', 'api/x', '/api/../a.js', 'http://page/child/', 'http://other/api', 'data:,x'])
    expect(await sentTo(target)).toBe(target)
  for (const path of ['/api', '/api/orders', '/graphql?q'])
    expect([await sentTo(path), await sentTo(`http://page${path}`)]).toEqual(Array(2).fill(`http://g1${path}`))
  expect(() => createGlbp({ gateways: GATEWAYS, apiPaths: ['api'] })).toThrow('options.apiPaths[0]: "api" is not a path')
})

it.each([['', false], ['--localstorage-file=x', true]])("with NODE_OPTIONS=%s, Node's localStorage is read: %s", (flags, isRead) => {
  const get = vi.fn()
  vi.stubGlobal('navigator', { userAgent: 'Node.js/26' })
  vi.stubGlobal('localStorage', undefined)
  vi.stubEnv('NODE_OPTIONS', flags)
  Object.defineProperty(globalThis, 'localStorage', { get, configurable: true })
  createGlbp({ gateways: GATEWAYS })
  vi.unstubAllEnvs()
  expect(get.mock.calls.length > 0).toBe(isRead)
})
