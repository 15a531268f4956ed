// URLs that depend on the page's own. The browser tests compare the same forms with a real fetch.
import axios, { type AxiosAdapter, type AxiosRequestConfig } from 'axios'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp } from '../../src/index.js'
import { World } from '../world.js'

afterEach(() => {
  vi.unstubAllGlobals()
  vi.useRealTimers()
})

/** Each sender resolves with the URL that was requested. Without `href`, the client is on a server. */
function setUp(href?: string, baseURI?: string, gateway = 'https://g1.test') {
  const world = new World()
  const scope = { location: href && new URL(href), document: baseURI && { baseURI, cookie: '' } }
  for (const [name, value] of Object.entries(scope)) vi.stubGlobal(name, value)
  world.page = href ? ({ window: Object.assign(new EventTarget(), scope) } as never) : undefined
  const glbp = createGlbp({ gateways: [gateway], sharedSessions: true, env: world.env() })
  onTestFinished(() => glbp.stop())
  const adapter: AxiosAdapter = (config) => Promise.resolve({ data: axios.getUri(config), status: 200, statusText: '', headers: {}, config })
  const viaAxios = async (config: AxiosRequestConfig) => (await axios<string>({ ...config, adapter: glbpAdapter(glbp, { adapter }) })).data
  const viaFetch = async (url: string) => (await glbp.fetch(url, { glbp: { fetch: (sent) => Promise.resolve(new Response(sent as string)) } })).text()
  const live = async (url: string) => [(await glbp.socket(url)).url.replace('ws', 'http'), (await glbp.events(url)).url]
  return { glbp, scope, viaAxios, viaFetch, live, all: async (url: string) => [await viaFetch(url), await viaAxios({ url }), ...(await live(url))] }
}

describe.each([
  ['a worker', 'https://shop.test/flags/worker.js?v=2', undefined],
  ['a page', 'https://shop.test/flags/list?page=2#top', 'https://shop.test/flags/list?page=2#top'],
  ['a page with <base>', 'https://shop.test/flags/a/b', 'https://shop.test/base/'],
  ['a frame with srcdoc', 'about:srcdoc', 'https://shop.test/flags/'],
])('in %s', (_, href, baseURI) => {
  it.each(['api/v1', './api', '../api', '../../../api', '?a=1', '', '.', 'api/a:b?c=/../d', '/api/v1'])('%j has the path that the browser gives it', async (url) => {
    const { pathname, search } = new URL(url, baseURI ?? href)
    expect(await setUp(href, baseURI).all(url)).toEqual(Array(4).fill(`https://g1.test${pathname}${search}`))
  })
})

it("axios resolves a relative baseURL, and params alone replace the page's query", async () => {
  const { viaAxios } = setUp('https://shop.test/flags/?page=2')
  expect(await viaAxios({ baseURL: 'api/v1', url: '/flags' })).toBe('https://g1.test/flags/api/v1/flags')
  expect(await viaAxios({ url: '', params: { a: 1 } })).toBe('https://g1.test/flags/?a=1')
})

it('a route that changes after the call does not affect it', async () => {
  const { scope, viaFetch } = setUp('https://shop.test/flags/')
  const first = viaFetch('api')
  Object.assign(scope.location!, { pathname: '/other/' })
  expect([await first, await viaFetch('api')]).toEqual(['https://g1.test/flags/api', 'https://g1.test/other/api'])
})

it('under a <base> at another origin, a relative URL is not for the gateways', async () => {
  const { viaAxios, viaFetch } = setUp('https://shop.test/', 'https://cdn.test/app/')
  expect(await viaAxios({ url: 'texts.json' })).toBe('texts.json')
  await expect(viaFetch('texts.json')).rejects.toThrow('https://cdn.test/app/texts.json is neither a path nor')
  expect(await viaFetch('/api')).toBe('https://g1.test/api')
})

it("a live connection can name the page's host without a scheme", async () =>
  expect(await setUp('https://shop.test/').live('//shop.test/live')).toEqual(['https://g1.test/live', 'https://g1.test/live']))

it("on a server, a relative path is below the gateway's URL", async () =>
  expect(await setUp(undefined, undefined, 'https://g1.test/app').all('api')).toEqual(Array(4).fill('https://g1.test/app/api')))
