// @vitest-environment happy-dom
// Requests of glbp-client/lazy before the client has arrived, with fetch and with axios.
import axios from 'axios'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { GlbpInit, GlbpOptions } from '../../src/types.js'
import { DOWNLOAD_MS, lazyPage, ORIGIN, type LazyPage } from '../support/lazy-page.js'
import { transport, WAYS } from '../support/lazy-ways.js'
import { pool } from '../world.js'

let page: LazyPage
beforeEach(async () => {
  page = await lazyPage()
})

const POST = { method: 'POST', body: 'order' }

describe.each(Object.entries(WAYS))('%s', (way, sendWith) => {
  const open = (options?: GlbpOptions) => sendWith(page.open(options), page)
  const breakOrigin = (fault: Parameters<LazyPage['world']['inject']>[1]) => page.world.hosts.set(ORIGIN, fault)

  describe('a read', () => {
    it.each(['/api', 'api', `${ORIGIN}/api`])('of %s goes to the origin at once, and revalidates unless that takes a header', async (url) => {
      const { value, ms } = await page.settle(open()(url))
      expect([value, ms, page.sent(), page.files.tries]).toEqual([200, 2, ['GET origin'], []])
      const { cache, headers } = page.world.calls[0]!.init
      // The header would need a preflight if the read were redirected to a file store.
      expect([cache, new Headers(headers).get('Cache-Control')]).toEqual([way === 'fetch' ? 'no-cache' : undefined, null])
    })

    it('by POST does so too', async () => {
      expect(await page.settle(open()('/api', { ...POST, glbp: { read: true } }))).toEqual({ value: 200, ms: 2 })
    })

    it('that gets a 404 needs no client', async () => {
      breakOrigin({ status: 404 })
      expect([await page.settle(open()('/api')), page.files.tries]).toEqual([{ value: 404, ms: 2 }, []])
    })

    it.each([['a 502', { status: 502 }], ['a network error', 'down'], ['no response', 'stall']] as const)('with %s goes on at a gateway', async (_, fault) => {
      breakOrigin(fault)
      const { value, ms } = await page.settle(open()('/api'))
      expect([value, page.sent()]).toEqual([200, ['GET origin', 'GET gateway']])
      expect(ms).toBeLessThan(fault === 'stall' ? 3000 : DOWNLOAD_MS + 200)
      expect(page.world.calls[0]!.init.signal?.aborted).toBe(true)
    })

    it('that is slow is not sent again', async () => {
      page.world.hosts.set(ORIGIN, ({ path }) => ({ ms: path === '/api' ? 5000 : 2 }))
      expect([await page.settle(open()('/api')), page.sent(), page.files.tries]).toEqual([{ value: 200, ms: 5000 }, ['GET origin'], [700]])
    })

    it('counts its first attempt against `tries`', async () => {
      for (const host of [ORIGIN, 'http://g1', 'http://g2', 'http://g3']) page.world.hosts.set(host, ({ path }) => ({ status: path === '/api' ? 503 : 200 }))
      expect([(await page.settle(open({ tries: 3 })('/api'))).value, page.sent().length]).toEqual([503, 3])
    })

    it('counts its time limit from the call', async () => {
      page.world.hosts.set(ORIGIN, ({ path }) => (path === '/api' ? 'stall' : {}))
      expect(await page.settle(open({ timeout: 6000 })('/api'))).toMatchObject({ error: { attempts: [{ url: `${ORIGIN}/api` }] }, ms: 6000 })
    })

    it.each([100, 2000])('can be aborted after %i ms', async (afterMs) => {
      page.world.hosts.set(ORIGIN, ({ path }) => (path === '/api' ? 'stall' : {}))
      const controller = new AbortController()
      setTimeout(() => controller.abort(), afterMs)
      const { error, ms } = await page.settle(open()('/api', { signal: controller.signal }))
      expect([(error as Error).name, ms, page.sent()]).toEqual([way === 'fetch' ? 'AbortError' : 'CanceledError', afterMs, ['GET origin']])
    })

    it.each([['missing', 100], ['hanging', 10_100]] as const)("gets the origin's 502 if the file is %s", async (state, limitMs) => {
      page.files.state = state
      breakOrigin({ status: 502 })
      expect([(await page.settle(open()('/api'), limitMs)).value, page.sent()]).toEqual([502, ['GET origin']])
    })

    it('that fails tries a missing file again at once', async () => {
      page.files.state = 'missing'
      const send = open()
      await page.world.pass(3_600_000)
      page.files.state = 'served'
      breakOrigin({ status: 502 })
      expect([(await page.settle(send('/api'), 1000)).value, page.sent()]).toEqual([200, ['GET origin', 'GET gateway']])
    })

    it.each<[GlbpOptions, GlbpInit]>([
      [{ sharedSessions: false }, {}], [{ prefer: { site: 'fra' } }, {}], [{ gateways: ['http://g1'] }, {}], [{}, { glbp: { key: 'a' } }],
      [{ timeout: 2000 }, {}],
    ])('waits for the client with %j and %j', async (options, init) => {
      const result = page.settle(open(options)('/api', init))
      expect([(await result).value, page.files.tries]).toEqual([200, [0]])
      expect((await result).ms).toBeGreaterThan(DOWNLOAD_MS)
    })
  })

  describe('a write', () => {
    it.each<[string, GlbpOptions, number, string]>([
      ['at the start, with a pool', { pool: pool() }, 0, 'POST gateway'],
      ['at the start of a first visit', {}, 0, 'POST gateway'],
      ['before the client has arrived', {}, 200, 'POST gateway'],
      ['just after the client has arrived', {}, 300 + DOWNLOAD_MS, 'POST gateway'],
    ])('%s goes where the ordinary entry sends it', async (_, options, afterMs, expected) => {
      const { createGlbp } = await import('../../src/index.js')
      const [send, ordinary] = [open(options), createGlbp(page.options({ ...options, storageKey: false }))]
      ordinary.start()
      onTestFinished(() => ordinary.stop())
      await page.world.pass(afterMs)
      await page.settle(Promise.all([send('/api', POST), ordinary.fetch('/api', POST)]))
      expect(page.sent()).toEqual([expected, expected])
    })

    it.each([['missing', 12], ['hanging', 10_002]] as const)('uses the origin if the file is %s, and the next one does not wait', async (state, ms) => {
      page.files.state = state
      const send = open()
      expect([await page.settle(send('/api', POST)), await page.settle(send('/api', POST))]).toEqual([{ value: 200, ms }, { value: 200, ms: 2 }])
      expect(page.sent()).toEqual(['POST origin', 'POST origin'])
    })

    describe.each([9999, 10_000, 10_001, 12_000])('while the file takes %i ms', (ms) => {
      it.each([{ status: 502, ms: 3000 }, 'down', 'stall'] as const)('is sent once, although it gets %j', async (fault) => {
        page.files.ms = ms
        for (const host of [ORIGIN, 'http://g1', 'http://g2', 'http://g3']) page.world.hosts.set(host, ({ path }) => (path === '/api' ? fault : {}))
        await page.settle(open()('/api', POST), 120_000)
        expect(page.sent()).toHaveLength(1)
      })
    })

    it('waits 1 s for agents that are silent, and the next one does not wait', async () => {
      for (const agent of ['a1', 'a2', 'a3']) page.world.hosts.set(`http://${agent}`, 'stall')
      const send = open()
      await page.world.pass(200)
      expect(await page.settle(send('/api', POST))).toEqual({ value: 200, ms: DOWNLOAD_MS + 1002 })
      await page.world.pass(5000)
      expect(await page.settle(send('/api', POST))).toEqual({ value: 200, ms: 2 })
    })

    it('that has left without the client is not repeated under the option idempotencyKey', async () => {
      page.files.ms = 11_000
      breakOrigin({ status: 502, ms: 3000 })
      expect([(await page.settle(open({ idempotencyKey: true })('/api', POST))).value, page.sent()]).toEqual([502, ['POST origin']])
    })

    it('waits for at most half of its time limit', async () => {
      page.files.state = 'hanging'
      expect(await page.settle(open()('/api', { ...POST, glbp: { timeout: 3000 } }))).toEqual({ value: 200, ms: 1502 })
    })

    it('with keepalive leaves at once', async () => {
      expect([await page.settle(open()('/api', { ...POST, keepalive: true })), page.sent()]).toEqual([{ value: 200, ms: 2 }, ['POST origin']])
    })

    it('that is aborted while it waits is never sent', async () => {
      const controller = new AbortController()
      setTimeout(() => controller.abort(), 100)
      const { error, ms } = await page.settle(open()('/api', { ...POST, signal: controller.signal }))
      await page.world.pass(20_000)
      expect([(error as Error).name, 'outcomeUnknown' in Object(error), ms, page.sent()]).toEqual([way === 'fetch' ? 'AbortError' : 'CanceledError', false, 100, []])
    })

    it.each(['served', 'missing', 'hanging'] as const)('keeps its order, URL and body while it waits for a file that is %s', async (state) => {
      page.files.state = state
      const send = open()
      const body = new Uint8Array(1)
      const results = []
      for (const number of [1, 2, 3]) {
        body[0] = number
        results.push(send('api', { method: 'POST', body }))
        await page.world.pass(1)
      }
      page.location.pathname = '/elsewhere/'
      await page.settle(Promise.all(results))
      const posts = page.world.calls.filter(({ method }) => method === 'POST')
      expect(posts.map(({ path, init }) => `${path} ${new Uint8Array(init.body as ArrayBuffer)[0]}`)).toEqual(['/shop/api 1', '/shop/api 2', '/shop/api 3'])
    })

    it('outside apiPaths does not wait', async () => {
      expect([await page.settle(open({ apiPaths: ['/api'] })('/log', POST)), page.files.tries]).toEqual([{ value: 200, ms: 2 }, []])
    })
  })

  it('uses the gateways once the client has arrived', async () => {
    const send = open()
    await page.world.pass(10_000)
    await page.settle(Promise.all([send('/api'), send('/api', POST)]))
    expect(page.sent()).toEqual(['GET gateway', 'POST gateway'])
  })
})

describe('only with fetch', () => {
  it.each([undefined, { method: undefined }])('a Request that is a POST waits, with the options %j', async (init) => {
    const glbp = page.open({ pool: pool() })
    await page.settle(glbp.fetch(new Request(`${ORIGIN}/api`, { method: 'POST' }), init as RequestInit | undefined))
    expect(page.sent()).toEqual(['POST gateway'])
  })

  it("keeps the app's own cache mode", async () => {
    await page.settle(page.open().fetch('/api', { cache: 'force-cache' }))
    expect(page.world.calls[0]!.init.cache).toBe('force-cache')
  })

  it.each(['itself', 'a wrapper', 'a wrapper that waits'])('the global fetch can be %s', async (kind) => {
    const glbp = page.open()
    const wrapper: typeof fetch = async (input, init) => {
      if (kind !== 'a wrapper') await Promise.resolve()
      return glbp.fetch(input, init)
    }
    vi.stubGlobal('fetch', kind === 'itself' ? glbp.fetch : wrapper)
    await page.settle(fetch('/api'))
    page.world.hosts.set(ORIGIN, { status: 502 })
    const statuses = [(await page.settle(fetch('/api'))).value?.status, (await page.settle(fetch('/api', POST))).value?.status]
    expect([statuses, page.sent()]).toEqual([[200, 200], ['GET origin', 'GET origin', 'GET gateway', 'POST gateway']])
  })

  it("rejects with the entry's GlbpError", async () => {
    page.world.hosts.clear()
    const { error } = await page.settle(page.open().fetch('/api'))
    expect([error instanceof page.GlbpError, page.isGlbpError(error), new Error() instanceof page.GlbpError]).toEqual([true, true, false])
  })
})

describe('only with axios', () => {
  it.each([200, 502])("interceptors run once, and get the app's config back after a %i", async (status) => {
    page.world.hosts.set(ORIGIN, { status })
    const http = axios.create({ baseURL: '/api', adapter: page.glbpAdapter(page.open(), { adapter: transport(fetch) }) })
    const seen: unknown[] = []
    http.interceptors.request.use((config) => (seen.push(config), config))
    const { value } = await page.settle(http.get('items', { params: { page: 2 } }))
    expect(seen).toHaveLength(1)
    expect(value!.config).toBe(seen[0])
    expect([value!.config.url, value!.config.headers.has('Cache-Control')]).toEqual(['items', false])
    expect(page.world.calls.findLast(({ path }) => path.startsWith('/api'))!.path).toBe('/api/items?page=2')
  })

  it.each(['get', 'post'])('a cancel token ends a %s at once', async (method) => {
    page.files.state = 'hanging'
    page.world.hosts.set(ORIGIN, 'stall')
    const http = axios.create({ adapter: page.glbpAdapter(page.open(), { adapter: transport(fetch) }) })
    const cancelToken = new axios.CancelToken((cancel) => setTimeout(cancel, 100, 'left the page'))
    expect(await page.settle(http({ url: '/api', method, cancelToken }))).toMatchObject({ error: { name: 'CanceledError' }, ms: 100 })
  })

  it('a write that fails at the origin has outcomeUnknown', async () => {
    page.files.state = 'missing'
    page.world.hosts.set(ORIGIN, 'down')
    const http = axios.create({ adapter: page.glbpAdapter(page.open(), { adapter: transport(fetch) }) })
    expect((await page.settle(http.post('/api'))).error).toMatchObject({ outcomeUnknown: true })
  })

  it("the adapter can be axios's default", async () => {
    const { adapter } = axios.defaults
    onTestFinished(() => void Object.assign(axios.defaults, { adapter }))
    axios.defaults.adapter = transport(fetch)
    vi.resetModules()
    const { glbpAdapter } = await import('../../src/lazy/axios.js')
    axios.defaults.adapter = glbpAdapter(page.open())
    expect([(await page.settle(axios.post('/api'))).value?.status, page.sent().length]).toEqual([200, 1])
  })

  it('the ordinary adapter works with a lazy client, and the reverse is reported', async () => {
    const ordinary = { ...await import('../../src/index.js'), ...await import('../../src/axios/index.js') }
    const http = axios.create({ adapter: ordinary.glbpAdapter(page.open(), { adapter: transport(fetch) }) })
    expect((await page.settle(http.get('/api'))).value?.status).toBe(200)
    expect(() => page.glbpAdapter(ordinary.createGlbp(page.options()))).toThrow('import createGlbp from glbp-client/lazy')
  })
})
