import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Client } from '../../src/client.js'
import { createGlbp } from '../../src/index.js'
import type { Member } from '../../src/gateways/member.js'
import type { GlbpOptions, Pool } from '../../src/index.js'
import { fakePage, pool, World } from '../world.js'

const MINUTE = 60_000

function setUp(from: Pool = pool(), seed = 1, { spread = false, origin = '', ...options }: GlbpOptions & { spread?: boolean; origin?: string } = {}) {
  const world = new World(seed)
  if (origin) world.page = fakePage(origin).page
  const { registry, choice } = new Client(world.options({ pool: from, ...(spread && { loadBalancing: 'round-robin' }), ...options }))
  /** The gateway of the next request, and a change of one gateway. */
  const home = () => choice.pick(undefined)!.url
  const change = (url: string, what: Partial<Member>) => {
    registry.list.find((one) => one.url === url)!.setEvidence(what)
  }
  return { world, registry, choice, home, change }
}
const near = (counts: Record<string, number>, shares: Record<string, number>, total: number) => {
  for (const [url, share] of Object.entries(shares)) expect(Math.abs((counts[url] ?? 0) / total - share)).toBeLessThan(0.05)
}

describe('a page', () => {
  it('stays with one gateway, and over 1,000 pages the shares follow the weights', () => {
    const counts: Record<string, number> = {}
    for (let seed = 0; seed < 1000; seed++) {
      const { home } = setUp(pool({ weights: [100, 50, 50] }), seed)
      const url = home()
      for (let k = 0; k < 5; k++) expect(home()).toBe(url)
      counts[url] = (counts[url] ?? 0) + 1
    }
    near(counts, { 'http://g1': 0.5, 'http://g2': 0.25, 'http://g3': 0.25 }, 1000)
  })
  it('has the same share five minutes after a rolling deploy, and not all return at once', async () => {
    const pages = Array.from({ length: 1000 }, (_, seed) => setUp(pool(), seed))
    const counts = () => {
      const found: Record<string, number> = {}
      for (const { home } of pages) found[home()] = (found[home()] ?? 0) + 1
      return found
    }
    const before = counts()
    for (const url of ['http://g1', 'http://g2', 'http://g3']) {
      for (const { change } of pages) change(url, { health: 'failing' })
      expect(counts()[url]).toBeUndefined()
      await pages[0]!.world.pass(3000)
      for (const { change } of pages) change(url, { health: 'healthy' })
      await pages[0]!.world.pass(6000)
      expect(counts()[url] ?? 0).toBeLessThan(100)
    }
    await pages[0]!.world.pass(5 * MINUTE)
    expect(counts()).toEqual(before)
  })
  it('returns at a random moment after each failover', async () => {
    const pages = Array.from({ length: 200 }, (_, seed) => setUp(pool(), seed)).filter(({ home }) => home() === 'http://g1')
    const shareAtHome = () => pages.filter(({ home }) => home() === 'http://g1').length / pages.length
    for (let fault = 0; fault < 2; fault++) {
      for (const health of ['failing', 'healthy'] as const) {
        for (const { change } of pages) change('http://g1', { health })
        expect(shareAtHome()).toBe(0)
      }
      for (let minutes = 1; minutes <= 5; minutes++) {
        await pages[0]!.world.pass(MINUTE)
        expect(Math.abs(shareAtHome() - minutes / 5)).toBeLessThan(0.15)
      }
    }
  })
  it('goes first to the gateway that it comes from, if that has weight', () => {
    for (let seed = 0; seed < 20; seed++) {
      expect(setUp(pool(), seed, { origin: 'http://g2' }).home()).toBe('http://g2')
      expect(setUp(pool({ weights: [1, 0, 1] }), seed, { origin: 'http://g2' }).home()).not.toBe('http://g2')
    }
  })
  it('takes its share of gateways that are all behind its own origin', () => {
    const urls = ['http://page/bff-1', 'http://page/bff-2', 'http://g3']
    for (const spread of [false, true]) {
      const counts: Record<string, number> = {}
      for (let seed = 0; seed < 1000; seed++) {
        const url = setUp(pool({ weights: [100, 300, 400], urls }), seed, { origin: 'http://page', spread }).home()
        counts[url] = (counts[url] ?? 0) + 1
      }
      near(counts, { 'http://page/bff-1': 0.25, 'http://page/bff-2': 0.75, 'http://g3': 0 }, 1000)
    }
  })
  it('leaves one that asks for a pause', () => {
    const { home, registry } = setUp()
    const url = home()
    registry.pause(registry.list.find((one) => one.url === url)!, 5000)
    expect(home()).not.toBe(url)
  })
  it('that spreads its requests does so by the weights', () => {
    const { home } = setUp(pool({ weights: [100, 100, 200] }), 1, { spread: true })
    const counts: Record<string, number> = {}
    for (let k = 0; k < 4000; k++) {
      const url = home()
      counts[url] = (counts[url] ?? 0) + 1
    }
    near(counts, { 'http://g1': 0.25, 'http://g2': 0.25, 'http://g3': 0.5 }, 4000)
  })
})

describe.each([['a key', 'me'], ['the browser\'s session', '']])('the holder of %s', (_, key) => {
  it('stays while it lives and has weight, and its successor then is the holder', async () => {
    const { world, choice, registry, change } = setUp()
    const url = () => choice.pick(key)!.url
    const first = url()
    if (!key) choice.sessions.tie(choice.pick(key)!)
    change(first, { health: 'unresponsive', suspected: true })
    expect(choice.pick(key, new Set([choice.pick(key)!]))!.url).toBe(first)
    registry.use(pool({ weights: [100, 100, 100].map((weight, k) => (first === `http://g${k + 1}` ? 0 : weight)) }).gateways)
    const second = url()
    expect(second).not.toBe(first)
    registry.use(pool().gateways)
    change(first, { health: 'healthy', suspected: false })
    await world.pass(10 * MINUTE)
    expect(url()).toBe(second)
    change(second, { health: 'dead' })
    expect(url()).not.toBe(second)
  })
})
it('the tabs of a browser share the holder of its session', () => {
  const world = new World(5)
  const tab = () => createGlbp(world.options({ pool: pool(), loadBalancing: 'host-dependent' }))
  expect(new Set(Array.from({ length: 20 }, () => tab().pick().url)).size).toBe(1)
})
it('keys are spread by the weights, alike in all clients', () => {
  const [one, other] = [setUp(pool({ weights: [100, 50, 50] })), setUp(pool({ weights: [100, 50, 50] }), 2)]
  const counts: Record<string, number> = {}
  for (let k = 0; k < 2000; k++) {
    const { url } = one.choice.pick(`key ${k}`)!
    expect(other.choice.pick(`key ${k}`)!.url).toBe(url)
    counts[url] = (counts[url] ?? 0) + 1
  }
  near(counts, { 'http://g1': 0.5, 'http://g2': 0.25, 'http://g3': 0.25 }, 2000)
})

it('picks reuse the order of the gateways', () => {
  const { choice } = setUp(pool({ weights: Array.from({ length: 16 }, () => 100) }), 1, { spread: true })
  const order = choice.ranker.update().ranked()
  for (let k = 0; k < 5000; k++) choice.pick()
  expect(choice.ranking.ranked()).toBe(order)
})

it('properties: there is always a pick; those in doubt come after the healthy, then the drained, the dead at last', async () => {
  const one = fc.record({
    weight: fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 65_535 })), failures: fc.nat(2), lost: fc.boolean(),
  })
  await fc.assert(fc.property(fc.array(one, { minLength: 1, maxLength: 16 }), fc.nat(), (states, seed) => {
    const { home, registry } = setUp(pool({ weights: states.map(({ weight }) => weight) }), seed)
    registry.list.forEach((health, k) => Object.assign(health, { suspected: states[k]!.failures > 0, health: states[k]!.lost ? 'dead' : 'healthy' }))
    const place = ({ weight, failures, lost }: (typeof states)[0]) => (lost ? 4 + (weight ? 0 : 1) : (weight ? 0 : 2) + (failures ? 1 : 0))
    const picked = registry.list.findIndex(({ url }) => url === home())
    expect(place(states[picked]!)).toBe(Math.min(...states.map(place)))
  }), { numRuns: 300 })
})
