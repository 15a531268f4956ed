// Apps that have kept their own reconnection, and apps that only look like them.
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Glbp, GlbpSocket } from '../../src/index.js'
import { socketSite, type SocketSite } from '../support/sockets.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const WARNING = /Remove your own reconnection/
const SEEDS = [1, 2, 3, 4, 5]

/** The usual habit: `onclose` opens another socket after a while. */
function reopening(glbp: Glbp, path: () => Parameters<Glbp['socket']>[0] = () => '/live', delayMs = 3000) {
  async function connect() {
    (await glbp.socket(path())).onclose = () => setTimeout(connect, delayMs)
  }
  return connect()
}

async function afterOutage({ world, outage }: SocketSite, ms = 15_000) {
  await world.pass(10_000)
  await outage(ms)
  await world.pass(60_000)
}

describe('an app that reopens its socket', () => {
  let tickets = 0
  const apps: [string, number, (glbp: Glbp) => Promise<void>][] = [
    ['after 3 s', 10, (glbp) => reopening(glbp)],
    ['at once', 10, (glbp) => reopening(glbp, () => '/live', 0)],
    ['after 1 s', 10, (glbp) => reopening(glbp, () => '/live', 1000)],
    ['with a new token', 10, (glbp) => reopening(glbp, () => `/live?token=${++tickets}`)],
    ['with a function', 10, (glbp) => reopening(glbp, () => () => `/live?token=${++tickets}`)],
    ['with a new token in its path', 50, (glbp) => reopening(glbp, () => `/live/${++tickets}`)],
    ['after `error` and `close`, one at a time', 10, (glbp) => {
      let timer: ReturnType<typeof setTimeout> | undefined
      async function connect() {
        timer = undefined
        const socket = await glbp.socket('/live')
        socket.onerror = socket.onclose = () => (timer ??= setTimeout(connect, 1000))
      }
      return connect()
    }],
  ]

  it.each(apps)('%s has at most %i sockets after an outage, and gets one warning', async (_, most, app) => {
    for (const seed of SEEDS) {
      const site = await socketSite(seed)
      await app(site.glbp)
      await afterOutage(site)
      expect(site.open().length, `seed ${seed}`).toBeGreaterThan(0)
      expect(site.open().length, `seed ${seed}`).toBeLessThanOrEqual(most)
      expect(site.warnings(WARNING)).toHaveLength(1)
      vi.clearAllTimers()
    }
  })

  it('gets no more sockets from a long outage', async () => {
    const site = await socketSite()
    await reopening(site.glbp)
    await afterOutage(site, 600_000)
    expect(site.open().length).toBeLessThanOrEqual(10)
  })

  // The newest sockets must each report their loss, because the app may depend on any of them.
  it('does not double its sockets in each later outage', async () => {
    const site = await socketSite()
    await reopening(site.glbp)
    await afterOutage(site)
    const before = site.open().length
    for (let count = 0; count < 5; count++) await afterOutage(site)
    expect(site.open()).toHaveLength(6 * before)
  })

  // Eight doublings would give 256 sockets.
  it('does not double its sockets whenever a proxy closes the idle ones', async () => {
    const { world, glbp, open, warnings } = await socketSite()
    await reopening(glbp)
    for (let minute = 0; minute < 8; minute++) {
      await world.pass(60_000)
      for (const socket of open()) socket.end(1006)
    }
    await world.pass(10_000)
    expect(open().length).toBeLessThanOrEqual(50)
    expect(warnings(WARNING)).toHaveLength(1)
  })

  it('still gets to renew the tokens of two rooms, which have expired during the outage', async () => {
    let token = 'first'
    const site = await socketSite(1, (url) => url.endsWith(token))
    for (const room of ['a', 'b']) await reopening(site.glbp, () => `/live?room=${room}&token=${token}`)
    await site.world.pass(10_000)
    await site.outage(15_000)
    token = 'second'
    await site.world.pass(35_000)
    expect(new Set(site.open().map(({ url }) => /room=(.)/.exec(url)![1]))).toEqual(new Set(['a', 'b']))
  })

  // A refusal may be an expired token, so the app keeps hearing of some, and keeps opening sockets.
  it('opens sockets slowly, and at a steady rate, while every one is refused', async () => {
    const { world, glbp } = await socketSite(1, () => false)
    const path = vi.fn(() => '/live')
    await reopening(glbp, path)
    await world.pass(300_000)
    const earlier = path.mock.calls.length
    await world.pass(300_000)
    expect(earlier).toBeLessThan(100)
    expect(path.mock.calls.length - earlier).toBeLessThanOrEqual(earlier)
  })

  it('and reacts only to the first `close` of each socket hears of every crash', async () => {
    const { world, glbp, open, outage } = await socketSite()
    let newest: GlbpSocket | undefined
    async function connect() {
      newest = await glbp.socket('/live')
      newest.addEventListener('close', () => setTimeout(connect, 1000), { once: true })
    }
    await connect()
    for (let crash = 0; crash < 6; crash++) {
      await world.pass(12_000)
      const before = newest
      await outage(2000, [open().at(-1)!.gateway])
      expect(newest).not.toBe(before)
    }
  })

  // This needs the same URL each time. With a new query, the app looks like a user who goes from room to room, and keeps reconnecting.
  it.each([['a crash', 1], ['an outage', 3]])('and closes the old one first comes to rest after %s', async (_, lost) => {
    const { world, glbp, open, outage, dialled, warnings } = await socketSite()
    let socket: GlbpSocket | undefined
    async function connect() {
      socket?.close()
      socket = await glbp.socket('/live')
      socket.onclose = () => setTimeout(connect, 3000)
    }
    await connect()
    await world.pass(10_000)
    await outage(15_000, lost === 1 ? [open()[0]!.gateway] : undefined)
    await world.pass(60_000)
    const before = dialled.length
    await world.pass(60_000)
    expect([open().length, dialled.length, warnings(WARNING).length]).toEqual([1, before, 1])
  })

  it('keeps reporting each loss of a socket with the same path and another topic', async () => {
    const { world, glbp, open } = await socketSite()
    const onClose = vi.fn()
    ;(await glbp.socket('/live?topic=prices')).onclose = onClose
    await reopening(glbp, () => `/live?topic=chat&token=${++tickets}`)
    for (let loss = 0; loss < 6; loss++) {
      await world.pass(120_000)
      for (const socket of open()) socket.end(1006)
    }
    expect(onClose).toHaveBeenCalledTimes(6)
  })

  it('keeps the events of a socket with another path', async () => {
    const site = await socketSite()
    const onClose = vi.fn()
    ;(await site.glbp.socket('/prices')).onclose = onClose
    await reopening(site.glbp)
    await afterOutage(site)
    expect(onClose).toHaveBeenCalledTimes(site.dialled.filter(({ url }) => url.endsWith('/prices')).length - 1)
  })
})

describe('an app without that habit gets every `close` and no warning', () => {
  /** Counts the `close` events of the sockets that it opens. */
  async function begin() {
    const site = await socketSite()
    const onClose = vi.fn()
    async function connect(path: Parameters<Glbp['socket']>[0]) {
      const socket = await site.glbp.socket(path)
      socket.addEventListener('close', onClose)
      return socket
    }
    function check(sockets: number) {
      expect(site.open()).toHaveLength(sockets)
      expect(onClose.mock.calls.length).toBeGreaterThanOrEqual(site.dialled.length - sockets)
      expect(site.warnings(WARNING)).toEqual([])
    }
    return { site, connect, check }
  }

  it.each([
    ['a second room', ['/live?room=b']],
    ['the same URL for a second component', ['/live?room=a']],
    ['five other paths', ['/a', '/b', '/c', '/d', '/e']],
  ])('if it opens %s during an outage', async (_, paths) => {
    const { site, connect, check } = await begin()
    await connect('/live?room=a')
    for (const [k, path] of paths.entries()) setTimeout(connect, 13_000 + 1000 * k, path)
    await afterOutage(site)
    await afterOutage(site)
    check(1 + paths.length)
  })

  it('if it has ten rooms before the outage', async () => {
    const { site, connect, check } = await begin()
    for (let room = 0; room < 10; room++) await connect(`/live?room=${room}`)
    await afterOutage(site)
    check(10)
  })

  it('if its user goes from room to room during the outage', async () => {
    const { site, connect, check } = await begin()
    await connect('/live?room=lobby')
    let socket = await connect('/live?room=0')
    for (let room = 1; room <= 10; room++) {
      setTimeout(async () => {
        socket.close()
        socket = await connect(`/live?room=${room}`)
      }, 10_000 + 1000 * room)
    }
    await afterOutage(site)
    check(2)
  })

  it('if it opens two more rooms, some time after its two sockets have reconnected', async () => {
    const { site, connect, check } = await begin()
    for (const room of ['a', 'b']) await connect(`/live?room=${room}`)
    await site.world.pass(10_000)
    for (const socket of site.open()) socket.end(1006)
    for (const room of ['c', 'd']) {
      await site.world.pass(20_000)
      await connect(`/live?room=${room}`)
    }
    await afterOutage(site)
    check(4)
  })

  it('if it closes its old socket before it opens the next, and ignores the old one', async () => {
    const { site, connect, check } = await begin()
    let current: GlbpSocket | undefined
    let timer: ReturnType<typeof setTimeout> | undefined
    async function reconnect() {
      timer = undefined
      current?.close()
      const socket = (current = await connect('/live'))
      socket.onclose = () => socket === current && (timer ??= setTimeout(reconnect, 3000))
    }
    await reconnect()
    await afterOutage(site)
    check(1)
  })

  it('if the functions of three sockets fail at first', async () => {
    const { site, connect, check } = await begin()
    const readyAt = Date.now() + 2000
    for (const path of ['/chat', '/prices', '/alerts']) await connect(() => (Date.now() < readyAt ? Promise.reject(new Error('no token')) : path))
    await afterOutage(site)
    check(3)
  })

  it('if it replaces its socket again and again on a healthy site', async () => {
    const { site, connect, check } = await begin()
    let socket = await connect('/live')
    for (let count = 0; count < 10; count++) {
      await site.world.pass(1000)
      socket.close()
      socket = await connect('/live')
    }
    await site.world.pass(1000)
    check(1)
  })

  it.each(['close', 'error'])('if it closes its socket after `%s`, and then opens another', async (type) => {
    const { site, connect, check } = await begin()
    async function reconnect() {
      const socket = await connect('/live')
      socket.addEventListener(type, () => socket.close())
      socket.addEventListener('close', () => setTimeout(reconnect, 1000))
    }
    await reconnect()
    await afterOutage(site)
    check(1)
  })
})

it('an app that only seems to have the habit can still renew its login after the outage', async () => {
  const server = { isUp: true, hasLogin: true }
  const { world, glbp, open, outage } = await socketSite(1, () => server.hasLogin)
  async function connect(room: string) {
    const socket = await glbp.socket(`/live?room=${room}`)
    socket.onclose = () => (server.hasLogin ||= server.isUp)
    return socket
  }
  await connect('a')
  await world.pass(10_000)
  Object.assign(server, { isUp: false, hasLogin: false })
  await outage(3000)
  const others = [await connect('b'), await connect('c')]
  await outage(30_000)
  for (const socket of others) socket.close()
  await outage(1000)
  server.isUp = true
  await world.pass(120_000)
  expect(open()).toHaveLength(1)
})

it('an app whose user navigates quickly after a crash later gets the event of each close() again', async () => {
  const { world, glbp, open, outage } = await socketSite()
  const onClose = vi.fn()
  let socket: GlbpSocket | undefined
  async function navigate(times: number, gapMs: number) {
    for (let count = 0; count < times; count++) {
      socket?.close()
      socket = await glbp.socket('/live')
      socket.onclose = onClose
      await world.pass(gapMs)
    }
  }
  await navigate(1, 10_000)
  await outage(2000, [open()[0]!.gateway])
  await navigate(4, 5000)
  await world.pass(60_000)
  onClose.mockClear()
  await navigate(5, 20_000)
  expect(onClose).toHaveBeenCalledTimes(5)
})

it('an app whose user navigates quickly after a crash, and then stays, hears of each attempt in a later outage', async () => {
  const site = await socketSite()
  let socket = await site.glbp.socket('/live')
  const onClose = (socket.onclose = vi.fn())
  await site.world.pass(10_000)
  await site.outage(2000, [site.open()[0]!.gateway])
  for (let count = 0; count < 4; count++) {
    socket.close()
    socket = await site.glbp.socket('/live')
    socket.onclose = onClose
    await site.world.pass(5000)
  }
  await site.world.pass(60_000)
  onClose.mockClear()
  const before = site.dialled.length
  await afterOutage(site)
  expect(onClose.mock.calls.length).toBeGreaterThan(3)
  expect(onClose).toHaveBeenCalledTimes(site.dialled.length - before)
})

// Further rooms during an outage look like the habit, for as long as the app keeps them.
// Known limit: meanwhile, a handler that renews the login gets one chance after an outage. If that fails, its socket stays refused.
it('an app that only seems to have the habit keeps its sockets, hears of each loss, and of each attempt once it has left those rooms', async () => {
  const site = await socketSite()
  const closes: string[] = []
  const sockets: GlbpSocket[] = []
  async function connect(room: string) {
    const socket = await site.glbp.socket(`/live?room=${room}`)
    socket.onclose = () => closes.push(room)
    sockets.push(socket)
  }
  for (const [k, room] of ['a', 'b', 'c', 'd'].entries()) setTimeout(connect, k && 12_000 + 1000 * k, room)
  await afterOutage(site)
  for (let count = 0; count < 2; count++) {
    closes.length = 0
    await afterOutage(site)
    expect(closes.sort()).toEqual(['a', 'b', 'c', 'd'])
  }
  expect(site.open().map(({ url }) => url.at(-1)).sort()).toEqual(['a', 'b', 'c', 'd'])

  for (const socket of sockets.slice(1)) socket.close()
  await site.world.pass(1000)
  closes.length = 0
  const before = site.dialled.length
  await afterOutage(site)
  expect(closes.length).toBeGreaterThan(3)
  expect(closes).toHaveLength(site.dialled.length - before)
})
