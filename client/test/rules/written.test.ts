// `GET /api` is a cart with `max-age=300`. The browser caches it under each gateway's name, and a write removes only one of those entries.
import axios, { type AxiosAdapter, type AxiosResponse } from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type Glbp, type GlbpOptions } from '../../src/index.js'
import { transport } from '../support/lazy-ways.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

const WAYS = ['fetch', 'axios', 'axios with XMLHttpRequest'] as const
const GATEWAYS = ['http://g1', 'http://g2']

class Shop {
  readonly world = new World()
  readonly served = pool({ weights: [100, 0], refresh_ms: 1000 })
  readonly cache = new Map<string, string>()
  cart = 0
  /** The gateways' CORS allows the header. */
  allowsCacheControl = true
  glbp: Glbp
  readonly #way: string

  constructor(way: string) {
    this.#way = way
    this.world.page = fakePage().page
    cluster(this.world, () => this.served)
    for (const host of [...GATEWAYS, 'http://page']) this.world.hosts.set(host, ({ method }) => ({ body: method === 'PUT' ? ++this.cart : this.cart }))
    this.glbp = this.load()
  }

  /** The browser's `fetch`. */
  readonly fetch: typeof fetch = async (input, init = {}) => {
    const { href, pathname } = new URL(input as string, 'http://page')
    const hasHeader = new Headers(init.headers).has('Cache-Control')
    const isRead = pathname.startsWith('/api') && (init.method ?? 'GET') === 'GET'
    if (hasHeader && !this.allowsCacheControl) throw new TypeError('Failed to fetch')
    if (isRead && this.cache.has(href) && !hasHeader && init.cache !== 'no-cache') return new Response(this.cache.get(href))
    const response = await this.world.env().fetch!(href, init)
    if (isRead && response.ok) this.cache.set(href, await response.clone().text())
    if (init.method === 'PUT' && response.ok) this.cache.delete(href)
    return response
  }

  load(options: GlbpOptions = {}): Glbp {
    this.glbp?.stop()
    this.glbp = createGlbp(this.world.options({ sharedSessions: true, env: { ...this.world.env(), fetch: this.fetch }, ...options }))
    this.glbp.start()
    return this.glbp
  }

  /** Drains the other gateway. */
  async moveTo(url: string): Promise<void> {
    for (const entry of this.served.gateways) entry.weight = entry.url === url ? 100 : 0
    this.served.version++
    await this.world.pass(2000)
  }

  /** @returns the cart that the app gets. */
  async send(method = 'GET', url = '/api'): Promise<number> {
    const result = this.#way === 'fetch' ? this.glbp.fetch(url, { method }).then((response) => response.text()) : this.#sendWithAxios(method, url)
    await this.world.pass(200)
    return Number(await result)
  }

  async #sendWithAxios(method: string, url: string): Promise<unknown> {
    const likeXhr: AxiosAdapter = async (config) => {
      let data: unknown
      const keepBody: typeof fetch = (...call) => this.fetch(...call).then(async (response) => ((data = await response.clone().text()), response))
      return { ...await transport(keepBody)(config), data } as AxiosResponse
    }
    return (await axios(url, { method, adapter: glbpAdapter(this.glbp, this.#way === 'axios' ? {} : { adapter: likeXhr }) })).data
  }

  get reads(): number {
    return this.world.calls.filter(({ method, path }) => method === 'GET' && path === '/api').length
  }

  /** The user reads the cart at g1, and changes it while that gateway is drained. */
  static async afterDrain(way: string, otherWrites = 0): Promise<Shop> {
    const shop = new Shop(way)
    await shop.send()
    await shop.moveTo('http://g2')
    await shop.send('PUT')
    for (let count = 0; count < otherWrites; count++) await shop.send('POST', `/api/${count}`)
    await shop.moveTo('http://g1')
    return shop
  }
}

describe.each(WAYS)('with %s', (way) => {
  it.each([0, 49])('the cart is new at the old gateway after %i other writes, and is then cached again', async (otherWrites) => {
    const shop = await Shop.afterDrain(way, otherWrites)
    expect([await shop.send(), await shop.send(), shop.reads]).toEqual([1, 1, 2])
  })

  it('so it is on the next page', async () => {
    const shop = await Shop.afterDrain(way)
    shop.load()
    expect(await shop.send()).toBe(1)
  })

  it('so it is after a write at the old gateway has been refused', async () => {
    const shop = await Shop.afterDrain(way)
    shop.world.hosts.set('http://g1', ({ method }) => (method === 'PUT' ? { status: 422 } : { body: shop.cart }))
    await Promise.allSettled([shop.glbp.fetch('/api', { method: 'PUT' }), shop.world.pass(100)])
    expect(await shop.send()).toBe(1)
  })

  it('the cache still serves the reads of a page that stays at its gateway', async () => {
    const shop = new Shop(way)
    await shop.send('PUT')
    expect([await shop.send(), await shop.send(), shop.reads]).toEqual([1, 1, 1])
    expect(shop.world.calls.filter(({ path, init }) => path === '/api' && (init.cache ?? new Headers(init.headers).get('Cache-Control')))).toEqual([])
  })

  it('the read succeeds if CORS does not allow Cache-Control', async () => {
    const shop = await Shop.afterDrain(way)
    shop.allowsCacheControl = false
    expect([await shop.send(), await shop.send()]).toEqual([expect.any(Number), expect.any(Number)])
  })
})

it.each(WAYS)('with %s, only XMLHttpRequest needs CORS to allow Cache-Control, and a warning says so', async (way) => {
  const shop = await Shop.afterDrain(way)
  shop.allowsCacheControl = false
  const isXhr = way.includes('XMLHttpRequest')
  expect([await shop.send(), shop.world.warnings]).toEqual(isXhr ? [0, [expect.stringContaining('add Cache-Control')]] : [1, []])
})

it.each(['fetch', 'axios with XMLHttpRequest'])("with %s, the origin's cart is new after a rollback", async (way) => {
  vi.stubGlobal('location', new URL('http://page'))
  const shop = new Shop(way)
  shop.load({ enabled: false })
  await shop.send()
  shop.load()
  await shop.send('PUT')
  shop.load({ enabled: false })
  expect(await shop.send()).toBe(1)
})

it('the record has no URL, and storageKey: false stores none', async () => {
  const shop = new Shop('fetch')
  await shop.send('PUT', '/api?token=secret')
  expect([...shop.world.kept.values()].join()).not.toContain('secret')
  shop.load({ storageKey: false })
  shop.world.kept.clear()
  await shop.send('PUT')
  expect(shop.world.kept.size).toBe(0)
})
