// How an ejection begins and ends, and how long the next one is. outliers.test.ts covers which gateway is blamed.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp } from '../../src/index.js'
import { World, type Handler } from '../world.js'

afterEach(() => void vi.useRealTimers())

const SUSPECT = 'http://g1'
const GATEWAYS = [SUSPECT, 'http://g2', 'http://g3']
const HEALTHY: Handler = {}
const BROKEN_RELEASE: Handler = ({ path }) => (path === '/health' ? {} : { status: 500 })

const ejectedSeconds = (glbp: Glbp): number => Math.ceil(glbp.explain().find(({ url }) => url === SUSPECT)!.ejectedMs / 1000)

/** A page whose requests take turns, so that it uses the suspect whenever it may. */
function openPage() {
  const world = new World()
  for (const url of GATEWAYS) world.hosts.set(url, HEALTHY)
  const load = (): Glbp => createGlbp({ gateways: GATEWAYS, loadBalancing: 'round-robin', env: world.env() })
  const glbp = load()
  glbp.start()

  /** Sends requests while the suspect behaves like `handler`. @returns how many of them it got. */
  const browse = async (handler: Handler, ms: number): Promise<number> => {
    const before = world.count(SUSPECT, /browse/)
    world.hosts.set(SUSPECT, handler)
    await world.browse(glbp, ms, 500)
    return world.count(SUSPECT, /browse/) - before
  }
  /** Lets any ejection expire, and runs a broken release until the next one. @returns its length in seconds. */
  const eject = async (): Promise<number> => {
    await world.pass(1000 * ejectedSeconds(glbp))
    for (let k = 0; k < 200 && !ejectedSeconds(glbp); k++) await browse(BROKEN_RELEASE, 500)
    return ejectedSeconds(glbp)
  }
  return { world, glbp, load, browse, eject }
}

it('an ejection outlasts successful probes, and ends after its time', async () => {
  const { glbp, browse, eject } = openPage()
  expect(await eject()).toBe(30)
  expect(await browse(HEALTHY, 29_000)).toBe(0)
  expect([ejectedSeconds(glbp), glbp.status]).toEqual([1, 'ok'])
  expect(await browse(HEALTHY, 20_000)).toBeGreaterThan(0)
})

it('each further ejection is twice as long, up to five minutes', async () => {
  const { eject } = openPage()
  for (const seconds of [30, 60, 120, 240, 300, 300]) expect(await eject()).toBe(seconds)
})

it.each<[string, Handler]>([['refuses connections', 'down'], ['responds with 502', { status: 502 }]])(
  'a restart during which the gateway %s ends its ejection, and the next one is short again',
  async (_, restarting) => {
    const { glbp, browse, eject } = openPage()
    for (const seconds of [30, 60, 120, 240]) expect(await eject()).toBe(seconds)

    await browse(restarting, 40_000)
    expect(await browse(HEALTHY, 40_000)).toBeGreaterThan(0)
    expect(ejectedSeconds(glbp)).toBe(0)
    expect(await eject()).toBe(30)
  },
)

it.each([[19, 60], [20, 30]])('after %i successful requests, the second ejection lasts %i s', async (successes, seconds) => {
  const { browse, eject } = openPage()
  expect(await eject()).toBe(30)
  let served = 0
  for (let k = 0; k < 500 && served < successes; k++) served += await browse(HEALTHY, 500)
  expect(served).toBe(successes)
  expect(await eject()).toBe(seconds)
})

it('an ejected gateway gets the requests when all others are down', async () => {
  const { world, glbp, browse, eject } = openPage()
  expect(await eject()).toBe(30)
  for (const url of GATEWAYS) world.hosts.set(url, 'down')
  expect(await browse(HEALTHY, 10_000)).toBe(20)
  expect([ejectedSeconds(glbp), glbp.status]).toEqual([20, 'ok'])
  expect(glbp.pick().url).toBe(SUSPECT)
})

it('the next page inherits only the rest of an ejection', async () => {
  const { world, glbp, load, eject } = openPage()
  expect(await eject()).toBe(30)
  glbp.stop()
  await world.pass(10_000)
  expect(ejectedSeconds(load())).toBe(20)
  await world.pass(20_000)
  expect(ejectedSeconds(load())).toBe(0)
})
