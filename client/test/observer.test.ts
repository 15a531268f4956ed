// Looking at the client changes nothing. simulation/observer.test.mjs checks that in whole stories.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp } from '../src/index.js'
import { fakePage, pool, World } from './world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const LOOKS: [string, (glbp: Glbp) => unknown][] = [['explain()', (glbp) => glbp.explain()], ['active', (glbp) => glbp.active]]

it.each(LOOKS)('%s does not start the delay after which a page returns to its usual gateway', async (_, look) => {
  const world = new World()
  world.page = fakePage().page
  const glbp = createGlbp(world.options({ agents: [], pool: pool(), sharedSessions: true }))
  const usual = glbp.pick().url
  world.hosts.set(usual, ({ path }) => (path === '/api' ? { status: 503, headers: { 'Retry-After': '5' } } : {}))
  for (const { url } of glbp.gateways) if (url !== usual) world.hosts.set(url, {})
  void glbp.fetch('/api')
  await world.pass(10_000)
  look(glbp)
  await world.pass(400_000)
  expect(glbp.pick().url).not.toBe(usual)
  await world.pass(400_000)
  expect([glbp.active?.url, glbp.pick().url]).toEqual([usual, usual])
})

it.each(LOOKS)("%s stores nothing for the first release's client ID, and a request does", async (_, look) => {
  const world = new World()
  world.page = fakePage().page
  const items = new Map([['glbp-client', 'abc']])
  const storage = { getItem: (key: string) => items.get(key) ?? null, setItem: (key: string, text: string) => void items.set(key, text) }
  const holders = () => [...items].filter(([key]) => key.endsWith('holder')).map(([, url]) => url)
  const glbp = createGlbp(world.options({ agents: [], pool: pool(), credentials: 'include', env: { ...world.env(), storage: () => storage } }))
  look(glbp)
  expect(holders()).toEqual([])
  const { url } = glbp.active!
  world.hosts.set(url, {})
  void glbp.fetch('/api')
  await world.pass(100)
  expect(holders()).toEqual([url])
})
