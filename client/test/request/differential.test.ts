// Random requests go through fetch and through the client to real gateways with one store. SEED=7 runs another series.
import * as fc from 'fast-check'
import { GlbpError } from '../../src/index.js'
import { siteTest, sleep, until, type Handler } from '../support/servers.js'

const SEEDS = process.env.SEED ? [Number(process.env.SEED)] : [1, 2, 3, 4, 5]
const RESET = 0
const RETRIED = [RESET, 502, 503, 504]

const BODIES = {
  none: () => null,
  text: (value: string) => value,
  large: (value: string) => value.padEnd(100_000),
  bytes: (value: string) => new TextEncoder().encode(`--${value}`).subarray(2),
  blob: (value: string) => new Blob([value], { type: 'text/x-test' }),
  params: (value: string) => new URLSearchParams({ value }),
  stream: (value: string) => new Blob([value]).stream(),
  form(value: string) {
    const form = new FormData()
    form.append('field', value)
    form.append('file', new Blob([value]), 'name.txt')
    return form
  },
}

const mostly = <const T, const U>(usual: T, ...others: U[]) => fc.constantFrom<T | U>(...others, ...Array<T>(2 * others.length).fill(usual))
const operation = fc.record({
  method: fc.constantFrom('GET', 'HEAD', 'OPTIONS', 'POST', 'PUT', 'PATCH', 'DELETE', 'put'),
  item: fc.nat(3),
  value: fc.string({ unit: 'grapheme', minLength: 1 }),
  body: fc.constantFrom(...(Object.keys(BODIES) as (keyof typeof BODIES)[])),
  bodyOnRead: mostly(false, true),
  keyed: fc.boolean(),
  input: fc.constantFrom('string', 'URL', 'Request'),
  status: mostly(200, 201, 204, 400, 401, 404, 409, 429, 500, ...RETRIED),
  redirect: mostly(0, 301, 302, 303, 307, 308),
  redirectMode: mostly('follow', 'manual', 'error'),
  signal: mostly('none', 'unused', 'before', 'waiting', 'reading'),
  delayMs: mostly(0, 5, 20, 50, 150, 650),
// fetch cannot redirect a stream. The client can if it comes in a Request, which it buffers.
}).filter(({ redirect, body }) => !redirect || body !== 'stream')
type Operation = typeof operation extends fc.Arbitrary<infer T> ? T : never

/** One side of the comparison. */
class Run {
  readonly store: Record<number, string[]> = {}
  readonly deliveries: number[]
  readonly #reached = new Set<number>()

  constructor(readonly operations: Operation[]) {
    this.deliveries = operations.map(() => 0)
  }

  readonly serve: Handler = async ({ request: { url = '', method = '', headers }, response, body }) => {
    const [, , number, moved] = url.split('/')
    const index = Number(number)
    const { redirect, delayMs, status, item, signal } = this.operations[index]!
    if (!moved) this.deliveries[index]!++
    this.#reached.add(index)
    if (signal === 'waiting') return
    if (redirect && !moved) return response.writeHead(redirect, { Location: `${url}/moved` }).end()
    await sleep(delayMs)
    if (status === RESET) return response.destroy()
    const received = `${method} ${headers['content-type']} ${headers['idempotency-key']} ${body.length} ${String(body).trim()}`
      .replace(/-+formdata-\S+/g, 'boundary')
    if (status < 300 && !['GET', 'HEAD', 'OPTIONS'].includes(method)) (this.store[item] ??= []).push(received)
    response.writeHead(status, { 'X-Writes': this.store[item]?.length ?? 0 }).flushHeaders()
    if (signal !== 'reading' || method === 'HEAD' || status === 204) response.end(received)
  }

  async play(send: typeof fetch, base: string) {
    const results = []
    for (const [index, one] of this.operations.entries()) {
      const result = this.#send(send, `${base}/${index}`, index, one).catch((error: Error) => (error instanceof GlbpError ? (error.cause as Error) : error).name)
      results.push({ ...one, result: await result })
    }
    return results
  }

  async #send(send: typeof fetch, url: string, index: number, one: Operation) {
    const controller = new AbortController()
    const init = {
      method: one.method,
      body: hasBody(one) ? BODIES[one.body](one.value) : null,
      headers: one.keyed ? { 'Idempotency-Key': String(index) } : {},
      redirect: one.redirectMode,
      signal: one.signal === 'none' ? null : controller.signal,
      duplex: 'half',
    } as RequestInit
    if (one.signal === 'before') controller.abort(new RangeError('custom reason'))
    const request = one.input === 'Request' && new Request(url, init)
    const pending = request ? send(request) : send(one.input === 'URL' ? new URL(url) : url, init)
    if (one.signal === 'waiting') {
      let failed = false
      pending.catch(() => (failed = true))
      await until(() => failed || this.#reached.has(index))
      controller.abort()
    }
    const response = await pending
    const { status, statusText, redirected, headers } = response
    const body = response.text()
    if (one.signal === 'reading' && headers.has('X-Writes')) controller.abort()
    return { status, statusText, redirected, writes: headers.get('X-Writes'), body: await body, used: request && request.bodyUsed }
  }
}

const hasBody = ({ method, bodyOnRead }: Operation) => bodyOnRead || !['GET', 'HEAD'].includes(method)

/** The documented retry: one more attempt after a network error, 502, 503 or 504, if the request may be sent twice. */
function isRetried(one: Operation) {
  // The client buffers the body of a Request, so it can send that stream again.
  const isStreamed = hasBody(one) && one.body === 'stream' && one.input !== 'Request'
  const repeatable = (one.keyed || !['POST', 'PATCH'].includes(one.method)) && !isStreamed
  if (!repeatable || one.signal === 'waiting') return false
  return one.redirect && one.redirectMode !== 'follow' ? one.redirectMode === 'error' : RETRIED.includes(one.status)
}

for (const seed of SEEDS) {
  siteTest(`seed ${seed}: results and store equal those of fetch`, async (site, expect) => {
    const operations = await fc.sample<Operation>(operation, { seed, numRuns: 100, plugins: [fc.unbiased()] })
    const [control, subject] = [new Run(operations), new Run(operations)]
    await site.gateways(3, (call) => (call.request.url!.startsWith('/control') ? control : subject).serve(call))
    // On a busy machine, a probe that times out would cause a copy.
    const glbp = site.client({ probe: { timeoutMs: 20_000 }, ...(seed % 2 === 0 && { env: { page: undefined } }) })
    const [expected, actual] = await Promise.all([control.play(fetch, `${site.urls[0]}/control`), subject.play(glbp.fetch, `${site.urls[0]}/subject`)])
    expect(actual).toEqual(expected)
    expect(subject.store).toEqual(control.store)
    expect(Object.values(control.store).flat().length).toBeGreaterThan(10)
    expect(operations.filter((one, k) => subject.deliveries[k] !== control.deliveries[k]! * (isRetried(one) ? 2 : 1))).toEqual([])
  })
}
