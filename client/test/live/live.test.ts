import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type Stream } from '../../src/index.js'
import type { Core } from '../../src/core.js'
import { cluster, fakePage, pool, World, type FakeStream } from '../world.js'

let glbp: Glbp | undefined
afterEach(() => {
  glbp?.stop()
  vi.useRealTimers()
})

const kinds = {
  WebSocket: { open: () => glbp!.socket('/live'), from: (world: World) => world.sockets, end: 'close' },
  EventSource: { open: () => glbp!.events('/live'), from: (world: World) => world.streams, end: 'error' },
}

describe.each(Object.entries(kinds))('a %s', (kind, { open, from, end }) => {
  /** One that is open, and the times of all its `open`s. */
  async function begin() {
    const world = new World()
    const { page, show } = fakePage()
    world.page = page
    let served = pool()
    cluster(world, () => served)
    glbp = createGlbp(world.options())
    glbp.start()
    await vi.dynamicImportSettled()
    await world.pass(100)
    const live: Stream = await open()
    const opened: number[] = []
    live.addEventListener('open', () => opened.push(Date.now()))
    const made = from(world)
    const last = (): FakeStream => made.at(-1)!
    const host = (one = last()) => one.url.replace(/^ws/, 'http').replace('/live', '')
    last().tell('open')
    const serve = (next: typeof served) => void (served = next)
    return { world, live, opened, made, last, host, serve, show }
  }
  it('is at the page\'s gateway, with the listeners that it was given', async () => {
    const { live, last, host, opened } = await begin()
    expect(host()).toBe(glbp!.pick().url)
    expect(last().url).toMatch(kind === 'WebSocket' ? /^ws:/ : /^http:/)
    const heard = vi.fn()
    live.addEventListener('message', heard)
    last().tell('message', { data: '1' })
    live.removeEventListener('message', heard)
    last().tell('message', { data: '2' })
    expect(heard).toHaveBeenCalledTimes(1)
    expect([opened.length, live.readyState]).toEqual([1, 1])
  })
  it('that ends is opened elsewhere at once, and then less and less often', async () => {
    const { world, made, last, host, opened } = await begin()
    const first = host()
    last().tell(end, { code: 1006 })
    await world.pass(10)
    expect(made).toHaveLength(2)
    expect(host()).not.toBe(first)
    last().tell('open')
    expect(opened).toHaveLength(2)
    for (let k = 0; k < 600; k++) {
      if (last().readyState !== 2) last().tell(end, { code: 1006 })
      await world.pass(100)
    }
    expect(made.length).toBeGreaterThan(6)
    expect(made.length).toBeLessThan(16)
  })
  it('that ends is opened elsewhere, though the application listens for its end', async () => {
    const { world, live, made, last } = await begin()
    const ended = vi.fn()
    for (const type of ['close', 'error']) live.addEventListener(type, ended)
    last().tell(end, { code: 1006 })
    await world.pass(10)
    expect(made).toHaveLength(2)
    expect(ended).toHaveBeenCalledTimes(1)
  })
  it('that needs 10 s to open is open within a minute', async () => {
    const { world, made, last, opened } = await begin()
    last().tell(end, { code: 1006 })
    for (let k = 0; k < 60; k++) {
      const [one, count] = [last(), made.length]
      await world.pass(10_000)
      if (made.length === count && !one.readyState) one.tell('open')
    }
    expect(opened).toHaveLength(2)
    expect((opened[1]! - opened[0]!) / 1000).toBeLessThan(60)
  })
  it('that is silent since its gateway stands still moves within 4 s', async () => {
    const { world, made, host } = await begin()
    const first = host()
    await world.pass(20_000)
    expect(made).toHaveLength(1)
    world.hosts.set(first, 'stall')
    await world.pass(4000)
    expect(made).toHaveLength(2)
    expect(host()).not.toBe(first)
  })
  it('of a page that is not seen is watched as well, but not as closely', async () => {
    const { world, made, last, host, show } = await begin()
    const first = host()
    show('hidden')
    await world.pass(2000)
    world.calls.length = 0
    await world.pass(300_000)
    expect(world.calls.length).toBeLessThan(25)
    world.hosts.set(first, 'stall')
    for (let k = 0; k < 60; k++) {
      await world.pass(1000)
      if (!last().readyState) last().tell('open')
    }
    expect(made).toHaveLength(2)
    expect(host()).not.toBe(first)
  })
  it('stays where it is while the probes fail everywhere', async () => {
    const { world, made } = await begin()
    for (let k = 1; k <= 3; k++) world.inject(`http://g${k}`, { status: 404 })
    await world.pass(60_000)
    expect(made).toHaveLength(1)
  })
  it('leaves a gateway that drains, and stays if no other serves', async () => {
    const { world, made, last, host, serve } = await begin()
    const first = host()
    serve(pool({ version: 2, weights: [0, 0, 0] }))
    await world.pass(9000)
    expect(made).toHaveLength(1)
    serve(pool({ version: 3, weights: [1, 2, 3].map((k) => (first === `http://g${k}` ? 0 : 100)) }))
    for (let k = 0; k < 9; k++) {
      await world.pass(1000)
      if (!last().readyState) last().tell('open')
    }
    expect(made).toHaveLength(2)
    expect(host()).not.toBe(first)
  })
  it('that waits for its next try has one connection, though another pool comes meanwhile', async () => {
    const { world, made, last } = await begin()
    for (let k = 0; k < 4; k++) {
      last().tell(end, { code: 1006 })
      await world.pass(k < 3 ? 1500 : 10)
    }
    const before = made.length
    ;(glbp as unknown as Core).use(pool({ version: 2 }))
    await world.pass(1900)
    expect(made.length).toBe(before + 1)
  })
  it('is open again at once when the network is back', async () => {
    const { world, made, last } = await begin()
    for (const host of [...world.hosts.keys()]) world.hosts.set(host, 'down')
    for (let k = 0; k < 600; k++) {
      if (last().readyState !== 2) last().tell(end, { code: 1006 })
      await world.pass(100)
    }
    expect(glbp!.status).toBe('degraded')
    const before = made.length
    cluster(world)
    for (let k = 0; k < 40 && glbp!.status !== 'ok'; k++) await world.pass(100)
    await world.pass(1000)
    expect(made.length).toBe(before + 1)
  })
  it('that is closed leaves nothing behind', async () => {
    const { world, live, made, last } = await begin()
    live.addEventListener(end, () => undefined)
    live.close()
    // A WebSocket tells its end later.
    last().tell(end, { code: 1005 })
    expect(last().readyState).toBe(2)
    expect(live.readyState).toBe(kind === 'WebSocket' ? 3 : 2)
    glbp!.stop()
    await world.pass(60_000)
    expect(made).toHaveLength(1)
    expect(vi.getTimerCount()).toBe(0)
  })
})

it('a WebSocket between two gateways does not take what it cannot send', async () => {
  const world = new World()
  cluster(world)
  glbp = createGlbp(world.options({ pool: pool() }))
  const socket = await glbp.socket('/live')
  world.sockets[0]!.tell('close', { code: 1006 })
  expect(() => socket.send('lost')).toThrow(/not open/)
  socket.close()
})

it('a WebSocket that the application ends on purpose stays closed', async () => {
  for (const code of [1000, 4001]) {
    const world = new World()
    cluster(world)
    glbp = createGlbp(world.options({ pool: pool() }))
    const closed = vi.fn()
    ;(await glbp.socket('/live')).addEventListener('close', closed)
    world.sockets[0]!.tell('close', { code })
    await world.pass(60_000)
    expect(world.sockets).toHaveLength(1)
    expect(closed).toHaveBeenCalledTimes(1)
  }
})

it('a WebSocket keeps its handlers and binaryType when it moves, and reports a close() between two connections', async () => {
  const world = new World()
  cluster(world)
  glbp = createGlbp(world.options({ pool: pool() }))
  const socket = await glbp.socket('/live')
  const codes: number[] = []
  socket.binaryType = 'arraybuffer'
  socket.onclose = ({ code }) => codes.push(code)
  world.sockets[0]!.tell('close', { code: 1001 })
  await world.pass(10)
  expect(world.sockets[1]).toMatchObject({ binaryType: 'arraybuffer' })
  world.sockets[1]!.tell('close', { code: 1011 })
  socket.close(4001)
  await world.pass(60_000)
  expect([codes, socket.readyState, world.sockets.length]).toEqual([[1001, 1011, 1006], 3, 2])
})
