// Gateways that pass their probes and fail requests; and outages, in which all fail.
import axios from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type Glbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { siteTest, until } from '../support/servers.js'
import { fakePage, World, type Answer } from '../world.js'

afterEach(() => void vi.useRealTimers())
const ejected = (glbp: Glbp) => glbp.explain().filter(({ ejectedMs }) => ejectedMs > 0).map(({ url }) => url)

const SENDERS: Record<string, (glbp: Glbp) => Promise<unknown>> = {
  'a 500': (glbp) => glbp.fetch('/error'),
  'a timeout signal': (glbp) => glbp.fetch('/hang', { signal: AbortSignal.timeout(700) }),
  'the option timeout': (glbp) => glbp.fetch('/hang', { glbp: { timeout: 700 } }),
  "axios's timeout": (glbp) => axios.get('/hang', { adapter: glbpAdapter(glbp), timeout: 700 }),
}
for (const [name, send] of Object.entries(SENDERS)) {
  siteTest(`real servers: ${name} ejects a gateway`, async (site, expect) => {
    await site.gateways(3, ({ request, response, gateway }) => {
      if (gateway !== site.calls[0]!.gateway) response.end()
      else if (request.url === '/error') response.writeHead(500).end()
    })
    const glbp = site.client()
    await until(() => send(glbp).catch(() => undefined).then(() => ejected(glbp).length))
    expect(ejected(glbp)).toEqual([site.calls[0]!.gateway])
    expect(glbp.explain().find(({ ejectedMs }) => ejectedMs)).toMatchObject({ share: 0, eligible: false })
  })
}

describe('on a simulated clock', () => {
  type Api = (request: { isHome: boolean; path: string; url: string }) => Answer
  const broken = (answer: Answer): Api => ({ isHome }) => (isHome ? answer : {})
  const slug = (count: number) => `/doc/${String(count).replace(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!)}`
  const PATHS: Record<string, (count: number) => string> = {
    'one path': () => '/orders', 'IDs': (count) => `/orders/${count}?t=${count}`, 'seven paths': (count) => slug(count % 7), 'unique paths': slug,
  }

  function setUp(api: Api, { server = false, count = 3, seed = 1, ...options }: GlbpOptions & { server?: boolean; count?: number; seed?: number } = {}) {
    const world = new World(seed)
    if (server) world.page = undefined
    const gateways = Array.from({ length: count }, (_, k) => `http://g${k + 1}`)
    const load = () => createGlbp({ gateways, env: world.env(), ...options })
    const glbp = load()
    const home = glbp.pick().url
    for (const url of gateways) world.hosts.set(url, ({ path }) => (path === '/health' ? {} : api({ isHome: url === home, path, url })))
    glbp.start()
    let sent = 0
    /** Sends a request each second. @returns how many failed. */
    const run = async (seconds: number, init: GlbpInit = {}, path = PATHS['one path']!) => {
      let failed = 0
      for (let k = 0; k < seconds; k++) {
        glbp.fetch(path(sent++), init).then(({ ok }) => ok || failed++, () => failed++)
        await world.pass(1000)
      }
      return failed
    }
    const attempts = () => world.calls.filter(({ path }) => path !== '/health').map(({ origin }) => origin)
    return { world, glbp, home, gateways, run, attempts, load }
  }

  describe.each([false, true])('server: %s', (server) => {
    it.each<Answer>([{ status: 500 }, { status: 502 }, 'down', 'stall'])('%j: at most 5 percent of POSTs fail after 30 s', async (answer) => {
      const { run, attempts } = setUp(broken(answer), { server, timeout: 900 })
      expect(await run(30, { method: 'POST' })).toBeGreaterThanOrEqual(5)
      expect(await run(100, { method: 'POST' })).toBeLessThanOrEqual(5)
      expect(attempts()).toHaveLength(130)
    })

    it.each(Object.entries(PATHS))('%s: GETs leave a broken release, and a 500 is never retried', async (_, path) => {
      const { run, attempts } = setUp(broken({ status: 500 }), { server })
      await run(30, {}, path)
      expect(await run(100, {}, path)).toBeLessThanOrEqual(5)
      expect(attempts()).toHaveLength(130)
    })

    it.each([5, 10])('a release that breaks one route, used by every %ith request, is ejected', async (gap) => {
      const { world, home, run } = setUp(({ isHome, path }) => ({ status: isHome && path === '/report' ? 500 : 200 }), { server })
      expect(await run(1000, {}, (count) => (count % gap ? '/orders' : '/report'))).toBeLessThanOrEqual(20)
      expect(new Set(world.warnings.map((text) => text.split(' ')[0]))).toEqual(new Set([home]))
    })

    it('ejects nobody for one route of several that fails everywhere', async () => {
      const { world, run } = setUp(({ path }) => ({ status: path === '/report' ? 500 : 200 }), { server })
      expect([await run(300, {}, (count) => (count % 5 ? '/orders' : '/report')), world.warnings]).toEqual([60, []])
    })

    it('finds the one good gateway of three', async () => {
      for (const good of ['http://g1', 'http://g2', 'http://g3']) {
        const { run } = setUp(({ url }) => ({ status: url === good ? 200 : 500 }), { server })
        await run(40)
        expect(await run(100)).toBeLessThanOrEqual(5)
      }
    })

    it('ejects nobody for errors that are spread evenly', async () => {
      const { world, run } = setUp((): Answer => ({ status: world.random() < 0.15 ? 500 : 200 }), { server })
      expect(await run(300)).toBeGreaterThan(20)
      expect(world.warnings).toEqual([])
    })
  })

  it.each(Object.entries(PATHS))('%s failing everywhere: nobody is blamed, and the page stays', async (name, path) => {
    const { world, glbp, home, run, attempts } = setUp(() => ({ status: 500 }))
    const homes = new Set<string>()
    glbp.on('update', () => homes.add(glbp.active!.url))
    expect(await run(60, {}, path)).toBe(60)
    expect([world.warnings, [...homes]]).toEqual([[], [home]])
    // Each route is tried once at each other gateway.
    expect(attempts().filter((url) => url !== home).length).toBeLessThanOrEqual(name === 'seven paths' ? 16 : 2)
  })

  it.each([2, 3])('a busy server leaves a hanging gateway of %i, although the others fail 2 percent too', async (count) => {
    let served = 0
    const api: Api = ({ isHome }) => (isHome ? 'stall' : { status: ++served % 50 ? 200 : 500 })
    const { world, glbp, home } = setUp(api, { server: true, count, timeout: 10_000, tries: 1 })
    await world.browse(glbp, 30_000, 50)
    expect(ejected(glbp)).toEqual([home])
  })

  it('a short failure of all gateways does not shield the one that stays broken', async () => {
    let isOver = false
    const { world, glbp, home } = setUp(({ isHome }) => ({ status: isOver && !isHome ? 200 : 500 }), { server: true })
    await world.browse(glbp, 5000, 100)
    isOver = true
    await world.browse(glbp, 15_000, 100)
    expect(ejected(glbp)).toEqual([home])
  })

  it('a record that fails everywhere is not held against the gateway when other records succeed elsewhere', async () => {
    const { world, home, run, attempts } = setUp(({ path }) => ({ status: path === '/orders/0' ? 500 : 200 }))
    expect(await run(5, {}, () => '/orders/0')).toBe(5)
    await run(10, {}, PATHS.IDs)
    expect([world.warnings, attempts().slice(-5)]).toEqual([[], Array(5).fill(home)])
  })

  it('a release that breaks every second request is left too', async () => {
    const { run } = setUp(({ isHome, path }) => ({ status: isHome && path === '/doc/a' ? 500 : 200 }))
    await run(30, {}, (count) => slug(count % 2))
    expect(await run(100, {}, (count) => slug(count % 2))).toBeLessThanOrEqual(5)
  })

  it.each<Answer>([{ status: 502 }, { status: 503 }, 'down'])('%j: a page leaves after one successful retry, and loses no POST', async (answer) => {
    const { world, glbp, home, run } = setUp(broken(answer))
    expect([await run(1), glbp.active!.url === home]).toEqual([0, false])
    for (let k = 0; k < 5; k++) expect([await run(1, { method: 'POST' }), await run(1)]).toEqual([0, 0])
    expect([world.count(home, /orders/), ejected(glbp), world.warnings]).toEqual([1, [], []])
  })

  it('a page moves to the gateway that served the retry, not to the next in its order', async () => {
    for (const good of ['http://g1', 'http://g2', 'http://g3']) {
      const { glbp, run } = setUp(({ url }) => ({ status: url === good ? 200 : 502 }), { tries: 3 })
      expect([await run(1), glbp.active!.url, await run(5, { method: 'POST' })]).toEqual([0, good, 0])
    }
  })

  it.each([500, 502])('a page stays if the retry of a 502 gets %i', async (status) => {
    const { glbp, home, run } = setUp(({ isHome }) => ({ status: isHome ? 502 : status }))
    expect([await run(1), glbp.active!.url]).toEqual([1, home])
  })

  it('a client that spreads its requests ejects after five 502s, not after one', async () => {
    const { world, glbp, home, run } = setUp(broken({ status: 502 }), { server: true })
    for (let k = 0; k < 60 && !ejected(glbp).length; k++) await run(1)
    expect([ejected(glbp), world.count(home, /orders/)]).toEqual([[home], 5])
  })

  it("a 4xx and a user's abort do not count", async () => {
    const { world, glbp, home, run, attempts } = setUp(({ isHome, path }) => (!isHome ? {} : path === '/hang' ? 'stall' : { status: 404 }))
    for (let k = 0; k < 15; k++) {
      const controller = new AbortController()
      glbp.fetch('/hang', { signal: controller.signal }).catch(() => undefined)
      await run(1)
      controller.abort()
    }
    expect([world.warnings, attempts()]).toEqual([[], Array(30).fill(home)])
  })

  it('the pause grows, and a repaired gateway regains its share', async () => {
    const answer = { status: 500 }
    const { world, glbp, run } = setUp(broken(answer), { server: true })
    await run(200)
    expect(world.warnings.map((text) => /(\d+) s$/.exec(text)![1])).toEqual(['30', '60', '120'])
    answer.status = 200
    await run(150)
    for (const { share } of glbp.explain()) expect(share).toBeCloseTo(1 / 3)
  })

  it('the next page remembers an ejection', async () => {
    const { home, run, load } = setUp(broken({ status: 500 }))
    await run(12)
    expect(ejected(load())).toEqual([home])
  })

  it.each([[false, 5], [true, 6]])('sharedSessions: %s: %i of 20 requests of a new visitor with cookies fail', async (sharedSessions, failed) => {
    expect(await setUp(broken({ status: 500 }), { sharedSessions }).run(20, { credentials: 'include' })).toBe(failed)
  })

  it.each([[3, true], [3, false], [10, true]])('%i gateways respond 503, to probes too: %s. The load does not multiply', async (count, probesFail) => {
    const { world, gateways, run, attempts } = setUp(() => ({ status: 503 }), { count })
    await world.pass(100)
    if (probesFail) for (const url of gateways) world.hosts.set(url, { status: 503 })
    world.calls.length = 0
    await run(60)
    expect(attempts().length).toBeLessThanOrEqual(70)
    // The budget, and one investigation of the pool for each of the first three failures.
    expect(world.calls.length - attempts().length).toBeLessThanOrEqual(45 + 3 * count)
    world.hosts.set('http://g2', {})
    await run(20)
    expect(await run(10)).toBe(0)
  })

  it.each<[string, (index: number, init: RequestInit) => Answer]>([
    ['different error pages', (index) => ({ status: 502 + index })],
    ['error pages without CORS headers', (_, { mode }) => (mode === 'no-cors' ? {} : 'down')],
  ])('all gateways respond with %s. The load does not multiply', async (_, answer) => {
    const { world, glbp, gateways, run, attempts } = setUp(() => ({}))
    Object.assign(world.page!, fakePage().page)
    await world.pass(100)
    for (const [index, url] of gateways.entries()) world.hosts.set(url, ({ init }) => answer(index, init))
    world.calls.length = 0
    await run(60)
    expect(attempts().length).toBeLessThanOrEqual(70)
    expect(world.calls.length - attempts().length).toBeLessThanOrEqual(70)
    expect(glbp.status).toBe('degraded')
  })

  it('overlapping requests that take 5 s to fail everywhere are an outage too', async () => {
    const { world, run, attempts } = setUp(() => ({ status: 504, ms: 5000 }))
    await run(45)
    world.calls.length = 0
    await run(60)
    expect(attempts().length).toBeLessThanOrEqual(70)
  })

  it.each(['http://g1', 'http://g2', 'http://g3'])('all respond 503 and pass their probes: a page finds that %s has recovered', async (good) => {
    let recovered = ''
    const { run } = setUp(({ url }) => ({ status: url === recovered ? 200 : 503 }))
    await run(10)
    recovered = good
    await run(21)
    expect(await run(10)).toBe(0)
  })

  it('when all refuse connections, the next request finds the first gateway that is back', async () => {
    for (const url of ['http://g1', 'http://g2', 'http://g3']) {
      const { world, run } = setUp(() => ({}))
      world.hosts.clear()
      await run(10)
      world.hosts.set(url, {})
      await world.pass(200)
      expect(await run(5)).toBe(0)
    }
  })

  it.each([[false, 'GET'], [true, 'GET'], [true, 'POST']])('all are killed, server: %s: one failed %s makes the status degraded', async (server, method) => {
    const { world, glbp, run } = setUp(() => ({}), { server, count: 5 })
    await run(10)
    world.hosts.clear()
    expect([await run(1, { method }), glbp.status]).toEqual([1, 'degraded'])
  })
})
