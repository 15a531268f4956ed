import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type GlbpOptions, type Pool } from '../../src/index.js'
import type { Core } from '../../src/core.js'
import { cluster, fakePage, pool, World } from '../world.js'

const MINUTE = 60_000
let glbp: Glbp | undefined
afterEach(() => {
  glbp?.stop()
  vi.useRealTimers()
})

/** A client on five gateways that answer, and agents that serve what `use` was given last. */
async function begin(more: Partial<GlbpOptions> = {}, first: Pool = pool(), world = new World()) {
  let served = first
  cluster(world, () => served, 5)
  glbp = createGlbp(world.options(more))
  glbp.start()
  await vi.dynamicImportSettled()
  await world.pass(100)
  const down = (...ones: number[]) => ones.forEach((k) => world.hosts.set(`http://g${k}`, 'down'))
  const use = async (next: Pool) => {
    served = next
    await world.pass(6500)
  }
  /** The gateway that answers a request within `ms`. */
  const ask = async (ms = 1000) => {
    const answer = glbp!.fetch('/api').then((response) => response.text(), (error: Error) => error.name)
    await world.pass(ms)
    return Promise.race([answer, 'nobody yet'])
  }
  const asked = (k: number) => world.count(`http://g${k}`)
  return { world, down, use, ask, asked }
}
const two = pool({ version: 2, weights: [100, 100] })
const polls = (world: World) => world.calls.filter(({ path }) => path === '/pool/web').length

describe('a gateway that leaves the pool', () => {
  it('is probed, and gets no request while another serves', async () => {
    const { world, use, ask, asked } = await begin()
    await use(two)
    const before = asked(3)
    for (let k = 0; k < 50; k++) await ask(20)
    await world.browse(glbp!, MINUTE)
    expect(world.count('http://g3', /^\/(api|browse)/)).toBe(0)
    expect(asked(3)).toBeGreaterThan(before + 8)
  })
  it('answers when all others fail, at once as soon as that is known', async () => {
    const { world, down, use, ask } = await begin()
    await use(two)
    down(1, 2)
    expect(await ask()).toBe('g3')
    await world.pass(20_000)
    world.calls.length = 0
    expect(await ask(10)).toBe('g3')
    expect(glbp!.status).toBe('ok')
    expect(world.calls.filter(({ path }) => path === '/api')).toHaveLength(1)
  })
  it('gets none where one try is all, nor a POST that was sent', async () => {
    const { down, use, ask, world } = await begin({ tries: 1 })
    await use(two)
    down(1, 2)
    expect(await ask()).toBe('GlbpError')
    glbp!.fetch('/post', { method: 'POST' }).catch(() => undefined)
    await world.pass(5000)
    expect(world.calls.filter(({ path }) => path === '/post')).toHaveLength(1)
  })
  it('is one of a thousand at most, however fast gateways come and go', async () => {
    const world = new World()
    const core = createGlbp(world.options({ gateways: ['http://fixed'] })) as unknown as Core
    for (let version = 1; version <= 100; version++) {
      const urls = Array.from({ length: 50 }, (_, k) => `http://g${version}-${k}`)
      core.use(pool({ version, urls, weights: urls.map(() => 100) }))
    }
    expect(core.registry.list.length).toBeLessThan(1100)
    expect(core.registry.list.map(({ url }) => url)).toEqual(expect.arrayContaining(['http://fixed', 'http://g100-0', 'http://g99-0']))
  })
  it('is not shown, and whether it lives is not told', async () => {
    const { world, down, use } = await begin()
    const changed = vi.fn()
    glbp!.on('change', changed)
    await use(two)
    down(3)
    await world.pass(MINUTE)
    expect(glbp!.gateways.map(({ url }) => url)).toEqual(['http://g1', 'http://g2'])
    expect(changed).not.toHaveBeenCalled()
    expect(world.warnings).toEqual([])
  })
  it('is forgotten after ten minutes, by requests and probes', async () => {
    const { world, down, use, ask, asked } = await begin()
    await use(two)
    await world.pass(9 * MINUTE)
    const before = asked(3)
    await world.pass(MINUTE)
    expect(asked(3)).toBeGreaterThan(before)
    const last = asked(3)
    down(1, 2)
    expect(await ask(5000)).toBe('GlbpError')
    await world.pass(10 * MINUTE)
    expect(asked(3)).toBe(last)
  })
  it('is forgotten by a page that is not seen as well', async () => {
    const { world, down, use, ask, asked } = await begin()
    await use(two)
    glbp!.stop()
    await world.pass(10 * MINUTE)
    const last = asked(3)
    down(1, 2)
    expect(await ask(5000)).toBe('GlbpError')
    expect(asked(3)).toBe(last)
  })
  it('is a gateway like any other when it comes back, and has ten minutes again when it leaves', async () => {
    const { world, down, use, ask } = await begin()
    await use(two)
    await world.pass(9 * MINUTE)
    await use(pool({ version: 3 }))
    await world.pass(9 * MINUTE)
    expect(glbp!.gateways).toHaveLength(3)
    await use({ ...two, version: 4 })
    await world.pass(9 * MINUTE)
    down(1, 2)
    expect(await ask()).toBe('g3')
  })
  it('does not hide that all have network errors, if it is dead itself', async () => {
    const { world, down, use, ask } = await begin()
    await use(two)
    down(3)
    await world.pass(MINUTE)
    down(1, 2)
    await ask(3000)
    expect(glbp!.status).toBe('degraded')
  })
})

describe('the static list', () => {
  it('stays for good, beside a pool without it', async () => {
    const { world, down, ask } = await begin({ gateways: ['http://g4/', 'http://g1'] })
    await world.pass(60 * MINUTE)
    expect(glbp!.gateways.map(({ url }) => url)).toEqual(['http://g1', 'http://g2', 'http://g3'])
    expect(world.count('http://g4', /^\/api/)).toBe(0)
    down(1, 2, 3)
    expect(await ask()).toBe('g4')
  })
  it('stays for good, after it was in a pool', async () => {
    const { world, down, use, ask } = await begin({ gateways: ['http://g3'] })
    await use(two)
    await world.pass(60 * MINUTE)
    down(1, 2)
    expect(await ask()).toBe('g3')
  })
})

describe('when all that is known fails', () => {
  it('a request asks for the pool at once, and goes to the gateways that are new in it', async () => {
    const { world, down, ask } = await begin()
    await world.pass(1000)
    cluster(world, () => pool({ version: 2, urls: ['http://g4', 'http://g5'], weights: [100, 100] }), 5)
    down(1, 2, 3)
    expect(await ask()).toMatch(/g[45]/)
  })
  it('so does a page without requests', async () => {
    const { world } = await begin({ probe: { intervalMs: 1000 } })
    await world.pass(100)
    world.hosts.set('http://g1', { status: 503 }).set('http://g2', { status: 503 }).set('http://g3', { status: 503 })
    const before = polls(world)
    await world.pass(2500)
    expect(glbp!.status).toBe('degraded')
    expect(polls(world)).toBeGreaterThan(before)
    expect(polls(world)).toBeLessThanOrEqual(before + 3)
  })
  it('so does a page that is not seen, once for the request', async () => {
    const world = new World()
    const { page, show } = fakePage()
    world.page = page
    const { down, ask } = await begin({}, pool(), world)
    show('hidden')
    await world.pass(20 * MINUTE)
    cluster(world, () => pool({ version: 2, urls: ['http://g4'], weights: [100] }), 5)
    down(1, 2, 3)
    const before = polls(world)
    expect(await ask()).toBe('g4')
    await world.pass(MINUTE)
    expect(polls(world)).toBe(before + 1)
  })
  it('agents are asked less than once a second, whatever the number of requests', async () => {
    const { world, down } = await begin()
    down(1, 2, 3)
    const before = polls(world)
    for (let k = 0; k < 600; k++) {
      glbp!.fetch('/api').catch(() => undefined)
      await world.pass(100)
    }
    expect(polls(world) - before).toBeGreaterThan(10)
    expect(polls(world) - before).toBeLessThanOrEqual(62)
  })
})

describe('a gateway that `allow` forbids', () => {
  const allow = ['http://g1', 'http://g2']
  it('is never asked, though a pool named it', async () => {
    const { down, use, ask, asked } = await begin({ allow })
    await use(two)
    down(1, 2)
    expect(await ask(5000)).toBe('GlbpError')
    expect(asked(3)).toBe(0)
  })
  it('is forgotten with the page that allowed it', async () => {
    const { world, down, ask, asked } = await begin()
    glbp!.stop()
    down(1, 2)
    world.calls.length = 0
    glbp = createGlbp(world.options({ allow }))
    glbp.start()
    await vi.dynamicImportSettled()
    expect(await ask(5000)).toBe('GlbpError')
    expect(asked(3)).toBe(0)
  })
})
