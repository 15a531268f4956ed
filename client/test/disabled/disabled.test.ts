// `enabled: false`. Each test runs the same app without the client, as its control.
import axios, { type AxiosError, type AxiosInstance, type AxiosRequestConfig } from 'axios'
import { EventSource } from 'eventsource'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createSSRApp } from 'vue'
import { WebSocket, WebSocketServer } from 'ws'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { createGlbpPlugin, useGLBP } from '../../src/vue/index.js'
import { Site, until, type Call } from '../support/servers.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.unstubAllGlobals()
  vi.useRealTimers()
})

/** Each of these would change a request of an enabled client. rules/entries.test.ts has `idempotencyKey`, which still applies. */
const OPTIONS: GlbpOptions = {
  enabled: false, credentials: 'include', nativeErrors: true, timeout: 1, tryTimeout: 1, tries: 3,
}

function respond({ request, response, body }: Call) {
  const [, action = ''] = request.url!.split(/[/?]/)
  if (action === 'reset') return request.socket.destroy()
  if (action === 'hang') return undefined
  if (action === 'moved') return response.writeHead(302, { Location: '/200' }).end()
  return response.writeHead(Number(action), { 'Content-Type': 'application/json' }).end(JSON.stringify({ got: String(body) }))
}

/** A BFF that is also the client's gateway and agent, so that it would see any request of the client's own. */
async function setUp(handler = respond) {
  const site = new Site()
  onTestFinished(() => site.close())
  const [bff] = (await site.gateways(1, handler)).values()
  const { url, server } = bff!
  const glbp = site.client({ ...OPTIONS, agents: [`${url}/pool/web`] })
  /** What the app and the BFF saw. */
  async function observe(app: () => Promise<unknown>) {
    const result = await app()
    const received = [...site.calls.splice(0), ...site.probes].map(({ request, body }) => [request.method, request.url, request.rawHeaders, String(body)])
    return { result, received, warnings: site.warnings }
  }
  return { site, url, server, glbp, observe }
}

describe('fetch', () => {
  const post = { method: 'POST', body: 'order' }
  const CALLS: Record<string, (url: string) => Parameters<typeof fetch>> = {
    'a GET': (url) => [`${url}/200?a=b`],
    'a URL object with headers': (url) => [new URL('/200', url), { headers: { 'X-A': '1' } }],
    'a POST': (url) => [`${url}/201`, post],
    'a Request': (url) => [new Request(`${url}/201`, post)],
    'inherited options': (url) => [`${url}/201`, Object.create(post) as RequestInit],
    'a 502': (url) => [`${url}/502`],
    'a redirect': (url) => [`${url}/moved`],
    'a reset GET': (url) => [`${url}/reset`],
    'an aborted signal': (url) => [`${url}/200`, { signal: AbortSignal.abort() }],
    'a GET with a body': (url) => [`${url}/200`, { body: 'text' }],
    'a path on a server': () => ['/200'],
  }
  const describeResponse = async (response: Response) => [response.status, response.url, response.redirected, await response.text()]
  const describeError = (error: Error) => [error.name, error.message, Object.keys(error)]

  describe.each(['as it is', 'wrapped later'])('with the global fetch %s', (state) => {
    it.each(Object.entries(CALLS))('%s', async (_, call) => {
      const { url, glbp, observe } = await setUp()
      const original = fetch
      if (state === 'wrapped later') vi.stubGlobal('fetch', (...given: Parameters<typeof fetch>) => original(...given))
      const run = (send: typeof fetch) => observe(() => send(...call(url)).then(describeResponse, describeError))
      expect(await run(glbp.fetch)).toEqual(await run(fetch))
    })
  })

  const withToken = (next: typeof fetch, waits: boolean): typeof fetch => async (input, init) => {
    if (waits) await Promise.resolve()
    return next(input, { ...init, headers: { Authorization: 'token' } })
  }
  describe.each([false, true])('a wrapper that waits (%s) sees each of several overlapping requests', (waits) => {
    it.each(['the platform', 'glbp.fetch'])('if it calls %s', async (inner) => {
      const { site, url, glbp } = await setUp()
      vi.stubGlobal('fetch', withToken(inner === 'glbp.fetch' ? glbp.fetch : fetch, waits))
      const send = inner === 'glbp.fetch' ? fetch : glbp.fetch
      await Promise.all([1, 2, 3].map(() => send(`${url}/200`, post)))
      expect(site.calls.map(({ request }) => request.headers.authorization)).toEqual(['token', 'token', 'token'])
    })
  })

  it('a reset PUT has the same error, with the properties of a GlbpError', async () => {
    const { url, glbp, observe } = await setUp()
    const run = (send: typeof fetch) => observe(() => send(`${url}/reset`, { ...post, method: 'PUT' }).catch(describeError))
    const control = await run(fetch)
    expect(await run(glbp.fetch)).toEqual({ ...control, result: ['TypeError', 'fetch failed', ['code', 'attempts', 'outcomeUnknown']] })
  })

  it('can be the global fetch', async () => {
    const { site, url, glbp } = await setUp()
    vi.stubGlobal('fetch', glbp.fetch)
    expect((await fetch(`${url}/201`, post)).status).toBe(201)
    expect(site.calls).toHaveLength(1)
  })

  it("uses the request's own fetch, and otherwise env.fetch", async () => {
    const reply = (text: string) => vi.fn<typeof fetch>(() => Promise.resolve(new Response(text)))
    const env = { fetch: reply('env') }
    const glbp = createGlbp({ ...OPTIONS, gateways: ['http://g1'], env })
    expect(await (await glbp.fetch('api', { glbp: { fetch: reply('own') } })).text()).toBe('own')
    await glbp.fetch('api', post)
    expect(env.fetch.mock.calls).toEqual([['api', post]])
  })
})

describe.each([undefined, 'fetch'] as const)('axios with the adapter %s', (adapter) => {
  const CONFIGS: Record<string, AxiosRequestConfig> = {
    'params': { url: '200', params: { a: [1, 2], b: 'x y' } },
    'JSON': { url: '/201', method: 'post', data: { order: 1 } },
    'a form': { url: '/201', method: 'post', data: new URLSearchParams('a=1') },
    'no body': { url: '/201', method: 'post' },
    'a header that is switched off': { url: '/201', method: 'post', data: 'text', headers: { 'Content-Type': false } },
    'transforms': { url: '/201', method: 'put', data: 'a', transformRequest: (data) => `${data}b`, transformResponse: (data) => `${data}c` },
    'basic auth': { url: '/200', auth: { username: 'me', password: 'secret' } },
    'responseType blob': { url: '/200', responseType: 'blob' },
    'a 404': { url: '/404' },
    'a 502': { url: '/502' },
    'a redirect': { url: '/moved' },
    'a reset': { url: '/reset' },
    'an aborted signal': { url: '/200', signal: AbortSignal.abort() },
  }
  const send = (http: AxiosInstance, given: AxiosRequestConfig) => http(given).then(
    ({ status, data, config }) => [status, Object.prototype.toString.call(data), JSON.stringify(data), config.url, config.baseURL],
    (error: AxiosError) => [error.name, error.code, error.message, error.response?.data, error.config?.url, Object.keys(error)],
  )
  async function both() {
    const { url, glbp, ...rest } = await setUp()
    const plain = axios.create({ baseURL: url, ...(adapter && { adapter }) })
    return { ...rest, plain, http: axios.create({ baseURL: url, adapter: glbpAdapter(glbp, { adapter }) }) }
  }

  it.each(Object.entries(CONFIGS))('%s', async (_, config) => {
    const { plain, http, observe } = await both()
    expect(await observe(() => send(http, config))).toEqual(await observe(() => send(plain, config)))
  })
  it('a timeout', async () => {
    const { plain, http } = await both()
    const config = { url: '/hang', timeout: 50 }
    expect(await send(http, config)).toEqual(await send(plain, config))
  })
  it('a config that an interceptor sends again', async () => {
    const { plain, http, observe } = await both()
    const twice = (instance: AxiosInstance) => () => instance.post('/401', { order: 1 }).catch((error: AxiosError) => send(instance, error.config!))
    expect(await observe(twice(http))).toEqual(await observe(twice(plain)))
  })
  it.each([['/reset', true], ['/502', true], ['/422', undefined]])('a POST to %s has outcomeUnknown: %s, and is sent once', async (url, flag) => {
    const { site, http } = await both()
    expect(await http.post(url, {}).catch((error: AxiosError) => error.outcomeUnknown)).toBe(flag)
    expect(site.calls).toHaveLength(1)
  })
})

describe('live connections', () => {
  it.each(['a URL', 'a function'])("socket() with %s is the platform's WebSocket", async (form) => {
    vi.stubGlobal('WebSocket', WebSocket)
    const { url, server, glbp, observe } = await setUp()
    new WebSocketServer({ server }).on('connection', (socket, request) => socket.close(1011, `${request.url} ${socket.protocol}`))
    const target = `${url.replace('http', 'ws')}/live?a=1`
    const run = (socket: WebSocket) => observe(() => new Promise((resolve) => {
      socket.onclose = ({ code, reason }) => resolve([socket.constructor, code, reason, socket.readyState])
    }))
    const socket = await glbp.socket(form === 'a URL' ? target : () => Promise.resolve(target), 'chat')
    expect(await run(socket as unknown as WebSocket)).toEqual(await run(new WebSocket(target, 'chat')))
  })

  it.each([undefined, true])("events() with withCredentials %s is the platform's EventSource", async (withCredentials) => {
    vi.stubGlobal('EventSource', EventSource)
    const { url, glbp, observe } = await setUp(({ request, response }) => request.headers['last-event-id']
      ? response.writeHead(502).end()
      : response.writeHead(200, { 'Content-Type': 'text/event-stream' }).end('retry: 10\nid: 1\ndata: one\n\n'))
    const run = (stream: EventSource) => observe(async () => {
      const messages: unknown[] = []
      stream.onmessage = ({ data }) => messages.push(data)
      await until(() => stream.readyState === stream.CLOSED)
      return [stream.constructor, stream.withCredentials, messages]
    })
    const stream = await glbp.events(`${url}/feed`, withCredentials)
    expect(await run(stream as EventSource)).toEqual(await run(new EventSource(`${url}/feed`, { withCredentials: !!withCredentials })))
  })
})

describe('the other members', () => {
  async function useForAMinute(enabled: boolean | undefined) {
    const world = new World()
    cluster(world)
    world.page = fakePage('http://page').page
    const options = world.options({ enabled, gateways: ['http://g1'], pool: pool(), follow: 'events' })
    const glbp = createGlbp(options)
    options.enabled = !enabled
    const listener = vi.fn()
    glbp.on('update', listener)
    glbp.start()
    glbp.pick()
    await world.pass(60_000)
    const timers = vi.getTimerCount()
    glbp.stop()
    return { glbp, traces: [world.calls.length, world.kept.size, timers, listener.mock.calls.length] }
  }

  it('send nothing, store nothing and set no timer', async () => expect((await useForAMinute(false)).traces).toEqual([0, 0, 0, 0]))
  it.each([true, undefined])('do all of that with enabled: %s', async (enabled) => expect((await useForAMinute(enabled)).traces).not.toContain(0))

  it("show the page's origin as the only gateway", async () => {
    const { glbp } = await useForAMinute(false)
    expect([glbp.status, glbp.pool, glbp.snapshot(), glbp.explain()]).toEqual(['ok', undefined, undefined, []])
    expect([glbp.pick('key'), glbp.active, ...glbp.gateways].map(String)).toEqual(['http://page', 'http://page', 'http://page'])
  })

  it.each([['a page', fakePage('http://page').page, 'http://page/logo.png'], ['a server', undefined, '/logo.png']])('serve Vue in %s', (_, page, link) => {
    const warn = vi.fn()
    const app = createSSRApp({}).use(createGlbpPlugin({ enabled: false, agents: ['http://a1/pool/web'], env: { page, warn } }))
    const { getGateway, aliveCount, status } = app.runWithContext(useGLBP)
    expect([`${getGateway()}/logo.png`, aliveCount.value, status.value, warn.mock.calls]).toEqual([link, 1, 'ok', []])
  })
})

describe('wrong options', () => {
  const errorOf = (options: object) => {
    try {
      return createGlbp(options)
    } catch (error) {
      return error
    }
  }

  it.each([{}, { gatways: ['http://g1'] }, { gateways: ['ftp://g1'] }, { gateways: ['/'] }, { agents: ['http://a1'], tries: 0 }])('%j is reported as by an enabled client', (options) => {
    expect(errorOf({ ...options, enabled: false })).toBeInstanceOf(TypeError)
    expect(errorOf({ ...options, enabled: false })).toEqual(errorOf(options))
  })
  it.each(['false', 'on', 0, null])('enabled: %j is no boolean', (enabled) =>
    expect(String(errorOf({ gateways: ['http://g1'], enabled }))).toMatch(/options\.enabled: .* is not one of true, false/))
})
