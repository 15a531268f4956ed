// A deploy has stopped, and has left a broken release on the drained host g3.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { request, TRANSPORTS } from '../support/visitor.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1)
const DRAINED = 'http://g3'

async function afterDeploy(seed: number, weights: number[], options: GlbpOptions = {}) {
  vi.useRealTimers()
  const world = new World(seed)
  const served = pool({ weights, urls: ['http://g1', 'http://g2', DRAINED].slice(-weights.length) })
  world.page = fakePage().page
  cluster(world, () => served)
  const glbp = createGlbp(world.options({ sharedSessions: true, ...options }))
  glbp.start()
  await world.browse(glbp, 12_000 + 250 * seed)
  return { world, glbp, sentTo: () => world.calls.filter(({ path }) => path === '/api').map(({ origin }) => origin) }
}

/** Nothing passes for `ms`. What was sent meanwhile arrives when TCP repeats it, up to a second later. */
function stallLink(world: World, ms: number): void {
  const endsAt = Date.now() + ms
  for (const [host, handler] of world.hosts) {
    world.hosts.set(host, (sent) => {
      const answer = typeof handler === 'function' ? handler(sent) : handler
      return Date.now() < endsAt ? { ...answer as object, ms: endsAt - Date.now() + 1000 * world.random() } : answer
    })
  }
}

describe.each(TRANSPORTS)('with %s', (transport) => {
  describe.each([[[100, 100, 0]], [[100, 0]]])('and the weights %j', (weights) => {
    it.each<[number, GlbpOptions]>([[3000, {}], [6000, {}], [3000, { tryTimeout: 1500 }], [3000, { loadBalancing: 'round-robin' }]])(
      "a stall of the user's link for %i ms sends nothing to the drained host, with %j", async (ms, options) => {
        for (const seed of SEEDS) {
          const { world, glbp, sentTo } = await afterDeploy(seed, weights, options)
          const results: Promise<unknown>[] = []
          stallLink(world, ms)
          for (let count = 0; count < 40; count++) {
            results.push(request(glbp, transport, { method: ['GET', 'POST', 'GET', 'PUT'][count % 4]! }).catch(String))
            await world.pass(250)
          }
          await world.pass(5000)
          expect(sentTo()).not.toContain(DRAINED)
          if (!options.tryTimeout) expect(new Set(await Promise.all(results))).toEqual(new Set([200]))
        }
      })

    it('a POST that follows a failure at once goes to the drained host if all others have crashed', async () => {
      for (const seed of SEEDS) {
        const { world, glbp } = await afterDeploy(seed, weights)
        for (const host of ['http://g1', 'http://g2']) world.hosts.set(host, 'down')
        // Only a failure shows that a gateway has crashed, so each one in rotation costs a POST.
        for (let left = weights.filter(Boolean).length; left > 0; left--) await Promise.allSettled([request(glbp, transport, { method: 'POST' }), world.pass(2)])
        expect((await Promise.all([request(glbp, transport, { method: 'POST' }), world.pass(3000)]))[0]).toBe(200)
      }
    })

    it.each(['down', { status: 502 }] as const)('a read still reaches the drained host when all others have crashed with %j', async (fault) => {
      for (const seed of SEEDS) {
        const { world, glbp, sentTo } = await afterDeploy(seed, weights)
        for (const host of ['http://g1', 'http://g2']) world.hosts.set(host, fault)
        const [status] = await Promise.all([request(glbp, transport), world.pass(1000)])
        expect([status, sentTo().at(-1)]).toEqual([200, DRAINED])
      }
    })
  })
})
