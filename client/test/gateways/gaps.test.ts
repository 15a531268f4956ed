// Failures that probes alone do not reveal, each with a control in which nothing may move.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { cluster, fakePage, pool, World, type Answer } from '../world.js'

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

  it.each<Answer>([{ status: 503 }, { status: 503, headers: { 'Retry-After': '5' } }, 'down'])('stays with a GET that logs in, although another gets %j', async (answer) => {
    for (const failures of [1, Infinity]) {
      let failed = 0
      const { world, glbp, home, run, used } = setUp((_, path) => (path === '/login' ? { ms: 900 } : path === '/widget' && failed++ < failures ? answer : {}))
      await world.pass(200)
      for (const path of ['/login', '/widget']) glbp.fetch(path, COOKIES).catch(() => undefined)
      await world.pass(3)
      expect([await run(3, COOKIES), used()]).toEqual([0, new Set([home])])
    }
  })

  it('a GET that logs in follows a retry that is in flight', async () => {
    const { world, glbp, home } = setUp((isHome, path) => (path === '/login' ? { ms: 900 } : isHome ? { status: 503 } : { ms: 500 }))
    await glbp.socket('/live')
    void glbp.fetch('/widget', COOKIES)
    await world.pass(300)
    void glbp.fetch('/login', COOKIES)
    await world.pass(2000)
    expect(glbp.pick().url).not.toBe(home)
    expect(world.count(glbp.pick().url, /login/)).toBe(1)
  })

  it('of a new visitor leaves an API that hangs', async () => {
    const { run } = setUp((isHome) => (isHome ? 'stall' : {}))
    await run(30, COOKIES)
    expect(await run(30, COOKIES)).toBe(0)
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

it.each([false, true])('writes keep their order while a POST waits for a probe; the second is aborted: %s', async (aborts) => {
  const { world, glbp, run } = setUp(() => ({}))
  await run(1)
  await world.pass(47_000)
  for (const url of GATEWAYS) world.hosts.set(url, ({ path }) => (path === '/health' ? { ms: 150 } : {}))
  const controller = new AbortController()
  for (const method of ['POST', 'PUT', 'DELETE', 'GET']) {
    glbp.fetch('/cart', { method, ...(method === 'PUT' && { signal: controller.signal }) }).catch(() => undefined)
    await world.pass(20)
    if (aborts && method === 'DELETE') controller.abort()
  }
  await world.pass(200)
  expect(world.calls.filter(({ path }) => path === '/cart').map(({ method }) => method)).toEqual(['GET', 'POST', ...(aborts ? [] : ['PUT']), 'DELETE'])
})

describe('three routes of one pattern that fail everywhere', () => {
  const isDead = (path: string) => /news|ads|stats/.test(path)

  it('eject nobody, although other routes succeed elsewhere', async () => {
    const { world, run } = setUp((_, path) => ({ status: isDead(path) ? 500 : 200 }))
    const names = 'news ads stats user/me news ads orders cart items prices stats orders'.split(' ')
    await run(10 * names.length, {}, (count) => `/api/${names[count % names.length]}`)
    expect(world.warnings).toEqual([])
  })

  it.each(['orders', 'orders news ads stats user/me'])('do not hide a gateway that fails a fourth, among %s', async (list) => {
    const names = list.split(' ')
    const { world, home, run } = setUp((isHome, path) => ({ status: isDead(path) || (isHome && path === '/api/orders') ? 500 : 200 }))
    await run(12, {}, (count) => `/api/${['news', 'ads', 'stats', 'user/me'][count % 4]}`)
    await run(100 * names.length, {}, (count) => `/api/${names[count % names.length]}`)
    expect(world.count(home, /orders/)).toBeLessThanOrEqual(names.length > 1 ? 25 : 12)
    expect(new Set(world.warnings.map((text) => text.split(' ')[0]))).toEqual(new Set([home]))
  })
})

it('long polls with names in the path move nothing once the first have returned', async () => {
  let polls = 0
  const { world, glbp, home, used } = setUp((_, path) => ({ ms: path.endsWith('/wait') && polls % 5 < 2 ? 60_000 : 200 }))
  const poll = (): unknown => glbp.fetch(`${slug(++polls)}/wait`).then(poll)
  for (let k = 0; k < 8; k++) poll()
  await world.browse(glbp, 100_000, 20_000)
  world.calls.length = 0
  await world.browse(glbp, 300_000, 20_000)
  expect([world.warnings, used()]).toEqual([[], new Set([home])])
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

describe('a session at a gateway of the static list that the pool lacks', () => {
  const STATIC = ['http://s1', 'http://s2']
  const origins = (world: World) => [...new Set(world.calls.filter(({ path }) => /^\/(api|browse)/.test(path)).map(({ origin }) => origin))]
  async function logIn(answer: Answer, waitMs: number) {
    const world = new World()
    cluster(world)
    for (const url of GATEWAYS) world.hosts.set(url, answer)
    let blips = 0
    for (const url of STATIC) world.hosts.set(url, ({ path }) => ({ status: path === '/api/blip' && !blips++ ? 503 : 200 }))
    const load = () => createGlbp(world.options({ gateways: STATIC, sharedSessions: false }))
    const glbp = load()
    glbp.start()
    await world.pass(waitMs)
    const send = async (path: string, method = 'GET', client = glbp) => {
      void client.fetch(path, { ...COOKIES, method })
      await world.pass(3000)
    }
    await send('/api/login', 'POST')
    return { world, send, load }
  }

  it('stays when a slow pool responds after all, and after a reload', async () => {
    const { world, send, load } = await logIn({ ms: 1500 }, 600)
    cluster(world)
    for (let k = 0; k < 10; k++) await send('/api/me')
    const next = load()
    next.start()
    await send('/api/me', 'GET', next)
    expect(origins(world)).toEqual([expect.stringMatching(/s[12]$/)])
  })

  it('survives a 503, and moves when that gateway fails', async () => {
    const { world, send } = await logIn('down', 3000)
    for (const path of ['/api/blip', '/api/me']) await send(path)
    expect(origins(world)).toHaveLength(1)
    world.hosts.set(origins(world)[0]!, 'down')
    await send('/api/me')
    expect(origins(world).sort()).toEqual(STATIC)
  })

  it("does not replace one in the pool because it is the page's origin", async () => {
    const world = new World()
    world.page = fakePage('http://s1').page
    cluster(world)
    world.hosts.set('http://s1', {})
    for (const gateways of [[], ['http://s1']]) {
      void createGlbp(world.options({ gateways, pool: pool(), storageKey: 'app' })).fetch('/api', COOKIES)
      await world.pass(100)
    }
    expect(origins(world)).toEqual([expect.stringMatching(/g\d$/)])
  })
})

describe('with apiPaths', () => {
  function setUpPage(options: GlbpOptions = { apiPaths: ['/shop/api'] }) {
    const { page, window } = fakePage()
    Object.assign(window.location, { href: 'http://page/shop/' })
    const send = vi.fn((input: unknown) => Promise.resolve(new Response(String(input))))
    vi.stubGlobal('fetch', send)
    const glbp = createGlbp({ gateways: ['http://g1'], ...options, env: { page } })
    return { glbp, send, sentTo: async (target: string, init?: GlbpInit) => (await glbp.fetch(target, init)).text() }
  }

  it('a relative path is sent as it was matched', async () => {
    expect(await setUpPage().sentTo('api/orders?a', { method: 'POST' })).toBe('http://g1/shop/api/orders?a')
    expect(await setUpPage({}).sentTo('api/orders')).toBe('http://g1/shop/api/orders')
  })

  it("a third party's URL goes to fetch", async () => {
    expect(await setUpPage().sentTo('http://other/shop/api')).toBe('http://other/shop/api')
    await expect(setUpPage({}).sentTo('http://other/shop/api')).rejects.toThrow(TypeError)
  })

  it('a tracer that is installed later sees every request', async () => {
    const { send, sentTo } = setUpPage()
    const tracer = vi.fn((input: unknown) => send(input))
    vi.stubGlobal('fetch', tracer)
    const { signal } = new AbortController()
    for (const target of ['/logo.svg', '/logo.svg', 'http://other/x', 'http://page/shop/api']) await sentTo(target, { signal })
    expect(tracer.mock.calls.map(([input]) => input)).toEqual(['/logo.svg', '/logo.svg', 'http://other/x', 'http://g1/shop/api'])
  })

  it('a wrapper around the client does not multiply the retries', async () => {
    const { glbp, send } = setUpPage()
    send.mockImplementation(async (url) => new Response(null, { status: String(url).endsWith('/api') ? 503 : 200 }))
    vi.stubGlobal('fetch', (input: string, init?: RequestInit) => glbp.fetch(input, init))
    await fetch('/shop/api')
    glbp.stop()
    expect(send.mock.calls.filter(([url]) => url === 'http://g1/shop/api')).toHaveLength(2)
  })

  it('env.fetch gets the other requests too, in place of the global fetch', async () => {
    const { send } = setUpPage()
    const glbp = createGlbp({ gateways: ['http://g1'], apiPaths: ['/api'], env: { fetch: async () => new Response('original') } })
    expect([await (await glbp.fetch('/logo.svg')).text(), send.mock.calls]).toEqual(['original', []])
  })

  it.each([false, true])('a wrapper around the client causes no loop; it awaits something: %s', async (awaits) => {
    for (const target of ['/logo.svg', 'logo.svg', 'http://other/x']) {
      const { glbp, send } = setUpPage()
      let calls = 0
      vi.stubGlobal('fetch', async (input: string) => {
        if (++calls > 2) throw new Error('loop')
        if (awaits) await Promise.resolve()
        return glbp.fetch(`${input}?${calls}`)
      })
      await fetch(target)
      expect(send).toHaveBeenCalledOnce()
    }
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
