// `outcomeUnknown` on the errors of the axios adapter, with real servers. An app resends a failed order unless that flag is true.
import axios, { type AxiosError, type AxiosRequestConfig } from 'axios'
import { expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, GlbpError, isGlbpError, type GlbpOptions } from '../../src/index.js'
import { UNSENT, unsentValue } from '../../src/request/unsent.js'
import { siteTest, type Handler, type Site } from '../support/servers.js'

interface Fault {
  /** What the gateways do with the attempts, in order. The last one repeats. */
  replies: Handler[]
  config?: AxiosRequestConfig
  options?: GlbpOptions
  /** The app aborts the request when it has reached the gateway. */
  aborts?: boolean
}

const reset: Handler = ({ response }) => response.destroy()
const hang: Handler = () => undefined
const status = (code: number): Handler => ({ response }) => response.writeHead(code).end('text')
const cutOff: Handler = ({ response }) => response.writeHead(201, { 'Content-Length': 100 }).write('part', () => response.destroy())
const unsent: Handler = ({ response, gateway }) => response.writeHead(502, { [UNSENT]: unsentValue('POST', `${gateway}/orders`) }).end()

const failureOf = (request: Promise<unknown>): Promise<AxiosError> => request.then(() => expect.unreachable(), (error: AxiosError) => error)

async function order(site: Site, adapter: 'http' | 'fetch', { replies, config, options, aborts }: Fault): Promise<AxiosError> {
  const controller = new AbortController()
  await site.gateways(2, (call) => (aborts ? controller.abort() : (replies[site.calls.length - 1] ?? replies.at(-1))?.(call)))
  const http = axios.create({ adapter: glbpAdapter(site.client(options), { adapter }), signal: controller.signal })
  return failureOf(http('/orders', { method: 'POST', ...config }))
}

const IN_DOUBT: Record<string, Fault> = {
  'a reset': { replies: [reset] },
  'a reset with nativeErrors': { replies: [reset], options: { nativeErrors: true } },
  "axios's timeout": { replies: [hang], config: { timeout: 500 } },
  "the client's timeout": { replies: [hang], options: { timeout: 500 } },
  'an abort': { replies: [], aborts: true },
  ...Object.fromEntries([500, 501, 502, 503, 504, 507, 520].map((code) => [`a ${code}`, { replies: [status(code)] }])),
  'a success whose body is cut off': { replies: [cutOff] },
  'a success whose body is too large': { replies: [status(200)], config: { maxContentLength: 1 } },
  'a reset of the retry after GLBP-Unsent': { replies: [unsent, reset] },
  'a reset, and a 401 for the retry': { replies: [reset, status(401)], options: { idempotencyKey: true } },
  'a 502, and GLBP-Unsent for the retry': { replies: [status(502), unsent], options: { idempotencyKey: true } },
}

const CERTAIN: Record<string, Fault> = {
  'a 400': { replies: [status(400)] },
  'a 409 for the only attempt': { replies: [status(409)], options: { idempotencyKey: true, timeout: 8000 } },
  'a 499': { replies: [status(499)] },
  'a 500 for a GET': { replies: [status(500)], config: { method: 'GET' } },
  'GLBP-Unsent from every gateway': { replies: [unsent] },
  'GLBP-Unsent, and a 400 for the retry': { replies: [unsent, status(400)] },
  'a reset of a GET': { replies: [reset], config: { method: 'GET' } },
  'a 502 for a GET': { replies: [status(502)], config: { method: 'GET' } },
  'a 504 for a POST that only reads': { replies: [status(504)], config: { glbp: { read: true } } },
  'an abort of a GET': { replies: [], aborts: true, config: { method: 'GET' } },
  'parameters that cannot be sent': { replies: [], config: { params: { at: new Date(NaN) } } },
}

for (const adapter of ['http', 'fetch'] as const) {
  for (const [name, fault] of Object.entries(IN_DOUBT)) {
    siteTest(`${adapter}: the outcome is unknown after ${name}`, async (site, expect) => {
      const error = await order(site, adapter, fault)
      expect([error.outcomeUnknown, axios.isAxiosError(error), isGlbpError(error)]).toEqual([true, true, false])
    })
  }
  for (const [name, fault] of Object.entries(CERTAIN)) {
    siteTest(`${adapter}: the outcome is not in doubt after ${name}`, async (site, expect) => {
      const error = await order(site, adapter, fault)
      expect([error.outcomeUnknown ?? false, isGlbpError(error)]).toEqual([false, false])
    })
  }
}

// The first BFF has taken the order, and then hangs. So the key is in use when the copy arrives.
for (const adapter of ['http', 'fetch'] as const) {
  siteTest(`${adapter}: the outcome is unknown if the client's timeout ends a hung order whose copy has got 409`, async (site, expect) => {
    const isHung = (gateway: string) => gateway === site.calls[0]?.gateway
    await site.gateways(2, ({ response, gateway }) => isHung(gateway) || response.writeHead(409).end(),
      ({ response, gateway }) => isHung(gateway) || response.end())
    const http = axios.create({ adapter: glbpAdapter(site.client({ idempotencyKey: true, timeout: 8000 }), { adapter }) })
    const error = await failureOf(http.post('/orders'))
    expect([error.response, error.outcomeUnknown]).toEqual([undefined, true])
  })
}

const DIRECT: [string, Handler, string, true | undefined][] = [
  ['a reset', reset, 'POST', true],
  ['a 504', status(504), 'PUT', true],
  ['a 500', status(500), 'POST', true],
  ['a 400', status(400), 'POST', undefined],
  ['a reset', reset, 'GET', undefined],
]
for (const [name, reply, method, flag] of DIRECT) {
  siteTest(`the flag is ${flag} after ${name} for a ${method} to another host or outside apiPaths`, async (site, expect) => {
    await site.gateways(1, reply)
    const other = await site.listen(reply)
    const http = axios.create({ adapter: glbpAdapter(site.client({ apiPaths: ['/api'] })), method })
    for (const origin of [other.url, site.urls[0]]) {
      const error = await failureOf(http(`${origin}/orders`))
      expect([error.outcomeUnknown, axios.isAxiosError(error), isGlbpError(error)]).toEqual([flag, true, false])
    }
  })
}

// Requests that share a CancelToken all reject with its one reason, so a read or an unsent write may show the flag of another
// request. That errs on the safe side.
//
// The flag is enumerable, because an app that passes on a copy of the error would otherwise lose it, and send the order again.
// The price is that `isGlbpError` is true for a copy without symbols, such as one made with `for...in`.
siteTest('a copy of the error keeps the flag', async (site, expect) => {
  expect({ ...(await order(site, 'http', { replies: [reset] })) }.outcomeUnknown).toBe(true)
})

it('the flag is false for an order that was never sent', async () => {
  const glbp = createGlbp({ agents: ['http://127.0.0.1:1/pool/web'] })
  expect((await failureOf(axios.post('/orders', {}, { adapter: glbpAdapter(glbp) }))).outcomeUnknown).toBe(false)
})

siteTest('isGlbpError is true only for the cause, also in another copy of the package and for a copy of the error', async (site, expect) => {
  const error = await order(site, 'http', { replies: [reset] })
  vi.resetModules()
  const other = await import('../../src/index.js')
  expect(other.isGlbpError).not.toBe(isGlbpError)
  for (const recognizes of [isGlbpError, other.isGlbpError]) expect([error, { ...error }, error.cause].map(recognizes)).toEqual([false, false, true])
})

it('isGlbpError is true for an error of glbp.fetch whose fields axios has copied without the adapter', () => {
  const error = new GlbpError('no gateway answered', [])
  // Older versions of axios copy them by default.
  expect(isGlbpError(axios.AxiosError.from(error, error.code, undefined, undefined, undefined, { ...error }))).toBe(true)
})
