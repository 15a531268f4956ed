// What socket() and events() take besides a path.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => void vi.useRealTimers())

describe.each(['socket', 'events'] as const)('%s()', (kind) => {
  /** Only g2 has weight, so each connection goes there. */
  function begin(options: Partial<GlbpOptions> = {}, served = pool({ weights: [0, 100, 0] })) {
    const world = new World()
    world.page = fakePage('http://shop.example.com').page
    cluster(world, () => served)
    const glbp = createGlbp(world.options(options))
    const dialled = () => [...world.sockets, ...world.streams].map(({ url }) => url.replace(/^ws/, 'http'))
    /** The error's text, if the call rejects within `ms`. */
    async function outcome(target: string | URL, ms = 100) {
      let result = 'pending'
      glbp[kind](target).then(() => (result = 'resolved'), (error) => (result = String(error)))
      await world.pass(ms)
      return result
    }
    return { world, glbp, dialled, outcome }
  }

  it.each([
    ['ws://shop.example.com/api/live?a=1', '/api/live?a=1'],
    ['http://shop.example.com/api/live', '/api/live'],
    [' WS://Shop.Example.com:80/api/live', '/api/live'],
    [new URL('ws://shop.example.com/api/live'), '/api/live'],
    ['ws://shop.example.com', '/'],
    ['ws://shop.example.com//g1/live', '/g1/live'],
    ['ws://g1/live', '/live'],
    ['http://g3/live', '/live'],
    ['/live', '/live'],
    ['live', '/live'],
    ['//live', '/live'],
    ['rooms:7', '/rooms:7'],
    ['/live?next=https://other.example.com/', '/live?next=https://other.example.com/'],
  ])('takes %s before the first pool', async (target, path) => {
    const { glbp, dialled, outcome } = begin()
    glbp.start()
    expect(await outcome(target)).toBe('resolved')
    expect(dialled()).toEqual([`http://g2${path}`])
  })

  it.each([
    'ws://other.example.com/live', 'ws://shop.example.com:8080/live', 'wss://shop.example.com/live', 'ws://shop.example.com.other.test/live',
    'ws://g1.other.test/live', 'ftp://shop.example.com/live', 'ws://', 'ws://user:secret@shop.example.com/live', 'ws://other.example.com/?token=secret',
    undefined as never,
  ])('rejects %s', async (target) => {
    const { glbp, dialled, outcome } = begin()
    glbp.start()
    const error = await outcome(target)
    expect(error).toMatch(/^TypeError: glbp: .*give (the|a) path/)
    expect(error).not.toContain('secret')
    expect(dialled()).toEqual([])
  })

  it("takes the page's URL before start(), and removes a gateway's own path once the pool shows it", async () => {
    const urls = ['http://shop.example.com/bff', 'http://g2/bff']
    const { world, glbp, dialled, outcome } = begin({}, pool({ urls, weights: [0, 100] }))
    expect(await outcome('ws://shop.example.com/bff/live')).toBe('resolved')
    glbp.start()
    await world.pass(100)
    expect(dialled()).toEqual(['http://g2/bff/live'])
  })

  it('waits for a slow pool to judge a gateway that the static list lacks', async () => {
    const { world, glbp, dialled, outcome } = begin({ gateways: ['http://g2'], agents: ['http://a1/pool/web'] })
    world.hosts.set('http://a1', { body: pool({ weights: [0, 100, 0] }), ms: 1500 })
    glbp.start()
    expect(await outcome('ws://g3/live', 1900)).toBe('resolved')
    expect(dialled()).toEqual(['http://g2/live'])
  })

  it('rejects a foreign URL at once if there are no agents', async () => {
    const { outcome } = begin({ gateways: ['http://g1', 'http://g2'], agents: [] })
    expect(await outcome('ws://g3/live', 0)).toContain("ws://g3/… is a URL of neither the page's origin nor a gateway (http://g1, http://g2)")
  })

  it.each([[true, 'no agent has responded'], [false, 'the client is not started']])('gives up without a pool (started: %s)', async (isStarted, why) => {
    const { world, glbp, outcome } = begin()
    world.hosts.clear()
    if (isStarted) glbp.start()
    expect(await outcome('ws://g1/live', 15_000)).toContain(why)
  })

  it('ends its wait at stop(), and leaves no timer', async () => {
    const { world, glbp } = begin()
    world.hosts.clear()
    glbp.start()
    const connection = glbp[kind]('ws://g1/live')
    glbp.stop()
    await expect(connection).rejects.toThrow(TypeError)
    await world.pass(10)
    expect(vi.getTimerCount()).toBe(0)
  })
})
