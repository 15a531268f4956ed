// The client among other libraries, and under wrapped or imitated versions of fetch.
import * as Sentry from '@sentry/browser'
import axios from 'axios'
import { http, HttpResponse } from 'msw'
import { setupServer } from 'msw/node'
import pRetry from 'p-retry'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { reactive, ref } from 'vue'
import { WebSocket, WebSocketServer } from 'ws'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, GlbpError } from '../../src/index.js'
import { siteTest, text, until } from '../support/servers.js'
import { cluster, fakePage, pool, World } from '../world.js'

siteTest('p-retry retries as it does around fetch, and sees a GlbpError', async (site, expect) => {
  await site.gateways(2, ({ response }) => (site.calls.length % 3 ? response.destroy() : response.end('done')))
  const errors: Error[] = []
  for (const send of [fetch, site.client().fetch])
    expect(await text(pRetry(() => send(`${site.urls[0]}/api`, { method: 'POST' }), { minTimeout: 1, onFailedAttempt: ({ error }) => void errors.push(error) }))).toBe('done')
  expect(errors.map(({ name }) => name)).toEqual(['TypeError', 'TypeError', 'GlbpError', 'GlbpError'])
  expect(errors[2]).toBeInstanceOf(GlbpError)
})

siteTest("the client, a socket and a stream work inside Vue's ref() and reactive()", async (site, expect) => {
  const gateways = await site.gateways(1, ({ response }) => response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: event\n\n'))
  for (const { server } of gateways.values()) new WebSocketServer({ server }).on('connection', (peer) => peer.on('message', (data) => peer.send(String(data))))
  const glbp = ref(site.client({ env: { socket: (url) => new WebSocket(url) as never } }))
  expect([glbp.value.status, glbp.value.gateways.length, `${ref(glbp.value.pick()).value}`]).toEqual(['ok', 1, site.urls[0]])
  const state = reactive({ socket: await glbp.value.socket('/live'), stream: await glbp.value.events('/feed'), received: [] as unknown[] })
  state.socket.onopen = () => state.socket.send('echo')
  state.socket.onmessage = state.stream.onmessage = ({ data }) => state.received.push(data)
  await until(() => state.received.length === 2)
  state.socket.close()
  state.stream.close()
  expect(state.received.sort()).toEqual(['echo', 'event'])
})

siteTest('axios in Node returns a Blob or a FormData on request', async (site, expect) => {
  await site.gateways(1, ({ request, response, body }) => response.writeHead(200, { 'Content-Type': request.headers['content-type'] }).end(body))
  const client = axios.create({ adapter: glbpAdapter(site.client()) })
  const { data } = await client.put<Blob>('/echo', Buffer.of(0, 255), { responseType: 'blob', headers: { 'Content-Type': 'image/png' } })
  expect([data.type, ...new Uint8Array(await data.arrayBuffer())]).toEqual(['image/png', 0, 255])
  expect((await client.putForm<FormData>('/echo', { a: '1' }, { responseType: 'formdata' })).data.get('a')).toBe('1')
})

siteTest('an axios download that stalls at a silent gateway still moves', async (site, expect) => {
  const isStalled = (gateway: string) => gateway === site.calls[0]?.gateway
  await site.gateways(2, ({ response, gateway }) => (isStalled(gateway) ? response.write('part') : response.end('whole')),
    ({ response, gateway }) => isStalled(gateway) || response.end())
  expect((await axios.get('/file', { adapter: glbpAdapter(site.client()) })).data).toBe('whole')
})

for (const option of ['env', 'glbp']) {
  siteTest(`${option}.fetch gets a URL, its own Headers for each attempt, and the body of a Request as a Blob`, async (site, expect) => {
    await site.gateways(1, ({ response }) => response.writeHead(site.calls.length % 2 ? 502 : 200).end())
    const seen: unknown[] = []
    const custom: typeof fetch = (input, init) => {
      if (init?.method === 'PUT') {
        (init.headers as Headers).append('X-Token', 't')
        seen.push([input, init.body instanceof Blob])
      }
      return fetch(input, init)
    }
    const glbp = site.client({ env: { page: {}, ...(option === 'env' && { fetch: custom }) } })
    const init = { method: 'PUT', ...(option === 'glbp' && { glbp: { fetch: custom } }) }
    const url = `${site.urls[0]}/api`
    for (const more of [{}, { headers: { 'X-A': '1' } }, { headers: [['X-A', '1']] }] as RequestInit[]) await glbp.fetch('/api', { ...init, ...more })
    for (const keepalive of [false, true]) await glbp.fetch(new Request(url, { method: 'PUT', body: 'order', keepalive }), init)
    expect(seen).toEqual([...Array(6).fill([url, false]), ...Array(4).fill([url, true])])
    expect(site.calls.map(({ request, body }) => `${request.headers['x-token']} ${body}`)).toEqual([...Array(6).fill('t '), ...Array(4).fill('t order')])
  })
}

describe('with changed globals', () => {
  afterEach(() => {
    vi.useRealTimers()
    vi.unstubAllGlobals()
  })

  it('a mock with hardly any properties gets each request once', async () => {
    const mock = vi.fn(async (url: unknown) => ({ ok: true, json: async () => (String(url).includes('pool') ? pool() : 'mocked') }) as Response)
    const glbp = createGlbp({ agents: ['http://a1/pool/web'], env: { fetch: mock } })
    glbp.start()
    onTestFinished(() => glbp.stop())
    expect(await (await glbp.fetch('/api')).json()).toBe('mocked')
    await until(() => glbp.gateways.every(({ latency }) => latency !== null))
    expect(mock.mock.calls.filter(([url]) => String(url).endsWith('/api'))).toHaveLength(1)
  })

  it('a native bridge that ignores signals still fails over, and back', async () => {
    const world = new World()
    cluster(world)
    const { fetch: send, ...env } = world.env()
    const glbp = createGlbp({ pool: pool(), env: { ...env, fetch: (url, init) => send!(url, { ...init, signal: null }) } })
    world.hosts.set(glbp.pick().url, 'stall')
    glbp.start()
    const done = vi.fn()
    void glbp.fetch('/api', { method: 'PUT', glbp: { retry: true } }).then(done)
    await world.pass(15_000)
    expect(done).toHaveBeenCalledOnce()
    cluster(world)
    await world.pass(40_000)
    expect(glbp.gateways.filter(({ alive }) => alive)).toHaveLength(3)
  })

  it.each([{}, { location: { origin: 'http://page' }, addEventListener: () => undefined }])('stubs of window and document suffice: %j', async (window) => {
    vi.stubGlobal('document', {})
    vi.stubGlobal('window', window)
    const glbp = createGlbp({ gateways: ['http://g1'], env: { fetch: async () => new Response('done') } })
    glbp.start()
    for (const method of ['GET', 'PUT', 'POST']) expect(await text(glbp.fetch('/api', { method }))).toBe('done')
    glbp.stop()
  })

  it("a script's own global function stop() keeps its arguments, result and properties", async () => {
    const { page, window } = fakePage()
    const scope = Object.assign(window, { stop: Object.assign((track: number) => `stopped ${track}`, { fadeMs: 5 }) })
    await createGlbp({ gateways: ['http://g1'], env: { page, fetch: async () => new Response() } }).fetch('/api')
    expect([scope.stop(7), scope.stop.fadeMs]).toEqual(['stopped 7', 5])
  })

  it('an abort rejects where signals have no reason, as in older browsers', async () => {
    const signal = Object.assign(new EventTarget(), { aborted: true }) as AbortSignal
    await expect(createGlbp({ gateways: ['http://g1'] }).fetch('/api', { signal })).rejects.toMatchObject({ name: 'AbortError' })
  })

  siteTest('the global fetch gets the headers in the form that the caller used, and a new copy for each attempt', async (site, expect) => {
    await site.gateways(2, ({ response }) => response.writeHead(site.calls.length % 2 ? 502 : 200).end())
    const key = expect.any(String)
    for (const [headers, expected] of [
      [{ 'X-A': '1' }, { 'X-A': '1', 'Idempotency-Key': key }],
      [[['X-A', '1']], [['X-A', '1'], ['Idempotency-Key', key]]],
      [new Headers({ 'X-A': '1' }), expect.any(Headers)],
    ]) {
      const wrapper = vi.fn(fetch)
      vi.stubGlobal('fetch', wrapper)
      await site.client({ idempotencyKey: true }).fetch('/api', { method: 'POST', headers })
      vi.unstubAllGlobals()
      const [first, second] = wrapper.mock.calls.filter(([url]) => String(url).endsWith('/api')).map(([, init]) => init!.headers)
      expect([first, second]).toEqual([expected, expected])
      expect(first).not.toBe(second)
    }
  }, false)

  siteTest('headers and a body that come with a Request stay in the second argument', async (site, expect) => {
    await site.gateways(1, ({ response }) => response.end())
    const [send, glbp, url] = [fetch, site.client(), `${site.urls[0]}/api`]
    const wrapper = vi.fn<typeof fetch>((input, init) => send(input, { ...init, headers: { ...init?.headers, 'X-Token': 't' } }))
    vi.stubGlobal('fetch', wrapper)
    await glbp.fetch(new Request(url), { method: 'POST', headers: { 'X-A': '1' }, body: 'order' })
    expect(wrapper).toHaveBeenCalledWith(expect.any(Request), expect.objectContaining({ body: 'order' }))
    vi.unstubAllGlobals()
    await glbp.fetch(new Request(url, { method: 'POST', body: new Blob(['order'], { type: 'text/csv' }) }), { headers: { 'X-A': '2' } })
    expect(site.calls.map(({ request: { headers }, body }) => `${headers['x-a']} ${headers['content-type']} ${body}`))
      .toEqual(['1 text/plain;charset=UTF-8 order', '2 text/csv order'])
  }, false)

  siteTest('MSW, started after the client, mocks requests and their failover', async (site, expect) => {
    await site.gateways(2, ({ response }) => response.end('real'))
    const glbp = site.client()
    const seen: string[] = []
    const server = setupServer(http.put('*/api', async ({ request }) => {
      seen.push(`${request.headers.get('X-A')} ${await request.text()}`)
      return seen.length % 2 ? HttpResponse.error() : HttpResponse.text('mocked')
    }))
    server.listen({ onUnhandledFrame: 'bypass' })
    try {
      const init = { method: 'PUT', headers: { 'X-A': '1' }, body: 'order' }
      expect([await text(glbp.fetch('/api', init)), await text(glbp.fetch(new Request(`${site.urls[0]}/api`, init)))]).toEqual(['mocked', 'mocked'])
      expect([seen, site.calls]).toEqual([Array(4).fill('1 order'), []])
    } finally {
      server.close()
    }
  }, false)

  siteTest('Sentry traces each attempt, and the request keeps its headers and body', async (site, expect) => {
    await site.gateways(2, ({ response }) => response.writeHead(site.calls.length % 2 ? 502 : 200).end())
    const glbp = site.client()
    vi.stubGlobal('fetch', fetch)
    const sink = await site.listen(({ response }) => response.end())
    const sentry = Sentry.init({ dsn: `${sink.url.replace('//', '//key@')}/1`, defaultIntegrations: false, tracesSampleRate: 1, tracePropagationTargets: [/\/api/] })!
    Sentry.instrumentOutgoingRequests(sentry, { traceXHR: false, enableHTTPTimings: false, tracePropagationTargets: [/\/api/] })
    const init = { method: 'PUT', headers: Object.freeze({ 'X-A': '1' }), body: 'order' }
    await Sentry.startSpan({ name: 'checkout' }, async () => {
      await glbp.fetch('/api', init)
      await glbp.fetch(new Request(`${site.urls[0]}/api`, init))
    })
    await Sentry.close()
    expect(site.calls.map(({ request, body }) => `${request.headers['x-a']} ${body}`)).toEqual(Array(4).fill('1 order'))
    expect(new Set(site.calls.map(({ request }) => request.headers['sentry-trace'])).size).toBe(4)
  }, false)
})
