// A POST cannot be retried, so it waits for a probe unless something recent shows that its gateway is healthy.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type GlbpOptions } from '../../src/index.js'
import { Browser, cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']
const AGENTS = ['http://a1', 'http://a2', 'http://a3']
const STATIC_LIST = { agents: [], gateways: GATEWAYS }

function setUp(refreshMs = 5000) {
  const world = new World()
  const served = pool({ refresh_ms: refreshMs })
  world.browser = new Browser()
  cluster(world, () => served)
  for (const url of AGENTS) world.hosts.set(url, ({ path }) => (path.includes('wait=') ? { status: 304, ms: 30_000 } : { body: served }))

  /** @param prepare runs before the client adds its own listeners to the document. */
  async function open(options: GlbpOptions = {}, prepare?: (document: EventTarget, glbp: Glbp) => void) {
    const tab = fakePage()
    world.page = tab.page
    const glbp = createGlbp(world.options({ sharedSessions: true, ...options }))
    prepare?.(tab.document, glbp)
    glbp.start()
    await world.pass(100)
    world.streams.at(-1)?.send(served)
    return { ...tab, glbp }
  }

  /** Stops the gateway that the page uses. The agents that are up report it. */
  function stopGateway(glbp: Glbp, answer: 'down' | 'stall' = 'down') {
    const { url } = glbp.active!
    world.hosts.set(url, answer)
    Object.assign(served.gateways[GATEWAYS.indexOf(url)]!, { state: 'down', alive: false, weight: 0 })
    served.version++
  }

  async function post(glbp: Glbp) {
    const outcome = glbp.fetch('/refresh', { method: 'POST', credentials: 'include' }).then(({ status }) => status, () => 'failed')
    await world.pass(15_000)
    return outcome
  }

  /** Whether a POST has left before any time has passed. */
  async function leavesAtOnce(glbp: Glbp) {
    const before = world.calls.length
    void glbp.fetch('/order', { method: 'POST' })
    await world.pass(0)
    return world.calls.slice(before).some(({ path }) => path === '/order')
  }
  return { world, open, stopGateway, post, leavesAtOnce }
}

describe('a tab is hidden, and its gateway stops', () => {
  describe.each<GlbpOptions>([{}, { follow: 'events' }, { follow: 'long-poll' }, STATIC_LIST])('with %j', (options) => {
    it.each([['down', 8000], ['down', 15_000], ['stall', 15_000], ['down', 600_000]] as const)(
      'it is %s, and the tab is shown after %i ms: a POST succeeds', async (answer, hiddenMs) => {
        const { world, open, stopGateway, post } = setUp()
        const { glbp, show } = await open(options)
        show('hidden')
        stopGateway(glbp, answer)
        await world.pass(hiddenMs)
        show('visible')
        expect(await post(glbp)).toBe(200)
      })
  })

  it('the POST of a session succeeds too', async () => {
    const { world, open, stopGateway, post } = setUp()
    const { glbp, show } = await open({ sharedSessions: false })
    await post(glbp)
    show('hidden')
    stopGateway(glbp)
    await world.pass(15_000)
    show('visible')
    expect(await post(glbp)).toBe(200)
  })

  it("a POST succeeds from a listener that runs before the client's", async () => {
    const { world, open, stopGateway, post } = setUp()
    let outcome: Promise<unknown> | undefined
    let isBack = false
    const { glbp, show } = await open({}, (document, client) => document.addEventListener('visibilitychange', () => {
      if (isBack) outcome = post(client)
    }))
    show('hidden')
    stopGateway(glbp)
    await world.pass(15_000)
    isBack = true
    show('visible')
    expect(await outcome).toBe(200)
  })

  it('a POST succeeds while the tab is still hidden, even just after a poll', async () => {
    const { world, open, stopGateway, post } = setUp(60_000)
    const { glbp, show } = await open()
    show('hidden')
    await world.pass(100_000)
    await world.browse(glbp, 1000)
    await world.pass(10_000)
    stopGateway(glbp)
    expect(await post(glbp)).toBe(200)
  })
})

describe('the gateway of an idle, visible page stops', () => {
  it.each([['down', 'poll'], ['stall', 'poll'], ['down', 'events']] as const)('after the agents went %s, with %s: a POST succeeds', async (answer, follow) => {
    const { world, open, stopGateway, post } = setUp()
    const { glbp } = await open({ follow })
    for (const url of AGENTS) world.hosts.set(url, answer)
    await world.pass(45_000)
    stopGateway(glbp)
    expect(await post(glbp)).toBe(200)
  })

  it('while the page is stalled, without any event: a POST succeeds', async () => {
    const { world, open, stopGateway, post } = setUp()
    let stalledMs = 0
    const { glbp } = await open({ env: { ...world.env(), now: () => performance.now() + stalledMs } })
    stopGateway(glbp)
    stalledMs = 15_000
    expect(await post(glbp)).toBe(200)
  })
})

describe('on a healthy day, the POST of an idle, visible page waits for nothing', () => {
  describe.each([500, 5000, 60_000])('with refresh_ms %i', (refreshMs) => {
    it.each<GlbpOptions>([{}, { agents: ['http://a1/pool/web'] }, { follow: 'events' }, { follow: 'long-poll' }])('and %j, in two tabs', async (options) => {
      const { world, open, leavesAtOnce } = setUp(refreshMs)
      const tabs = [await open(options), await open(options)]
      for (let round = 0; round < 6; round++) {
        await world.pass(31_700)
        for (const { glbp } of tabs) expect(await leavesAtOnce(glbp)).toBe(true)
      }
    })
  })

  it('once the first poll after a hidden period has returned', async () => {
    const { world, open, leavesAtOnce } = setUp()
    const { glbp, show } = await open()
    for (const url of GATEWAYS) world.hosts.set(url, { ms: 150 })
    show('hidden')
    await world.pass(15_000)
    show('visible')
    await world.pass(10)
    expect(await leavesAtOnce(glbp)).toBe(true)
  })
})
