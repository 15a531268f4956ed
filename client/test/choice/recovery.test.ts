// After a passing fault, connections and cookies end up where they were before it.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

/** Lets time pass, and accepts each new socket. */
async function acceptSockets(world: World, ms: number) {
  for (let passed = 0; passed < ms; passed += 100) {
    await world.pass(100)
    for (const socket of world.sockets) if (!socket.readyState) socket.tell('open')
  }
}

const openSockets = (world: World) => world.sockets.filter(({ readyState }) => readyState === 1).map(({ url }) => url)

it.each(['visible', 'hidden'])('a socket that the only gateway in rotation drops once ends there again, in a %s tab', async (state) => {
  const world = new World()
  const { page, show } = fakePage()
  world.page = page
  cluster(world, () => pool({ weights: [100, 0] }))
  const glbp = createGlbp(world.options())
  glbp.start()
  await glbp.socket('/live')
  await acceptSockets(world, 10_000)
  show(state)
  world.sockets[0]!.close()
  world.sockets[0]!.tell('close', { code: 1006 })
  await acceptSockets(world, 8000)
  expect(openSockets(world)).toEqual(['ws://g1/live'])
})

it.each([1, 2, 3, 4, 5])('an idle client with sockets at two gateways notices that a third has recovered: seed %i', async (seed) => {
  const world = new World(seed)
  cluster(world)
  world.hosts.set('http://g3', 'down')
  const glbp = createGlbp(world.options({ loadBalancing: 'round-robin' }))
  glbp.start()
  await world.pass(3000)
  await Promise.all([glbp.socket('/live'), glbp.socket('/live')])
  await acceptSockets(world, 40_000)
  expect([openSockets(world).sort(), glbp.gateways[2]?.health]).toEqual([['ws://g1/live', 'ws://g2/live'], 'failing'])
  cluster(world)
  await world.pass(80_000)
  expect(glbp.gateways[2]?.health).toBe('healthy')
})

it.each([0, 1, 2, 3])('a request keeps its cookies if its new gateway is unreachable for %i requests of the cookie check', async (lost) => {
  const world = new World()
  world.page = fakePage('http://g1').page
  let checks = 0
  // Unlike probes, the check's requests for the probe's path have credentials.
  world.hosts.set('http://g2', ({ method, path, init }) =>
    (method === 'HEAD' && (path === '/api' || init.credentials === 'include') && checks++ < lost ? 'down' : {}))
  const glbp = createGlbp(world.options({ pool: pool({ weights: [0, 100] }), sharedSessions: true }))
  const response = glbp.fetch('/api')
  await world.pass(1000)
  await response
  expect(checks).toBeGreaterThanOrEqual(lost)
  expect(world.calls.find(({ method }) => method === 'GET')).toMatchObject({ origin: 'http://g2', init: { credentials: 'include' } })
  expect(world.warnings).toEqual([])
})

it.each([['a network error', 0], ['CORS', 1]])('a poll that fails from %s causes %i warnings about CORS', async (cause, count) => {
  const world = new World()
  world.page = fakePage().page
  cluster(world)
  world.hosts.set('http://a1', ({ init }) => ((cause === 'CORS' ? init.mode !== 'no-cors' : world.count('http://a1') === 1) ? 'down' : { body: pool() }))
  createGlbp(world.options({ agents: ['http://a1/pool/web'] })).start()
  await world.pass(500)
  expect(world.warnings.filter((text) => text.includes('CORS'))).toHaveLength(count)
})

it('a page that loads while offline reads its probes once the network returns, and does not warn about CORS', async () => {
  const world = new World()
  const { page, window } = fakePage()
  world.page = page
  const glbp = createGlbp(world.options({ agents: [], gateways: ['http://g1', 'http://g2'] }))
  glbp.start()
  await world.browse(glbp, 1000)
  cluster(world)
  world.calls.length = 0
  window.dispatchEvent(new Event('online'))
  await world.browse(glbp, 50_000)
  const modes = world.calls.filter(({ path }) => path === '/health').map(({ init }) => init.mode ?? 'cors')
  expect(new Set(modes)).toEqual(new Set(['cors']))
  expect(world.warnings.filter((text) => text.includes('CORS'))).toEqual([])
})

it('stop() ends the checks of CORS that a failed poll and an abandoned request have begun', async () => {
  const world = new World()
  world.page = fakePage('http://g1').page
  world.hosts.set('http://a1', ({ init }) => (init.mode === 'no-cors' ? 'stall' : 'down'))
  world.hosts.set('http://g2', ({ path }) => (path === '/health' ? 'down' : 'stall'))
  const glbp = createGlbp(world.options({ agents: ['http://a1/pool/web'], pool: pool({ weights: [0, 100] }), sharedSessions: true }))
  glbp.start()
  const outcome = glbp.fetch('/api', { glbp: { timeout: 50 } }).catch(() => 'timed out')
  await world.pass(500)
  expect([await outcome, world.open]).toEqual(['timed out', 2])
  glbp.stop()
  await world.pass(0)
  expect([world.open, vi.getTimerCount()]).toEqual([0, 0])
})
