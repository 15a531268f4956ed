// Writes with an Idempotency-Key, on real servers.
import axios, { type AxiosError, type AxiosRequestConfig } from 'axios'
import axiosRetry from 'axios-retry'
import { describe, onTestFinished, vi } from 'vitest'
import { reactive } from 'vue'
import { glbpAdapter } from '../../src/axios/index.js'
import { siteTest, sleep, until, type Call, type Site } from '../support/servers.js'

const UUID_V4 = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/
const keysAt = (site: Site) => site.calls.map(({ request }) => request.headers['idempotency-key'])

siteTest('generated keys are distinct UUIDs of version 4, also without HTTPS', async (site, expect) => {
  await site.gateways(1, ({ response }) => response.end())
  vi.stubGlobal('crypto', { getRandomValues: crypto.getRandomValues.bind(crypto) })
  onTestFinished(() => void vi.unstubAllGlobals())
  // A seeded generator must not make two pages share keys.
  const glbp = site.client({ idempotencyKey: true, env: { random: () => 0.5 } })
  for (let k = 0; k < 30; k++) await glbp.fetch('/orders', { method: 'POST' })
  expect([...new Set(keysAt(site))]).toEqual(Array(30).fill(expect.stringMatching(UUID_V4)))
}, false)

describe('an axios request that is sent again', () => {
  async function rejecting(site: Site, status = 401) {
    await site.gateways(2, ({ response }) => response.writeHead(status).end())
    const http = axios.create({ adapter: glbpAdapter(site.client({ idempotencyKey: true })) })
    const send = (config: AxiosRequestConfig) => http(config).then(() => Promise.reject(new Error('succeeded')), (error: AxiosError) => error.config!)
    return { http, send }
  }
  function form() {
    const fields = new FormData()
    fields.set('item', 'tea')
    fields.set('photo', new Blob(['bytes']))
    return fields
  }
  const ORDER = { method: 'post', baseURL: '/api', url: '/orders', params: { shop: 1 }, data: { item: 'tea' } }

  const bodies = { JSON: ORDER.data, none: undefined, FormData: form(), URLSearchParams: new URLSearchParams('a=1'), bytes: new Uint8Array([1]), Blob: new Blob(['1']) }
  for (const [name, data] of Object.entries(bodies)) {
    siteTest(`keeps its key, also with a new token; body: ${name}`, async (site, expect) => {
      const { send } = await rejecting(site)
      const config = await send({ ...ORDER, data })
      config.headers.set('Authorization', 'Bearer new')
      await send({ ...await send(config) })
      expect(keysAt(site)).toEqual(Array(3).fill(expect.stringMatching(UUID_V4)))
      expect(new Set(keysAt(site)).size).toBe(1)
    })
  }

  const changes: Record<string, [data: unknown, change: (config: AxiosRequestConfig) => unknown]> = {
    URL: [ORDER.data, (config) => (config.url = '/refunds')],
    baseURL: [ORDER.data, (config) => (config.baseURL = '/v2')],
    parameter: [ORDER.data, (config) => (config.params.shop = 2)],
    method: [ORDER.data, (config) => (config.method = 'patch')],
    body: [ORDER.data, (config) => (config.data = { item: 'rum' })],
    'field in the same FormData': [form(), (config) => config.data.set('item', 'rum')],
    'byte in the same buffer': [Buffer.from('tea'), (config) => config.data.write('rum')],
  }
  for (const [name, [data, change]] of Object.entries(changes)) {
    siteTest(`gets a new key with another ${name}, and then keeps that`, async (site, expect) => {
      const { send } = await rejecting(site)
      const config = await send({ ...ORDER, data })
      change(config)
      await send(await send(config))
      const [first, second, third] = keysAt(site)
      expect(second).toMatch(UUID_V4)
      expect([second === first, third]).toEqual([false, second])
    })
  }

  siteTest("keeps its key after a stay in Vue's state", async (site, expect) => {
    const { send } = await rejecting(site)
    const queue = reactive([await send(ORDER)])
    await send(queue[0] as AxiosRequestConfig)
    expect(keysAt(site)).toEqual([expect.stringMatching(UUID_V4), keysAt(site)[0]])
  })

  siteTest('is told from a second call with the same arguments', async (site, expect) => {
    const { send } = await rejecting(site)
    for (let k = 0; k < 2; k++) await send(ORDER)
    expect(new Set(keysAt(site)).size).toBe(2)
  })

  siteTest('has only the key that the app has set meanwhile', async (site, expect) => {
    const { send } = await rejecting(site)
    await send({ ...await send(ORDER), headers: { 'idempotency-key': 'mine' } })
    expect(keysAt(site)[1]).toBe('mine')
  })

  siteTest('by axios-retry keeps its key, and gets no warning until a request has none', async (site, expect) => {
    const { http, send } = await rejecting(site, 500)
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
    onTestFinished(() => warn.mockRestore())
    axiosRetry(http, { retries: 2, retryCondition: () => true })
    await send(ORDER)
    await send({ method: 'put', url: '/cart', headers: { 'Idempotency-Key': 'mine' } })
    expect(keysAt(site)).toEqual([...Array(3).fill(keysAt(site)[0]), ...Array(3).fill('mine')])
    expect(warn).not.toHaveBeenCalled()
    await send({ url: '/cart' })
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/axios-retry.*Idempotency-Key/)]])
  }, false)
})

describe('a write whose original ends while its copy runs', () => {
  const end = ({ response }: Call, ending: number | 'reset') => (ending === 'reset' ? response.destroy() : response.writeHead(ending).end())

  for (const [original, copy, expected] of [
    [500, 201, 201], [422, 201, 201], [409, 201, 201], [500, 401, 500], [500, 409, 500], [500, 503, 500], [500, 'reset', 500], [409, 422, 422],
  ] as const) {
    siteTest(`${original}, and then ${copy} for the copy: the app gets ${expected}`, async (site, expect) => {
      // The gateway that has the original stops responding to probes.
      await site.gateways(2, () => undefined, ({ gateway, response }) => gateway === site.calls[0]?.gateway || response.end())
      const response = site.client({ idempotencyKey: true, deadAfter: 60_000 }).fetch('/orders', { method: 'POST' })
      await until(() => site.calls.length === 2)
      end(site.calls[0]!, original)
      await sleep(500)
      end(site.calls[1]!, copy)
      expect([(await response).status, site.calls.length]).toEqual([expected, 2])
    })
  }
})
