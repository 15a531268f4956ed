// The boundaries of the rules in docs/client.md, and faults that happen twice.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpInit, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { cluster, fakePage, pool, World, type Answer } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']
const COOKIES = { credentials: 'include' } as const
const KEYED = { method: 'POST', headers: { 'Idempotency-Key': 'k' } }
const DOWN = { state: 'down', alive: false, weight: 0 }
const UP = { state: 'active', alive: true, weight: 100 }

/** A page that has its pool. `home` is its gateway. */
async function open(options: GlbpOptions = {}, origin?: string) {
  const world = new World()
  const served = pool({ refresh_ms: 1000 })
  const { page, window } = fakePage(origin)
  world.page = page
  cluster(world, () => served)
  const { events: _, ...env } = world.env()
  const glbp = createGlbp(world.options({ env, sharedSessions: false, ...options }))
  glbp.start()
  await world.pass(100)
  const home = glbp.active!.url

  /** Sets the response of the API, while the probes pass. */
  function respond(answer: (url: string) => Answer) {
    for (const url of GATEWAYS) world.hosts.set(url, ({ path }) => (path === '/api' ? answer(url) : {}))
  }
  function report(change: Partial<PoolGateway>) {
    Object.assign(served.gateways[GATEWAYS.indexOf(home)]!, change)
    served.version++
  }
  /** Lets `ms` pass. @returns the gateways that have got the request, and its status or error. */
  async function send(init: GlbpInit = {}, ms = 500) {
    const before = world.calls.length
    let outcome: unknown = 'waiting'
    glbp.fetch('/api', init).then(({ status }) => (outcome = status), (error: unknown) => (outcome = error))
    await world.pass(ms)
    const calls = world.calls.slice(before).filter(({ path, method }) => path === '/api' && method !== 'HEAD')
    return { to: calls.map((call) => call.origin), calls, outcome }
  }
  const view = () => glbp.explain().find(({ url }) => url === home)!
  return { world, window, glbp, home, respond, report, send, view }
}

describe('retries', () => {
  it.each<[GlbpInit, number, number]>([
    [{ method: 'OPTIONS' }, 502, 2], [{}, 520, 2], [{}, 527, 2], [{}, 528, 1], [{}, 530, 2], [KEYED, 409, 1],
  ])('%j that gets %i has %i attempts', async (init, status, attempts) => {
    const { respond, send } = await open()
    respond(() => ({ status }))
    expect(await send(init, 2000)).toMatchObject({ to: { length: attempts }, outcome: status })
  })

  it.each<[GlbpInit, number]>([[{ method: 'PUT' }, 504], [KEYED, 400]])('%j whose retry gets %i ends with that response', async (init, status) => {
    const { home, respond, send } = await open()
    respond((url) => ({ status: url === home ? 502 : status }))
    expect(await send(init, 2000)).toMatchObject({ to: { length: 2 }, outcome: status })
  })

  it('a keyed write whose retry keeps getting 409 is repeated for 10 s', async () => {
    const { home, respond, send } = await open()
    respond((url) => ({ status: url === home ? 502 : 409 }))
    const { calls, outcome } = await send(KEYED, 11_000)
    expect([outcome, Math.round((calls.at(-1)!.at - calls[1]!.at) / 1000)]).toMatchObject([{ outcomeUnknown: true }, 10])
  })

  it.each([[503, false], [429, true]])('after a %i with a Retry-After of an hour, the gateway is used within the minute: %s', async (status, isUsed) => {
    const { world, home, respond, send, view } = await open()
    respond((url) => (url === home ? { status, headers: { 'Retry-After': '3600' } } : {}))
    await send({}, 59_000)
    expect(view().eligible).toBe(isUsed)
    await world.pass(2000)
    expect(view().eligible).toBe(true)
  })

  it.each<[GlbpInit, boolean]>([[{}, false], [{ method: 'POST', glbp: { read: true } }, false], [{ method: 'PUT' }, true]])(
    'a failed %j has outcomeUnknown: %s', async (init, outcomeUnknown) => {
      const { respond, send } = await open()
      respond(() => 'down')
      expect((await send(init)).outcome).toMatchObject({ outcomeUnknown })
    })

  it.each<[string, number, GlbpInit, GlbpOptions]>([
    ['64 KiB', 2, { body: 'x'.repeat(65_536) }, {}],
    ['a byte more', 1, { body: 'x'.repeat(65_537) }, {}],
    ['FormData', 1, { body: new FormData() }, {}],
    ['tries: 1', 1, {}, { tries: 1 }],
  ])('at an unresponsive gateway, a keyed write with %s is sent %i times', async (_, attempts, init, options) => {
    const { world, home, send } = await open(options)
    world.hosts.set(home, 'stall')
    expect((await send({ ...KEYED, ...init }, 5000)).to).toHaveLength(attempts)
  })

  it("a read is copied only once, although the copy's gateway hangs too", async () => {
    const { world, home, send } = await open()
    const hung = new Set([home])
    for (const url of GATEWAYS) {
      world.hosts.set(url, ({ path }) => {
        if (path === '/api') hung.add(url)
        return hung.has(url) ? 'stall' : {}
      })
    }
    expect(await send({}, 8000)).toMatchObject({ to: { length: 2 }, outcome: 'waiting' })
  })

  it('every fifth request is still retried when the reserve is used up', async () => {
    const { world, glbp, respond } = await open()
    respond(() => ({ status: 503 }))
    async function retriesOf(requests: number) {
      world.calls.length = 0
      for (let sent = 0; sent < requests; sent++) void glbp.fetch('/api')
      await world.pass(1000)
      return world.calls.filter(({ path }) => path === '/api').length - requests
    }
    expect([await retriesOf(110), await retriesOf(50)]).toEqual([100, 10])
  })

  it('a write that times out before it is sent has ETIMEDOUT, and a known outcome', async () => {
    const { world, home, send } = await open()
    await send(COOKIES)
    world.hosts.set(home, { status: 503 })
    await send(COOKIES)
    expect(await send({ ...COOKIES, method: 'POST', glbp: { timeout: 100 } })).toMatchObject({ to: [], outcome: { code: 'ETIMEDOUT', outcomeUnknown: false } })
  })
})

describe("a request that leaves the page's origin", () => {
  it('has its cookies a minute after CORS has begun to allow them', async () => {
    const { world, home, send } = await open({ sharedSessions: true }, 'http://g1')
    let allowsCookies = false
    for (const url of GATEWAYS) world.hosts.set(url, ({ init }) => (url === home || (init.credentials === 'include' && !allowsCookies) ? 'down' : {}))
    expect((await send({}, 61_000)).calls.at(-1)!.init.credentials).toBeUndefined()
    allowsCookies = true
    expect((await send()).calls.at(-1)!.init.credentials).toBe('include')
  })
})

describe('a session', () => {
  it.each<[GlbpInit, string, boolean]>([
    [{ headers: { Cookie: 'id=1' } }, 'http://page', true], [{ headers: { Authorization: 'Bearer 1' } }, 'http://page', true],
    [{}, 'http://g1', true], [{ credentials: 'omit' }, 'http://g1', false],
  ])('includes %j from %s: %s', async (init, origin, stays) => {
    const { home, respond, send } = await open({}, origin)
    await send(COOKIES)
    respond(() => ({ status: 502 }))
    expect((await send(init)).to.map((url) => url === home)).toEqual([true, stays])
  })

  it.each<[Answer, number, number]>([['down', 300, 1000], [{ status: 502 }, 300, 1000], [{ status: 503 }, 2000, 3000]])(
    'leaves a gateway that responds with %j after %i to %i ms, each time', async (answer, minMs, maxMs) => {
      const { world, respond, send } = await open()
      // With three gateways, the fourth fault must be the second of one.
      for (let fault = 0; fault < 4; fault++) {
        const holder = (await send(COOKIES)).to[0]!
        world.hosts.set(holder, answer)
        const { calls, outcome } = await send(COOKIES, maxMs)
        expect(outcome).toBe(200)
        expect(calls.at(-1)!.at - calls[0]!.at).toBeGreaterThanOrEqual(minMs)
        respond(() => ({}))
        await world.pass(10_000)
      }
    })

  it('gets its 10 s each time that only the pool shows its gateway as down', async () => {
    const { world, home, report, send } = await open()
    await send(COOKIES)
    for (const [ms, stays] of [[9000, true], [9000, true], [12_000, false]] as const) {
      report(DOWN)
      await world.pass(ms)
      expect((await send(COOKIES, 10)).to[0] === home).toBe(stays)
      report(UP)
      await world.pass(2000)
    }
  })

  it.each<[Partial<PoolGateway>, Answer, GlbpOptions, boolean]>([
    [DOWN, { status: 503 }, {}, true],
    [{ ...DOWN, agent_state: 'silent' }, {}, {}, true],
    [{ ...DOWN, agent_state: 'silent' }, {}, { deadAfter: 90_000 }, false],
  ])('whose gateway is %j and responds with %j moves at once, with %j: %s', async (change, answer, options, moves) => {
    const { world, home, report, send } = await open(options)
    await send(COOKIES)
    report(change)
    await world.pass(2500)
    world.hosts.set(home, answer)
    const { to, outcome } = await send(COOKIES)
    expect([outcome, to.at(-1) !== home]).toEqual([200, moves])
  })

  it('is remembered for the 1,000 most recently used keys', async () => {
    const { world, glbp, home, report } = await open()
    const [kept, forgotten] = [...'abcdefghijklmnop'].filter((key) => glbp.pick(key).url === home)
    report({ weight: 0 })
    await world.pass(2000)
    for (const key of [kept, forgotten, kept]) glbp.pick(key)
    for (let user = 0; user < 999; user++) glbp.pick(`user ${user}`)
    report(UP)
    await world.pass(2000)
    expect(glbp.pick(kept).url).not.toBe(home)
    expect(glbp.pick(forgotten).url).toBe(home)
  })
})

describe('health and status', () => {
  it('each hang gets its own 10 s', async () => {
    const { world, glbp, home, send, view } = await open()
    await send(COOKIES)
    for (const [ms, health] of [[8000, 'unresponsive'], [8000, 'unresponsive'], [13_000, 'dead']] as const) {
      world.hosts.set(home, 'stall')
      await send({ ...COOKIES, glbp: { timeout: ms } }, ms)
      expect(view().health).toBe(health)
      world.hosts.set(home, {})
      await world.browse(glbp, 20_000, 5000)
      expect(view().health).toBe('healthy')
    }
  })

  it('a silent agent alone does not make an unresponsive gateway dead', async () => {
    const { world, home, report, send, view } = await open()
    report({ state: 'suspect', agent_state: 'silent' })
    world.hosts.set(home, 'stall')
    await send({ method: 'PUT' }, 5000)
    expect(view().health).toBe('unresponsive')
  })

  it('one refused probe does not make a gateway fail', async () => {
    const { world, glbp, home } = await open()
    const onChange = vi.fn()
    const answers: Answer[] = ['down']
    glbp.on('change', onChange)
    // After a network error, a probe also tries without CORS.
    world.hosts.set(home, ({ init }) => (init.mode === 'no-cors' ? 'down' : (answers.pop() ?? {})))
    await world.pass(10_000)
    expect([answers, onChange.mock.calls]).toEqual([[], []])
  })

  it('each outage fires degraded and recovered, until the listener unsubscribes', async () => {
    const { world, glbp, respond, send } = await open()
    const events: string[] = []
    glbp.on('degraded', () => events.push('degraded'))
    const unsubscribe = glbp.on('recovered', () => events.push('recovered'))
    for (let outage = 0; outage < 3; outage++) {
      if (outage === 2) unsubscribe()
      for (const url of GATEWAYS) world.hosts.set(url, 'down')
      await send({}, 3000)
      respond(() => ({}))
      await send({}, 5000)
    }
    expect(events).toEqual(['degraded', 'recovered', 'degraded', 'recovered', 'degraded'])
  })

  it('the first pool does not fire recovered', async () => {
    const world = new World()
    cluster(world)
    const glbp = createGlbp(world.options())
    const onRecovered = vi.fn()
    glbp.on('recovered', onRecovered)
    glbp.start()
    await world.pass(100)
    expect([glbp.status, onRecovered.mock.calls]).toEqual(['ok', []])
  })

  it('a success outweighs probes that fail after it for 10 s, even if an earlier request has failed', async () => {
    const { world, glbp, respond, send } = await open({ probe: { intervalMs: 1000 } })
    for (const status of [503, 200]) {
      respond(() => ({ status }))
      await send()
    }
    for (const url of GATEWAYS) world.hosts.set(url, 'down')
    await world.pass(9000)
    expect(glbp.status).toBe('ok')
    await world.pass(1000)
    expect(glbp.status).toBe('degraded')
  })

  it('a success keeps outweighing probes that were failing before it', async () => {
    const { world, glbp, send } = await open()
    for (const url of GATEWAYS) world.hosts.set(url, ({ path }) => (path === '/api' ? {} : 'down'))
    await world.pass(15_000)
    expect(glbp.status).toBe('degraded')
    await send({}, 30_000)
    expect(glbp.status).toBe('ok')
  })

  it.each([['online', 'failing'], ['offline', 'healthy']])('if the browser is %s at its second failed probe, a gateway is %s', async (state, health) => {
    const { world, window, home, send, view } = await open()
    let probes = 0
    world.hosts.set(home, ({ path }) => {
      if (path === '/health' && ++probes === 2) {
        window.dispatchEvent(new Event(state))
        for (const url of world.hosts.keys()) world.hosts.set(url, 'down')
      }
      return { status: 503 }
    })
    await send({ method: 'POST' }, 3000)
    expect(view().health).toBe(health)
  })
})

describe('ejection', () => {
  /** Sends POSTs until `home` is ejected, and lets that end. @returns its length in seconds, or 0. */
  async function nextEjection({ world, send, view }: Awaited<ReturnType<typeof open>>) {
    for (let sent = 0; sent < 30 && !view().ejectedMs; sent++) await send({ method: 'POST' }, 10)
    const { ejectedMs } = view()
    await world.pass(ejectedMs + 200)
    return Math.round(ejectedMs / 1000)
  }
  const BEST = { agents: [], gateways: GATEWAYS, loadBalancing: 'best' } as const

  it('doubles from 30 s to five minutes, and starts anew after a recovery', async () => {
    const page = await open(BEST)
    for (const seconds of [30, 60, 120, 240, 300, 0, 30]) {
      page.respond((url) => ({ status: seconds && url === page.home ? 500 : 200 }))
      expect(await nextEjection(page)).toBe(seconds)
    }
  })

  it('ignores a route for a minute after it has failed everywhere', async () => {
    const page = await open(BEST)
    page.respond(() => ({ status: 500 }))
    expect(await nextEjection(page)).toBe(0)
    page.respond((url) => ({ status: url === page.home ? 500 : 200 }))
    await page.world.pass(55_000)
    expect(await nextEjection(page)).toBe(0)
    await page.world.pass(5000)
    expect(await nextEjection(page)).toBe(30)
  })

  it.each([['online', 30], ['offline', 0]])('requests that fail while the browser is %s eject a gateway for %i s', async (state, seconds) => {
    const page = await open(BEST)
    page.respond((url) => {
      page.window.dispatchEvent(new Event(url === page.home ? state : 'online'))
      return { status: url === page.home ? 500 : 200 }
    })
    expect(await nextEjection(page)).toBe(seconds)
  })
})

describe('the options and the API', () => {
  it.each(['best', 'two-choices'] as const)('%s balances the requests in flight', async (loadBalancing) => {
    const { glbp, respond, send } = await open({ agents: [], gateways: GATEWAYS.slice(0, 2), loadBalancing })
    respond(() => 'stall')
    for (const count of [1, 2, 3, 4, 5]) {
      await send({}, 0)
      await send({}, 0)
      expect(glbp.gateways.map(({ inFlight }) => inFlight)).toEqual([count, count])
    }
  })

  it.each<[GlbpInit, string | null]>([[KEYED, 'k'], [{ method: 'PUT' }, null], [{}, null]])('idempotencyKey leaves %j with the key %s', async (init, key) => {
    const { send } = await open({ idempotencyKey: true })
    expect(new Headers((await send(init)).calls[0]!.init.headers).get('Idempotency-Key')).toBe(key)
  })

  it('a new pool replaces only the objects of the gateways that it changes', async () => {
    const { world, glbp, home, report } = await open({ probe: { intervalMs: 60_000 } })
    const before = glbp.gateways
    report({ weight: 200 })
    await world.pass(2000)
    expect(glbp.gateways.filter((gateway) => !before.includes(gateway)).join()).toBe(home)
  })

  it('storageKey: false stores nothing', async () => {
    const { world, glbp, send } = await open({ storageKey: false })
    await send(COOKIES)
    glbp.stop()
    expect(world.kept.size).toBe(0)
  })
})

describe('live connections', () => {
  it.each([[1000, 1], [3999, 2], [4000, 1]])('a socket that the server closes with %i has %i connections', async (code, connections) => {
    const { world, glbp } = await open()
    await glbp.socket('/api')
    world.sockets[0]!.tell('close', { code })
    await world.pass(100)
    expect(world.sockets).toHaveLength(connections)
  })

  it('a socket reconnects at once each time that it has lasted', async () => {
    const { world, glbp } = await open()
    await glbp.socket('/api')
    for (const connections of [2, 3, 4]) {
      world.sockets.at(-1)!.tell('open')
      await world.pass(5000)
      world.sockets.at(-1)!.tell('close', { code: 1006 })
      await world.pass(1)
      expect(world.sockets).toHaveLength(connections)
    }
  })

  it('a stream that has opened forgets which gateways have refused it', async () => {
    const { world, glbp, home, respond } = await open({ agents: [], gateways: GATEWAYS.slice(0, 2) })
    const atHome: Answer[] = [{ status: 404 }]
    const atOther: Answer[] = [{ headers: { 'Content-Type': 'text/event-stream' } }, { status: 404 }]
    respond((url) => (url === home ? atHome : atOther).shift() ?? { status: 500 })
    const stream = await glbp.events('/api')
    await world.pass(30_000)
    expect([atHome, atOther, stream.readyState]).toEqual([[], [], stream.CONNECTING])
  })

  it.each([[403, 'CLOSED'], [408, 'CONNECTING'], [429, 'CONNECTING'], [500, 'CONNECTING']] as const)('a stream that gets %i is %s', async (status, state) => {
    const { world, glbp, respond } = await open()
    respond(() => ({ status }))
    const stream = await glbp.events('/api')
    await world.pass(5000)
    expect([stream.readyState, world.calls.filter(({ path }) => path === '/api').length === 1]).toEqual([stream[state], state === 'CLOSED'])
  })
})
