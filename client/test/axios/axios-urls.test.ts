// The forms in which an app may write a request's URL and query.
import axios, { type AxiosAdapter, type AxiosRequestConfig } from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { siteTest } from '../support/servers.js'

describe('at the page https://shop.test', () => {
  afterEach(() => vi.unstubAllGlobals())

  /** Both senders resolve with the URL that was requested. */
  function setUp(options: GlbpOptions = {}) {
    const location = new URL('https://shop.test/cart')
    vi.stubGlobal('location', location)
    const warn = vi.fn()
    const page = { window: Object.assign(new EventTarget(), { location }) } as never
    const glbp = createGlbp({ gateways: ['https://g1.test'], sharedSessions: true, storageKey: false, ...options, env: { page, warn } })
    const adapter: AxiosAdapter = (config) => Promise.resolve({ data: config.url, status: 200, statusText: '', headers: {}, config })
    const echo = (url: unknown) => Promise.resolve(new Response(String(url)))
    return {
      glbp,
      warn,
      viaAxios: async (config: object) => (await axios<string>({ ...config, adapter: glbpAdapter(glbp, { adapter }) })).data,
      viaFetch: async (url: string) => (await glbp.fetch(url, { glbp: { fetch: echo } })).text(),
    }
  }

  const OWN = ['https://shop.test', '//shop.test', 'https://shop.test:443', 'HTTPS://Shop.Test', '//shop.test:443', '//g1.test', 'https://G1.test:443']
  const FOREIGN = ['http://shop.test', '//shop.test:80', 'https://shop.test.other.test', '//shop.test@other.test', '//me:pw@shop.test', '//api', 'https://[']

  it.each(OWN)('%s is served by a gateway', async (origin) => {
    const { viaAxios, viaFetch } = setUp()
    const expected = 'https://g1.test/api/A%2fb?c=//D:443'
    expect(await viaAxios({ baseURL: `${origin}/api`, url: '/A%2fb?c=//D:443' })).toBe(expected)
    expect(await setUp({ apiPaths: ['/api'] }).viaAxios({ url: `${origin}/api/A%2fb?c=//D:443` })).toBe(expected)
    expect(await viaFetch(`${origin}/api/A%2fb?c=//D:443`)).toBe(expected)
  })
  describe.each([false, true])('with apiPaths, as the global fetch: %s', (isGlobal) => {
    function setUpFetch() {
      const { glbp, viaFetch } = setUp({ apiPaths: ['/api'] })
      if (isGlobal) vi.stubGlobal('fetch', glbp.fetch)
      return viaFetch
    }

    it.each(OWN)('the API at %s is served by a gateway', async (origin) => {
      expect(await setUpFetch()(`${origin}/api/a`)).toBe('https://g1.test/api/a')
    })
    it.each([
      ...OWN.map((origin) => `${origin}/logo.svg`),
      ...FOREIGN.map((origin) => `${origin}/api/a`),
      '//shop.test//',
      '//shop.test//files/api',
    ])('%s is requested unchanged', async (url) => {
      expect(await setUpFetch()(url)).toBe(url)
    })
  })
  it.each(OWN)('with apiPaths, the baseURL %s gets no warning, and only the API uses a gateway', async (baseURL) => {
    const { viaAxios, warn } = setUp({ apiPaths: ['/api'] })
    expect(await viaAxios({ baseURL, url: '/api/a' })).toBe('https://g1.test/api/a')
    expect(await viaAxios({ baseURL, url: '/logo.svg' })).toBe(`${baseURL}/logo.svg`)
    expect(warn).not.toHaveBeenCalled()
  })
  it.each(['//shop.test/config.json', 'https://shop.test:443/config.json'])("without apiPaths, the url %s still reaches the page's own server", async (url) => {
    const { glbp, viaAxios, viaFetch } = setUp()
    expect(await viaAxios({ url })).toBe(url)
    vi.stubGlobal('fetch', glbp.fetch)
    expect(await viaFetch(url)).toBe(url)
  })
  it.each(FOREIGN)("%s is a third party's", async (origin) => {
    const { viaAxios, viaFetch } = setUp()
    expect(await viaAxios({ url: `${origin}/a` })).toBe(`${origin}/a`)
    await expect(viaAxios({ baseURL: origin, url: '/a' })).rejects.toThrow(/neither a path nor/)
    await expect(viaFetch(`${origin}/a`)).rejects.toThrow(/neither a path nor/)
  })
  it.each([{}, { apiPaths: ['/api'] }])('a URL object is treated like its text, with the options %j', async (options) => {
    const { viaAxios } = setUp(options)
    const url = new URL('/api/a?b=1', location.href)
    expect(await viaAxios({ url })).toBe('https://g1.test/api/a?b=1')
    expect(await viaAxios({ url, baseURL: '/api/v1' })).toBe('https://g1.test/api/a?b=1')
    expect(await viaAxios({ baseURL: url })).toBe('https://g1.test/api/a?b=1')
    expect(await viaAxios({ url: new URL('https://other.test/api/a') })).toBe('https://other.test/api/a')
  })
})

class Filter {
  id = '1'
}

const REUSED: Record<string, () => [params: unknown, change: () => unknown]> = {
  'URLSearchParams': (params = new URLSearchParams('id=1')) => [params, () => params.set('id', '2')],
  'an instance of a class': (params = new Filter()) => [params, () => (params.id = '2')],
  'a Date': (at = new Date(0)) => [{ at }, () => at.setFullYear(2000)],
}
for (const [name, create] of Object.entries(REUSED)) {
  siteTest(`a retry has the query of the call, although the app has changed ${name} since`, async (site, expect) => {
    const [params, change] = create()
    const expected = axios.getUri({ url: '/x', params })
    await site.gateways(2, ({ response }) => {
      change()
      response.writeHead(site.calls.length > 1 ? 200 : 503).end()
    })
    await axios.delete('/x', { params, adapter: glbpAdapter(site.client()) })
    expect(site.calls.map(({ request }) => request.url)).toEqual([expected, expected])
  })
}

siteTest('paramsSerializer runs once for all attempts, and its error is that of axios', async (site, expect) => {
  await site.gateways(2, ({ response }) => response.writeHead(site.calls.length > 1 ? 200 : 503).end())
  const glbp = site.client({ idempotencyKey: true })
  const adapter = glbpAdapter(glbp)
  let nonce = 0
  await axios.post('/x', {}, { adapter, params: {}, paramsSerializer: () => `nonce=${++nonce}` })
  expect(site.calls.map(({ request }) => request.url)).toEqual(['/x?nonce=1', '/x?nonce=1'])

  const onFailover = vi.fn()
  glbp.on('failover', onFailover)
  const invalid: AxiosRequestConfig = { params: { at: new Date(NaN) } }
  const error = { isAxiosError: true, code: 'ERR_BAD_REQUEST', message: 'Invalid time value' }
  await expect(axios.post('/x', {}, { ...invalid, baseURL: site.urls[0]! })).rejects.toMatchObject(error)
  await expect(axios.post('/x', {}, { ...invalid, adapter })).rejects.toMatchObject(error)
  expect(onFailover).not.toHaveBeenCalled()
})
