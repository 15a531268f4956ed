// Unlike a session's request, `pick()` and a live connection do not wait for a pool.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const ORIGIN = 'http://www'

function site(options: GlbpOptions) {
  const world = new World()
  const items = new Map<string, string>()
  const storage = { getItem: (key: string) => items.get(key) ?? null, setItem: (key: string, text: string) => void items.set(key, text) }
  const served = pool()
  for (const host of [ORIGIN, 'http://agent', ...served.gateways.map(({ url }) => url)])
    world.hosts.set(host, ({ path }) => (path.startsWith('/pool') ? { body: served, ms: 300 } : {}))

  function open() {
    world.page = fakePage(ORIGIN).page
    const env = { ...world.env(), storage: () => storage }
    const glbp = createGlbp(world.options({ agents: ['http://agent/pool/web'], sharedSessions: false, credentials: 'include', env, ...options }))
    glbp.start()
    return glbp
  }

  /** @returns the gateway that has got the POST. */
  async function write(glbp: ReturnType<typeof open>) {
    void glbp.fetch('/orders', { method: 'POST' })
    await world.pass(2000)
    return world.calls.filter(({ path }) => path === '/orders').pop()?.origin
  }

  return { world, items, open, write }
}

it.each(['pick()', 'a socket', 'the request'])('a session stays at its gateway after a reload without a stored pool, if %s comes first', async (early) => {
  const { world, items, open, write } = site({ gateways: ['/'] })
  const first = open()
  await world.pass(1000)
  const holder = await write(first)
  expect(holder).toMatch(/g\d/)
  first.stop()
  for (const key of items.keys()) if (!key.endsWith('holder')) items.delete(key)
  const glbp = open()
  if (early === 'pick()') expect(glbp.pick().url).toBe(ORIGIN)
  if (early === 'a socket') await glbp.socket('/live')
  expect([await write(glbp), glbp.pick().url]).toEqual([holder, holder])
})

it('pick() keeps one gateway while no pool can tell where the session is', async () => {
  const { world, items, open, write } = site({ gateways: ['http://g1', 'http://g2'] })
  const first = open()
  await write(first)
  first.stop()
  for (const key of items.keys()) {
    if (key.endsWith('holder')) items.set(key, 'http://gone')
    else items.delete(key)
  }
  const glbp = open()
  const { url } = glbp.pick()
  await world.pass(400_000)
  expect([glbp.pick().url, await write(glbp)]).toEqual([url, url])
})

it('an open tab keeps the gateway of each key while its pool is too old', async () => {
  const { world, open } = site({})
  const glbp = open()
  await world.pass(1000)
  const gateways = () => ['a', 'b', 'c', 'd', 'e', 'f'].map((key) => glbp.pick(key).url)
  const before = gateways()
  expect(new Set(before).size).toBeGreaterThan(1)
  vi.setSystemTime(Date.now() + 86_400_000)
  expect(gateways()).toEqual(before)
})
