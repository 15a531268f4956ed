// The browser's session across page loads.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => void vi.useRealTimers())

async function servedBy(world: World, glbp: Glbp) {
  const response = glbp.fetch('/me', { credentials: 'include' })
  await world.pass(1000)
  return (await response).text()
}

it('two clients with different static lists each keep their gateway', async () => {
  const world = new World()
  cluster(world, pool, 4)
  const lists = [['http://g1', 'http://g2'], ['http://g3', 'http://g4']]
  const used = new Set<string>()
  for (let load = 0; load < 10; load++)
    for (const gateways of lists) used.add(await servedBy(world, createGlbp({ gateways, env: world.env() })))
  expect(used.size).toBe(2)
})

describe('after a failover from the gateway that serves the page', () => {
  async function failOver() {
    const world = new World()
    world.page = fakePage('http://g1').page
    cluster(world)
    world.hosts.set('http://g1', 'down')
    const load = () => createGlbp(world.options({ pool: pool() }))
    const page = load()
    return { world, load, page, successor: await servedBy(world, page) }
  }

  it('a new page starts at its recovered origin, and the open page stays', async () => {
    const { world, load, page, successor } = await failOver()
    cluster(world)
    page.start()
    await world.pass(60_000)
    expect([await servedBy(world, load()), await servedBy(world, page)]).toEqual(['g1', successor])
  })

  it('new pages use the same successor while the origin is down', async () => {
    const { world, load, successor } = await failOver()
    for (let k = 0; k < 10; k++) expect(await servedBy(world, load())).toBe(successor)
  })
})

it('on a server, active keys keep their gateways while 1,000 others pass, and idle ones are dropped', async () => {
  const world = new World()
  world.page = undefined
  let served = pool()
  cluster(world, () => served)
  const glbp = createGlbp(world.options())
  glbp.start()
  await world.pass(100)
  const gatewaysOf = (prefix: string) => Array.from({ length: 50 }, (_, k) => glbp.pick(`${prefix} ${k}`).url)
  const [active, idle] = [gatewaysOf('active'), gatewaysOf('idle')]
  served = pool({ version: 2, weights: [20, 100, 100] })
  await world.pass(7000)
  for (let round = 0; round < 20; round++) {
    gatewaysOf(`passing ${round}`)
    expect(gatewaysOf('active')).toEqual(active)
  }
  expect(gatewaysOf('idle')).not.toEqual(idle)
  glbp.stop()
})
