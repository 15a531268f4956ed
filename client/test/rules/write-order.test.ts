// An editor saves its draft without awaiting the previous save. The BFFs share one store, which must end with the newest draft.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { DOWN, LOST, request, TRANSPORTS, visit, type Transport } from '../support/visitor.js'
import { cluster, fakePage, pool, World, type Answer } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const RESPONSE_MS = 100

async function editor(transport: Transport, options?: GlbpOptions) {
  const site = await visit(transport, options)
  const { world, glbp, home, other } = site
  const stored: string[] = []
  const results: Record<string, unknown> = {}
  const apply = (init: RequestInit, ms: number) => setTimeout(() => stored.push(new Headers(init.headers).get('X-Draft')!), ms)
  /** @param faults the answers to the first saves. The BFF applies none of those. */
  function serve(url: string, ...faults: Answer[]) {
    world.hosts.set(url, ({ path, init }) => {
      if (path !== '/api') return {}
      if (!faults.length) apply(init, RESPONSE_MS / 2)
      return faults.shift() ?? { ms: RESPONSE_MS }
    })
  }
  for (const url of [home, other]) serve(url)
  return {
    ...site, stored, results, serve,
    /** The page's BFF applies what it has received when it wakes. */
    hang(ms: number) {
      const wakesAt = Date.now() + ms
      world.hosts.set(home, ({ path, init }) => {
        const leftMs = Math.max(2, wakesAt - Date.now())
        if (path === '/api') apply(init, leftMs)
        return path === '/live' ? 'stall' : { ms: leftMs }
      })
      setTimeout(() => site.report(home, DOWN), 1500)
    },
    /** Then lets `ms` pass. */
    async save(draft: string, ms: number, init: GlbpInit = {}) {
      const settle = (result: unknown) => (results[draft] = result)
      request(glbp, transport, { method: 'PUT', headers: { 'X-Draft': draft }, ...init }).then(settle, settle)
      await world.pass(ms)
    },
  }
}

describe.each(TRANSPORTS)('with %s', (transport) => {
  describe('the newer draft is stored', () => {
    it.each<GlbpInit>([{}, { method: 'PATCH' }, { method: 'DELETE' }, { keepalive: true }])('after a hang of 6 s, for %j', async (init) => {
      const { hang, save, stored, results } = await editor(transport)
      hang(6000)
      await save('older', 1000, init)
      await save('newer', 7000, init)
      expect([stored, results]).toEqual([['older', 'newer'], { older: 200, newer: 200 }])
    })

    it('when the host loses power', async () => {
      const { world, home, report, save, stored, results } = await editor(transport)
      world.hosts.set(home, 'stall')
      setTimeout(() => report(home, LOST), 1500)
      await save('older', 1000)
      await save('newer', 5000)
      expect([stored, results]).toEqual([['older', 'newer'], { older: 200, newer: 200 }])
    })

    it('when the older one fails after the newer one has succeeded', async () => {
      const { home, serve, save, stored, results } = await editor(transport)
      serve(home, { status: 502, ms: 500 })
      await save('older', 100)
      await save('newer', 2000)
      expect([stored, results]).toEqual([['newer'], { older: 502, newer: 200 }])
    })

    it('when the older one fails while the newer one is in flight', async () => {
      const { home, serve, save, stored } = await editor(transport)
      serve(home, { status: 502, ms: 20 })
      await save('older', 10)
      await save('newer', 2000)
      expect(stored).toEqual(['newer'])
    })

    it('when a hidden page saves with keepalive during a hang', async () => {
      const { world, home, hang, save, stored, sentTo } = await editor(transport)
      hang(6000)
      await save('older', 1000)
      await save('newer', 500, { keepalive: true })
      Object.assign(world.page!.document!, { visibilityState: 'hidden' }).dispatchEvent(new Event('visibilitychange'))
      await world.pass(1)
      expect(sentTo()).toEqual([home, home])
      await world.pass(7000)
      expect(stored).toEqual(['older', 'newer'])
    })
  })

  it('a save that times out while it waits was not sent', async () => {
    const { hang, save, stored, results } = await editor(transport)
    hang(6000)
    await save('older', 1000)
    await save('newer', 7000, { glbp: { timeout: 2000 } })
    expect([stored, results['newer']]).toMatchObject([['older'], { outcomeUnknown: false }])
  })

  it('the backlog of a hang drains although the app saves faster than the BFF responds', async () => {
    const { hang, save, stored, world } = await editor(transport)
    const drafts = Array.from({ length: 200 }, (_, index) => String(index))
    hang(2000)
    for (const draft of drafts) await save(draft, RESPONSE_MS / 2)
    await world.pass(2500)
    expect(stored).toEqual(drafts)
  })

  describe('nothing waits', () => {
    it.each<GlbpOptions>([{}, { loadBalancing: 'round-robin' }])('in a healthy burst, with %j', async (options) => {
      const { save, world, results } = await editor(transport, options)
      for (const draft of 'abcde') await save(draft, 1)
      await world.pass(RESPONSE_MS)
      expect(Object.values(results)).toEqual([200, 200, 200, 200, 200])
    })

    it.each<GlbpInit>([{ method: 'POST' }, { glbp: { retry: true } }, { method: 'GET' }])('behind saves at a hung BFF, for %j', async (init) => {
      const { hang, save, results } = await editor(transport)
      hang(6000)
      await save('older', 1000)
      await save('newer', 100)
      await save('other', RESPONSE_MS + 10, init)
      expect(results['other']).toBe(200)
    })

    it('behind a save of another URL', async () => {
      const { glbp, world, hang, save, stored } = await editor(transport)
      hang(6000)
      void glbp.fetch('/api?page=2', { method: 'PUT' })
      await world.pass(1000)
      await save('other', RESPONSE_MS)
      expect(stored).toEqual(['other'])
    })
  })

  it('a save is not retried after a later one with a key may have been applied, since that one would only be replayed', async () => {
    const { home, serve, save, stored, results } = await editor(transport, { idempotencyKey: true })
    serve(home, { status: 502, ms: 50 }, { status: 502, ms: 40 })
    await save('older', 10)
    await save('newer', 2000, { method: 'PATCH' })
    expect([stored, results]).toEqual([['newer'], { older: 502, newer: 200 }])
  })

  it('two saves that a crash has failed are both retried', async () => {
    const { home, serve, save, results } = await editor(transport)
    serve(home, { status: 502, ms: 50 }, { status: 502, ms: 40 })
    await save('older', 10)
    await save('newer', 2000)
    expect(results).toEqual({ older: 200, newer: 200 })
  })
})

it.each([false, true])("a save that waits for the check of cookies leaves before a hidden page's last save; keepalive: %s", async (keepalive) => {
  const world = new World()
  const { page, document, show } = fakePage()
  world.page = page
  cluster(world, () => pool({ weights: [100] }))
  world.hosts.set('http://page', {})
  world.hosts.set('http://g1', ({ init }) => ({ ms: init.method === 'HEAD' && init.credentials === 'include' ? 300 : 20 }))
  const glbp = createGlbp(world.options({ gateways: ['/'], sharedSessions: true }))
  glbp.start()
  await world.pass(100)
  const save = (draft: string, init: GlbpInit) => glbp.fetch('/api', { method: 'PUT', headers: { 'X-Draft': draft }, ...init }).then(({ status }) => status)
  const drafts = () => world.calls.filter(({ init }) => init.method === 'PUT').map(({ init }) => new Headers(init.headers).get('X-Draft'))

  const older = save('older', { keepalive })
  await world.pass(50)
  expect(drafts()).toEqual([])
  document.visibilityState = 'hidden' // the app's listener may run before the client's
  const newer = save('newer', { keepalive: true })
  show('hidden')
  await world.pass(1)
  expect(drafts()).toEqual(['older', 'newer'])
  await world.pass(100)
  expect([await older, await newer]).toEqual([200, 200])
})

it("a server's writes of one URL come from different users, and do not wait for each other", async () => {
  const world = new World()
  world.page = undefined
  cluster(world)
  world.hosts.set('http://g1', 'stall')
  const glbp = createGlbp(world.options({ pool: pool(), loadBalancing: 'round-robin' }))
  const done = vi.fn()
  for (let user = 0; user < 6; user++) void glbp.fetch('/api/profile', { method: 'PUT' }).then(done)
  await world.pass(10)
  expect(done).toHaveBeenCalledTimes(4)
})
