import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type GlbpInit, type GlbpOptions, type Pool } from '../../src/index.js'
import { cluster, pool, World, type Answer } from '../world.js'

let glbp: Glbp | undefined
afterEach(() => {
  glbp?.stop()
  vi.useRealTimers()
})

/** A page with a history at the gateway `own`. */
async function begin(more: Partial<GlbpOptions> = {}) {
  const world = new World()
  let served = pool()
  cluster(world, () => served)
  glbp = createGlbp(world.options(more))
  glbp.start()
  await vi.dynamicImportSettled()
  await world.pass(100)
  for (let k = 0; k < 30; k++) {
    void glbp.fetch('/before')
    await world.pass(50)
  }
  const own = glbp.pick().url
  /** What becomes of a request, and when. */
  const ask = (init?: GlbpInit) => {
    const startedAt = Date.now()
    const told = glbp!.fetch('/api', init).then(
      async (answer) => `${answer.status} ${await answer.text()}`,
      (error: { attempts: { error: string }[] }) => `error: ${error.attempts.at(-1)!.error}`,
    )
    return told.then((what) => ({ what, ms: Date.now() - startedAt }))
  }
  const change = (state: string) => {
    const gateways = pool().gateways.map((entry) =>
      entry.url === own ? { ...entry, state, alive: state !== 'down', weight: 0, agent_state: 'silent' } : entry)
    served = pool({ version: 2, gateways } as Partial<Pool>)
  }
  const leave = () => {
    served = pool({ version: 2, gateways: pool().gateways.filter(({ url }) => url !== own) } as Partial<Pool>)
  }
  /** `/api` alone is answered in another way there. */
  const harm = (answer: Answer, health: Answer = answer) =>
    world.hosts.set(own, ({ path }) => (path === '/health' ? health : answer))
  return { world, own, ask, change, harm, leave }
}
const POST = { method: 'POST' }
const KEYED = { method: 'POST', headers: { 'Idempotency-Key': '1' } }

describe('a gateway that falls silent', () => {
  it('costs what may be repeated a moment, and each other request an error that says why', async () => {
    const { world, ask, harm, change } = await begin()
    harm('stall')
    change('down')
    const calls = [ask(), ask(KEYED), ask({ ...POST, glbp: { retry: true } }), ask(POST)]
    await world.pass(5000)
    const [get, keyed, allowed, post] = await Promise.all(calls)
    for (const [one, limit] of [[get, 350], [keyed, 1500], [allowed, 3000]] as const) {
      expect(one!.what).toMatch(/^200 g/)
      expect(one!.ms).toBeLessThan(limit)
    }
    expect(post!.what).toBe('error: the gateway is lost')
    expect(post!.ms).toBeLessThan(3000)
  })
  it.each([[{}, 500], [KEYED, 1500]])('costs any number of requests at once no more: %j', async (init, limit) => {
    const { world, ask, harm } = await begin()
    harm('stall')
    const calls = Array.from({ length: 150 }, () => ask(init))
    await world.pass(1500)
    for (const { what, ms } of await Promise.all(calls)) {
      expect(what).toMatch(/^200/)
      expect(ms).toBeLessThan(limit)
    }
  })
  it.each([1, 12])('costs %i writes at once an error within 12 s, though no agent says anything', async (count) => {
    const { world, ask, harm } = await begin({ agents: [], gateways: ['http://g1', 'http://g2', 'http://g3'] })
    harm('stall')
    const calls = Array.from({ length: count }, () => ask(POST))
    await world.pass(12_000)
    for (const { what, ms } of await Promise.all(calls)) {
      expect(what).toBe('error: the gateway is lost')
      expect(ms).toBeGreaterThan(10_000)
      expect(ms).toBeLessThan(12_000)
    }
  })
  it('for a moment costs no write of a session that begins after it', async () => {
    const { world, ask } = await begin()
    const me = { ...POST, glbp: { key: 'me' } }
    const holder = glbp!.pick('me').url
    world.hosts.set(holder, 'stall')
    const first = ask(me)
    await world.pass(2600)
    expect(await Promise.race([first, 'waits'])).toBe('waits')
    world.hosts.set(holder, ({ path }) => (path === '/api' ? { body: 'done', ms: 300 } : 'stall'))
    const next = ask(me)
    // Another gateway is probed meanwhile, and answers.
    const other = glbp!.pick().url
    expect(other).not.toBe(holder)
    world.hosts.set(other, ({ path }) => (path === '/api' ? { status: 503 } : {}))
    void ask(POST)
    await world.pass(1000)
    expect((await next).what).toBe('200 done')
  })
  it('but not for itself alone is waited for', async () => {
    const { world, ask } = await begin()
    const hosts = [...world.hosts]
    for (const [host] of hosts) world.hosts.set(host, 'stall')
    const call = ask(POST)
    await world.pass(2000)
    for (const [host, answer] of hosts) world.hosts.set(host, answer)
    await world.pass(2000)
    expect(await Promise.race([call, 'waits'])).toBe('waits')
    expect(glbp!.gateways.map(({ alive }) => alive)).toEqual([true, true, true])
  })
  it('but seems so only because six requests take all connections: those are waited for', async () => {
    const { world, ask, harm } = await begin()
    harm({ body: 'done', ms: 60_000 }, 'stall')
    const calls = Array.from({ length: 6 }, () => ask(POST))
    await world.pass(61_000)
    expect((await Promise.all(calls)).map(({ what }) => what)).toEqual(Array(6).fill('200 done'))
  })
})

it('a pool without a gateway is news for the requests that wait there', async () => {
  const { world, own, ask, harm, leave } = await begin({ probe: { intervalMs: 60_000 } })
  harm({ body: 'slow', ms: 90_000 }, {})
  const upload = ask({ method: 'PUT', body: new Uint8Array(100_000) })
  await world.pass(1000)
  harm('down')
  leave()
  await world.pass(15_000)
  const { what, ms } = await Promise.race([upload, Promise.resolve({ what: 'nothing yet', ms: 0 })])
  expect(what).toMatch(/^200 g/)
  expect(ms).toBeLessThan(15_000)
  expect(glbp!.pick().url).not.toBe(own)
})

it('a gateway that ends in order refuses others, and answers what it has begun', async () => {
  const { world, ask, harm, change } = await begin()
  harm({ body: 'done', ms: 6000 }, 'down')
  change('down')
  const [post, get] = [ask(POST), ask()]
  await world.pass(7000)
  expect((await post).what).toBe('200 done')
  expect((await get).ms).toBeLessThan(500)
})

it('`idempotencyKey` makes each write one that may be repeated, with one key for all its tries', async () => {
  const { world, own, ask, harm } = await begin({ idempotencyKey: true })
  harm('down')
  const calls = [ask(POST), ask({ method: 'PATCH' }), ask(KEYED)]
  await world.pass(1000)
  for (const { what } of await Promise.all(calls)) expect(what).toMatch(/^200/)
  const keys = world.calls.filter(({ path, method }) => path === '/api' && method !== 'GET')
    .map(({ origin, init }) => [origin === own, new Headers(init.headers).get('Idempotency-Key')!] as const)
  const of = (first: boolean) => [...new Set(keys.filter(([at]) => at === first).map(([, key]) => key))].sort()
  expect(of(true)).toHaveLength(3)
  expect(of(true)).toEqual(of(false))
  expect(of(true)).toContain('1')
})

it.each([
  ['bytes', new Uint8Array(100_000), {}], ['text', 'x'.repeat(100_000), {}],
  ['bytes in a client with limits', new Uint8Array(100_000), { tryTimeout: 3000, timeout: 5000 }],
])('an upload may take its time, is not sent twice at once, and goes elsewhere when its gateway is dead: %s', async (_, body, more) => {
  const { world, own, ask, harm } = await begin(more)
  const file: GlbpInit = { method: 'PUT', body }
  harm({ body: 'stored', ms: 60_000 }, {})
  const slow = ask(file)
  await world.pass(61_000)
  expect((await slow).what).toBe('200 stored')
  harm('stall')
  const moved = ask(file)
  await world.pass(12_000)
  expect((await moved).what).toMatch(/^200/)
  expect(world.calls.filter(({ path }) => path === '/api').map(({ origin }) => origin === own)).toEqual([true, true, false])
})

describe('a session', () => {
  const cookies: GlbpInit = { credentials: 'include' }
  it.each([['host-dependent', { loadBalancing: 'host-dependent' }, {}], ['a cookie', {}, cookies],
    ['a key', {}, { glbp: { key: 'me' } }]] as const)('by %s is not overtaken while its holder is slow', async (_, more, init) => {
    const { world, ask } = await begin(more)
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, ({ path }) => (path === '/api' ? { body: `g${k}`, ms: 1500 } : {}))
    const calls = Array.from({ length: 10 }, () => ask(init))
    await world.pass(2000)
    const all = await Promise.all(calls)
    expect(new Set(all.map(({ what }) => what)).size).toBe(1)
    expect(world.calls.filter(({ path }) => path === '/api')).toHaveLength(10)
  })
  it('goes elsewhere when its holder is dead, and not when it answers 503 once', async () => {
    const { world, own, ask, harm } = await begin({ loadBalancing: 'host-dependent' })
    harm({ status: 503 }, {})
    const refused = ask()
    await world.pass(2000)
    expect((await refused).what).toBe('503 ')
    harm('down')
    const next = ask()
    await world.pass(2000)
    expect((await next).what).toMatch(/^200/)
    expect(glbp!.pick().url).not.toBe(own)
  })
  it('stays when the network was away, whichever gateway is reached first after that', async () => {
    for (const first of ['http://g1', 'http://g2', 'http://g3']) {
      const { world, own } = await begin({ loadBalancing: 'host-dependent' })
      for (const host of [...world.hosts.keys()]) world.hosts.set(host, 'down')
      for (let k = 0; k < 100; k++) {
        glbp!.fetch('/api').catch(() => undefined)
        await world.pass(100)
      }
      expect(glbp!.status).toBe('degraded')
      cluster(world)
      for (let k = 1; k <= 3; k++) if (`http://g${k}` !== first) world.hosts.set(`http://g${k}`, { ms: 300 })
      for (let k = 0; k < 100; k++) {
        void glbp!.fetch('/api')
        await world.pass(100)
      }
      expect([glbp!.status, glbp!.pick().url]).toEqual(['ok', own])
      glbp!.stop()
    }
  })
  it('by a cookie moves within 3 s when the agents confirm that its host is lost', async () => {
    const { world, ask, harm, change } = await begin()
    // The first response begins the session.
    await Promise.all([ask(cookies), world.pass(10)])
    world.calls.length = 0
    harm('stall')
    const calls = Array.from({ length: 5 }, () => ask(cookies))
    await world.pass(1300)
    expect(world.calls.filter(({ path }) => path === '/api')).toHaveLength(5)
    change('down')
    const next = ask(cookies)
    await world.pass(600)
    for (const { what } of await Promise.all([...calls, next])) expect(what).toMatch(/^200 g/)
  })
  it.each([['host-dependent', { loadBalancing: 'host-dependent' }, undefined], ['a key', {}, 'me']] as const)(
    'by %s has its one gateway until that is dead', async (_, more, key) => {
      const { world, ask } = await begin(more)
      world.hosts.set(glbp!.pick(key).url, 'stall')
      const call = ask({ glbp: { key } } as GlbpInit)
      await world.pass(2000)
      expect(world.calls.filter(({ path }) => path === '/api')).toHaveLength(1)
      await world.pass(10_000)
      expect((await call).what).toMatch(/^200 g/)
    })
  it.each([{ loadBalancing: 'weighted' }, { sharedSessions: true }] as const)('that any gateway knows is no reason to wait: %j', async (more) => {
    const { world, ask, harm } = await begin(more)
    harm('stall')
    const call = ask(cookies)
    await world.pass(1000)
    expect((await call).ms).toBeLessThan(350)
  })
})
it('a gateway that does not know who asks does not win by saying so first', async () => {
  const { world, own, ask } = await begin()
  for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, `http://g${k}` === own ? { body: 'mine', ms: 1500 } : { status: 401 })
  const call = ask()
  await world.pass(2000)
  expect((await call).what).toBe('200 mine')
})
it.each([['DELETE', {}, 404], ['POST', { 'Idempotency-Key': '1' }, 409]])(
  'a %s that was late is not lost because the second gateway finds it done or under way', async (method, headers, status) => {
    const { world, own, ask } = await begin()
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, `http://g${k}` === own ? { body: 'done', ms: 1500 } : { status })
    const calls = [ask({ method, headers } as GlbpInit), ask()]
    await world.pass(2000)
    const [write, read] = await Promise.all(calls)
    expect(write!.what).toBe('200 done')
    expect(read!.what).toBe('200 done')
  })
