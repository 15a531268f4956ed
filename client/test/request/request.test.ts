import { Readable } from 'node:stream'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, GlbpError, type Glbp, type GlbpOptions } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

let glbp: Glbp | undefined
afterEach(() => {
  glbp?.stop()
  vi.useRealTimers()
})

/** A client with a pool that neither polls nor probes, unless it is started. */
function client(world: World, more: Partial<GlbpOptions> = {}, from = pool()) {
  cluster(world, () => from, from.gateways.length)
  return (glbp = createGlbp(world.options({ pool: from, ...more })))
}
const all = (world: World, answer: Parameters<World['hosts']['set']>[1], count = 3) => {
  for (let k = 1; k <= count; k++) world.hosts.set(`http://g${k}`, answer)
}
/** Runs the clock until it is settled. */
async function settle<T>(world: World, promise: Promise<T>, ms = 20_000): Promise<T> {
  promise.catch(() => undefined)
  await world.pass(ms)
  return promise
}
/** A gateway that passes its probes, and asks requests to wait. */
const busy = (wait: string) => ({ path }: { path: string }) => (path === '/api' ? { status: 503, headers: { 'Retry-After': wait } } : {})
const sent = (world: World, path = /^\/api/) => world.calls.filter((call) => path.test(call.path))

describe('a request', () => {
  it('goes to a gateway with its path, method, body and headers', async () => {
    const world = new World()
    const answer = await settle(world, client(world).fetch('/api/x?a=1', { headers: { A: 'b' } }))
    expect(await answer.text()).toMatch(/^g\d$/)
    expect(sent(world)).toHaveLength(1)
    expect(sent(world)[0]).toMatchObject({ path: '/api/x?a=1', method: 'GET' })
  })
  it('takes a Request and urls of gateways, and refuses those of others', async () => {
    const world = new World()
    const body = JSON.stringify({ a: 1 })
    const request = new Request('http://g1/api/y', { method: 'PUT', body, headers: { 'X-A': '1' } })
    await settle(world, client(world).fetch(request))
    const { init, method, path } = sent(world)[0]!
    expect([method, path, new Headers(init.headers).get('X-A')]).toEqual(['PUT', '/api/y', '1'])
    expect(await new Response(init.body).text()).toBe(body)
    await expect(glbp!.fetch('https://elsewhere.example/x')).rejects.toThrow(/neither a path nor a url of a gateway/)
    await expect(glbp!.fetch('//elsewhere.example/x')).rejects.toThrow(/neither a path nor a url of a gateway/)
    await expect(glbp!.fetch('http://g1.evil.example/x')).rejects.toThrow(/neither a path nor a url of a gateway/)
  })
  it('takes what is said beside a Request in the place of its own, and undefined for nothing said', async () => {
    const world = new World()
    const put = () => new Request('http://g1/api', { method: 'PUT', body: 'own', headers: { A: 'own' } })
    const said = async (init: RequestInit) => {
      await settle(world, client(world).fetch(put(), init))
      const { method, init: { headers, body } } = sent(world).at(-1)!
      return [method, new Headers(headers).get('A'), await new Response(body).text()]
    }
    const nothing = { method: undefined, headers: undefined, body: undefined } as unknown as RequestInit
    expect(await said(nothing)).toEqual(['PUT', 'own', 'own'])
    expect(await said({ body: null })).toEqual(['PUT', 'own', 'own'])
    expect(await said({ method: 'POST', headers: { A: 'b' }, body: 'c' })).toEqual(['POST', 'b', 'c'])
  })
  it('has the headers that it was given, whatever becomes of them', async () => {
    const world = new World()
    const glbp = client(world)
    const headers = new Headers()
    const calls = ['1', '2', '3'].map((id) => {
      headers.set('X-Id', id)
      return glbp.fetch('/api', { headers })
    })
    await settle(world, Promise.all(calls))
    expect(sent(world).map(({ init }) => new Headers(init.headers).get('X-Id')).sort()).toEqual(['1', '2', '3'])
  })
  it.each([
    ['FormData', () => new FormData()], ['URLSearchParams', () => new URLSearchParams('a=1')], ['a string', () => 'a'],
    ['a typed Blob', () => new Blob(['a'], { type: 'text/x' })], ['bytes', () => new Uint8Array(1)],
  ])('leaves the type of %s to fetch', async (_, body) => {
    const world = new World()
    await settle(world, client(world).fetch('/api', { method: 'POST', body: body() }))
    expect([...new Headers(sent(world)[0]!.init.headers)]).toEqual([])
  })
  it('of an absolute url that comes before the first pool waits for it', async () => {
    const world = new World()
    const from = pool()
    cluster(world, () => from)
    glbp = createGlbp(world.options())
    const before = glbp.fetch('http://g1/api/x')
    await expect(settle(world, before, 10)).rejects.toThrow(/no pool yet/)
    glbp.start()
    const own = glbp.fetch('http://g2/api/y?a=1')
    const strange = glbp.fetch('https://elsewhere.example/x')
    strange.catch(() => undefined)
    await vi.dynamicImportSettled()
    expect((await settle(world, own, 500)).status).toBe(200)
    expect(sent(world).map(({ path }) => path)).toEqual(['/api/y?a=1'])
    await expect(strange).rejects.toThrow(/elsewhere.*neither a path nor a url of a gateway \(http:\/\/g1, http:\/\/g2/)
  })
  it.each([
    ['a GET with a body', { body: 'x' }], ['a HEAD with a body', { method: 'HEAD', body: new Uint8Array(1) }],
    ['an empty body of GET', { body: '' }], ['a forbidden method', { method: 'TRACE' }],
    ['a header of two lines', { headers: { A: 'b\nc' } }], ['a mode that is none', { mode: 'same' }],
    ['a stream without duplex', { method: 'PUT', body: new ReadableStream() }], ['a signal that is none', { signal: {} }],
  ])('that is a mistake of the caller is thrown at once, and held against nobody: %s', async (_, init) => {
    const world = new World()
    const glbp = client(world)
    const failed = vi.fn()
    for (const type of ['failover', 'change', 'degraded'] as const) glbp.on(type, failed)
    await expect(glbp.fetch('/api', init as RequestInit)).rejects.toThrow(TypeError)
    expect(sent(world)).toEqual([])
    expect(failed).not.toHaveBeenCalled()
    expect(glbp.gateways.every((one) => one.inFlight === 0 && one.alive)).toBe(true)
    expect([vi.getTimerCount(), world.listeners]).toEqual([0, 0])
  })
  it('of a page goes to the gateway where the others went', async () => {
    const world = new World()
    const glbp = client(world)
    await settle(world, Promise.all(Array.from({ length: 60 }, () => glbp.fetch('/api'))))
    expect(world.count(glbp.pick().url)).toBe(60)
  })
})

describe.each([['down', 'down'], ['502', { status: 502 }], ['503', { status: 503 }], ['504', { status: 504 }],
  ['stalled', 'stall']] as const)('with gateways %s', (_, answer) => {
  it('one of three that serves is enough for every request', async () => {
    const world = new World()
    const glbp = client(world)
    all(world, answer)
    world.hosts.set('http://g2', { body: 'g2' })
    for (let k = 0; k < 20; k++) {
      const response = await settle(world, glbp.fetch('/api'), 5000)
      expect(response.status).toBe(200)
    }
    const first = sent(world).filter(({ at }) => at === sent(world)[0]!.at)
    expect(first.length).toBeLessThanOrEqual(3)
  })
  it('a POST arrives exactly once', async () => {
    const world = new World()
    const glbp = client(world)
    all(world, answer)
    glbp.fetch('/api', { method: 'POST', body: 'x' }).catch(() => undefined)
    await world.pass(60_000)
    expect(sent(world)).toHaveLength(1)
  })
})

describe('what may be sent again', () => {
  it.each([
    ['GET', {}, 2], ['HEAD', { method: 'HEAD' }, 2], ['PUT', { method: 'PUT', body: 'x' }, 2],
    ['DELETE', { method: 'delete' }, 2], ['POST', { method: 'POST' }, 1], ['PATCH', { method: 'PATCH' }, 1],
    ['POST with a key', { method: 'POST', headers: { 'idempotency-key': '1' } }, 2],
    ['POST by opt-in', { method: 'POST', glbp: { retry: true } }, 2], ['GET opted out', { glbp: { retry: false } }, 1],
    ['PUT of a stream', { method: 'PUT', body: new ReadableStream(), duplex: 'half' }, 1],
    ['PUT of what Node takes for a stream', { method: 'PUT', body: Readable.from(['a']), duplex: 'half' }, 1],
  ])('%s', async (_, init, times) => {
    const world = new World()
    const glbp = client(world)
    all(world, 'down')
    await expect(settle(world, glbp.fetch('/api', init as RequestInit))).rejects.toThrow(GlbpError)
    expect(sent(world)).toHaveLength(times)
    expect(new Set(sent(world).map(({ origin }) => origin)).size).toBe(times)
  })
  it('other statuses are answers', async () => {
    for (const status of [400, 401, 404, 408, 409, 429, 500, 501]) {
      const world = new World()
      const glbp = client(world)
      all(world, { status })
      expect((await settle(world, glbp.fetch('/api'))).status).toBe(status)
      expect(sent(world)).toHaveLength(1)
    }
  })
  it('no stream, though it is no iterator in older browsers', async () => {
    const world = new World()
    const glbp = client(world)
    all(world, 'down')
    const own = Object.getOwnPropertyDescriptor(ReadableStream.prototype, Symbol.asyncIterator)!
    delete (ReadableStream.prototype as never)[Symbol.asyncIterator]
    const init = { method: 'PUT', body: new ReadableStream(), duplex: 'half' } as RequestInit
    await settle(world, glbp.fetch('/api', init)).catch(() => undefined)
    Object.defineProperty(ReadableStream.prototype, Symbol.asyncIterator, own)
    expect(sent(world)).toHaveLength(1)
  })
  it('a single gateway is tried again', async () => {
    const world = new World()
    const glbp = client(world, {}, pool({ weights: [100] }))
    let calls = 0
    world.hosts.set('http://g1', ({ path }) => (path === '/api' && ++calls < 2 ? 'down' : { body: 'at last' }))
    expect(await (await settle(world, glbp.fetch('/api'))).text()).toBe('at last')
  })
  it('an answer of failure is handed over when nobody has a better one', async () => {
    const world = new World()
    const glbp = client(world)
    all(world, { status: 503, body: 'sorry' })
    const response = await settle(world, glbp.fetch('/api'))
    expect([response.status, await response.text()]).toEqual([503, 'sorry'])
  })
})

describe('without a pool', () => {
  /** Three agents that give none, and what a request says of it. */
  async function told(world: World, more: Partial<GlbpOptions> = {}): Promise<string> {
    glbp = createGlbp(world.options(more))
    glbp.start()
    await vi.dynamicImportSettled()
    const error: unknown = await settle(world, glbp.fetch('/api')).catch((e: unknown) => e)
    expect(error).toBeInstanceOf(GlbpError)
    expect((error as GlbpError).message).toBe('there is no pool yet')
    return (error as GlbpError).attempts.map((one) => `${one.url}: ${one.error}`).join('; ')
  }
  it('the error says of each agent why', async () => {
    const world = new World()
    world.hosts.set('http://a1', 'down').set('http://a2', 'stall')
    world.hosts.set('http://a3', { status: 404, body: { error: 'this agent serves no such group' } })
    const text = await told(world)
    expect(text).toContain('http://a1/pool/web: Failed to fetch')
    expect(text).toContain('http://a2/pool/web: no answer in 2 s')
    expect(text).toMatch(/a3\/pool\/web: it answered 404 \(this agent serves no such group\): is that the url of an agent's pool/)
  })
  it.each([
    ['a page in its place', { body: '<!doctype html>' }, /a1\/pool\/web: its answer is not JSON: is that the url of an agent/],
    ['no table yet', { status: 503, body: { error: 'no table yet' } }, /a1\/pool\/web: it answered 503 \(no table yet\)(;|$)/],
    ['a gateway in its place', { body: { orders: [] } }, /a1\/pool\/web: its answer is not the pool of an agent: is that the url of one/],
    ['nobody in it', { body: { ...pool(), gateways: [] } }, /a1\/pool\/web: the pool has no usable gateway/],
  ])('%s is told as that', async (_, answer, text) => {
    const world = new World()
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://a${k}`, answer)
    expect(await told(world)).toMatch(text)
  })
  it('CORS is told as that, and so is mixed content', async () => {
    const world = new World()
    world.page = fakePage('https://shop.example.com', 'https:').page
    for (let k = 1; k <= 2; k++) world.hosts.set(`https://a${k}`, ({ init }) => (init.mode === 'no-cors' ? {} : 'down'))
    const text = await told(world, { agents: ['https://a1/pool', 'http://a2/pool'] })
    expect(text).toMatch(/https:\/\/a1\/pool: https:\/\/a1 is up, but .*CORS.*http\.cors.*a second Access-Control-Allow-Origin/)
    expect(text).toMatch(/http:\/\/a2\/pool: .*mixed content/)
  })
})

describe('time', () => {
  it('a gateway that says nothing is overtaken, once: later than is normal there, and the page goes on elsewhere', async () => {
    const world = new World()
    const glbp = client(world)
    const { url } = glbp.pick()
    for (let k = 0; k < 30; k++) await settle(world, glbp.fetch('/api'), 100)
    world.hosts.set(url, 'stall')
    expect((await settle(world, glbp.fetch('/api'), 750)).status).toBe(200)
    for (let k = 0; k < 10; k++) expect((await settle(world, glbp.fetch('/api'), 10)).status).toBe(200)
    await world.pass(12_000)
    expect(world.open).toBe(0)
    expect(world.count(url, /api/)).toBe(31)
    expect(sent(world)).toHaveLength(42)
  })
  it('a gateway that is slow by nature is waited for', async () => {
    const world = new World()
    const glbp = client(world)
    all(world, { ms: 2500 })
    for (let k = 0; k < 200; k++) {
      void glbp.fetch('/api')
      await world.pass(100)
    }
    await world.pass(5000)
    expect(sent(world).length).toBe(200)
  })
  it('no gateway is blamed, and nothing is copied, if all are equally slow', async () => {
    const world = new World()
    const glbp = client(world)
    const { url } = glbp.pick()
    all(world, { body: 'slow', ms: 1500 })
    expect((await settle(world, glbp.fetch('/api'), 1501)).status).toBe(200)
    expect(sent(world)).toHaveLength(1)
    await world.pass(4000)
    expect(world.open).toBe(0)
    expect(glbp.pick().url).toBe(url)
  })
  it('timeout ends all, and says what was tried without credentials or query', async () => {
    const world = new World()
    const glbp = client(world, { tryTimeout: 10_000, timeout: 15_000 })
    all(world, 'stall')
    const error = await settle(world, glbp.fetch('/api?token=secret')).catch((e: unknown) => e)
    expect(error).toBeInstanceOf(GlbpError)
    const { attempts, message, code } = error as GlbpError
    expect([message, code]).toEqual(['no gateway answered', 'ETIMEDOUT'])
    expect(JSON.stringify(attempts)).not.toContain('secret')
    expect(attempts).toHaveLength(2)
    expect(new Set(attempts.map(({ url }) => url)).size).toBe(2)
    expect(attempts[0]!.ms).toBeGreaterThanOrEqual(10_000)
    await world.pass(10_000)
    expect([world.open, world.listeners]).toEqual([0, 0])
  })
  it('timeout frees the connections of what was tried', async () => {
    const world = new World()
    const glbp = client(world)
    all(world, 'stall')
    await expect(settle(world, glbp.fetch('/api', { glbp: { timeout: 3000 } }), 18_000)).rejects.toMatchObject({ code: 'ETIMEDOUT' })
    expect(sent(world)).toHaveLength(1)
    expect([world.open, vi.getTimerCount()]).toEqual([0, 0])
  })
  it('after a 503 another gateway answers, and the page leaves the first one alone for as long as it asks', async () => {
    const world = new World()
    const glbp = client(world)
    const { url } = glbp.pick()
    world.hosts.set(url, busy('30'))
    glbp.fetch('/api', { method: 'POST' }).catch(() => undefined)
    await world.pass(10)
    expect(glbp.pick().url).not.toBe(url)
    const second = glbp.pick().url
    world.hosts.set(second, busy('5'))
    expect((await settle(world, glbp.fetch('/api'), 500)).status).toBe(200)
    expect([world.count(url, /api/), world.count(second, /api/)]).toEqual([1, 1])
  })
  it('the page returns within five minutes to a gateway that asked for a pause', async () => {
    const world = new World()
    const glbp = client(world)
    const { url } = glbp.pick()
    glbp.start()
    await vi.dynamicImportSettled()
    world.hosts.set(url, busy('2'))
    await settle(world, glbp.fetch('/api'), 1000)
    expect(glbp.pick().url).not.toBe(url)
    for (let k = 0; k < 310; k++) {
      await world.pass(1000)
      glbp.pick()
    }
    expect(glbp.pick().url).toBe(url)
  })
  it('Retry-After of 503 keeps that gateway out of the choice, and nobody waits', async () => {
    const world = new World()
    const glbp = client(world)
    const { url } = glbp.pick()
    world.hosts.set(url, busy('30'))
    for (let k = 0; k < 60; k++) expect((await settle(world, glbp.fetch('/api'), 300)).status).toBe(200)
    expect(world.count(url, /api/)).toBe(1)
    expect(glbp.explain().filter(({ eligible }) => !eligible)).toHaveLength(1)
  })
  it.each(['x', '-1', '', 'Thu, 01 Jan 1970 00:00:10 GMT'])('Retry-After %j changes nothing', async (text) => {
    const world = new World()
    const own = client(world).pick().url
    world.hosts.set(own, busy(text))
    await settle(world, glbp!.fetch('/api'), 500)
    expect(world.count(own, /api/)).toBe(1)
    expect(glbp!.explain().every(({ eligible }) => eligible)).toBe(true)
  })
})

it('a fetch that somebody has replaced and that throws is a gateway\'s failure as any', async () => {
  const world = new World()
  const { fetch: sends, ...env } = world.env()
  let calls = 0
  vi.stubGlobal('fetch', (...all: Parameters<typeof fetch>) => {
    if (String(all[0]).endsWith('/api') && ++calls < 2) throw new Error('wrapped badly')
    return sends!(...all)
  })
  try {
    const answer = await settle(world, client(world, { env }).fetch('/api'))
    expect([answer.status, calls]).toEqual([200, 2])
    expect(glbp!.gateways.every(({ inFlight }) => inFlight === 0)).toBe(true)
  } finally {
    vi.unstubAllGlobals()
  }
})

describe('the caller\'s abort', () => {
  it('100 aborted calls of a typeahead blame nobody and leave nothing', async () => {
    const world = new World()
    const glbp = client(world)
    all(world, { ms: 200 })
    for (let k = 0; k < 100; k++) {
      const abort = new AbortController()
      const call = glbp.fetch(`/api?q=${k}`, { signal: abort.signal })
      call.catch(() => undefined)
      await world.pass(10)
      abort.abort(new DOMException('typed on', 'AbortError'))
      await expect(call).rejects.toThrow('typed on')
    }
    expect(glbp.gateways.every((one) => one.inFlight === 0 && one.alive)).toBe(true)
    expect([world.open, vi.getTimerCount()]).toEqual([0, 0])
  })
  it('before and between tries stops at once', async () => {
    const world = new World(3)
    const glbp = client(world)
    await expect(glbp.fetch('/api', { signal: AbortSignal.abort(new Error('no')) })).rejects.toThrow('no')
    expect(sent(world)).toHaveLength(0)
    all(world, 'down')
    const abort = new AbortController()
    const call = glbp.fetch('/api', { signal: abort.signal })
    call.catch(() => undefined)
    await world.pass(2)
    abort.abort(new Error('enough'))
    await expect(call).rejects.toThrow('enough')
    await world.pass(10_000)
    expect(sent(world)).toHaveLength(1)
  })
})

describe('the budget', () => {
  it.each([true, false])('retries are at most a fifth of the traffic and a little; started: %s', async (started) => {
    const world = new World()
    const glbp = client(world)
    if (started) glbp.start()
    await vi.dynamicImportSettled()
    // Some requests succeed, or the stricter limit for outages would apply.
    all(world, ({ path }) => ({ status: path === '/api/ok' ? 200 : 503 }))
    for (let k = 0; k < 300; k++) {
      void glbp.fetch(k % 10 ? '/api' : '/api/ok')
      await world.pass(20)
    }
    await world.pass(20_000)
    expect(sent(world).length - 300).toBeLessThanOrEqual(100 + 60 + 10)
    expect(sent(world).length - 300).toBeGreaterThan(40)
  })
})

it('tells where a request went on, and why', async () => {
  const world = new World()
  const glbp = client(world, {}, pool({ weights: [100, 100] }))
  const [own, other] = glbp.pick().url === 'http://g1' ? ['http://g1', 'http://g2'] : ['http://g2', 'http://g1']
  const seen: unknown[] = []
  glbp.on('failover', (event) => seen.push(event))
  world.hosts.set(own, 'down')
  for (let k = 0; k < 6; k++) await settle(world, glbp.fetch('/api'), 500)
  expect(seen).toEqual([{ from: `${own}/api`, to: other, reason: 'TypeError: Failed to fetch' }])
})
