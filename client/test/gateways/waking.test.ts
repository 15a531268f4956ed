// A device sleeps. `performance.now()` and the timers stand still meanwhile, and no event tells the page.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const SEEDS = Array.from({ length: 10 }, (_, index) => index + 1)
const HOSTS = ['http://g1', 'http://g2', 'http://g3']

async function openPage(seed: number, origin: string, options: GlbpOptions = {}) {
  vi.useRealTimers()
  const world = new World(seed)
  world.page = fakePage(origin).page
  const served = pool()
  for (const host of [...HOSTS, 'http://agent']) world.hosts.set(host, ({ path }) => (path.startsWith('/pool') ? { body: served, ms: 30 } : { ms: 10 }))
  const glbp = createGlbp(world.options({ agents: ['http://agent/pool/web'], sharedSessions: true, ...options }))
  glbp.start()
  await world.browse(glbp, 10_000)

  /** @returns the gateways that a POST has gone to after `ms`. */
  async function write(ms: number): Promise<string[]> {
    world.calls.length = 0
    glbp.fetch('/orders', { method: 'POST' }).catch(() => undefined)
    await world.pass(ms)
    return world.calls.filter(({ path }) => path === '/orders').map(({ origin }) => origin)
  }

  /** The agents have noticed it long before the device wakes. */
  function powerOff(url: string): void {
    world.hosts.set(url, 'stall')
    Object.assign(served.gateways.find((gateway) => gateway.url === url)!, { alive: false, weight: 0, state: 'down', agent_state: 'silent' })
    served.version++
  }

  return { world, glbp, write, powerOff }
}

const sleep = (ms: number) => vi.setSystemTime(Date.now() + ms)

describe.each([['a minute', 60_000], ['a day', 86_400_000]])('after a sleep of %s', (_, sleepMs) => {
  it.each([['origin', 'http://g1'], ['gateway', 'http://cdn']])('a POST avoids the %s that has lost its power meanwhile', async (_what, origin) => {
    for (const seed of SEEDS) {
      const { glbp, write, powerOff } = await openPage(seed, origin)
      const { url } = glbp.pick()
      powerOff(url)
      sleep(sleepMs)
      expect(await write(3000)).toEqual([expect.not.stringContaining(url)])
    }
  })

  it('a POST reaches a working gateway within a few round trips, and the next one does not wait', async () => {
    const { write } = await openPage(1, 'http://g1')
    sleep(sleepMs)
    expect([await write(50), await write(0)]).toEqual([['http://g1'], ['http://g1']])
  })

  it('a POST does not wait once the page has been awake for a while', async () => {
    const { world, glbp, write } = await openPage(1, 'http://g1')
    sleep(sleepMs)
    await world.pass(15_000)
    expect(await write(0)).toEqual([glbp.active?.url])
  })
})

it.each([[500], [-3_600_000]])('a POST does not wait after the clock was corrected by %i ms', async (ms) => {
  const { write } = await openPage(1, 'http://g1')
  sleep(ms)
  expect(await write(0)).toEqual(['http://g1'])
})
