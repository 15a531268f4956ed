// Libraries that were written for the errors of fetch, with real connections.
import axios from 'axios'
import isNetworkError from 'is-network-error'
import ky, { NetworkError } from 'ky'
import pRetry from 'p-retry'
import { glbpAdapter } from '../src/axios/index.js'
import { createGlbp, GlbpError, isGlbpError } from '../src/index.js'
import { siteTest, text } from './support/servers.js'

const caught = (promise: Promise<unknown>) => promise.then(() => undefined, (error: unknown) => error)

for (const nativeErrors of [true, false]) {
  siteTest(`nativeErrors: ${nativeErrors}: the kind of each error`, async (site, expect) => {
    await site.gateways(2, ({ request }) => request.url === '/hang' || request.socket.destroy())
    const glbp = site.client({ nativeErrors })
    const error = await caught(glbp.fetch('/api', { method: 'POST' }))
    expect([isGlbpError(error), error instanceof TypeError, isNetworkError(error)]).toEqual([true, nativeErrors, nativeErrors])
    expect(error).toMatchObject({ code: 'ERR_NETWORK', outcomeUnknown: true, attempts: { length: 1 } })
    expect(await caught(glbp.fetch('/hang', { glbp: { timeout: 50 } }))).toBeInstanceOf(GlbpError)
    const ofAxios = await caught(axios.get('/api', { adapter: glbpAdapter(glbp) }))
    expect([axios.isAxiosError(ofAxios), isGlbpError((ofAxios as Error).cause)]).toEqual([true, true])
    expect([null, 'text', await caught(fetch(`${site.urls[0]}/api`))].some(isGlbpError)).toBe(false)
  })
}

siteTest('with nativeErrors, ky and p-retry treat the client as they treat fetch', async (site, expect) => {
  await site.gateways(1, ({ request, response }) => (site.calls.length % 3 ? request.socket.destroy() : response.end('done')))
  const url = `${site.urls[0]}/api`
  for (const send of [fetch, site.client({ nativeErrors: true, tries: 1 }).fetch]) {
    expect(await ky(url, { fetch: send, retry: { limit: 2, delay: () => 1 } }).text()).toBe('done')
    expect(await text(pRetry(() => send(url), { minTimeout: 1 }))).toBe('done')
    expect(await caught(ky(url, { fetch: send, retry: 0 }))).toBeInstanceOf(NetworkError)
    site.calls.length = 0
  }
})

siteTest('with nativeErrors, a request that fetch never saw is a network error too', async (_site, expect) => {
  const error = await caught(createGlbp({ agents: ['http://127.0.0.1:1/pool/web'], nativeErrors: true }).fetch('/api'))
  expect([isNetworkError(error), isGlbpError(error), (error as Error).cause instanceof GlbpError]).toEqual([true, true, true])
})
