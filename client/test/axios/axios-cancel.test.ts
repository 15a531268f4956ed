// Cancelling a request of the axios adapter, with axios's own adapter as the control.
import { getEventListeners } from 'node:events'
import axios, { type AxiosError, type AxiosRequestConfig, type InternalAxiosRequestConfig } from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp } from '../../src/index.js'
import { siteTest, until, type Site } from '../support/servers.js'
import { World } from '../world.js'

const timeoutReason = () => new DOMException('too slow', 'TimeoutError')
const summary = (error: AxiosError) => ({ isCancel: axios.isCancel(error), code: error.code, message: error.message, url: error.config?.url })

/** Sends a request, and aborts it as soon as it has arrived. */
async function abortOnArrival(site: Site, config: AxiosRequestConfig, reason: unknown) {
  const controller = new AbortController()
  const before = site.calls.length
  const result = axios.get('/x', { ...config, signal: controller.signal }).catch(summary)
  await until(() => site.calls.length > before)
  controller.abort(reason)
  return result
}

describe('a gateway passes its probes and answers nothing else', () => {
  afterEach(() => vi.useRealTimers())

  /** Sends 16 requests, and aborts each after 700 ms. @returns how many failed. */
  async function failures(method: string, reason: unknown) {
    const world = new World()
    const gateways = ['http://g1', 'http://g2', 'http://g3']
    const glbp = createGlbp({ gateways, env: world.env() })
    const home = glbp.pick().url
    for (const url of gateways) world.hosts.set(url, ({ path }) => (url === home && path !== '/health' ? 'stall' : {}))
    glbp.start()
    let failed = 0
    for (let count = 0; count < 16; count++) {
      const controller = new AbortController()
      setTimeout(() => controller.abort(reason), 700)
      axios('/x', { method, adapter: glbpAdapter(glbp), signal: controller.signal }).catch((error) => axios.isCancel(error) && failed++)
      await world.pass(1000)
    }
    glbp.stop()
    return failed
  }

  it.each(['GET', 'POST'])("%s: the page leaves it after a signal's timeouts, but not after a user's aborts", async (method) => {
    expect(await failures(method, timeoutReason())).toBeLessThan(10)
    expect(await failures(method, undefined)).toBe(16)
  })
})

for (const adapter of ['http', 'fetch'] as const) {
  siteTest(`${adapter}: each reason of an abort gives axios's error`, async (site, expect) => {
    await site.gateways(1, () => undefined)
    for (const reason of [undefined, timeoutReason(), new Error('left the page'), 'superseded']) {
      const own = await abortOnArrival(site, { adapter, baseURL: site.urls[0]! }, reason)
      expect(own).toMatchObject({ isCancel: true })
      expect(await abortOnArrival(site, { adapter: glbpAdapter(site.client(), { adapter }) }, reason)).toEqual(own)
    }
  })

  siteTest(`${adapter}: a stream that has been read leaves no listener on the signal`, async (site, expect) => {
    await site.gateways(1, ({ response }) => response.end('all'))
    const { signal } = new AbortController()
    const { data } = await axios.get<BodyInit>('/x', { adapter: glbpAdapter(site.client(), { adapter }), responseType: 'stream', signal })
    expect(await new Response(data).text()).toBe('all')
    await expect.poll(() => getEventListeners(signal, 'abort'), { timeout: 20_000 }).toEqual([])
  })
}

siteTest('the signal or the reader can end a web stream, which closes its connection', async (site, expect) => {
  await site.gateways(1, ({ response }) => response.write('part'))
  const http = axios.create({ adapter: glbpAdapter(site.client(), { adapter: 'fetch' }), responseType: 'stream' })
  const controller = new AbortController()
  const open = async () => (await http.get<ReadableStream>('/x', { signal: controller.signal })).data
  const reader = (await open()).getReader()
  await reader.read()
  await reader.cancel()
  await expect.poll(() => site.calls[0]!.response.closed, { timeout: 20_000 }).toBe(true)
  const body = new Response(await open()).text()
  controller.abort()
  await expect(body).rejects.toThrow(axios.CanceledError)
  await until(() => site.calls[1]!.response.closed)
})

siteTest('a request that is cancelled while it waits for a pool has its config in the error', async (site, expect) => {
  const { url } = await site.listen(() => undefined)
  const adapter = glbpAdapter(site.client({ agents: [`${url}/pool/web`] }))
  for (const reason of [undefined, timeoutReason()]) {
    const controller = new AbortController()
    const result = axios.get('/x', { adapter, signal: controller.signal }).catch(summary)
    controller.abort(reason)
    expect(await result).toEqual({ isCancel: true, code: 'ERR_CANCELED', message: 'canceled', url: '/x' })
  }
})

siteTest('a wrapper that calls the adapter after the abort sends nothing', async (site, expect) => {
  await site.gateways(1, ({ response }) => response.end())
  const send = glbpAdapter(site.client())
  const controller = new AbortController()
  const adapter = (config: InternalAxiosRequestConfig) => {
    controller.abort()
    return send(config)
  }
  await expect(axios.post('/cancelled', {}, { adapter, signal: controller.signal })).rejects.toThrow(axios.CanceledError)
  await axios.post('/later', {}, { adapter: send })
  expect(site.calls.map(({ request }) => request.url)).toEqual(['/later'])
})
