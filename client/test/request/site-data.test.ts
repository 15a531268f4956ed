// A logout responds with `Clear-Site-Data`, which the BFF repeats as `GLBP-Clear-Site-Data`. tests/system/browser has it in Chromium.
import axios from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp } from '../../src/index.js'
import { TRANSPORTS } from '../support/visitor.js'
import { fakePage } from '../world.js'

afterEach(() => void vi.unstubAllGlobals())

interface Logout {
  value?: string
  url?: string
  gateway?: string
  status?: number
  redirectsTo?: string
  omitsCookies?: boolean
  isSecureContext?: boolean
}

describe.each(TRANSPORTS)('with %s', (transport) => {
  /** @returns the storages that are cleared when the app gets the response. */
  async function cleared({ value = '"storage"', url = '/api/logout', gateway = 'https://g1', status = 200, ...rest }: Logout): Promise<string[]> {
    const { redirectsTo, omitsCookies, isSecureContext = true } = rest
    const names: string[] = []
    const { page, window } = fakePage('https://page', 'https:')
    Object.assign(window, { isSecureContext }, ...['localStorage', 'sessionStorage'].map((name) => ({ [name]: { getItem: () => null, clear: () => names.push(name) } })))
    vi.stubGlobal('location', window.location)
    const respond = () => Promise.resolve(Object.defineProperties(new Response(null, { status, headers: { 'GLBP-Clear-Site-Data': value } }),
      redirectsTo ? { redirected: { value: true }, url: { value: redirectsTo } } : {}))
    const glbp = createGlbp({ gateways: [gateway], sharedSessions: true, storageKey: false, env: { page, fetch: respond } })
    if (transport === 'fetch') await glbp.fetch(url, omitsCookies ? { credentials: 'omit' } : {})
    else await axios(url, { validateStatus: null, ...(omitsCookies && { withCredentials: false }), adapter: glbpAdapter(glbp, omitsCookies ? { adapter: 'fetch' } : {}), env: { fetch: respond } })
    glbp.stop()
    return names
  }

  it.each<Logout>([
    {}, { value: '"*"' }, { value: '"cache", "storage" ,"cookies"' }, { url: 'https://page/api/logout' }, { status: 401 }, { redirectsTo: 'https://g1/api/bye' },
  ])("%j clears the page's storage", async (logout) => {
    expect(await cleared(logout)).toEqual(['localStorage', 'sessionStorage'])
  })

  it.each<Logout>([
    { value: '"cookies", "cache"' }, { value: 'storage' }, { url: 'https://g1/api/logout' }, { redirectsTo: 'https://elsewhere/' },
    { omitsCookies: true }, { isSecureContext: false }, { gateway: 'https://page' },
  ])('%j leaves it to the browser', async (logout) => {
    expect(await cleared(logout)).toEqual([])
  })
})

it("a login that clears the storage keeps the record of the session's gateway", async () => {
  const items = new Map([['token', 'old'], ['shop holder', 'https://g2']])
  const localStorage = { getItem: (key: string) => items.get(key) ?? null, setItem: (key: string, text: string) => void items.set(key, text), clear: () => items.clear() }
  const { page, window } = fakePage('https://page', 'https:')
  Object.assign(window, { localStorage })
  const fetch = () => Promise.resolve(new Response(null, { headers: { 'GLBP-Clear-Site-Data': '"storage"' } }))
  const glbp = createGlbp({ gateways: ['https://g1', 'https://g2'], credentials: 'include', sharedSessions: false, storageKey: 'shop', env: { page, fetch, storage: () => localStorage } })
  await glbp.fetch('/api/login', { method: 'POST' })
  glbp.stop()
  expect([items.has('token'), items.get('shop holder')]).toEqual([false, 'https://g2'])
})
