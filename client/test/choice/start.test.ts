// Where a page starts, and what moves its session.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { computed, createApp } from 'vue'
import { createGlbp, type Glbp, type GlbpInit, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { createGlbpPlugin, useGLBP } from '../../src/vue/index.js'
import { type Answer, cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const COOKIES = { credentials: 'include' } as const
const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']
const DOWN = { state: 'down', alive: false, weight: 0 }
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]

/** One browser. Each `load` replaces its page. */
function browser(seed = 1, origin = 'http://page', options: GlbpOptions = {}) {
  const world = new World(seed)
  const served = pool()
  world.page = fakePage(origin).page
  cluster(world, () => served)
  let page: Glbp | undefined
  const load = () => {
    page?.stop()
    page = createGlbp(world.options({ gateways: GATEWAYS, ...options }))
    page.start()
    return page
  }
  const send = async (init: GlbpInit = {}, ms = 500) => {
    const outcome = page!.fetch('/api', init).then((response) => (response.ok ? response.text() : String(response.status)), () => 'failed')
    await world.pass(ms)
    return Promise.race([outcome, new Promise((resolve) => setImmediate(resolve, 'waiting'))])
  }
  const report = (index: number, change: Partial<PoolGateway>) => {
    served.gateways[index] = { ...pool().gateways[index]!, ...change }
    served.version++
  }
  return { world, load, send, report }
}

describe.each([{ state: 'draining', weight: 0 }, { ...DOWN, agent_state: 'silent' }])('the last visit ended with the origin $state', (change) => {
  async function visit() {
    const user = browser(1, 'http://g1')
    user.load()
    await user.send()
    user.report(0, change)
    await user.world.pass(7000)
    const successor = await user.send()
    expect(successor).toMatch(/g[23]/)
    return { ...user, successor }
  }

  it.each([true, false])('that is over: the page uses its origin; agents respond: %s', async (respond) => {
    const { world, load, send, report } = await visit()
    report(0, {})
    if (!respond) for (const k of [1, 2, 3]) world.hosts.set(`http://a${k}`, 'stall')
    expect(load().pick().url).toBe('http://g1')
    expect([await send({}, 1100), await send({ method: 'POST' }, 1100)]).toEqual(['g1', 'g1'])
  })

  it('it still is: the session stays at the successor, and a socket follows it', async () => {
    const { world, load, send, successor } = await visit()
    await load().socket('/live')
    world.sockets[0]!.tell('open')
    expect(await send({}, 2100)).toBe(successor)
    expect(world.sockets.at(-1)!.url).toBe(`ws://${successor}/live`)
  })
})

it('links and sockets use the gateway of the session before its first request, for new and returning users', async () => {
  for (const seed of SEEDS) {
    const { world, load, send, report } = browser(seed)
    const link = load().pick().url
    expect(`http://${await send(COOKIES)}`).toBe(link)
    report(GATEWAYS.indexOf(link), { weight: 1 })
    await world.pass(7000)
    vi.setSystemTime(Date.now() + 86_400_000)
    for (const key of world.kept.keys()) if (key.endsWith('visit')) world.kept.delete(key)
    const page = load()
    await page.socket('/live')
    expect([page.pick().url, world.sockets[0]!.url]).toEqual([link, `${link.replace('http', 'ws')}/live`])
    vi.clearAllTimers()
  }
})

it('a session at a gateway that only the pool lists outlives the stored pool', async () => {
  const { world, load, send, report } = browser(1, 'http://page', { gateways: ['http://g1'] })
  report(0, { weight: 0 })
  const first = load()
  await world.pass(100)
  const holder = await send(COOKIES)
  first.stop()
  report(0, {})
  vi.setSystemTime(Date.now() + 8 * 86_400_000)
  load()
  expect(await send(COOKIES)).toBe(holder)
})

it.each([{}, { agents: [] }])('a reload keeps the gateway, after a failover too, and browsers differ: %j', async (options) => {
  const used = new Set()
  for (const seed of SEEDS) {
    const { world, load, send } = browser(seed, 'http://page', options)
    load()
    const first = await send({ method: 'PUT' })
    load()
    expect(await send()).toBe(first)
    world.hosts.set(`http://${first}`, 'down')
    const second = await send({ method: 'PUT' })
    cluster(world)
    load()
    expect(await send()).toBe(second)
    used.add(first)
    vi.clearAllTimers()
  }
  expect(used.size).toBe(3)
})

it.each([{}, { agents: [] }])('stored latencies steer the first choice: %j', async (options) => {
  const slow = { before: 0, after: 0 }
  for (const seed of SEEDS) {
    const { world, load } = browser(seed, 'http://page', options)
    world.hosts.set('http://g1', { ms: 500 })
    slow.before += Number(load().pick().url === 'http://g1')
    await world.pass(1000)
    slow.after += Number(load().pick().url === 'http://g1')
    vi.clearAllTimers()
  }
  expect(slow.before).toBeGreaterThan(2)
  expect(slow.after).toBeLessThanOrEqual(1)
})

it.each(['null', '[', '{"at":{},"seed":"x"}', `{"at":${Date.now()},"latency":7,"slow":1,"ejectedUntil":null}`])('a damaged record is ignored: %s', (text) => {
  const world = new World()
  const getItem = vi.fn(() => text)
  const env = { ...world.env(), storage: () => ({ getItem, setItem: () => undefined }) }
  expect(GATEWAYS).toContain(createGlbp({ gateways: GATEWAYS, env }).pick().url)
  expect(getItem).toHaveBeenCalled()
})

describe('a limiter that responds 503, to probes too,', () => {
  it.each([[100, /g1/], [1000, /g1/], [60_000, /g[23]/]])('for %i ms leaves the session at %s, and no later request fails', async (ms, expected) => {
    const { world, load, send } = browser(1, 'http://g1')
    const page = load()
    await send()
    const until = Date.now() + ms
    world.hosts.set('http://g1', () => (Date.now() < until ? { status: 503 } : { body: 'g1' }))
    const read = page.fetch('/api')
    await world.pass(50)
    expect(page.pick().url).toBe('http://g1')
    expect(await send({ method: 'POST' }, 2500)).toMatch(expected)
    expect(await (await read).text()).toMatch(expected)
  })

  it('moves no session if it ended before the next request', async () => {
    const { world, load, send } = browser(1, 'http://g1')
    world.inject('http://g1', { status: 503 })
    load()
    await world.pass(25_000)
    cluster(world)
    expect(await send()).toBe('g1')
  })
})

it("without routine probes, a session's socket and its links leave a gateway that has failed", async () => {
  const { world, load } = browser(1, 'http://g1')
  const page = load()
  await world.pass(100)
  page.stop()
  const { getGateway } = createApp({}).use(createGlbpPlugin(page)).runWithContext(useGLBP)
  const link = computed(() => getGateway().url)
  await page.socket('/live')
  world.hosts.set('http://g1', 'down')
  for (let k = 0; k < 200; k++) {
    if (world.sockets.at(-1)!.url.includes('g1')) world.sockets.at(-1)!.tell('close', { code: 1006 })
    await world.pass(10)
    expect(link.value).toBe(page.pick().url)
  }
  expect(world.sockets.at(-1)!.url).toMatch(/g[23]/)
})

describe('a POST at startup', () => {
  describe.each(['down', 'stall', { status: 502 }] as const)('avoids a static gateway that is %j', (answer) => {
    it.each([[{}, {}], [{}, COOKIES], [{ agents: [] }, {}], [{ agents: [] }, COOKIES]])('with %j and %j', async (options, init) => {
      for (const seed of SEEDS.slice(0, 6)) {
        const { world, load, send, report } = browser(seed, 'http://page', options)
        report(0, DOWN)
        world.hosts.set('http://g1', answer)
        load()
        expect(await send({ ...init, method: 'POST' }, 1100)).toMatch(/g[23]/)
        vi.clearAllTimers()
      }
    })
  })

  describe("with only the page's origin in the static list", () => {
    function open(answer: Answer, options: GlbpOptions = {}) {
      const { world, load, send } = browser(1, 'http://page', { gateways: ['/'], sharedSessions: true, ...options })
      world.hosts.set('http://page', answer)
      for (const k of [1, 2, 3]) world.hosts.set(`http://a${k}`, { body: pool(), ms: 300 })
      load()
      return { send, posts: () => world.calls.filter(({ method }) => method === 'POST').map(({ origin }) => origin) }
    }

    it.each(['stall', { status: 500 }] as const)('it goes to a gateway of the first pool if the origin gives %j', async (answer) => {
      const { send, posts } = open(answer)
      expect(await send({ method: 'POST' })).toMatch(/g[123]/)
      expect(posts()).toHaveLength(1)
    })

    it.each([
      ['one probe', {}, 90], ['nothing without agents', { agents: [] }, 50], ['nothing with a short timeout', { timeout: 1000 }, 50],
    ])('at a healthy origin, it waits for %s', async (_, options, ms) => {
      expect(await open({ body: 'origin', ms: 40 }, options).send({ method: 'POST' }, ms)).toBe('origin')
    })
  })

  describe.each([['stored pool', []], ['static list', GATEWAYS]])('while all gateways of the %s fail their probes', (_, gateways) => {
    async function returnTo(answer: Answer, agents: Answer) {
      const { world, load, send } = browser(1, 'http://page', { gateways, sharedSessions: true })
      if (!gateways.length) {
        load()
        await send()
      }
      for (const url of GATEWAYS) world.hosts.set(url, answer)
      for (const k of [1, 2, 3]) world.hosts.set(`http://a${k}`, agents).set(`http://moved${k}`, { body: 'moved' })
      load()
      return send
    }
    const moved = { body: pool({ version: 2, urls: ['http://moved1', 'http://moved2', 'http://moved3'] }), ms: 1500 }

    it.each(['down', { status: 502 }] as const)('with %j, it waits for the pool, which has their new URLs', async (answer) => {
      const send = await returnTo(answer, moved)
      expect(await send({ method: 'POST' }, 1600)).toBe('moved')
    })

    it.each([
      ['hang', 'stall', 2600], ['are down', 'down', 2600], ['list the same', { body: pool(), ms: 400 }, 500],
    ] as const)('it is still sent, and the next does not wait again, if the agents %s', async (_, agents, ms) => {
      const send = await returnTo({ status: 503 }, agents)
      expect(await send({ method: 'POST' }, ms)).toBe('503')
      await send({}, 100) // lets the probes end that the failed request has set off
      expect(await send({ method: 'POST' }, 100)).toBe('503')
    })
  })

  it('waits one round trip on a healthy day, and until its probe times out at most; reads and keepalive requests do not wait', async () => {
    for (const [ms, waited] of [[40, 40], [5000, 2000]] as const) {
      const { world, load } = browser(1, 'http://page', { agents: [] })
      for (const url of GATEWAYS) world.hosts.set(url, { ms })
      const [page, startedAt] = [load(), Date.now()]
      for (const init of [{}, { method: 'POST', keepalive: true }, { method: 'POST' }]) void page.fetch('/api', init)
      await world.pass(3000)
      expect(world.calls.filter(({ path }) => path === '/api').map(({ at }) => at - startedAt)).toEqual([0, 0, waited])
    }
  })
})

it.each([[{}, 'failed', /g[23]/], [{ deadAfter: 30_000 }, 'g1', /g1/], [{ deadAfter: 15_000 }, 'failed', /g[23]/]])(
  'a VM pauses for 20 s, with %j: a POST in flight ends as %s', async (options, outcome, next) => {
    const { world, load, send, report } = browser(1, 'http://g1', options)
    load()
    await send()
    const until = Date.now() + 20_000
    world.hosts.set('http://g1', ({ path }) => (path === '/live' ? 'stall' : { body: 'g1', ms: Math.max(2, until - Date.now()) }))
    report(0, { ...DOWN, agent_state: 'silent' })
    expect(await send({ method: 'POST' }, 20_100)).toBe(outcome)
    expect(await send()).toMatch(next)
  })

it.each([2100, 8400])('a pool that takes %i ms arrives, and so do its updates', async (ms) => {
  const { world, load, send } = browser(1, 'http://page', { gateways: [] })
  let version = 1
  for (const k of [1, 2, 3]) world.hosts.set(`http://a${k}`, () => ({ body: pool({ version }), ms }))
  const page = load()
  expect(await send({}, ms + 100)).toMatch(/^g/)
  version = 2
  await world.pass(30_000)
  expect([page.pool!.version, world.warnings]).toEqual([2, []])
  page.stop()
  await world.pass(1)
  expect([world.open, vi.getTimerCount()]).toEqual([0, 0])
})

it('a request that fails for want of start() causes a warning at once', async () => {
  const { world } = browser()
  await expect(createGlbp(world.options()).fetch('/api')).rejects.toThrow('there is no pool yet')
  expect(world.warnings).toEqual([expect.stringContaining('call start()')])
})

it.each([['a static list', { gateways: GATEWAYS }], ['a pool', { pool: pool() }]])('requests shortly before start() cause no warning with %s', async (_, options) => {
  const { world } = browser()
  await world.browse(createGlbp(world.options(options)), 3000)
  expect(world.warnings).toEqual([])
})

it.each([[true, /although a gateway has.*option agents.*a1\/pool\/web \(Failed to fetch\)/], [false, /ever responded.*call start/]])(
  'there is one warning if no agent has ever responded; started: %s', async (started, warning) => {
    const { world } = browser()
    for (const k of [1, 2, 3]) world.hosts.delete(`http://a${k}`)
    const glbp = createGlbp(world.options({ gateways: GATEWAYS }))
    if (started) glbp.start()
    await world.browse(glbp, 30_000)
    expect(world.warnings).toEqual([expect.stringMatching(warning)])
  })

describe('a keepalive request is the first to leave the origin, for a gateway that allows no credentials', () => {
  function setUp() {
    const world = new World()
    const tab = fakePage('http://g1')
    world.page = tab.page
    world.hosts.set('http://g2', ({ init }) => (init.credentials === 'include' ? 'down' : {}))
    const glbp = createGlbp({ pool: pool({ weights: [0, 100] }), sharedSessions: true, env: world.env() })
    const send = () => glbp.fetch('/beacon', { method: 'POST', keepalive: true }).then(({ status }) => status, () => 'failed')
    const sent = () => world.calls.filter(({ method }) => method === 'POST').map(({ init }) => init.credentials)
    return { world, tab, send, sent }
  }

  it('a visible page checks first', async () => {
    const { world, send, sent } = setUp()
    const status = send()
    await world.pass(100)
    expect([await status, sent()]).toEqual([200, [undefined]])
  })

  it('a hidden page sends at once, and checks for the next request', async () => {
    const { world, tab, send, sent } = setUp()
    tab.show('hidden')
    void send()
    await world.pass(1000)
    void send()
    expect(sent()).toEqual(['include', undefined])
  })

  it('an unloading page sends at once', () => {
    const { tab, send, sent } = setUp()
    Object.assign(tab.window, { event: new Event('pagehide') })
    void send()
    expect(sent()).toEqual(['include'])
  })

  it('leaving the page ends the wait for the check', async () => {
    const { world, tab, send, sent } = setUp()
    void send()
    expect(sent()).toEqual([])
    tab.window.dispatchEvent(new Event('pagehide'))
    await world.pass(0)
    expect(sent()).toEqual(['include'])
  })
})
