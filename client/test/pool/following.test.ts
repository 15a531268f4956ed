// A page keeps up with the pool while it is hidden and shown, and while agents freeze or are cut off.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { Browser, cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const AGENTS = ['http://a1', 'http://a2', 'http://a3']
const SEEDS = [1, 2, 3, 4, 5]
/** How long `glbpctl drain --wait` gives the clients by default. */
const DRAIN_WAIT_MS = 8250

function open(world: World, options: GlbpOptions = {}) {
  const { page, show } = fakePage()
  world.page = page
  const glbp = createGlbp(world.options(options))
  glbp.start()
  return { glbp, show }
}

it('a request gets the first pool although the tab is hidden during the first poll, and then the polls end', async () => {
  const world = new World()
  cluster(world)
  for (const url of AGENTS) world.hosts.set(url, { body: pool(), ms: 100 })
  const { glbp, show } = open(world)
  const outcome = glbp.fetch('/api').then(({ status }) => status, String)
  await world.pass(50)
  show('hidden')
  await world.pass(60_000)
  expect(await outcome).toBe(200)
  expect(world.calls.filter(({ path }) => path === '/pool/web')).toHaveLength(1)
})

it.each(['events', 'long-poll'] as const)('with %s from a frozen agent, the page knows of a drain when drain --wait returns', async (follow) => {
  for (const seed of SEEDS) {
    const world = new World(seed)
    let served = pool()
    cluster(world)
    for (const url of AGENTS) world.hosts.set(url, ({ path }) => (path.includes('wait=') ? { status: 304, ms: 30_000 } : { body: served }))
    const { glbp } = open(world, { follow })
    await world.pass(100)
    world.streams.at(-1)?.send(served)
    await world.pass(35_000 + seed * 1000)
    const pushing = world.streams.at(-1)?.url ?? world.calls.findLast(({ path }) => path.includes('wait='))!.origin
    world.hosts.set(new URL(pushing).origin, 'stall')
    served = pool({ version: 2, weights: [0, 100, 100] })
    await world.pass(DRAIN_WAIT_MS)
    expect(glbp.pool?.version).toBe(2)
    glbp.stop()
  }
})

it('a tab that takes over the polling knows of a drain when drain --wait returns', async () => {
  const world = new World()
  let served = pool()
  world.browser = new Browser()
  cluster(world, () => served)
  const leader = open(world)
  const { glbp } = open(world)
  await world.pass(100)
  served = pool({ version: 2, weights: [0, 100, 100] })
  await world.pass(4500)
  leader.show('hidden')
  await world.pass(DRAIN_WAIT_MS - 4500)
  expect(glbp.pool?.version).toBe(2)
})

it.each(SEEDS)("a tab that is shown three times in 5 s does not take a minority's pool: seed %i", async (seed) => {
  const world = new World(seed)
  cluster(world)
  const { glbp, show } = open(world)
  await world.pass(100)
  const cutOff = AGENTS.find((url) => !world.count(url))!
  world.hosts.set(cutOff, { body: pool({ term: 2000, majority: false, weights: [100, 0, 0] }) })
  const terms: number[] = []
  glbp.on('pool', ({ term }) => terms.push(term))
  for (let round = 0; round < 3; round++) {
    show('hidden')
    await world.pass(500)
    show('visible')
    await world.pass(500)
  }
  expect(world.count(cutOff)).toBeGreaterThan(0)
  expect(terms).toEqual([])
})
