// Paths with a token that expires: a function that supplies the path, and the warning about a refused socket.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type LivePath } from '../../src/index.js'
import { socketSite } from '../support/sockets.js'
import { cluster, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

const never = () => new Promise<string>(() => undefined)
const later = (ms: number, path: string) => new Promise<string>((resolve) => setTimeout(resolve, ms, path))

describe.each(['socket', 'events'] as const)('%s() with a function', (kind) => {
  async function begin(path: () => unknown) {
    const world = new World()
    cluster(world)
    const glbp = createGlbp(world.options({ pool: pool() }))
    const live = await glbp[kind](path as () => string)
    const onError = vi.fn()
    live.onerror = onError
    const made = kind === 'socket' ? world.sockets : world.streams
    const paths = () => made.map(({ url }) => url.replace(/^\w+:\/\/g\d/, ''))
    await world.pass(10)
    return { world, live, made, paths, onError }
  }

  it.each([
    ['a path', (path: string) => path],
    ['a promise', (path: string) => Promise.resolve(path)],
    ["a gateway's URL", (path: string) => new URL(path, 'ws://g1')],
  ])('that returns %s is called before each connection', async (_, wrap) => {
    let count = 0
    const { world, made, paths } = await begin(() => wrap(`/live?token=${++count}`))
    made[0]!.tell('open')
    made[0]!.tell(kind === 'socket' ? 'close' : 'error', { code: 1006 })
    await world.pass(10)
    expect(paths()).toEqual(['/live?token=1', '/live?token=2'])
    expect(count).toBe(2)
  })

  it.each([
    ['throws', () => JSON.parse('{') as string, /has failed \(.*JSON/],
    ['rejects', () => Promise.reject(new Error('no login at /token?key=secret')), /has failed \(no login at \/token\)/],
    ['rejects with a query that has a space', () => Promise.reject('no login at /token?name=a b&key=secret'), /has failed \(no login at \/token\)/],
    ['rejects with an axios response', () => Promise.reject({ config: { headers: { Authorization: 'secret' } } }), /has failed \(\[object Object]\)/],
    ['rejects with a list as its message', () => Promise.reject({ message: ['secret'] }), /has failed \(\[object Array]\)/],
    ['returns only a query', () => new URLSearchParams({ token: 'secret' }), /URLSearchParams] is neither a path nor a URL/],
    ['rejects without a reason', () => Promise.reject(undefined), /has failed \(undefined\)/],
    ['returns nothing', () => undefined, /undefined is neither a path nor a URL/],
    ['returns a foreign URL with a token in its path', () => 'ws://other.example.com/live/secret', /ws:..other.example.com\/… is a URL of neither/],
    ['returns a URL with a password that is not encoded', () => 'ws://user:secret/+@g1/live', /ws:..… is not a valid URL/],
    ['returns a foreign URL', () => 'ws://other.example.com/live?token=secret', /give the path alone/],
    ['never resolves', never, /has returned nothing within 10 s/],
  ])('that %s is called again, less and less often, and gets a warning', async (_, fail, warning) => {
    const path = vi.fn<() => unknown>(fail)
    const { world, live, paths, onError } = await begin(path)
    await world.pass(120_000)
    expect(path.mock.calls.length).toBeGreaterThan(2)
    expect(path.mock.calls.length).toBeLessThan(16)
    expect(onError.mock.calls.length).toBeGreaterThanOrEqual(path.mock.calls.length - 1)
    expect([paths(), live.readyState]).toEqual([[], live.CONNECTING])
    expect(world.warnings).toEqual([expect.stringMatching(warning)])
    expect(world.warnings.join()).not.toContain('secret')

    path.mockReturnValue('/live')
    await world.pass(130_000)
    expect(paths()[0]).toBe('/live')
  })

  it('that needs 15 s gets more time at the second call, and its late result is ignored', async () => {
    let count = 0
    const { world, paths } = await begin(() => later(15_000, `/live?token=${++count}`))
    await world.pass(26_000)
    expect(paths()).toEqual(['/live?token=2'])
  })

  it.each([
    ['resolves', () => later(1000, '/live')],
    ['rejects', () => later(1000, '').then(() => Promise.reject(new Error('late')))],
    ['never resolves', never],
  ])('opens nothing after close(), if the pending call %s', async (_, pending) => {
    const path = vi.fn(pending)
    const { world, live, paths, onError } = await begin(path)
    const onClose = vi.fn()
    live.addEventListener('close', onClose)
    live.close()
    await world.pass(2000)
    expect([paths(), live.readyState, world.warnings, vi.getTimerCount()]).toEqual([[], live.CLOSED, [], 0])
    expect([path, onError, onClose].map(({ mock }) => mock.calls.length)).toEqual([1, 0, kind === 'socket' ? 1 : 0])
  })

  it('is not called before there is a pool', async () => {
    const world = new World()
    cluster(world)
    const glbp = createGlbp(world.options())
    const path = vi.fn(() => '/live')
    await glbp[kind](path)
    await world.pass(60_000)
    expect(path).not.toHaveBeenCalled()
    glbp.start()
    await world.pass(100)
    expect(path).toHaveBeenCalledOnce()
  })
})

it("an event stream with a function does not use the browser's EventSource, which would resume with the old token", async () => {
  vi.stubGlobal('EventSource', vi.fn())
  const world = new World()
  world.hosts.set('http://g1', { headers: { 'Content-Type': 'text/event-stream' }, body: 'retry: 1000\ndata: x\n\n' })
  let count = 0
  await createGlbp({ gateways: ['http://g1'], env: { ...world.env(), events: undefined as never } }).events(() => `/feed?token=${++count}`)
  await world.pass(2500)
  expect(world.calls.map(({ path }) => path).filter((path) => path !== '/health')).toEqual(['/feed?token=1', '/feed?token=2', '/feed?token=3'])
})

describe('a socket whose token has expired', () => {
  async function begin() {
    const server = { token: 'first-secret' }
    return { server, ...(await socketSite(1, (url, protocols) => url.endsWith(server.token) || protocols.includes(server.token))) }
  }

  it('leaves a drained gateway with a fresh token', async () => {
    const { server, world, glbp, open, drain, dialled } = await begin()
    await glbp.socket(() => `/live?token=${server.token}`)
    await world.pass(10_000)
    server.token = 'second-secret'
    drain(dialled[0]!.gateway)
    await world.pass(10_000)
    expect(open()).toEqual([dialled[1]])
    expect(dialled[1]!.gateway).not.toBe(dialled[0]!.gateway)
    expect(world.warnings).toEqual([])
  })

  it.each([['ends', false], ['lasts', true]])('stays at a drained gateway while its function fails, and the drain %s', async (_, lasts) => {
    const { server, world, glbp, open, drain, dialled } = await begin()
    const path = vi.fn<() => string | Promise<string>>(() => `/live?token=${server.token}`)
    const onError = vi.fn()
    ;(await glbp.socket(path)).onerror = onError
    await world.pass(10_000)
    path.mockRejectedValue(new Error('the login service is down'))
    drain(dialled[0]!.gateway)
    await world.pass(60_000)
    expect(open()).toEqual([dialled[0]])
    expect(path.mock.calls.length).toBeLessThan(12)
    expect(onError).not.toHaveBeenCalled()

    if (!lasts) drain()
    await world.pass(6000)
    path.mockReturnValue(`/live?token=${server.token}`)
    await world.pass(60_000)
    expect(open()).toEqual([dialled[lasts ? 1 : 0]])
  })

  it('returns soon after an outage during which its function could fetch no token', async () => {
    const { server, world, glbp, open, outage } = await begin()
    await glbp.socket(() => glbp.fetch('/token').then(() => `/live?token=${server.token}`))
    await world.pass(10_000)
    await outage(120_000)
    await world.browse(glbp, 3000)
    expect(open()).toHaveLength(1)
  })

  it.each([
    ['its query', (token: string) => `/live?token=${token}`],
    ['the end of its path', (token: string) => `/live/${token}`],
    ['the start of its path', (token: string) => `/${token}`],
  ])('gets one warning without the token, if that is fixed in %s', async (_, pathWith) => {
    const { server, world, glbp, drain, dialled } = await begin()
    await glbp.socket(pathWith(server.token))
    await world.pass(10_000)
    server.token = 'second-secret'
    drain(dialled[0]!.gateway)
    await world.pass(300_000)
    expect(world.warnings).toEqual([expect.stringMatching(/keep refusing a socket\. .* give socket\(\) a function/)])
    expect(world.warnings[0]).not.toMatch(/secret|subprotocols/)
  })

  it.each<[string, LivePath]>([['fixed', '/live'], ['a function', () => '/live']])(
    'gets a warning about its subprotocols, if the token is there and the path is %s',
    async (_, path) => {
      const { server, world, glbp, drain, dialled } = await begin()
      await glbp.socket(path, ['bearer', server.token])
      await world.pass(10_000)
      server.token = 'second-secret'
      drain(dialled[0]!.gateway)
      await world.pass(300_000)
      expect(world.warnings).toEqual([expect.stringMatching(/keep refusing a socket\. .* subprotocols .* call close\(\)/)])
      expect(world.warnings[0]).not.toContain('secret')
    },
  )

  it('returns with a fresh token in its subprotocols, if the app follows that warning', async () => {
    const { server, world, glbp, open, drain, outage, warnings } = await begin()
    async function connect() {
      const socket = await glbp.socket('/live', ['bearer', server.token])
      socket.onclose = () => {
        socket.close()
        setTimeout(connect, 1000)
      }
    }
    await connect()
    await world.pass(10_000)
    for (const fault of [() => drain(open()[0]!.gateway), () => outage(15_000)]) {
      server.token += '+'
      await fault()
      await world.pass(30_000)
      expect(open().map(({ protocols }) => protocols)).toEqual([['bearer', server.token]])
    }
    expect(warnings(/socket/)).toEqual([])
  })

  it('gets a warning about its function, if that keeps returning the old token', async () => {
    const { world, glbp } = await begin()
    await glbp.socket(() => '/live?token=old-secret')
    await world.pass(300_000)
    expect(world.warnings).toEqual([expect.stringMatching(/keep refusing a socket\. .* check that your function returns a fresh one/)])
  })
})

describe.each<[string, LivePath, string[]?]>([
  ['a fixed query', '/live?room=a'],
  ['a plain path', '/live'],
  ['a function and subprotocols', () => '/live', ['chat']],
])('a socket with %s gets no warning', (_, path, protocols) => {
  it('in outages', async () => {
    const { world, glbp, open, outage, warnings } = await socketSite()
    await glbp.socket(path, protocols)
    for (const ms of [100, 500, 3000, 15_000, 120_000, 100, 100, 100, 100, 100]) {
      await world.pass(60_000)
      expect(open()).toHaveLength(1)
      await outage(ms)
    }
    expect(warnings(/refusing/)).toEqual([])
  })

  it('if one attempt is refused in each of many deploys', async () => {
    let refusals = 0
    const { world, glbp, open, drain, dialled, warnings } = await socketSite(1, () => refusals-- <= 0)
    await glbp.socket(path, protocols)
    for (let deploy = 0; deploy < 6; deploy++) {
      await world.pass(40_000)
      refusals = 1
      drain(open()[0]!.gateway)
    }
    await world.pass(40_000)
    expect(dialled).toHaveLength(1 + 6 * 2)
    expect(warnings(/refusing/)).toEqual([])
  })

  it('if only one gateway accepts the socket, and a proxy often closes it', async () => {
    const { world, glbp, open, warnings } = await socketSite(1, (url) => url.startsWith('ws://g2'))
    await glbp.socket(path, protocols)
    for (let minute = 0; minute < 10; minute++) {
      await world.pass(60_000)
      open()[0]!.end(1006)
    }
    expect(warnings(/refusing/)).toEqual([])
  })
})
