// Event streams whose server ends every response at once, as is usual in PHP. The clock is a fake one.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp } from '../../src/index.js'
import { cluster, pool, World } from '../world.js'

afterEach(() => void vi.useRealTimers())

/** @param respond gives the body of the nth response, at this gateway. */
async function begin(respond: (count: number, gateway: string) => string, weights = [100, 100, 100]) {
  const world = new World()
  const served = pool({ weights })
  cluster(world, () => served)
  const requests = () => world.calls.filter(({ path }) => path === '/feed')
  for (const { url } of served.gateways)
    world.hosts.set(url, ({ path }) => (path === '/feed' ? { headers: { 'Content-Type': 'text/event-stream' }, body: respond(requests().length, url) } : {}))
  const glbp = createGlbp(world.options({ env: { ...world.env(), events: undefined as never } }))
  glbp.start()
  await world.pass(100)
  const stream = await glbp.events('/feed')
  const received: unknown[] = []
  stream.onmessage = ({ data }) => received.push(data)
  return { world, glbp, requests, received }
}

it('one event a second arrives with retry: 1000, also after a gateway has stopped', async () => {
  const { world, requests, received } = await begin((count) => `retry: 1000\nid: ${count}\ndata: x\n\n`)
  await world.pass(2500)
  world.hosts.set(requests()[0]!.origin, 'down')
  await world.pass(37_500)
  expect(received).toHaveLength(40)
})

it('the stream stays at its gateway, and causes no probes', async () => {
  const { world, requests } = await begin(() => 'retry: 500\ndata: x\n\n')
  await world.pass(60_000)
  expect(new Set(requests().map(({ origin }) => origin)).size).toBe(1)
  expect(world.calls.filter(({ path }) => path === '/health').length).toBeLessThan(45)
})

it.each([
  ['is sent only once', (count: number) => `${count === 1 ? 'retry: 5000\n' : ''}data: x\n\n`, 5000],
  ['is short', () => 'retry: 50\ndata: x\n\n', 50],
  ['comes without an event', () => 'retry: 1000\n\n', 1000],
  ['is missing', () => 'data: x\n\n', 3000],
  ['is missing, and so are events', () => '', 3000],
])('the wait is that of an EventSource if the retry time %s', async (_, respond, waitMs) => {
  const { world, requests } = await begin(respond)
  await world.pass(10 * waitMs)
  const [before, last] = requests().slice(-2)
  expect(last!.at - before!.at).toBe(waitMs + 2)
})

it('without a retry time, the first reconnection is immediate', async () => {
  const { world, requests } = await begin(() => 'data: x\n\n')
  await world.pass(50)
  expect(requests()).toHaveLength(2)
})

it('events arrive although one gateway ends each response without any', async () => {
  let broken: string | undefined
  const { world, received } = await begin((_, gateway) => `retry: 1000\n${gateway === (broken ??= gateway) ? '' : 'data: x\n'}\n`)
  await world.pass(10_000)
  expect(received.length).toBeGreaterThanOrEqual(5)
})

it('a stream leaves a gateway that only greets it, and names no retry time', async () => {
  const { world, requests } = await begin(() => 'event: hello\ndata: x\n\n')
  await world.pass(50)
  expect(requests()[1]!.origin).not.toBe(requests()[0]!.origin)
})

it('a stream without news does not go to a drained gateway', async () => {
  const { world, requests } = await begin(() => 'retry: 1000\n\n', [0, 100])
  await world.pass(10_000)
  expect(requests().map(({ origin }) => origin)).toEqual(Array(10).fill('http://g2'))
})

it('an EventSource that has resumed by itself for a while fails over at once, however often that happens', async () => {
  const world = new World()
  cluster(world)
  await createGlbp(world.options({ pool: pool() })).events('/feed')
  for (let failures = 1; failures <= 4; failures++) {
    const source = world.streams.at(-1)!
    for (let second = 0; second < 10; second++) {
      source.tell('open')
      source.break(false)
      await world.pass(1000)
    }
    source.break(false)
    await world.pass(10)
    expect(world.streams).toHaveLength(failures + 1)
  }
})

describe("with the browser's own EventSource", () => {
  async function open() {
    const world = new World()
    cluster(world)
    const glbp = createGlbp(world.options({ sharedSessions: true }))
    glbp.start()
    await world.pass(100)
    await glbp.events('/feed')
    return { world, glbp, source: world.streams[0]!, home: glbp.active!.url }
  }

  it('the end of a short response does not move the page', async () => {
    const { world, glbp, source, home } = await open()
    for (let second = 0; second < 30; second++) {
      source.tell('open')
      source.break(false)
      expect(glbp.active!.url).toBe(home)
      await world.pass(1000)
    }
    expect(world.streams).toHaveLength(1)
  })

  it.each([0, 1100])('a server that ends every response after %i ms causes hardly any probes', async (ms) => {
    const { world, source, home } = await open()
    for (let count = 0; count < 60; count++) {
      source.tell('open')
      await world.pass(ms)
      source.break(false)
      await world.pass(100)
    }
    expect(world.count(home, /health/)).toBeLessThan(30)
  })

  it.each([
    { earlierMs: [], openMs: 100, withinMs: 100 },
    { earlierMs: [], openMs: 1000, withinMs: 100 },
    { earlierMs: [], openMs: 4000, withinMs: 100 },
    { earlierMs: [], openMs: 6000, withinMs: 100 },
    { earlierMs: [60_000], openMs: 100, withinMs: 100 },
    { earlierMs: [100], openMs: 100, withinMs: 100 },
    { earlierMs: [0, 0, 0, 60_000], openMs: 2000, withinMs: 100 },
    { earlierMs: [0, 0, 0, 0], openMs: 100, withinMs: 3000 },
  ])('a crash after $openMs ms moves the stream and the page within $withinMs ms (earlier responses: $earlierMs)', async ({ earlierMs, openMs, withinMs }) => {
    const { world, glbp, source, home } = await open()
    for (const ms of earlierMs) {
      source.tell('open')
      await world.pass(ms)
      source.break(false)
      await world.pass(500)
    }
    source.tell('open')
    await world.pass(openMs)
    world.hosts.set(home, 'down')
    source.break(false)
    await world.pass(withinMs)
    expect(world.streams.map(({ url }) => url.startsWith(home))).toEqual([true, false])
    expect(glbp.active!.url).not.toBe(home)
  })
})
