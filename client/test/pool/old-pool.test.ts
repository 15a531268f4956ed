// A pool that a tab has not followed lately logs nobody out, and a drain that the tab has seen still counts.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpInit, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { Browser, cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const AGENTS = ['http://a1', 'http://a2', 'http://a3']
const GATEWAYS = ['http://g1', 'http://g2']
const DRAINING = { state: 'draining', weight: 0 }
const DOWN = { state: 'down', alive: false, weight: 0 }
const POST = { method: 'POST' }
/** A visible tab has polled by then. */
const POLL_MS = 7000

/** One browser, and two gateways. A new visitor starts at g1 while that is in rotation, because of its weight. */
function setUp(options: GlbpOptions = {}, origin = 'http://page') {
  const world = new World()
  const healthy = pool({ weights: [100, 1] })
  const served = structuredClone(healthy)
  world.browser = new Browser()
  cluster(world)
  for (const url of AGENTS) world.hosts.set(url, () => ({ body: structuredClone(served), ms: 30 }))

  /** Changes the entry of g1, or with `null` removes it. */
  function report(change: Partial<PoolGateway> | null) {
    served.gateways = change ? [{ ...healthy.gateways[0]!, ...change }, healthy.gateways[1]!] : healthy.gateways.slice(1)
    served.version++
  }

  function open(more: GlbpOptions = {}, state = 'visible') {
    const { page, show } = fakePage(origin)
    world.page = page
    show(state)
    const glbp = createGlbp(world.options({ sharedSessions: false, ...options, ...more }))
    glbp.start()
    /** The gateway that has responded within `ms`. */
    async function send(init: GlbpInit = {}, ms = 200) {
      let outcome = 'waiting'
      void glbp.fetch('/api', { credentials: 'include', ...init }).then((response) => response.text(), () => 'failed').then((text) => (outcome = text))
      await world.pass(ms)
      return outcome
    }
    return { glbp, show, send }
  }
  return { world, served, report, open }
}

describe.each([['drained', DRAINING], ['down', DOWN], ['lost', { ...DOWN, agent_state: 'silent' }], ['not yet in the pool', null]])(
  'tab A is hidden while g1 is %s, and later the user logs in at g1 in tab B', (_, change) => {
    async function story(options: GlbpOptions = {}, hiddenMs = 60_000) {
      const { world, report, open } = setUp(options)
      report(change)
      const a = open()
      await world.pass(POLL_MS)
      a.show('hidden')
      report({})
      await world.pass(hiddenMs)
      const b = open()
      await world.pass(100)
      expect(await b.send(POST)).toBe('g1')
      b.show('hidden')
      return { world, a, b }
    }

    it.each([[{}, 60_000], [{}, 0], [{ agents: ['http://a1/pool/web'] }, 0]])('both stay at g1, with %j after %i ms', async (options, hiddenMs) => {
      const { a, b } = await story(options, hiddenMs)
      a.show('visible')
      expect([await a.send(), await b.send()]).toEqual(['g1', 'g1'])
    })

    it('both stay if A sends its request while it is still hidden', async () => {
      const { a, b } = await story()
      expect([await a.send(), await b.send()]).toEqual(['g1', 'g1'])
    })

    it('links and keepalive requests of A, which cannot wait, do not move the session', async () => {
      const { a, b } = await story()
      a.glbp.pick()
      await a.send({ ...POST, keepalive: true })
      expect([await a.send(), await b.send()]).toEqual(['g1', 'g1'])
    })

    it('if no agent responds, A waits 1 s at most, then not at all, and B stays', async () => {
      const { world, a, b } = await story()
      for (const url of AGENTS) world.hosts.set(url, 'stall')
      a.show('visible')
      const expected = change ? 'g1' : 'g2'
      expect(await a.send({}, 1100)).toBe(expected)
      await world.pass(1000)
      expect([await a.send({}, 10), await b.send()]).toEqual([expected, 'g1'])
    })
  })

describe.each([['dead', 'stall'], ['failing', 'down']] as const)('tab A finds g1 %s and is hidden, and later the user logs in there', (health, answer) => {
  async function story() {
    const { world, report, open } = setUp()
    const a = open()
    world.hosts.set('http://g1', answer)
    report({ ...DOWN, agent_state: 'silent' })
    await world.pass(POLL_MS)
    expect(a.glbp.gateways[0]?.health).toBe(health)
    a.show('hidden')
    await world.pass(5000)
    world.hosts.set('http://g1', { body: 'g1', ms: 60 })
    report({})
    await world.pass(60_000)
    const b = open()
    await world.pass(100)
    expect(await b.send(POST)).toBe('g1')
    return { a, b }
  }

  it('a request of A waits for a new probe', async () => {
    const { a, b } = await story()
    expect([await a.send(), await b.send()]).toEqual(['g1', 'g1'])
  })

  it('links and keepalive requests of A, which cannot wait, do not move the session', async () => {
    const { a, b } = await story()
    a.glbp.pick()
    await a.send({ ...POST, keepalive: true })
    expect([await b.send(), await a.send()]).toEqual(['g1', 'g1'])
  })
})

it('a hidden tab gets a current pool for its session although it has polled 2 s earlier', async () => {
  const { world, report, open } = setUp()
  report(null)
  const a = open({}, 'hidden')
  await world.pass(100)
  await a.send({ credentials: 'omit' })
  report({})
  // Tab B would otherwise start at the gateway that A has used.
  for (const key of world.kept.keys()) if (key.includes('visit')) world.kept.delete(key)
  const b = open()
  await world.pass(2000)
  expect([await b.send(POST), await a.send()]).toEqual(['g1', 'g1'])
})

it("a tab that was opened in the background does not move the session by the server's old pool", async () => {
  const { world, served, report, open } = setUp()
  report(DRAINING)
  const a = open({ pool: structuredClone(served) }, 'hidden')
  report({})
  await world.pass(60_000)
  const b = open()
  await world.pass(100)
  expect(await b.send(POST)).toBe('g1')
  a.show('visible')
  expect(await a.send()).toBe('g1')
})

it('on a healthy day, the first request of a tab that is shown again waits for no pool', async () => {
  const { world, open } = setUp()
  const { show, send } = open()
  await send(POST)
  show('hidden')
  await world.pass(60_000)
  show('visible')
  expect(await send({}, 10)).toBe('g1')
})

describe.each([['is drained', DRAINING], ['leaves the pool', null]])("a tab sees that its session's gateway %s, and is then hidden", (_, change) => {
  it.each([['http://page', undefined], ['http://g1', undefined], ['http://page', 'alice']])(
    'links and keepalive requests avoid that gateway, on a page of %s with the key %s', async (origin, key) => {
      const { world, report, open } = setUp({}, origin)
      const { glbp, show, send } = open()
      const init = { ...POST, ...(key && { glbp: { key } }) }
      expect(await send(init)).toBe('g1')
      report(change)
      await world.pass(POLL_MS)
      show('hidden')
      await world.pass(60_000)
      expect(glbp.pick(key).url).toBe('http://g2')
      expect(await send({ ...init, keepalive: true })).toBe('g2')
    })
})

describe.each([{}, { gateways: GATEWAYS }])("with %j, the BFF of the session's gateway stalls", (options) => {
  /** The page has just seen the gateway go down. */
  async function stall() {
    const { world, report, open } = setUp(options)
    let page = open()
    expect(await page.send(POST)).toBe('g1')
    world.hosts.set('http://g1', 'stall')
    report(DOWN)
    while (page.glbp.pool?.gateways[0]?.alive) await world.pass(100)
    async function reloadAfter(ms: number) {
      await world.pass(ms)
      page.glbp.stop()
      page = open()
      await world.pass(100)
      return page
    }
    return { world, report, reloadAfter }
  }

  it('the session outlasts a reload, if the BFF recovers within 10 s', async () => {
    const { world, report, reloadAfter } = await stall()
    const page = await reloadAfter(1000)
    expect(await page.send({}, 3000)).toBe('waiting')
    world.hosts.set('http://g1', { body: 'g1' })
    report({})
    expect(await page.send({}, 3000)).toBe('g1')
  })

  it('the 10 s count across reloads', async () => {
    const { reloadAfter } = await stall()
    const gateways = []
    for (let load = 0; load < 4; load++) gateways.push((await reloadAfter(3000)).glbp.pick().url)
    expect(gateways).toEqual(['http://g1', 'http://g1', 'http://g1', 'http://g2'])
  })
})

describe.each([{}, { gateways: GATEWAYS }])("with %j, the BFF of the page's own host has hung for an hour", (options) => {
  function hang() {
    const user = setUp(options, 'http://g1')
    user.world.hosts.set('http://g1', 'stall')
    user.report(DOWN)
    return user
  }

  it('no page load waits for it, and its POST succeeds', async () => {
    const { world, open } = hang()
    for (const pauseMs of [0, 0, 3000, 60_000]) {
      await world.pass(pauseMs)
      const { glbp, send } = open()
      expect([await send(POST), await send()]).toEqual(['g2', 'g2'])
      glbp.stop()
    }
  })

  it('a reload helps a first visitor whose GET has left before the first pool', async () => {
    const { open } = hang()
    const first = open()
    await first.send()
    first.glbp.stop()
    expect(await open().send()).toBe('g2')
  })
})
