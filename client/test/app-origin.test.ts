// The client in a page with the origin that a mobile app's web view makes up. See "Capacitor" in client/recipes.md.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp } from '../src/index.js'
import { cluster, fakePage, World } from './world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

it.each([
  ['capacitor://localhost', 'capacitor:'],
  ['http://localhost', 'http:'],
])('a page at %s follows the pool, and fails over', async (origin, protocol) => {
  const world = new World()
  world.page = fakePage(origin, protocol).page
  cluster(world)
  const glbp = createGlbp(world.options({ sharedSessions: true }))
  const servedBy = async () => {
    const text = glbp.fetch('/api').then((response) => response.text())
    await world.pass(1000)
    return text
  }
  glbp.start()
  const first = await servedBy()
  world.hosts.set(`http://${first}`, 'down')
  const second = await servedBy()

  expect(`${first} ${second}`).toMatch(/^g\d g\d$/)
  expect(second).not.toBe(first)
  expect(world.warnings).toEqual([`http://${first} fails its probes`])
})
