// Less common settings of axios have the same effect with the adapter as without it.
import axios, { type AxiosAdapter, type AxiosRequestConfig } from 'axios'
import { glbpAdapter } from '../../src/axios/index.js'
import { siteTest, type Site } from '../support/servers.js'

/** An instance with axios's own adapter, and one that has ours in front of that. */
async function both(site: Site, adapter: NonNullable<AxiosRequestConfig['adapter']> = axios.defaults.adapter!) {
  await site.gateways(2, ({ response, body }) => response.end(body))
  return [axios.create({ adapter, baseURL: site.urls[0]! }), axios.create({ adapter: glbpAdapter(site.client(), { adapter }) })]
}

for (const status of [undefined, 0, 101]) {
  siteTest(`a mock's response with the status ${status} is returned, and not retried`, async (site, expect) => {
    let calls = 0
    const mock = (() => Promise.resolve({ status, data: ++calls })) as unknown as AxiosAdapter
    for (const http of await both(site, mock)) expect(await http.get('/x')).toMatchObject({ status, data: calls })
    expect(calls).toBe(2)
  })
}

siteTest('in Node, the Blob of a data: URL keeps its type', async (site, expect) => {
  for (const http of await both(site)) {
    const { data } = await http.get<Blob>('data:image/png;base64,YQ==', { baseURL: '', responseType: 'blob' })
    expect([data.type, await data.text()]).toEqual(['image/png', 'a'])
  }
})

siteTest('the fetch adapter sends an async iterable', async (site, expect) => {
  async function* parts() {
    for (const part of ['a', 'b']) yield await Promise.resolve(Buffer.from(part))
  }
  for (const http of await both(site, 'fetch')) expect((await http.put('/x', parts(), { transformRequest: [] })).data).toBe('ab')
})

siteTest("with the fetch adapter, withCredentials: 'omit' sends no cookies", async (site, expect) => {
  const fetch = (request: unknown) => Promise.resolve(new Response((request as Request).credentials))
  for (const http of await both(site, 'fetch')) expect((await http.get('/x', { withCredentials: 'omit' as never, env: { fetch } })).data).toBe('omit')
})

siteTest("without XMLHttpRequest, fetchOptions do not replace axios's env.fetch", async (site, expect) => {
  await site.gateways(1, ({ response }) => response.end('global'))
  const env = { fetch: () => Promise.resolve(new Response('own')) }
  expect((await axios.get('/x', { adapter: glbpAdapter(site.client()), env, fetchOptions: { cache: 'no-store' } })).data).toBe('own')
})

siteTest('the message of a timeout names the whole time, also as older fetch adapters word it', async (site, expect) => {
  const adapter: AxiosAdapter = () => Promise.reject(new axios.AxiosError('timeout 59990 of ms exceeded', 'ETIMEDOUT'))
  const [, http] = await both(site, adapter)
  await expect(http!.get('/x', { timeout: 60_000 })).rejects.toThrow('timeout 60000 of ms exceeded')
})

siteTest('an empty timeoutErrorMessage leaves the usual message', async (site, expect) => {
  const { url } = await site.listen(() => undefined)
  const adapter = glbpAdapter(site.client({ agents: [`${url}/pool/web`] }))
  await expect(axios.get('/x', { adapter, timeout: 50, timeoutErrorMessage: '' })).rejects.toThrow('timeout of 50ms exceeded')
})

siteTest('a timeout that is not a number gets one warning', async (site, expect) => {
  const [, http] = await both(site)
  const warnings = () => site.warnings.filter((text) => text.includes("axios's timeout"))
  for (const timeout of [undefined, 0, 60_000, '60000', Infinity]) await http!.get('/x', { timeout: timeout as number })
  expect(warnings()).toEqual([])
  for (const timeout of ['5s', {}]) await http!.get('/x', { timeout: timeout as number })
  expect(warnings()).toHaveLength(1)
})
