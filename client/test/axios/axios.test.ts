// Failover through the axios adapter, on real servers. tests/system/apps compares it with axios's own adapter.
import { getEventListeners, once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import axios, { type AxiosAdapter, type AxiosError } from 'axios'
import axiosRetry from 'axios-retry'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpOptions } from '../../src/index.js'

type Reply = (response: ServerResponse) => unknown
const ok: Reply = (response) => response.end('ok')
const reset: Reply = (response) => response.destroy()
const hang: Reply = () => undefined
const unavailable: Reply = (response) => response.writeHead(503).end()
const endless = (status: number): Reply => (response) => response.writeHead(status).write('part')
const late = (ms: number, reply: Reply): Reply => (response) => setTimeout(reply, ms, response)

/** Two healthy gateways. `replies` are used in order, whichever gateway gets the request; the last one repeats. */
async function setUp(replies: Reply[], options: GlbpOptions = {}) {
  const received: (Pick<IncomingMessage, 'url' | 'headers'> & { body: string; response: ServerResponse })[] = []
  const gateways = await Promise.all([1, 2].map(async () => {
    const server = createServer(async (request, response) => {
      if (request.url === '/health') return ok(response)
      received.push({ url: request.url, headers: request.headers, body: await text(request).catch(() => ''), response })
      return (replies[received.length - 1] ?? replies.at(-1))!(response)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => server.close().closeAllConnections())
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  }))
  const glbp = createGlbp({ gateways, ...options, env: { warn: () => undefined, ...options.env } })
  return { received, gateways, glbp, http: axios.create({ adapter: glbpAdapter(glbp) }) }
}

it('a request without a URL goes to the root', async () => {
  const { http, received } = await setUp([ok])
  await http.request({ params: { a: 1 } })
  expect(received).toMatchObject([{ url: '/?a=1' }])
})

describe('retries', () => {
  it.each(Object.entries({ reset, unavailable }))('%s: a PUT moves with its path, query and original body', async (_, failure) => {
    const { http, received } = await setUp([failure, ok])
    const body = Buffer.from('one')
    const response = http.put('/x', body, { baseURL: '/v1', params: { a: 1 } })
    body.write('two')
    expect((await response).data).toBe('ok')
    expect(received).toMatchObject([{ url: '/v1/x?a=1', body: 'one' }, { url: '/v1/x?a=1', body: 'one' }])
    expect(received[0]!.headers.host).not.toBe(received[1]!.headers.host)
  })
  it('a POST is sent once, unless config.glbp allows a retry', async () => {
    const { http, received } = await setUp([reset, reset, ok])
    await expect(http.post('/x')).rejects.toMatchObject({ cause: { outcomeUnknown: true } })
    expect(received).toHaveLength(1)
    expect((await http.post('/x', {}, { glbp: { retry: true } })).data).toBe('ok')
  })
  it('all attempts carry the same generated Idempotency-Key', async () => {
    const { http, received } = await setUp([reset, ok], { idempotencyKey: true })
    await http.post('/x')
    const [first, second] = received.map(({ headers }) => headers['idempotency-key'])
    expect(first).toBeTruthy()
    expect(second).toBe(first)
  })
  it('a stream body is sent once', async () => {
    const { http, received } = await setUp([unavailable, ok])
    await expect(http.put('/x', Readable.from(['body']))).rejects.toMatchObject({ status: 503 })
    expect(received).toMatchObject([{ body: 'body' }])
  })
  it('a size limit is not a gateway failure', async () => {
    const { http, received } = await setUp([ok])
    await expect(http.get('/x', { maxContentLength: 1 })).rejects.toThrow(/maxContentLength/)
    expect(received).toHaveLength(1)
  })
  it('axios-retry gets one warning', async () => {
    const { http } = await setUp([ok])
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
    onTestFinished(() => warn.mockRestore())
    axiosRetry(http)
    await Promise.all([http.get('/x'), http.get('/x')])
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/axios-retry/)]])
  })
})

describe('errors and timeouts', () => {
  it("a network error is axios's, with the attempts and the client's code as its cause", async () => {
    const { http, gateways } = await setUp([reset])
    const error = (await http.get('/x?token=secret').catch((thrown: unknown) => thrown)) as AxiosError & { attempts: { url: string }[] }
    expect(error).toMatchObject({ code: 'ECONNRESET', cause: { name: 'GlbpError', code: 'ERR_NETWORK', attempts: error.attempts } })
    expect(error.attempts.map(({ url }) => url).sort()).toEqual(gateways.map((url) => `${url}/x`).sort())
    expect(JSON.stringify(error)).toContain('ECONNRESET')
  })
  it('`timeout` covers all attempts', async () => {
    const { http } = await setUp([late(600, unavailable), late(600, ok)])
    await expect(http.put('/x', {}, { timeout: 1000 })).rejects.toMatchObject({
      code: 'ECONNABORTED', message: 'timeout of 1000ms exceeded', cause: { code: 'ETIMEDOUT', outcomeUnknown: true },
    })
  })
  it.each([{ method: 'GET' }, { method: 'POST', glbp: { read: true } }])('the read %j has no unknown outcome after `timeout`', async (request) => {
    const { http } = await setUp([hang])
    await expect(http('/x', { ...request, timeout: 200 })).rejects.toMatchObject({ cause: { code: 'ETIMEDOUT', outcomeUnknown: false } })
  })
  it('`timeout` covers the wait for a pool', async () => {
    const glbp = createGlbp({ agents: (await setUp([hang])).gateways })
    glbp.start()
    onTestFinished(() => glbp.stop())
    await expect(axios.get('/x', { adapter: glbpAdapter(glbp), timeout: 50 })).rejects.toThrow('timeout of 50ms exceeded')
  })
  it("the client's timeout applies unless the request has its own", async () => {
    const { http } = await setUp([late(200, ok)], { timeout: 50 })
    await expect(http.post('/x')).rejects.toMatchObject({ code: 'ECONNABORTED', attempts: [{ error: 'timeout' }] })
    for (const config of [{ timeout: 60_000 }, { timeout: Infinity }, { timeout: 1, glbp: { timeout: 60_000 } }])
      expect((await http.post('/x', {}, config)).data).toBe('ok')
  })
  it("with axios's timeout, tryTimeout has no effect", async () => {
    const { http, received } = await setUp([late(300, ok)], { tryTimeout: 50 })
    expect((await http.get('/x', { timeout: 60_000 })).data).toBe('ok')
    expect(received).toHaveLength(1)
  })
  it('a body that stalls ends at the timeout', async () => {
    const { http } = await setUp([endless(200)])
    await expect(http.get('/x', { timeout: 100 })).rejects.toMatchObject({ isAxiosError: true })
  })
  it('an unused stream is closed, and the signal still cancels the one in use', async () => {
    const { http, received } = await setUp([endless(503), endless(200)])
    const controller = new AbortController()
    const { data } = await http.put<Readable>('/x', {}, { responseType: 'stream', signal: controller.signal })
    await expect.poll(() => received.map(({ response }) => response.closed), { timeout: 20_000 }).toEqual([true, false])
    const body = text(data)
    controller.abort()
    await expect(body).rejects.toThrow(axios.CanceledError)
  })
  it('no listener stays on a long-lived signal', async () => {
    const { http } = await setUp([reset, ok])
    const { signal } = new AbortController()
    await http.get('/x', { signal })
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })
})

describe('routing', () => {
  it("a third party's URL is sent as it is; as baseURL it is an error", async () => {
    const { http, received, gateways } = await setUp([ok], { idempotencyKey: true })
    const other = await setUp([unavailable])
    await expect(http.post(`${other.gateways[0]}/x`)).rejects.toMatchObject({ status: 503 })
    await expect(http.get('/x', { baseURL: other.gateways[0]! })).rejects.toThrow(/neither a path nor/)
    expect(other.received.map(({ headers }) => headers['idempotency-key'])).toEqual([undefined])
    await http.post('/x', {}, { baseURL: `${gateways[0]}/v1` })
    expect(received).toMatchObject([{ url: '/v1/x' }])
  })
  it.each<[string, string[], boolean]>([
    ['/prod-api', ['/api'], true], ['prod-api/', ['/api'], true], ['/api-v2', ['/api'], true], ['/v1', ['/v10/orders'], true],
    ['https://user:secret@api.example.com/api', ['/api'], true], ['http://g1/prod-api', ['/api'], true],
    ['/api', ['/api'], false], ['/api/v1/', ['/api/'], false], ['/', ['/api'], false], ['', ['/api'], false],
    ['/v1/', ['/v1/orders'], false], ['http://g1', ['/api'], false], ['http://g1/api', ['/api'], false],
  ])('baseURL %j with apiPaths %j gets one warning: %s', async (baseURL, apiPaths, isExcluded) => {
    const warn = vi.fn()
    const glbp = createGlbp({ gateways: ['http://g1'], apiPaths, env: { warn } })
    const adapter = vi.fn<AxiosAdapter>((config) => Promise.resolve({ status: 200, statusText: 'OK', headers: {}, data: '', config }))
    const http = axios.create({ baseURL, adapter: glbpAdapter(glbp, { adapter }) })
    await Promise.all([http.get('/x'), http.get('/y')])
    expect(warn.mock.calls).toEqual(isExcluded ? [[expect.stringContaining(`baseURL ${baseURL.replace('user:secret@', '')} use no gateway`)]] : [])
    if (isExcluded) expect(adapter.mock.calls[0]![0].url).toBe(http.getUri({ url: '/x' }))
  })
  it('without apiPaths, any path as baseURL uses the gateways', async () => {
    const { http, received } = await setUp([reset, ok])
    await http.get('/x', { baseURL: '/prod-api' })
    expect(received).toMatchObject([{ url: '/prod-api/x' }, { url: '/prod-api/x' }])
  })
  it('works as the global default, and interceptors run once', async () => {
    const { glbp } = await setUp([reset, ok])
    const { adapter } = axios.defaults
    const intercept = vi.fn((config) => config)
    axios.defaults.adapter = glbpAdapter(glbp)
    axios.interceptors.request.use(intercept)
    onTestFinished(() => {
      axios.defaults.adapter = adapter!
      axios.interceptors.request.clear()
    })
    expect((await axios.get('/x')).data).toBe('ok')
    expect(intercept).toHaveBeenCalledOnce()
  })
  it('wraps the adapter that the app names', async () => {
    const { glbp } = await setUp([reset, ok])
    expect((await axios.get('/x', { adapter: glbpAdapter(glbp, { adapter: 'fetch' }) })).request).toBeInstanceOf(Request)
  })
  it("uses the client's env.fetch, with credentials and fetchOptions and no extra header", async () => {
    const send = vi.fn(fetch)
    const { http } = await setUp([reset, ok], { env: { fetch: send } })
    expect((await http.get('/x', { withCredentials: true, fetchOptions: { cache: 'no-store' } })).data).toBe('ok')
    const [, init] = send.mock.calls.find(([url]) => String(url).endsWith('/x'))!
    expect(init).toMatchObject({ credentials: 'include', cache: 'no-store' })
    expect([...new Headers(init!.headers).keys()]).toEqual(['accept'])
  })
})
