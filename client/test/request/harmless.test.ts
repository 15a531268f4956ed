// With healthy gateways, the client must do what fetch does. All servers here are real.
import { Readable } from 'node:stream'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, vi } from 'vitest'
import { createGlbp, GlbpError } from '../../src/index.js'
import { seeded, siteTest, sleep, text, until, type Handler } from '../support/servers.js'
import { fakePage } from '../world.js'

const echo: Handler = ({ response, body }) => response.end(body)
const after = (ms: number): Handler => ({ response }) => sleep(ms).then(() => response.end('done'))
/** On a busy machine, a probe that times out would cause a copy. */
const probe = { timeoutMs: 10_000 }

siteTest('requests have no time limit unless the caller sets one', async (site, expect) => {
  await site.gateways(3, after(16_000))
  const glbp = site.client({ probe })
  const results = Promise.all([
    glbp.fetch('/report', { method: 'POST' }),
    glbp.fetch('/long-poll'),
    glbp.fetch('/zero', { glbp: { timeout: 0 } }),
    site.client({ probe, timeout: Infinity, tryTimeout: Infinity }).fetch('/infinite'),
    site.client({ probe, timeout: 100 }).fetch('/overridden', { glbp: { timeout: Infinity } }),
  ].map(text))
  expect(await results).toEqual(Array(5).fill('done'))
  expect(site.calls).toHaveLength(5)
  await expect(glbp.fetch('/limited', { glbp: { timeout: 100 } })).rejects.toMatchObject({ code: 'ETIMEDOUT' })
})

siteTest('a slow PUT does not overwrite the next one', async (site, expect) => {
  const writes: string[] = []
  await site.gateways(3, async ({ response, body }) => {
    if (site.calls.length === 1) await sleep(800)
    writes.push(String(body))
    response.end()
  })
  const glbp = site.client()
  for (const body of ['old', 'new']) await glbp.fetch('/item', { method: 'PUT', body })
  expect([writes, site.calls.length]).toEqual([['old', 'new'], 2])
})

for (const init of [{ method: 'DELETE' }, { method: 'POST', headers: { 'Idempotency-Key': '1' } }]) {
  siteTest(`a slow ${init.method} runs once`, async (site, expect) => {
    await site.gateways(3, (call) => (site.calls.length > 1 ? call.response.writeHead(409).end() : after(600)(call)))
    expect(await text(site.client({ probe }).fetch('/item', init))).toBe('done')
    expect(site.calls).toHaveLength(1)
  })
}

siteTest('mutable bodies are sent as they were at the call, on a retry too', async (site, expect) => {
  await site.gateways(3, (call) => {
    const isRetry = site.calls.filter(({ request }) => request.url === call.request.url).length > 1
    return isRetry ? echo(call) : call.response.writeHead(503).end()
  })
  const glbp = site.client({ idempotencyKey: true })
  const [form, params, bytes] = [new FormData(), new URLSearchParams(), new Uint8Array([45, 0])]
  const results = ['1', '2', '3'].map((n) => {
    form.set('n', n)
    params.set('n', n)
    bytes[1] = n.charCodeAt(0)
    return Promise.all([form, params, bytes.subarray(1), bytes.buffer].map((body, k) => text(glbp.fetch(`/${n}/${k}`, { method: 'POST', body }))))
  })
  expect(await Promise.all(results)).toEqual(['1', '2', '3'].map((n) => [expect.stringContaining(`\r\n\r\n${n}\r\n`), `n=${n}`, n, `-${n}`]))
})

siteTest('a page that a gateway served keeps its session, even if the probes there are slow too', async (site, expect) => {
  const slowAtHome: Handler = (call) => (call.gateway === site.urls[0] ? after(900)(call) : call.response.end('guest'))
  await site.gateways(3, slowAtHome, slowAtHome)
  const glbp = site.client({ env: { page: fakePage(site.urls[0]).page } })
  for (let k = 0; k < 5; k++) expect(await text(glbp.fetch('/me'))).toBe('done')
  expect(site.calls).toHaveLength(5)
})

siteTest('a POST that blocks its BFF for 3 s succeeds and keeps its session, although the agent reports the BFF down', async (site, expect) => {
  await site.processes(3)
  const { agents, report } = await site.agent()
  const glbp = site.client({ agents })
  await until(() => glbp.pool)
  const home = await text(glbp.fetch('/login', { credentials: 'include' }))
  const blocked = text(glbp.fetch('/block', { method: 'POST', credentials: 'include' }))
  report(home, { state: 'down', alive: false, weight: 0 })
  await until(() => glbp.pool?.version === 2)
  expect([await text(glbp.fetch('/me', { credentials: 'include' })), await blocked]).toEqual([home, home])
  expect(await text(fetch(`${home}/count`))).toBe('3')
})

siteTest('a GET that crashes its BFF takes down at most 3 of 8', async (site, expect) => {
  await site.processes(8)
  const glbp = site.client()
  await expect(glbp.fetch('/crash')).rejects.toThrow(GlbpError)
  const alive = await Promise.all(site.urls.map((url) => fetch(`${url}/health`).then(() => true, () => false)))
  expect(alive.filter(Boolean).length).toBeGreaterThanOrEqual(5)
  expect((await glbp.fetch('/next')).status).toBe(200)
})

for (const [status, requests] of [[429, 1], [500, 1], [503, 2]] as const) {
  siteTest(`a ${status} from 20 healthy gateways costs ${requests} request(s)`, async (site, expect) => {
    await site.gateways(20, ({ response }) => response.writeHead(status, { 'Retry-After': '1' }).end())
    expect((await site.client().fetch('/api')).status).toBe(status)
    expect(site.calls).toHaveLength(requests)
  })
}

const brokenProbes: Record<string, Handler> = {
  'redirects to a login': ({ response }) => response.writeHead(302, { Location: '/login' }).end(),
  'is missing': ({ response }) => response.writeHead(404).end(),
  'cannot be read': ({ response }) => response.destroy(),
}
for (const [problem, health] of Object.entries(brokenProbes)) {
  siteTest(`if /health ${problem}, the status is ok and there is one warning`, async (site, expect) => {
    await site.gateways(3, echo, health)
    const glbp = site.client({ probe: { intervalMs: 200 } })
    while (site.probes.length < 15 || !site.warnings.length) {
      await glbp.fetch('/api')
      await sleep(50)
      expect(glbp.status).toBe('ok')
    }
    expect(site.warnings).toEqual([expect.stringContaining('/health')])
  })
}

siteTest('a client on a server spreads requests by weight', async (site, expect) => {
  await site.gateways(3, echo)
  const gateways = site.urls.map((url, k) => ({ url, weight: k ? 100 : 200 }))
  // The clock stands still, so that a busy machine makes no gateway look slow.
  const glbp = createGlbp({ gateways, env: { random: seeded(1), now: () => 0 } })
  for (let k = 0; k < 400; k++) await text(glbp.fetch('/api'))
  for (const { url, weight } of gateways)
    expect(Math.abs(site.calls.filter(({ gateway }) => gateway === url).length - weight)).toBeLessThan(40)
})

siteTest('a network failure is a GlbpError with the TypeError as its cause', async (site, expect) => {
  await site.gateways(2, ({ response }) => response.destroy())
  const error = await site.client().fetch('/api').catch((reason: unknown) => reason)
  expect(error).toBeInstanceOf(GlbpError)
  expect(error).toMatchObject({ name: 'GlbpError', code: 'ERR_NETWORK', outcomeUnknown: false, cause: expect.any(TypeError) })
})

siteTest('inherited options count', async (site, expect) => {
  await site.gateways(2, echo)
  expect(await text(site.client().fetch('/api', Object.create({ method: 'POST', body: 'inherited' })))).toBe('inherited')
})

siteTest('a retry works with a fetch whose bodies are Node streams', async (site, expect) => {
  await site.gateways(2, ({ response }) => response.writeHead(site.calls.length > 1 ? 200 : 503).end())
  const nodeFetch: typeof fetch = async (url, init) => Object.defineProperty(await fetch(url, init), 'body', { value: Readable.from([]) })
  expect((await site.client().fetch('/api', { glbp: { fetch: nodeFetch } })).status).toBe(200)
})

describe('with changed globals', () => {
  siteTest('without AbortSignal.any, requests and probes work, and a signal still aborts the body', async (site, expect) => {
    await site.gateways(2, ({ response }) => response.write('start'))
    const { any } = AbortSignal
    Object.assign(AbortSignal, { any: undefined })
    try {
      const glbp = site.client({ agents: (await site.agent()).agents })
      const controller = new AbortController()
      const body = (await glbp.fetch('/stream', { signal: controller.signal })).text()
      controller.abort()
      await expect(body).rejects.toMatchObject({ name: 'AbortError' })
      await until(() => glbp.pool && glbp.gateways.every(({ latency }) => latency))
    } finally {
      Object.assign(AbortSignal, { any })
    }
  }, false)

  siteTest('a timeout signal ends a stalled body after a garbage collection', async (site, expect) => {
    await site.gateways(1, ({ response }) => response.write('start'))
    setFlagsFromString('--expose-gc')
    const result = text(site.client().fetch('/stream', { signal: AbortSignal.timeout(1000) })).catch((error: Error) => error.name)
    await sleep(300)
    runInNewContext('gc()')
    expect(await result).toBe('TimeoutError')
  }, false)

  const wrappers: Record<string, (inner: typeof fetch) => typeof fetch> = {
    directly: (inner) => inner,
    'behind an async wrapper': (inner) => (input, init) => sleep(1).then(() => inner(input, { ...init })),
    'behind a wrapper that builds a Request': (inner) => (input, init) => inner(new Request(input, init)),
  }
  for (const [how, wrap] of Object.entries(wrappers)) {
    siteTest(`it can replace the global fetch ${how}`, async (site, expect) => {
      await site.gateways(2, echo)
      const thirdParty = await site.listen(({ response }) => response.end('foreign'))
      vi.stubGlobal('fetch', wrap(site.client().fetch))
      try {
        expect(await text(fetch(thirdParty.url))).toBe('foreign')
        expect(await text(fetch(`${site.urls[0]}/api`, { method: 'POST', body: 'own' }))).toBe('own')
        expect(site.calls).toHaveLength(1)
      } finally {
        vi.unstubAllGlobals()
      }
    }, false)
  }
})
