// A user returns after a day. The old hosts' addresses now belong to staging, whose agents serve a pool with a greater stamp.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { request, TRANSPORTS, type Transport } from '../support/visitor.js'
import { Browser, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const SEEDS = Array.from({ length: 30 }, (_, index) => index + 1)
const DAY_MS = 86_400_000
const AGENT = 'http://agent'
const STATIC = 'http://static'
const OLD = ['http://old1', 'http://old2', 'http://old3']
const NEW = ['http://new1', 'http://new2']
const POST = { method: 'POST', headers: { Authorization: 'Bearer 7' } }

type Return = 'a new page' | 'a hidden tab' | 'a tab that is shown again' | 'a tab whose device has slept'
const RETURNS: Return[] = ['a new page', 'a hidden tab', 'a tab that is shown again', 'a tab whose device has slept']

const poolOf = (urls: string[], term: number) => pool({ term, urls, weights: urls.map(() => 100), agents: urls.map((url) => `${url}/pool/web`) })

/** A browser with one tab, which has used the old hosts. */
class User {
  readonly world: World
  glbp: Glbp
  tab = fakePage()
  readonly #options: GlbpOptions

  constructor(seed: number, options: GlbpOptions) {
    // A new clock, without the timers of the previous user.
    vi.useRealTimers()
    this.world = new World(seed)
    this.world.browser = new Browser()
    this.#options = { agents: [`${AGENT}/pool/web`], sharedSessions: true, ...options }
    this.serve([AGENT, STATIC, ...OLD], OLD, 1000)
    this.glbp = this.load()
  }

  static async after(seed: number, options: GlbpOptions = {}): Promise<User> {
    const user = new User(seed, options)
    await user.world.pass(100)
    expect(await user.send(POST)).toBe(200)
    return user
  }

  serve(hosts: string[], members: string[], term: number, ms = 30): void {
    for (const host of hosts) this.world.hosts.set(host, ({ path }) => (path.startsWith('/pool') ? { body: poolOf(members, term), ms } : {}))
  }

  /** The new cluster has a lower stamp than the old one, as if it had begun anew. */
  replaceHosts(agentMs = 30): void {
    this.serve(OLD, OLD, 5000, 1)
    this.serve([AGENT, ...NEW], NEW, 500, agentMs)
  }

  load(more: GlbpOptions = {}): Glbp {
    this.tab = fakePage()
    this.world.page = this.tab.page
    const glbp = createGlbp(this.world.options({ ...this.#options, ...more }))
    glbp.start()
    return glbp
  }

  /** Only the wall clock advances meanwhile, as in a device that sleeps. */
  comeBack(how: Return, awayMs = DAY_MS): void {
    if (how === 'a new page') this.glbp.stop()
    else if (how !== 'a tab whose device has slept') this.tab.show('hidden')
    vi.setSystemTime(Date.now() + awayMs)
    this.world.calls.length = 0
    if (how === 'a new page') this.glbp = this.load()
    if (how === 'a tab that is shown again') this.tab.show('visible')
  }

  async send(init: GlbpInit = {}, ms = 100, transport: Transport = 'fetch'): Promise<unknown> {
    let outcome: unknown = 'waiting'
    request(this.glbp, transport, init).then((status) => (outcome = status), (error: unknown) => (outcome = error))
    await this.world.pass(ms)
    return outcome
  }

  /** Requests, probes and polls alike. */
  get callsToOld(): string[] {
    return this.world.calls.filter(({ origin }) => OLD.includes(origin)).map(({ method, origin, path }) => `${method} ${origin}${path}`)
  }

  get sentTo(): string[] {
    return this.world.calls.filter(({ path }) => path === '/api').map(({ origin }) => origin)
  }
}

describe.each(RETURNS)('%s', (how) => {
  it.each<[number, GlbpOptions, Transport]>([
    [30, {}, 'fetch'], [30, { gateways: [STATIC] }, 'axios'], [30, { sharedSessions: false, follow: 'long-poll' }, 'fetch'],
    [1900, {}, 'axios'], [11_000, {}, 'fetch'], [11_000, { gateways: [STATIC] }, 'fetch'],
  ])('sends nothing to staging if the agent takes %i ms, with %j and %s', async (agentMs, options, transport) => {
    for (const seed of SEEDS) {
      const user = await User.after(seed, options)
      user.replaceHosts(agentMs)
      user.comeBack(how)
      const outcomes = await Promise.all([user.send({}, 0, transport), user.send(POST, agentMs + 2000, transport)])
      expect([outcomes[1], await user.send(POST, 3000, transport), user.callsToOld]).toEqual([200, 200, []])
      expect(NEW).toContain(user.sentTo.at(-1))
    }
  })

  // Other requests of a session wait for the pool in any case.
  it('opens no socket of a session at staging, and sends no keepalive write there', async () => {
    const user = await User.after(1, { gateways: [STATIC], sharedSessions: false })
    expect(OLD).toContain(user.sentTo.at(-1))
    user.replaceHosts(1000)
    user.comeBack(how)
    void user.glbp.socket('/live')
    await user.send({ ...POST, keepalive: true }, 2000)
    expect([user.callsToOld, user.world.sockets.map(({ url }) => url)]).toEqual([[], [expect.stringMatching(/new.*live/)]])
  })

  it('does not fall back on staging when the new gateways crash', async () => {
    const user = await User.after(1)
    user.replaceHosts()
    user.comeBack(how)
    await user.send()
    for (const host of NEW) user.world.hosts.set(host, 'down')
    expect([await user.send({}, 5000), user.callsToOld]).toEqual([expect.any(Error), []])
  })

  it('uses the option gateways without a wait', async () => {
    const user = await User.after(1, { gateways: [STATIC] })
    user.replaceHosts(1000)
    user.comeBack(how)
    expect([user.glbp.pick().url, await user.send({}, 10), user.sentTo]).toEqual([STATIC, 200, [STATIC]])
  })

  it.each(TRANSPORTS)('keeps its session with %s while a slow agent confirms the old hosts', async (transport) => {
    for (const init of [POST, { glbp: { key: 'alice' } }]) {
      const user = await User.after(1, { gateways: [STATIC], sharedSessions: false })
      await user.send(init)
      const holder = user.sentTo.at(-1)
      user.serve([AGENT], OLD, 1000, 3000)
      user.comeBack(how)
      user.glbp.pick()
      expect([await user.send(init, 4000, transport), user.sentTo]).toEqual([200, [holder]])
    }
  })

  it.each([['down', 4000], ['stall', 14_500]] as const)('uses the old pool if the agent is %s, within %i ms', async (fault, ms) => {
    const user = await User.after(1)
    user.world.hosts.set(AGENT, fault)
    user.comeBack(how)
    void user.glbp.socket('/live')
    expect([await user.send(POST, ms), user.world.sockets.length > 0]).toEqual([200, true])
  })

  it('does not wait after nine minutes', async () => {
    const user = await User.after(1)
    user.world.hosts.set(AGENT, 'stall')
    user.comeBack(how, 540_000)
    expect(await user.send({}, 10)).toBe(200)
  })

  it('opens its sockets and streams only at the new hosts', async () => {
    const user = await User.after(1, { follow: 'events' })
    const { world } = user
    const open = () => Promise.all([user.glbp.socket('/live'), user.glbp.events('/feed')])
    const opened = await open()
    const earlier = [...world.sockets.splice(0), ...world.streams.splice(0)]
    for (const connection of earlier) connection.tell('open')
    user.replaceHosts(1000)
    if (how === 'a new page') for (const connection of opened) connection.close()
    user.comeBack(how)
    if (how === 'a new page') await open()
    for (const connection of how === 'a new page' ? [] : earlier) {
      if (connection.url.startsWith('ws')) connection.tell('close', { code: 1006 })
      else connection.break(false)
    }
    await world.pass(1500)
    const urls = [...world.sockets, ...world.streams].map(({ url }) => url)
    expect(urls).toEqual(expect.arrayContaining([expect.stringMatching(/new.*live/), expect.stringMatching(/new.*feed/)]))
    // The browser would reconnect a stream that is not closed.
    const stillOpen = earlier.filter(({ url, readyState }) => readyState !== 2 && !url.startsWith('ws')).map(({ url }) => url)
    expect([...urls, ...stillOpen, ...user.callsToOld].filter((url) => url.includes('old'))).toEqual([])
  })
})

it('a page that no agent has confirmed does not make the stored pool look new', async () => {
  const user = await User.after(1)
  user.replaceHosts(1000)
  user.comeBack('a new page')
  user.comeBack('a new page', 0)
  expect([await user.send(POST, 2000), user.callsToOld]).toEqual([200, []])
})

it('a snapshot in cached HTML is as old as a stored pool', async () => {
  const user = await User.after(1)
  const snapshot = user.glbp.snapshot()
  user.replaceHosts()
  user.comeBack('a new page')
  user.glbp = user.load({ snapshot })
  expect([await user.send(POST), user.callsToOld]).toEqual([200, []])
})

it("another tab's pool confirms nothing", async () => {
  const user = await User.after(1)
  user.replaceHosts(1000)
  user.comeBack('a new page')
  const [{ name = '' } = {}] = user.world.browser?.open ?? []
  user.world.browser?.channel(name).postMessage({ pool: poolOf(OLD, 5000) })
  expect([await user.send(POST, 2000), user.callsToOld]).toEqual([200, []])
})

it.each(['before a sleep', 'while the browser was offline'])('polls that have failed %s do not count', async (when) => {
  const user = await User.after(1)
  const isOffline = when.includes('offline')
  for (const host of [AGENT, ...OLD]) user.world.hosts.set(host, 'down')
  if (isOffline) user.tab.window.dispatchEvent(new Event('offline'))
  await user.world.pass(isOffline ? 700_000 : 30_000)
  user.replaceHosts()
  user.comeBack('a tab whose device has slept', isOffline ? 0 : DAY_MS)
  if (isOffline) user.tab.window.dispatchEvent(new Event('online'))
  expect([await user.send(POST), user.callsToOld]).toEqual([200, []])
})

it.each([[500, 3000], [6000, 30]])('a device that wakes without a network for %i ms ends at the new hosts, if the agent takes %i ms', async (ms, agentMs) => {
  for (const seed of SEEDS) {
    const user = await User.after(seed)
    user.world.hosts.clear()
    user.comeBack('a tab whose device has slept')
    await user.send({}, ms)
    user.replaceHosts(agentMs)
    user.serve([AGENT], NEW, 2000, agentMs)
    await user.world.pass(20_000)
    expect([await user.send(POST), NEW.includes(String(user.sentTo.at(-1)))]).toEqual([200, true])
  }
})

describe.each<GlbpOptions>([{}, { gateways: [STATIC] }, { gateways: ['/'] }])('with %j', (options) => {
  it.each([['down', 8000], ['down', 30_000], ['stall', 9000], ['stall', 30_000]] as const)('a laptop whose network is %s for %i ms after waking sends no token to staging', async (fault, ms) => {
    for (const seed of SEEDS) {
      const user = await User.after(seed, options)
      for (const host of [...user.world.hosts.keys(), 'http://page']) user.world.hosts.set(host, fault)
      user.comeBack('a tab whose device has slept')
      await user.send({}, ms)
      user.replaceHosts()
      for (let count = 0; count < 5; count++) await user.send(POST, 2000)
      expect([user.sentTo.filter((origin) => OLD.includes(origin)), await user.send(POST)]).toEqual([[], 200])
    }
  })
})

it('a page whose only gateways are withheld is degraded while no host responds, and recovers with the old pool', async () => {
  const user = await User.after(1)
  user.world.hosts.clear()
  user.comeBack('a new page')
  await user.world.pass(10_000)
  expect(user.glbp.status).toBe('degraded')
  for (const host of OLD) user.world.hosts.set(host, {})
  expect([await user.send(POST, 13_000), user.glbp.status]).toEqual([200, 'ok'])
})

describe.each(TRANSPORTS)("with %s, after ten hidden minutes in which the origin's host and the agent were lost", (transport) => {
  async function afterLoss(fault: 'down' | 'stall', seed = 1): Promise<User> {
    const user = await User.after(seed, { gateways: ['/'], credentials: 'include' })
    for (const host of ['http://page', AGENT, OLD[0]!]) user.world.hosts.set(host, fault)
    for (const host of OLD.slice(1)) user.world.hosts.set(host, ({ path }) => (path.startsWith('/pool') ? 'down' : {}))
    user.comeBack('a tab that is shown again', 660_000)
    return user
  }

  it.each(['down', 'stall'] as const)('a POST is served by the old pool if they are %s', async (fault) => {
    for (const seed of SEEDS) {
      const user = await afterLoss(fault, seed)
      expect([await user.send(POST, 19_000, transport), user.sentTo.length]).toEqual([200, 1])
    }
  })

  it('a POST with a timeout of 10 s fails without having been sent', async () => {
    const user = await afterLoss('stall')
    expect([await user.send({ ...POST, glbp: { timeout: 10_000 } }, 10_100, transport), user.sentTo]).toMatchObject([{ outcomeUnknown: false }, []])
  })

  it('a POST still goes to the origin without that wait if only the agent is lost', async () => {
    const user = await afterLoss('stall')
    user.world.hosts.set('http://page', {})
    expect([await user.send(POST, 3000, transport), user.sentTo]).toEqual([200, ['http://page']])
  })
})

it('after a sleep, an idle tab learns of a drain as soon as the other tab does', async () => {
  const user = await User.after(1)
  const [busy, idle] = [user.glbp, user.load()]
  await user.world.pass(6000)
  const drained = poolOf(OLD, 2000)
  drained.gateways[0]!.weight = 0
  for (const host of [AGENT, ...OLD]) user.world.hosts.set(host, ({ path }) => (path.startsWith('/pool') ? { body: drained } : {}))
  vi.setSystemTime(Date.now() + 3_600_000)
  void busy.fetch('/api')
  await user.world.pass(50)
  expect([busy, idle].map((glbp) => glbp.pool?.term)).toEqual([2000, 2000])
})

it.each([['POST', 'down'], ['POST', 'stall'], ['PUT', 'stall']] as const)('a %s is not lost at the only entry of gateways, if that is %s', async (method, fault) => {
  const user = await User.after(1, { gateways: [STATIC] })
  await user.world.pass(10_000)
  user.world.hosts.set(STATIC, fault)
  user.comeBack('a tab that is shown again')
  expect(await user.send({ method }, 1000)).toBe(200)
})

it('a read that is in flight during a sleep is retried at the new hosts', async () => {
  for (const seed of SEEDS) {
    const user = await User.after(seed)
    user.replaceHosts(1000)
    user.world.hosts.set(user.glbp.pick().url, 'down')
    const outcome = user.send({}, 2000)
    user.comeBack('a tab whose device has slept')
    expect([await outcome, user.callsToOld]).toEqual([200, []])
  }
})

it('a second window stops waiting for silent agents as soon as the first', async () => {
  const user = await User.after(1)
  const agents = [AGENT, ...NEW]
  for (let windows = 0; windows < 2; windows++) user.glbp = user.load({ agents: agents.map((url) => `${url}/pool/web`) })
  await user.world.pass(1000)
  for (const host of agents) user.world.hosts.set(host, 'stall')
  user.comeBack('a tab whose device has slept')
  expect(await user.send(POST, 15_000)).toBe(200)
})

it.each<[string, string[]]>([
  ['pagehide', OLD.slice(1, 2)], ['beforeunload', OLD.slice(1, 2)], ['pagehide', []], ['beforeunload', []],
])('in %s, a closing tab sends its keepalive request only to the host of a configured agent: %j', async (type, hosts) => {
  const user = await User.after(1, { agents: [AGENT, ...hosts].map((url) => `${url}/pool/web`) })
  user.comeBack('a hidden tab')
  user.glbp.pick()
  Object.assign(user.tab.window, { event: new Event(type) })
  const outcome = user.send({ ...POST, keepalive: true }, 0)
  expect(user.sentTo).toEqual(hosts)
  await outcome
})

it("pick returns a snapshot's gateway although the browser's clock is an hour ahead", async () => {
  const user = await User.after(1)
  const snapshot = user.glbp.snapshot()
  user.comeBack('a new page', 3_600_000)
  expect(OLD).toContain(user.load({ snapshot }).pick().url)
})

it('an open page never waits while all agents are down for half an hour', async () => {
  const user = await User.after(1)
  for (const host of [AGENT, ...OLD]) user.world.hosts.set(host, ({ path }) => (path.startsWith('/pool') ? 'stall' : {}))
  for (let ms = 0; ms < 1_800_000; ms += 5000) {
    expect(await user.send({}, 10)).toBe(200)
    await user.world.pass(4990)
  }
})

it('a tab that is shown again keeps its status and its gateways meanwhile', async () => {
  const user = await User.after(1)
  const { glbp } = user
  const shown = () => [glbp.status, glbp.gateways.length, glbp.active?.url, glbp.pick().url]
  const before = shown()
  user.serve([AGENT], OLD, 1000, 1000)
  user.comeBack('a tab that is shown again')
  for (const ms of [0, 500, 1000]) {
    await user.world.pass(ms)
    expect(shown()).toEqual(before)
  }
})

it('a hidden tab stops polling once its pool is confirmed', async () => {
  const user = await User.after(1)
  user.comeBack('a hidden tab')
  await user.send({}, 5000)
  user.world.calls.length = 0
  await user.world.pass(DAY_MS)
  expect(user.world.calls).toEqual([])
})
