import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type GlbpOptions } from '../../src/index.js'
import { cluster, fakePage, pool, World, type Answer } from '../world.js'

let glbp: Glbp | undefined
afterEach(() => {
  glbp?.stop()
  vi.useRealTimers()
})
async function begin(world: World, more: Partial<GlbpOptions> = {}) {
  glbp = createGlbp(world.options(more))
  glbp.start()
  await world.pass(100)
  return glbp
}
const probes = (world: World, k: number) =>
  world.calls.filter(({ origin, path }) => origin === `http://g${k}` && path === '/health')
const alive = () => glbp!.gateways.map((gateway) => gateway.alive)

describe('probes', () => {
  it('are HEADs without headers, each 5 s ± 20 %', async () => {
    const world = new World()
    cluster(world)
    await begin(world)
    await world.browse(glbp!, 60_000)
    for (let k = 1; k <= 3; k++) {
      const times = probes(world, k).map(({ at }) => at)
      expect(times.length).toBeGreaterThan(10)
      const gaps = times.slice(1).map((at, n) => at - times[n]!)
      expect(Math.min(...gaps)).toBeGreaterThanOrEqual(4000)
      expect(Math.max(...gaps)).toBeLessThan(6100)
    }
    expect(probes(world, 1)[0]).toMatchObject({ method: 'HEAD' })
    expect(probes(world, 1)[0]!.init.headers).toBeUndefined()
    expect(glbp!.gateways[0]!.latency).toBeCloseTo(2)
    expect(glbp!.gateways[0]!.lastProbe).toBeGreaterThan(0)
  })
  it.each([405, 501])('become GETs when HEAD is answered %i', async (status) => {
    const world = new World()
    cluster(world)
    world.hosts.set('http://g1', ({ method }) => (method === 'HEAD' ? { status } : {}))
    await begin(world)
    await world.pass(30_000)
    expect(alive()).toEqual([true, true, true])
    expect(probes(world, 1).map(({ method }) => method).slice(0, 3)).toEqual(['HEAD', 'GET', 'GET'])
  })
  it.each([['down', 'down'], ['stalled', 'stall'], ['answering 503', { status: 503 }], ['answering 404', { status: 404 }],
    ['at its limit of time', { ms: 2100 }]] as const)('find a gateway that is %s', async (_, answer) => {
    const world = new World()
    cluster(world)
    await begin(world)
    world.hosts.set('http://g2', answer)
    await world.pass(11_000)
    expect(alive()).toEqual([true, false, true])
    for (let k = 0; k < 100; k++) expect(glbp!.pick().url).not.toBe('http://g2')
    expect(world.warnings.filter((text) => text === 'http://g2 fails its probes')).toHaveLength(1)
  })
  it.each([404, 401])('that all gateways answer %i say nothing against them, and are told', async (status) => {
    const world = new World()
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, ({ path }) => (path === '/health' ? { status } : {}))
    const degraded = vi.fn()
    await begin(world, { agents: [], gateways: ['http://g1', 'http://g2', 'http://g3'] })
    glbp!.on('degraded', degraded)
    void glbp!.fetch('/api')
    await world.pass(20_000)
    expect([glbp!.status, ...alive()]).toEqual(['ok', true, true, true])
    expect(degraded).not.toHaveBeenCalled()
    expect(world.warnings).toEqual([
      `http://g1/health, http://g2/health, http://g3/health answered ${status}, not 200: set the option probe.path to a path that does`])
  })
  it('ask the dead less and less often, and one success brings them back', async () => {
    const world = new World()
    cluster(world)
    await begin(world)
    world.hosts.set('http://g2', 'down')
    await world.pass(120_000)
    const times = probes(world, 2).map(({ at }) => at)
    expect(times.at(-1)! - times.at(-2)!).toBeGreaterThan(20_000)
    world.hosts.set('http://g2', {})
    await world.pass(37_000)
    expect(alive()).toEqual([true, true, true])
    expect(world.warnings).toContain('http://g2 is back')
  })
  it('say that a gateway is back, also while the pool still shows it as down', async () => {
    const world = new World()
    const served = pool()
    cluster(world, () => served)
    await begin(world)
    world.hosts.set('http://g2', 'down')
    Object.assign(served.gateways[1]!, { alive: false, state: 'down', weight: 0 })
    served.version++
    await world.pass(60_000)
    world.hosts.set('http://g2', {})
    await world.pass(80_000)
    expect(world.warnings).toEqual(['http://g2 fails its probes', 'http://g2 is back, but the pool still shows it as down'])
  })
  it('are sent at once to the dead when the agents have news', async () => {
    const world = new World()
    let version = 1
    cluster(world, () => pool({ version }))
    await begin(world)
    world.hosts.set('http://g2', 'down')
    await world.pass(120_000)
    const before = probes(world, 2).length
    world.hosts.set('http://g2', {})
    version = 2
    await world.pass(6500)
    expect(probes(world, 2).length).toBeGreaterThan(before)
    expect(alive()).toEqual([true, true, true])
  })
  it('do not increase with the number of requests', async () => {
    const world = new World()
    cluster(world)
    await begin(world)
    for (let k = 0; k < 200; k++) {
      void glbp!.fetch('/api')
      await world.pass(100)
    }
    expect(probes(world, 1).length).toBeLessThanOrEqual(6)
  })
  it('in flight when their gateway leaves the pool are not told', async () => {
    const world = new World()
    let served = pool()
    cluster(world, () => served)
    await begin(world)
    world.hosts.set('http://g3', 'stall')
    await world.pass(4400)
    served = pool({ version: 2, weights: [100, 100] })
    await world.pass(8000)
    expect(glbp!.gateways).toHaveLength(2)
    await world.pass(60_000)
    expect(world.warnings).toEqual([])
  })
  it('10,000 of them leak no listener and no timer', async () => {
    const world = new World()
    cluster(world)
    await begin(world, { probe: { intervalMs: 100 } })
    world.calls.length = 0
    for (let k = 0; k < 40; k++) await world.pass(10_000)
    expect(world.calls.filter(({ path }) => path === '/health').length).toBeGreaterThan(10_000)
    expect(world.listeners).toBe(world.open)
    expect(vi.getTimerCount()).toBeLessThan(12)
  })
  it('of 200 gateways cost a page no more than those of 4', async () => {
    const world = new World()
    cluster(world, () => pool({ weights: Array(200).fill(100) as number[] }), 200)
    await begin(world)
    const all = () => world.calls.filter(({ path }) => path === '/health').length
    expect(all()).toBeLessThan(40)
    await world.browse(glbp!, 120_000)
    expect(all()).toBeGreaterThan(60)
    expect(all()).toBeLessThan(90)
    const own = glbp!.pick().url
    world.hosts.set(own, 'down')
    const answer = glbp!.fetch('/api')
    await world.pass(500)
    expect((await answer).status).toBe(200)
    expect(glbp!.pick().url).not.toBe(own)
    const isAlive = () => glbp!.gateways.find(({ url }) => url === own)!.alive
    await world.pass(1000)
    expect(isAlive()).toBe(false)
    world.hosts.set(own, {})
    await world.pass(4000)
    expect(isAlive()).toBe(true)
  })
  it('run once for 50 users of the client', async () => {
    const world = new World()
    cluster(world)
    await begin(world)
    for (let k = 0; k < 49; k++) glbp!.start()
    await world.pass(30_000)
    expect(probes(world, 1).length).toBeLessThan(9)
    for (let k = 0; k < 49; k++) glbp!.stop()
    const before = world.calls.length
    await world.pass(10_000)
    expect(world.calls.length).toBeGreaterThan(before)
    glbp!.stop()
    expect(vi.getTimerCount()).toBe(0)
  })
})

describe('when all fail at once', () => {
  it('by network errors, it is degraded within 3 s of traffic, and all are well again with the first success', async () => {
    const world = new World()
    cluster(world)
    await begin(world)
    const seen: string[] = []
    for (const type of ['degraded', 'recovered'] as const) glbp!.on(type, () => seen.push(type))
    for (const host of [...world.hosts.keys()]) world.hosts.set(host, 'down')
    for (let k = 0; k < 30; k++) {
      glbp!.fetch('/api').catch(() => undefined)
      await world.pass(100)
    }
    expect(glbp!.status).toBe('degraded')
    expect(glbp!.pick()).toBeDefined()
    await world.pass(60_000)
    cluster(world)
    await world.pass(6000)
    expect(glbp!.status).toBe('ok')
    expect(alive()).toEqual([true, true, true])
    expect(seen).toEqual(['degraded', 'recovered'])
  })
  it('and come back, the first answer ends it, not the next pool', async () => {
    const world = new World()
    let down = false
    cluster(world, () => pool({ version: down ? 2 : 1, refresh_ms: 60_000, ...(down && {
      gateways: pool().gateways.map((gateway) => ({ ...gateway, weight: 0, alive: false, state: 'down' })),
    }) }))
    await begin(world)
    down = true
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, 'down')
    await world.pass(10_000)
    expect([glbp!.pool!.version, glbp!.status]).toEqual([2, 'degraded'])
    const recovered = vi.fn()
    glbp!.on('recovered', recovered)
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, {})
    void glbp!.fetch('/api')
    await world.pass(10)
    expect(glbp!.status).toBe('ok')
    expect(recovered).toHaveBeenCalledTimes(1)
  })
  it('and so do all agents, before there was a pool, it is degraded until there is one', async () => {
    const world = new World()
    await begin(world)
    const seen: string[] = []
    for (const type of ['degraded', 'recovered'] as const) glbp!.on(type, () => seen.push(type))
    expect(glbp!.status).toBe('starting')
    await world.pass(10_000)
    expect(glbp!.status).toBe('degraded')
    cluster(world)
    await world.pass(6000)
    expect(glbp!.status).toBe('ok')
    expect(seen).toEqual(['degraded', 'recovered'])
  })
  it('for a moment, the return is seen soon, however lately a request had succeeded', async () => {
    const world = new World()
    cluster(world, () => pool({ weights: [100] }))
    await begin(world)
    void glbp!.fetch('/api')
    await world.pass(10)
    world.hosts.set('http://g1', 'down')
    glbp!.fetch('/api').catch(() => undefined)
    await world.pass(1000)
    expect(glbp!.status).toBe('degraded')
    world.hosts.set('http://g1', {})
    await world.pass(3600)
    expect(glbp!.status).toBe('ok')
  })
  it('by 503, all are dead, all are candidates, and it recovers within 6 s', async () => {
    const world = new World()
    cluster(world)
    await begin(world)
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, { status: 503 })
    await world.pass(12_000)
    expect(glbp!.status).toBe('degraded')
    expect(glbp!.pick()).toBeDefined()
    await world.pass(60_000)
    cluster(world)
    await world.pass(6000)
    expect(glbp!.status).toBe('ok')
  })
})

describe('the page', () => {
  // After ten minutes, the probes wait for the agent's response.
  it.each([[540_000, 3], [600_000, 1]])('hidden asks nothing; shown again after %i ms it asks at once and holds nothing against anybody', async (ms, atOnce) => {
    const world = new World()
    const { page, show } = fakePage()
    world.page = page
    cluster(world)
    world.hosts.set('http://g2', 'down')
    await begin(world)
    await world.pass(10_000)
    expect(alive()).toEqual([true, false, true])
    show('hidden')
    const before = world.calls.length
    await world.pass(ms)
    expect(world.calls.length).toBe(before)
    show('visible')
    expect(alive()).toEqual([true, true, true])
    expect(world.calls.length).toBeGreaterThanOrEqual(before + atOnce)
    await world.pass(10)
    expect(world.calls.length).toBeGreaterThanOrEqual(before + 3)
  })
  it('hidden leaves a gateway that has died, though its session was there', async () => {
    const world = new World()
    const { page, show } = fakePage()
    world.page = page
    cluster(world)
    await begin(world)
    const ask = () => glbp!.fetch('/api', { credentials: 'include' }).then(({ ok }) => ok, () => false)
    expect(await Promise.all([ask(), world.pass(100)])).toEqual([true, undefined])
    show('hidden')
    const { origin } = world.calls.find(({ path }) => path === '/api')!
    world.hosts.set(origin, 'down')
    await Promise.all([ask(), world.pass(3000)])
    world.calls.length = 0
    expect(await Promise.all([ask(), world.pass(3000)])).toEqual([true, undefined])
    expect(world.calls.map(({ path }) => path)).toEqual(['/api'])
  })
  it('hidden goes on with an upload elsewhere when its gateway falls silent', async () => {
    const world = new World()
    const { page, show } = fakePage()
    world.page = page
    cluster(world)
    await begin(world)
    const { url } = glbp!.pick()
    world.hosts.set(url, ({ path }) => (path === '/api' ? 'stall' : {}))
    const done = vi.fn()
    void glbp!.fetch('/api', { method: 'PUT', body: 'x'.repeat(100_000) }).then(done)
    await world.pass(1000)
    show('hidden')
    await world.pass(300_000)
    expect(done).not.toHaveBeenCalled()
    const before = world.count(url, /health/)
    expect(before).toBeLessThan(16)
    world.hosts.set(url, 'stall')
    await world.pass(60_000)
    expect(done).toHaveBeenCalledTimes(1)
    world.calls.length = 0
    await world.pass(600_000)
    expect(world.calls).toEqual([])
  })
  it('that begins hidden asks for a pool if it has none, and for no more until it is seen', async () => {
    const world = new World()
    const { page, show, document, window } = fakePage()
    document.visibilityState = 'hidden'
    world.page = page
    for (const agent of ['http://a1', 'http://a2', 'http://a3']) world.hosts.set(agent, 'down')
    await begin(world)
    // As a browser does when the page is there.
    window.dispatchEvent(new Event('pageshow'))
    await world.pass(5000)
    cluster(world)
    await world.pass(6000)
    expect(glbp!.pool).toBeDefined()
    world.calls.length = 0
    await world.pass(60_000)
    expect(world.calls).toEqual([])
    show('visible')
    await world.pass(100)
    expect(world.calls).toHaveLength(4)
  })
  it('offline ejects nobody, and online asks at once', async () => {
    const world = new World()
    const { page, window } = fakePage()
    world.page = page
    cluster(world)
    await begin(world)
    const seen: string[] = []
    for (const type of ['offline', 'degraded', 'recovered'] as const) glbp!.on(type, () => seen.push(type))
    // An answer that was on its way does not say that there is a network now.
    void glbp!.fetch('/api')
    await Promise.resolve()
    window.dispatchEvent(new Event('offline'))
    for (const host of [...world.hosts.keys()]) world.hosts.set(host, 'down')
    await world.pass(30_000)
    expect(glbp!.status).toBe('offline')
    expect(alive()).toEqual([true, true, true])
    cluster(world)
    window.dispatchEvent(new Event('online'))
    await world.pass(6000)
    expect(glbp!.status).toBe('ok')
    expect(seen).toEqual(['offline', 'recovered'])
  })
  it('that begins without a network is offline until there is one', async () => {
    const world = new World()
    const { page, window } = fakePage()
    Object.assign(window, { navigator: { onLine: false } })
    world.page = page
    await begin(world, { gateways: ['http://g1', 'http://g2'] })
    await world.pass(20_000)
    expect(glbp!.status).toBe('offline')
    expect(alive()).toEqual([true, true])
    cluster(world)
    window.dispatchEvent(new Event('online'))
    await world.pass(1000)
    expect(glbp!.status).toBe('ok')
    expect(glbp!.pool).toMatchObject({ group: 'web' })
  })
  it('left keeps its pool, and takes its listeners along', async () => {
    const world = new World()
    const { page, window } = fakePage()
    world.page = page
    const on = vi.spyOn(window, 'addEventListener')
    const off = vi.spyOn(window, 'removeEventListener')
    cluster(world)
    await begin(world)
    world.kept.clear()
    window.dispatchEvent(new Event('pagehide'))
    expect(JSON.parse([...world.kept.values()][0]!)).toMatchObject({ schema: 1, pool: { version: 1 } })
    glbp!.stop()
    expect(off.mock.calls.length).toBe(on.mock.calls.length)
  })
})

describe('a probe that is answered 404', () => {
  const methods = (world: World, k: number) => probes(world, k).map(({ method }) => method)
  /** A gateway that has a handler only for GET, as in Nuxt. */
  const onlyGet = (get: () => Answer) => ({ method, path }: { method: string; path: string }): Answer =>
    (path !== '/health' ? {} : method === 'GET' ? get() : { status: 404 })
  function allOnlyGet(get: () => Answer) {
    const world = new World()
    cluster(world)
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, onlyGet(get))
    return world
  }

  it.each(['HEAD', 'OPTIONS'] as const)('goes from %s to GET if that succeeds, and then finds a failure', async (method) => {
    const world = allOnlyGet(() => ({}))
    await begin(world, { probe: { method } })
    await world.browse(glbp!, 20_000)
    expect([alive(), world.warnings]).toEqual([[true, true, true], []])
    expect(methods(world, 1).slice(0, 4)).toEqual([method, 'GET', 'GET', 'GET'])
    world.hosts.set('http://g2', onlyGet(() => ({ status: 503 })))
    await world.browse(glbp!, 7000)
    expect(alive()).toEqual([true, false, true])
  })
  it('does not count against the one gateway that needs GET', async () => {
    const world = new World()
    cluster(world)
    world.hosts.set('http://g1', onlyGet(() => ({})))
    await begin(world)
    await world.browse(glbp!, 20_000)
    expect([alive(), world.warnings, [...new Set(methods(world, 2))]]).toEqual([[true, true, true], [], ['HEAD']])
  })
  it.each<Answer>([{ status: 404 }, { status: 500 }, { status: 302 }, { status: 429 }, 'down', 'stall'])(
    'blames no gateway, and keeps HEAD, if GET gets %j everywhere', async (answer) => {
      const world = allOnlyGet(() => answer)
      await begin(world)
      await world.browse(glbp!, 60_000)
      expect([glbp!.status, ...glbp!.gateways.map(({ health }) => health)]).toEqual(['ok', 'healthy', 'healthy', 'healthy'])
      expect(world.warnings).toEqual([expect.stringContaining('answered 404, not 200: set the option probe.path')])
      expect(methods(world, 1).join()).toMatch(/^HEAD,GET(,HEAD(,GET)?)+$/)
    })
  it('does not take a slow GET for silence', async () => {
    const world = allOnlyGet(() => ({ status: 404 }))
    world.hosts.set('http://g1', onlyGet(() => 'stall'))
    await begin(world)
    const seen = new Set<string>()
    glbp!.on('update', () => seen.add(glbp!.gateways[0]!.health))
    await world.browse(glbp!, 30_000)
    expect(methods(world, 1)).toContain('GET')
    expect([...seen]).toEqual(['healthy'])
  })
  it.each([503, 404])('tries GET again for a gateway that answered it %i the first time', async (first) => {
    let status = first
    const world = allOnlyGet(() => ({}))
    world.hosts.set('http://g1', onlyGet(() => ({ status })))
    await begin(world)
    await world.browse(glbp!, 5000)
    expect(alive()).toEqual([false, true, true])
    status = 200
    await world.browse(glbp!, 65_000)
    expect(alive()).toEqual([true, true, true])
  })
  it('sends no GET if probe.expect lists 404, and no second one if the method is GET', async () => {
    const world = allOnlyGet(() => ({ status: 404 }))
    await begin(world, { probe: { expect: [404] } })
    expect(methods(world, 1)).toEqual(['HEAD'])
    glbp!.stop()
    world.calls.length = 0
    await begin(world, { probe: { method: 'GET' } })
    expect(methods(world, 1)).toEqual(['GET'])
  })
  it('costs one GET in 30 s if the path is wrong', async () => {
    const world = allOnlyGet(() => ({ status: 404 }))
    await begin(world)
    await world.browse(glbp!, 59_000)
    expect(methods(world, 1).filter((method) => method === 'GET')).toHaveLength(2)
    expect(methods(world, 1).filter((method) => method === 'HEAD').length).toBeGreaterThan(8)
  })
})
