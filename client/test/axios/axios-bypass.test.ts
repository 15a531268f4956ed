// The warning for an axios instance whose requests all name another host, with real servers.
import axios, { type AxiosInstance } from 'axios'
import { glbpAdapter } from '../../src/axios/index.js'
import type { GlbpOptions } from '../../src/index.js'
import { siteTest, until, type Site } from '../support/servers.js'

async function setUp(site: Site, options: GlbpOptions = {}) {
  await site.gateways(2, ({ response }) => response.end('gateway'))
  const other = await site.listen(({ response }) => response.end('other'))
  const glbp = site.client({ ...options, ...clockOf(site) })
  return { glbp, other: other.url, http: axios.create({ adapter: glbpAdapter(glbp) }) }
}

const skippedMs = new WeakMap<Site, number>()
const clockOf = (site: Site): GlbpOptions => ({ env: { now: () => skippedMs.get(site) ?? 0 } })

/** Sends one request per second of the client's clock. */
async function repeat(site: Site, send: (index: number) => Promise<unknown>, times = 20): Promise<void> {
  for (let index = 0; index < times; index++) {
    await send(index)
    skippedMs.set(site, (skippedMs.get(site) ?? 0) + 1000)
  }
}

/** Builds the URL as the code from openapi-generator does. */
const listOrders = async (http: AxiosInstance, basePath: string): Promise<string> =>
  (await http.request<string>({ url: `${http.defaults.baseURL ? '' : basePath}/orders?token=secret` })).data

for (const options of [{}, { apiPaths: ['/v1'] }]) {
  siteTest(`generated code gets one warning, and its requests still work, with the options ${JSON.stringify(options)}`, async (site, expect) => {
    const { http, other } = await setUp(site, options)
    await repeat(site, async () => expect(await listOrders(http, `${other.replace('//', '//user:secret@')}/v1`)).toBe('other'))
    expect(site.warnings).toEqual([expect.stringContaining(`another host, such as ${other}. `)])
    expect(site.warnings.join()).not.toContain('secret')
    expect(await listOrders(http, '/v1')).toBe('gateway')
  })
}

siteTest('JSON writes get the warning too, although another instance uses the gateways', async (site, expect) => {
  const { glbp, http, other } = await setUp(site)
  await axios.get('/orders', { adapter: glbpAdapter(glbp) })
  await repeat(site, () => http.post(`${other}/orders`, { item: 1 }))
  expect(site.warnings).toEqual([expect.stringContaining('basePath')])
})

siteTest('an upload to a storage host does not hide the requests to another host', async (site, expect) => {
  const { http, other } = await setUp(site)
  const storage = await site.listen(({ response }) => response.end())
  await http.put(`${storage.url}/file`, Buffer.from('file'))
  await repeat(site, () => listOrders(http, other))
  expect(site.warnings).toEqual([expect.stringContaining(`such as ${other}. `)])
})

// Instances that share one adapter count as one, because axios does not tell an adapter which instance calls it. So generated code
// gets no warning once any of them has used a gateway: it looks like "many requests to another host after a call of the API".
const HARMLESS: Record<string, (http: AxiosInstance, other: string, site: Site) => Promise<unknown>> = {
  'an upload in many parts to a storage host': (http, other, site) =>
    repeat(site, (part) => http.put(`${other}/file?part=${part}`, Buffer.from('part'))),
  'forms for a storage host': (http, other, site) => repeat(site, () => http.postForm(`${other}/bucket`, { file: Buffer.from('file') })),
  'a few files from a CDN before the first call of the API': (http, other, site) => repeat(site, () => http.get(`${other}/en.json`), 4),
  'many files from a CDN beside the first call of the API': (http, other) =>
    Promise.all([...Array.from({ length: 20 }, () => http.get(`${other}/en.json`)), http.get('/orders')]),
  'many requests to another host after a call of the API': (http, other, site) =>
    http.get('/orders').then(() => repeat(site, () => http.get(other))),
  'many files from a CDN just before the first call of the API': async (http, other, site) => {
    await Promise.all(Array.from({ length: 20 }, () => http.get(`${other}/en.json`)))
    await repeat(site, (index) => http.get(index === 3 ? '/orders' : `${other}/en.json`))
  },
  'multipart uploads, with the small requests that start and complete them': (http, other, site) => repeat(site, async () => {
    await http.post(`${other}/file?uploads`)
    await http.put(`${other}/file?partNumber=1`, Buffer.from('part'))
    await http.post(`${other}/file?uploadId=1`, '<CompleteMultipartUpload/>')
  }),
  'multipart uploads that all start before the first part': async (http, other, site) => {
    await Promise.all(Array.from({ length: 10 }, () => http.post(`${other}/file?uploads`)))
    await http.put(`${other}/file?partNumber=1`, Buffer.from('part'))
    await repeat(site, () => http.post(`${other}/file?uploadId=1`, '<CompleteMultipartUpload/>'))
  },
  'large texts for a storage host': (http, other, site) => repeat(site, () => http.put(`${other}/report.csv`, 'a,b\n'.repeat(30_000))),
  'URLs that name a gateway': (http, _, site) => repeat(site, () => http.get(`${site.urls[0]}/orders`)),
  'data URLs': (http, _, site) => repeat(site, () => http.get('data:text/plain;base64,YQ==')),
}
for (const [name, send] of Object.entries(HARMLESS)) {
  siteTest(`no warning for ${name}`, async (site, expect) => {
    const { http, other } = await setUp(site)
    await send(http, other, site)
    expect(site.warnings).toEqual([])
  })
}

siteTest("no warning for a gateway's files outside apiPaths", async (site, expect) => {
  const { http } = await setUp(site, { apiPaths: ['/api'] })
  await repeat(site, () => http.get(`${site.urls[0]}/logo.svg`))
  expect([site.calls.length, site.warnings]).toEqual([20, []])
})

siteTest('no warning for URLs that name a gateway before the first pool', async (site, expect) => {
  await site.gateways(1, ({ response }) => response.end())
  let polls = 0
  const silentAgent = await site.listen(() => polls++)
  const http = axios.create({ adapter: glbpAdapter(site.client({ gateways: [], agents: [`${silentAgent.url}/pool`], ...clockOf(site) })) })
  await until(() => polls)
  await repeat(site, () => http.get(`${site.urls[0]}/orders`))
  expect([site.calls.length, site.warnings.filter((text) => text.includes('axios'))]).toEqual([20, []])
})
