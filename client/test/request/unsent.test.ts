// A request of any method is retried if the proxy reports that it could not deliver it. The suite `writes` has real nginx.
import { Readable } from 'node:stream'
import axios, { type AxiosRequestConfig } from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { siteTest, type Call, type Handler as ServerHandler, type Site } from '../support/servers.js'
import { cluster, World, type Answer } from '../world.js'

describe('the policy', () => {
  afterEach(() => {
    vi.clearAllTimers()
    vi.useRealTimers()
  })

  const PATH = '/orders?id=7'
  const GATEWAYS = ['http://g1', 'http://g2', 'http://g3', 'http://g4']
  type Reply = Answer | 'unsent' | 'crashed'
  const named = (value: string, status = 502): Answer => ({ status, headers: { 'GLBP-Unsent': value } })

  /** `replies` are used in order, whichever gateway gets the request; the last one repeats. After `crashed`, its probes get 502 too. */
  async function setUp(replies: Reply[], options: GlbpOptions = {}) {
    const world = new World()
    const sentTo: string[] = []
    const crashed = new Set<string>()
    cluster(world)
    for (const url of GATEWAYS) {
      world.hosts.set(url, ({ method, path }) => {
        if (!path.startsWith('/orders')) return { status: crashed.has(url) ? 502 : 200 }
        const reply = replies[sentTo.push(url) - 1] ?? replies.at(-1)!
        if (reply === 'crashed') crashed.add(url)
        return reply === 'unsent' || reply === 'crashed' ? named(`${method} ${path}`) : reply
      })
    }
    const glbp = createGlbp(world.options({ agents: [], gateways: GATEWAYS, sharedSessions: true, ...options }))
    glbp.start()
    await world.pass(100)
    async function send(init?: GlbpInit, path = PATH) {
      const outcome = glbp.fetch(path, { method: 'POST', ...init }).then(({ status }) => status, (error: unknown) => error)
      await world.pass(5000)
      return outcome
    }
    return { world, glbp, sentTo, send }
  }

  it.each(['POST', 'PATCH'])('a %s moves to another gateway, without a warning about keys', async (method) => {
    const { world, glbp, sentTo, send } = await setUp(['crashed', {}])
    const onFailover = vi.fn()
    glbp.on('failover', onFailover)
    expect(await send({ method })).toBe(200)
    expect(new Set(sentTo).size).toBe(2)
    expect(onFailover.mock.calls).toEqual([[{ from: `${sentTo[0]}/orders`, to: sentTo[1], reason: '502' }]])
    expect(world.warnings.join()).not.toContain('Idempotency-Key')
  })

  it.each([[502, 2], [503, 2], [504, 2], [500, 1], [404, 1], [200, 1]])('with status %d, it is sent %d times', async (status, times) => {
    const { sentTo, send } = await setUp([named(`POST ${PATH}`, status), {}])
    await send()
    expect(sentTo).toHaveLength(times)
  })

  it.each([
    '', '1', 'no', 'POST', PATH, `GET ${PATH}`, `post ${PATH}`, 'POST /orders', 'POST /orders?id=8', 'POST /orders?id=77', 'POST /orders/?id=7',
    `POST /v1${PATH}`, `POST //g1${PATH}`, `POST http://g1${PATH}`, `POST ${PATH} HTTP/1.1`, `POST ${PATH}, no`, `POST ${PATH}, POST ${PATH}`,
  ])('the value %j causes no retry', async (value) => {
    const { sentTo, send } = await setUp([named(value), {}])
    expect(await send()).toBe(502)
    expect(sentTo).toHaveLength(1)
  })

  it.each([
    ['https://bff-1.example.com', 'bff-1.example.com', 2],
    ['https://BFF-1.example.com.:8443', 'bff-1.example.com', 2],
    ['http://[2001:db8::1]:3000', '[2001:db8::1]', 2],
    ['https://bff-1.example.com', 'bff-2.example.com', 1],
    ['https://bff-1.example.com', 'example.com', 1],
    ['https://bff-1.example.com', 'bff-2.example.com, bff-1.example.com', 1],
    ['/', 'shop.example.com', 2],
    ['/', 'bff-2.example.com', 1],
  ])('if the gateway %s names the host %s, the attempts are %d', async (gateway, host, attempts) => {
    const headers = { 'GLBP-Unsent': `POST ${PATH}`, 'GLBP-Unsent-Host': host }
    const send = vi.fn(async () => new Response(null, { status: 502, headers }))
    const world = new World()
    world.page = { window: Object.assign(new EventTarget(), { location: new URL('https://shop.example.com/cart') }) as unknown as Window }
    const glbp = createGlbp(world.options({ agents: [], gateways: [gateway] }))
    const response = glbp.fetch(PATH, { method: 'POST', glbp: { fetch: send } })
    await world.pass(5000)
    expect((await response).status).toBe(502)
    expect(send).toHaveBeenCalledTimes(attempts)
  })

  it.each<[string, () => GlbpInit]>([
    ['retry: false', () => ({ glbp: { retry: false } })],
    ['a stream body', () => ({ body: new Blob(['order']).stream(), duplex: 'half' })],
  ])('%s still means once', async (_, init) => {
    const { sentTo, send } = await setUp(['crashed', {}])
    expect(await send(init())).toBe(502)
    expect(sentTo).toHaveLength(1)
  })

  it('a second attempt that may have been delivered is the last', async () => {
    const { sentTo, send } = await setUp(['crashed', { status: 504 }, {}])
    expect(await send()).toBe(504)
    expect(sentTo).toHaveLength(2)
  })

  it.each<[Answer, string]>([['down', 'ERR_NETWORK'], ['stall', 'ETIMEDOUT']])('a second attempt without a response (%s) gives outcomeUnknown', async (reply, code) => {
    const { sentTo, send } = await setUp(['crashed', reply, {}], { timeout: 3000 })
    expect(await send()).toMatchObject({ code, outcomeUnknown: true, attempts: [{ status: 502 }, { error: expect.any(String) }] })
    expect(sentTo).toHaveLength(2)
  })

  it('a read still gets the 502 then', async () => {
    const { send } = await setUp(['unsent', 'down'])
    expect(await send({ method: 'GET' })).toBe(502)
  })

  describe.each(['POST', 'PUT'])('the limits for a %s', (method) => {
    it.each<[string, Reply[], GlbpOptions, number]>([
      ['two attempts while the probes pass', ['unsent'], {}, 2],
      ['three attempts if they fail', ['crashed'], {}, 3],
      ['tries: 1', ['crashed'], { tries: 1 }, 1],
      ['tries: 4', ['unsent'], { tries: 4 }, 4],
    ])('%s', async (_, replies, options, attempts) => {
      const { sentTo, send } = await setUp(replies, options)
      expect(await send({ method })).toBe(502)
      expect(sentTo).toHaveLength(attempts)
    })

    it('the budget ends the retries in an outage', async () => {
      const { world, glbp, sentTo } = await setUp(['unsent'])
      for (let k = 0; k < 40; k++) {
        void glbp.fetch(PATH, { method })
        await world.pass(200)
      }
      expect(sentTo).toHaveLength(40 + 3 + 1)
    })

    it.each<[Reply, number]>([['unsent', 1], ['crashed', 2]])('a session moves only if its probes fail too (%s)', async (reply, gateways) => {
      const { sentTo, send } = await setUp([{}, reply, {}], { sharedSessions: false })
      await send({ credentials: 'include' })
      expect(await send({ method, credentials: 'include' })).toBe(200)
      expect(sentTo).toHaveLength(3)
      expect(new Set(sentTo).size).toBe(gateways)
    })
  })
})

describe('real transports', () => {
  const unsent = ({ request, response }: Call) => response.writeHead(502, { 'GLBP-Unsent': `${request.method} ${request.url}` }).end()
  const ok = ({ response }: Call) => response.end('ok')
  const redirect = (status: number, location: string) => ({ response }: Call) => response.writeHead(status, { Location: location }).end()
  const inTurn = (site: Site, ...replies: ServerHandler[]) => site.gateways(2, (call) => (replies[site.calls.length - 1] ?? ok)(call))

  type Post = (site: Site, path: string, query?: Record<string, string>, body?: string | FormData | Uint8Array<ArrayBuffer>) => Promise<{ status: number }>
  const withAxios = (options: Parameters<typeof glbpAdapter>[1], config?: AxiosRequestConfig): Post => (site, path, params, body) =>
    axios.create({ adapter: glbpAdapter(site.client(), options), validateStatus: () => true, ...config }).post(path, body, { params })
  const TRANSPORTS: Record<string, Post> = {
    'glbp.fetch': (site, path, query, body) => site.client().fetch(query ? `${path}?${new URLSearchParams(query)}` : path, { method: 'POST', body: body ?? null }),
    'axios with http': withAxios({}),
    'axios with fetch': withAxios({ adapter: 'fetch' }),
    'axios with fetchOptions': withAxios({}, { fetchOptions: { cache: 'no-store' } }),
  }

  for (const [name, post] of Object.entries(TRANSPORTS)) {
    siteTest(`${name}: a POST moves with its query and body`, async (site, expect) => {
      await inTurn(site, unsent)
      expect((await post(site, '/订单/a b', { 'ids[]': '7', name: "O'Neil & Söhne: 1,2" }, 'order')).status).toBe(200)
      const [first, second] = site.calls
      expect(site.calls.map(({ body }) => String(body))).toEqual(['order', 'order'])
      expect(second!.request.url).toBe(first!.request.url)
      expect(second!.gateway).not.toBe(first!.gateway)
    })

    for (const kind of ['form', 'large body']) {
      siteTest(`${name}: a ${kind} is uploaded again`, async (site, expect) => {
        await inTurn(site, unsent)
        const content = 'file'.repeat(50_000)
        const form = new FormData()
        form.append('file', new Blob([content]))
        expect((await post(site, '/files', undefined, kind === 'form' ? form : new TextEncoder().encode(content))).status).toBe(200)
        expect(site.calls.map(({ body }) => body.includes(content))).toEqual([true, true])
      })
    }

    siteTest(`${name}: a header that lacks the query causes no retry`, async (site, expect) => {
      await inTurn(site, ({ response }) => response.writeHead(502, { 'GLBP-Unsent': 'POST /orders' }).end())
      expect((await post(site, '/orders', { id: '7' })).status).toBe(502)
      expect(site.calls).toHaveLength(1)
    })

    for (const [host, attempts] of [['127.0.0.1', 2], ['bff-2.example.com', 1]] as const) {
      siteTest(`${name}: if the response names the host ${host}, the attempts are ${attempts}`, async (site, expect) => {
        await inTurn(site, ({ response }) => response.writeHead(502, { 'GLBP-Unsent': 'POST /orders', 'GLBP-Unsent-Host': host }).end())
        await post(site, '/orders')
        expect(site.calls).toHaveLength(attempts)
      })
    }

    for (const [status, location] of [[303, '/orders'], [307, '/orders/7'], [307, '/orders']] as const) {
      siteTest(`${name}: no retry after a BFF has answered ${status} to ${location}, and died`, async (site, expect) => {
        await inTurn(site, redirect(status, location), unsent)
        expect((await post(site, '/orders', undefined, 'order')).status).toBe(502)
        expect(site.calls).toHaveLength(2)
      })
    }

    siteTest(`${name}: a second attempt without a response gives outcomeUnknown`, async (site, expect) => {
      await inTurn(site, unsent, ({ response }) => response.destroy())
      const error = await post(site, '/orders').catch((thrown) => (axios.isAxiosError(thrown) ? thrown.cause : thrown))
      expect(error).toMatchObject({ outcomeUnknown: true })
      expect(site.calls).toHaveLength(2)
    })
  }

  siteTest('a Request is sent again with its body', async (site, expect) => {
    await inTurn(site, unsent)
    expect((await site.client().fetch(new Request(`${site.urls[0]}/orders#top`, { method: 'POST', body: 'order' }))).status).toBe(200)
    expect(site.calls.map(({ body }) => String(body))).toEqual(['order', 'order'])
  })

  siteTest('axios sends a stream once, and the app sees the header as it came', async (site, expect) => {
    await inTurn(site, unsent)
    const http = axios.create({ adapter: glbpAdapter(site.client()), params: { id: 7 } })
    await expect(http.post('/orders', Readable.from(['order']))).rejects.toMatchObject({ response: { headers: { 'glbp-unsent': 'POST /orders?id=7' } } })
    expect(site.calls).toHaveLength(1)
  })

  siteTest("axios still calls the app's beforeRedirect and its own fetch", async (site, expect) => {
    await inTurn(site, redirect(303, '/done'))
    const beforeRedirect = vi.fn()
    const ownFetch = vi.fn(fetch)
    await withAxios({}, { beforeRedirect })(site, '/orders')
    await withAxios({ adapter: 'fetch' }, { env: { fetch: ownFetch } })(site, '/orders')
    expect([beforeRedirect.mock.calls.length, ownFetch.mock.calls.length]).toEqual([1, 1])
  })

  for (const [target, attempts] of [['its own URL', 2], ['the same path at another host', 1]] as const) {
    siteTest(`an adapter like XMLHttpRequest, whose responseURL is ${target}`, async (site, expect) => {
      await inTurn(site)
      const adapter = vi.fn(async (config) => {
        const request = { responseURL: attempts === 2 ? config.url : 'https://shop.example.com/orders' }
        return { status: 502, statusText: '', data: '', headers: { 'glbp-unsent': 'POST /orders' }, config, request }
      })
      await withAxios({ adapter })(site, '/orders')
      expect(adapter).toHaveBeenCalledTimes(attempts)
    })
  }
})
