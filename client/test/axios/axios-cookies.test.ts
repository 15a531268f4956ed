// What the adapter lets axios send of a page's cookies. tests/system/apps has the browsers' own adapters.
import axios, { type AxiosAdapter, type AxiosRequestConfig, type InternalAxiosRequestConfig } from 'axios'
import { afterEach, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { fakePage, World } from '../world.js'

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

const COOKIES = { credentials: 'include' } as const

it.each<[AxiosRequestConfig, GlbpOptions, boolean, string | undefined]>([
  [{ url: '/api' }, COOKIES, true, 'a=b'],
  [{ url: 'http://page/api' }, COOKIES, true, 'a=b'],
  [{ url: '/api', withCredentials: true }, {}, true, 'a=b'],
  [{ url: '/api', withCredentials: false }, COOKIES, true, 'a=b'],
  [{ url: '/api', withXSRFToken: false }, COOKIES, true, undefined],
  [{ url: '/api', xsrfCookieName: 'OLD-XSRF-TOKEN' }, COOKIES, true, 'old'],
  [{ url: '/api', withXSRFToken: null as never }, COOKIES, true, 'a=b'],
  [{ url: '/api', xsrfCookieName: 'RAW' }, COOKIES, true, '100%'],
  [{ url: '/x', baseURL: '//page:80/api' }, COOKIES, true, 'a=b'],
  [{ url: '/api' }, {}, false, undefined],
  [{ url: 'http://g1/api' }, COOKIES, true, undefined],
  [{ url: 'http://other/api' }, COOKIES, false, undefined],
  [{ url: 'http://other/api', withCredentials: true }, COOKIES, true, undefined],
])('%j with the options %j has cookies: %s, and the XSRF token %s', async (request, options, hasCookies, token) => {
  const world = new World()
  world.page = fakePage().page
  vi.stubGlobal('location', new URL('http://page/'))
  vi.stubGlobal('document', { cookie: 'OLD-XSRF-TOKEN=old; XSRF-TOKEN=a%3Db; RAW=100%' })
  const adapter: AxiosAdapter = async (config) => ({ data: config, status: 200, statusText: '', headers: {}, config })
  const glbp = createGlbp({ gateways: ['http://g1'], env: world.env(), ...options })
  const { data: sent } = await axios<InternalAxiosRequestConfig>({ ...request, method: 'POST', adapter: glbpAdapter(glbp, { adapter }) })
  expect([!!sent.withCredentials, sent.headers['X-XSRF-TOKEN']]).toEqual([hasCookies, token])
})
