// What programs and browsers have from earlier releases keeps working.
import { readFileSync } from 'node:fs'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Explanation, type GlbpOptions, type Snapshot } from '../src/index.js'
import { cluster, pool, World } from './world.js'

afterEach(() => void vi.useRealTimers())

interface Recorded {
  options: GlbpOptions
  at: number
  session: string
  weights: Record<string, number>
  items: Record<string, string>
}

const RELEASES = readFileSync(new URL('../../tests/releases.txt', import.meta.url), 'utf8').match(/^[\w.]+/gm)!

describe.each(RELEASES)('localStorage written by %s', (release) => {
  const records: Recorded[] = JSON.parse(readFileSync(new URL(`fixtures/storage-${release}.json`, import.meta.url), 'utf8'))
  it.each(records)('gives the same pool, latencies and session gateway: %#', ({ options, at, session, weights, items }) => {
    const stored = JSON.parse(Object.values(items).find((item) => item.startsWith('{'))!)
    for (let seed = 0; seed < 10; seed++) {
      const world = new World(seed)
      vi.setSystemTime(at + 1000)
      for (const [key, item] of Object.entries(items)) world.kept.set(key, item)
      const glbp = createGlbp({ ...options, env: world.env() })
      expect(glbp.pool).toEqual(stored.pool)
      expect(Object.fromEntries(glbp.gateways.map(({ url, weight }) => [url, weight]))).toEqual(weights)
      for (const { url, latency } of glbp.gateways) expect(latency).toBe(stored.latency?.[url] ?? null)
      expect(glbp.pick().url).toBe(session)
    }
  })
})

it('a page starts from the snapshot of a server, and ignores one that is null or invalid', () => {
  const world = new World()
  const snapshot: Snapshot = JSON.parse(JSON.stringify(createGlbp(world.options({ pool: pool() })).snapshot()))
  expect(snapshot).toEqual({ pool: pool(), at: Date.now() })
  expect(createGlbp(world.options({ snapshot })).pool!.gateways.map(({ owner }) => owner)).toEqual(['bff-1', 'bff-2', 'bff-3'])
  for (const bad of [null, {}]) expect(createGlbp(world.options({ snapshot: bad as never })).snapshot()).toBeUndefined()
  expect(world.warnings).toEqual([expect.stringContaining('options.snapshot')])
})

it('a static list has a snapshot too, which any pool of an agent replaces', async () => {
  const world = new World()
  cluster(world)
  const glbp = createGlbp(world.options({ snapshot: createGlbp({ gateways: ['http://g9'] }).snapshot() }))
  expect(glbp.pick().url).toBe('http://g9')
  glbp.start()
  await world.pass(100)
  expect(glbp.pool).toEqual(pool())
})

it('round-robin on a server is smooth and exact', () => {
  const glbp = createGlbp({ pool: pool({ weights: [5, 1, 1] }), loadBalancing: 'round-robin' })
  expect(Array.from({ length: 7 }, () => glbp.pick().slot).join('')).toBe('1121311')
})

it('successRate falls with failures, and a recovered gateway starts slowly', async () => {
  const world = new World()
  world.page = undefined
  cluster(world)
  world.hosts.set('http://g1', 'down')
  const glbp = createGlbp(world.options())
  const first = (): Explanation => glbp.explain()[0]!
  glbp.start()
  await world.pass(3000)
  expect(first()).toMatchObject({ eligible: false, share: 0 })
  expect(first().successRate).toBeLessThan(0.75)
  cluster(world)
  await world.pass(10_000)
  expect([first().eligible, first().slowStart < 0.5]).toEqual([true, true])
  await world.pass(30_000)
  expect(first().share).toBeCloseTo(1 / 3)
})
