// A page that stays open for long, hidden or idle, while the pool changes.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

const MINUTE = 60_000

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

/** A page at g1, whose alternative is g2. */
async function begin(options: GlbpOptions) {
  const world = new World()
  const served = pool({ weights: [10_000, 1] })
  const tab = fakePage()
  world.page = tab.page
  cluster(world, () => structuredClone(served))
  const glbp = createGlbp(world.options(options))
  glbp.start()
  await world.pass(100)

  /** A visible page has polled when this resolves. */
  async function reportG1(change: Partial<PoolGateway>) {
    Object.assign(served.gateways[0]!, change)
    served.version++
    await world.pass(7000)
  }

  /** Returns the gateway that got the request. */
  async function send() {
    const before = world.calls.length
    void glbp.fetch('/api', { credentials: 'include' })
    await world.pass(1000)
    return world.calls.slice(before).find(({ path }) => path === '/api')?.origin
  }
  expect(await send()).toBe('http://g1')
  return { world, served, tab, reportG1, send }
}

it("a hidden page waits for a current pool while its own shows the session's gateway as down, and not only the first time", async () => {
  const { tab, reportG1, send } = await begin({ sharedSessions: false })
  await reportG1({ state: 'down', alive: false, weight: 0 })
  tab.show('hidden')
  expect(await send()).toBe('http://g1')
  await reportG1({ state: 'draining', alive: true })
  expect(await send()).toBe('http://g2')
})

it('an idle page probes every 5 s again from its next request', async () => {
  const { world, send } = await begin({ sharedSessions: true })
  await world.pass(35_000)
  const before = world.count('http://g2')
  await send()
  await world.pass(11_000)
  expect(world.count('http://g2') - before).toBeGreaterThanOrEqual(2)
})

it('a gateway that has left the pool is forgotten after ten minutes, although the pool keeps changing', async () => {
  const { world, served } = await begin({ sharedSessions: true })
  served.gateways.pop()
  const probesInNextMinutes = async (minutes: number) => {
    const before = world.count('http://g2')
    for (let minute = 0; minute < minutes; minute++) {
      served.version++
      await world.pass(MINUTE)
    }
    return world.count('http://g2') - before
  }
  expect(await probesInNextMinutes(11)).toBeGreaterThan(0)
  expect(await probesInNextMinutes(3)).toBe(0)
})
