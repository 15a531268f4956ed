// Long round trips and a full uplink are no outage, and real faults are still found behind them.
import axios, { AxiosError, type AxiosAdapter } from 'axios'
import { Readable } from 'node:stream'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpError, type GlbpInit, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { fakePage, pool, World, type Answer } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']
const LOST = { state: 'down', alive: false, weight: 0, agent_state: 'silent' } as const
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8]
const NO_AGENTS = { agents: [], gateways: GATEWAYS }
const MODES = [['with agents', {}], ['without agents', NO_AGENTS]] as const
const UPLOAD = { method: 'POST', body: new Blob([new Uint8Array(3_000_000)]) }
const POST_WITH_COOKIES = { method: 'POST', credentials: 'include' } as const
/** The client knows the timeouts of these beforehand. It learns of a signal's only when that expires. */
const KNOWN_OWNERS = ['the client', 'axios'] as const
const OWNERS = [...KNOWN_OWNERS, 'a signal'] as const

type TimeoutOwner = (typeof OWNERS)[number]
interface Queue { queueMs: number; behindBodyMs?: number }

/** The result has `gateway` or `error`, and `ms`, once the request has ended. */
function track(text: Promise<string>) {
  const result: { gateway?: string; error?: GlbpError; ms?: number } = {}
  const startedAt = Date.now()
  void text.then(
    (gateway) => Object.assign(result, { ms: Date.now() - startedAt, gateway }),
    (error: GlbpError) => Object.assign(result, { ms: Date.now() - startedAt, error }))
  return result
}

function formOf(fields: [string, string | Blob][]): FormData {
  const form = new FormData()
  for (const [name, value] of fields) form.append(name, value)
  return form
}

/** Stands in for axios's XMLHttpRequest adapter, with its timeout on the fake clock. */
const xhrIn = (world: World): AxiosAdapter => async (config) => {
  const { url = '', method = '', signal, timeout, withCredentials } = config
  const controller = new AbortController()
  const timer = timeout ? setTimeout(() => controller.abort(new AxiosError(`timeout of ${timeout}ms exceeded`, 'ECONNABORTED', config)), timeout) : undefined
  signal?.addEventListener?.('abort', () => controller.abort(new axios.CanceledError()))
  const init: RequestInit = { method: method.toUpperCase(), signal: controller.signal, credentials: withCredentials ? 'include' : 'same-origin' }
  const response = await world.env().fetch!(url, init).finally(() => clearTimeout(timer))
  return { status: response.status, statusText: '', headers: {}, data: await response.text(), config }
}

/**
 * A browser behind a link. Host k has the gateway gk and the agent ak. A page's first request to each takes three round trips.
 * A request with cookies has connections of its own, and a preflight. The gateways work on each request for `bff.workMs`.
 * While an upload runs, each round trip also waits in the uplink's queue, and requests to the upload's gateway take `behindBodyMs`, if given.
 */
function site({ rttMs = 150, seed = 1, hosts = 3 }, options: GlbpOptions = {}) {
  const world = new World(seed)
  const served = pool({ weights: Array<number>(hosts).fill(100) })
  const agents = served.gateways.map((_, index) => `http://a${index + 1}/pool/web`)
  const silent = new Set<string>()
  const connectedAt = new Map<string, number>()
  let load = { origin: '', until: 0, queueMs: 0, behindBodyMs: 0 }
  const bff = { workMs: 0 }
  world.page = fakePage().page

  const answer = (origin: string, path: string, body: unknown, hasCookies = false): Answer => {
    const isFull = Date.now() < load.until
    // The handshakes of a knock outlast its probe.
    if (silent.has(origin) || (path === '/live' && isFull)) return 'stall'
    const tripMs = rttMs + (isFull ? load.queueMs : 0)
    const connection = `${origin} ${hasCookies}`
    if (!connectedAt.has(connection)) connectedAt.set(connection, Date.now() + 2 * tripMs)
    if (path === '/upload') {
      load.origin = origin
      return { body, ms: load.until - Date.now() }
    }
    if (isFull && origin === load.origin && load.behindBodyMs) return { body, ms: load.behindBodyMs }
    const workMs = origin.startsWith('http://g') ? bff.workMs : 0
    return { body, ms: Math.max(0, connectedAt.get(connection)! - Date.now()) + (hasCookies ? 2 : 1) * tripMs + workMs }
  }
  for (const [index, { url }] of served.gateways.entries()) {
    const agent = new URL(agents[index]!).origin
    world.hosts.set(url, ({ path, init }) => answer(url, path, url, init.credentials === 'include'))
    world.hosts.set(agent, ({ path }) => answer(agent, path, served))
  }

  const open = () => {
    connectedAt.clear()
    const glbp = createGlbp(world.options({ agents, sharedSessions: true, ...options }))
    const statuses = new Set<string>()
    glbp.on('update', () => statuses.add(glbp.status))
    glbp.start()
    const http = axios.create({ adapter: glbpAdapter(glbp, { adapter: xhrIn(world) }) })
    const send = (path: string, init: GlbpInit = {}) => track(glbp.fetch(path, init).then((response) => response.text()))
    /** The same, with a timeout that `owner` enforces. */
    const sendWithin = (owner: TimeoutOwner, timeout: number, path: string, init: GlbpInit = {}) => {
      const { method = 'GET', body: data = null, credentials } = init
      if (owner === 'the client') return send(path, { ...init, glbp: { timeout } })
      if (owner === 'axios') return track(http({ url: path, method, data, timeout, withCredentials: credentials === 'include' }).then((response) => String(response.data)))
      // The fake clock does not drive AbortSignal.timeout().
      const controller = new AbortController()
      setTimeout(() => controller.abort(new DOMException('timed out', 'TimeoutError')), timeout)
      return send(path, { ...init, signal: controller.signal })
    }
    const fillLink = (ms: number, queue: Queue) => (load = { origin: '', until: Date.now() + ms, behindBodyMs: 0, ...queue })
    const upload = (ms: number, queue: Queue, init: GlbpInit = {}) => {
      fillLink(ms, queue)
      return send('/upload', { ...UPLOAD, ...init })
    }
    return { glbp, http, statuses, send, sendWithin, fillLink, upload }
  }
  const report = (url: string, change: Partial<PoolGateway>) => {
    Object.assign(served.gateways.find((gateway) => gateway.url === url)!, change)
    served.version++
  }
  /** The route to a host is lost. Its upload no longer fills the queue. */
  const cut = (url: string) => {
    silent.add(url).add(url.replace('//g', '//a'))
    load.until = 0
  }
  const polls = () => world.calls.filter(({ origin, init }) => origin.startsWith('http://a') && init.cache === 'no-cache')
  return { world, bff, silent, open, report, cut, polls, uploadGateway: () => load.origin }
}

/** A page that has been in use for 10 s. */
async function inUse(...args: Parameters<typeof site>) {
  const fixture = site(...args)
  const page = fixture.open()
  await fixture.world.browse(page.glbp, 10_000)
  return { ...fixture, ...page }
}

/** The time until `isDone` holds, or Infinity after a minute. */
async function timeUntil(world: World, isDone: () => unknown): Promise<number> {
  for (let ms = 0; ms < 60_000; ms += 100) {
    if (isDone()) return ms
    await world.pass(100)
  }
  return Infinity
}

describe.each(MODES)('a late reply is still a reply, %s', (_, options) => {
  it.each([2500, 4000, 8000])('an upload goes on while probes wait %i ms behind its body', async (behindBodyMs) => {
    for (const seed of SEEDS) {
      const { world, glbp, upload, statuses } = await inUse({ seed }, options)
      const result = upload(60_000, { queueMs: 700, behindBodyMs })
      await world.pass(61_000)
      expect(result).toEqual({ gateway: expect.stringMatching(/g\d/), ms: 60_000 })
      expect(world.calls.filter(({ path }) => path === '/upload')).toHaveLength(1)
      expect(statuses).not.toContain('degraded')
      glbp.stop()
    }
  })

  it.each([2000, 2600])('the page is never degraded while an upload fills a queue of %i ms', async (queueMs) => {
    for (const seed of SEEDS) {
      const { world, glbp, upload, statuses } = await inUse({ seed }, options)
      const result = upload(45_000, { queueMs }, { credentials: 'include' })
      expect(await timeUntil(world, () => glbp.status === 'degraded')).toBe(Infinity)
      expect(statuses).not.toContain('degraded')
      expect(result.ms).toBe(45_000)
      glbp.stop()
    }
  })

  it('nor is it degraded by a request that failed before the upload', async () => {
    const { world, glbp, send, upload } = await inUse({}, options)
    const { url } = glbp.pick()
    const healthy = world.hosts.get(url)!
    world.hosts.set(url, { status: 503 })
    send('/api', { method: 'POST' })
    world.hosts.set(url, healthy)
    await world.pass(3000)
    upload(45_000, { queueMs: 2400 })
    expect(await timeUntil(world, () => glbp.status === 'degraded')).toBe(Infinity)
  })

  it.each<[string, () => GlbpInit]>([
    ['a form with a large file', () => ({ body: formOf([['photo', UPLOAD.body]]) })],
    ['a form with many short fields', () => ({ body: formOf(Array.from({ length: 4000 }, () => ['id', '7'])) })],
    ['a string', () => ({ body: 'x'.repeat(3_000_000) })],
    ['a string of 60,000 Chinese characters', () => ({ body: '字'.repeat(60_000) })],
    ['URLSearchParams', () => ({ body: new URLSearchParams({ text: 'x'.repeat(3_000_000) }) })],
    ['an ArrayBuffer', () => ({ body: new ArrayBuffer(3_000_000) })],
    ['a stream', () => ({ body: UPLOAD.body.stream(), duplex: 'half' })],
  ])('an upload of %s goes on too', async (_, init) => {
    const { world, upload } = await inUse({}, options)
    const result = upload(40_000, { queueMs: 700, behindBodyMs: 4000 }, init())
    await world.pass(41_000)
    expect(result).toEqual({ gateway: expect.stringMatching(/g\d/), ms: 40_000 })
  })

  it('so does a stream that axios sends', async () => {
    const { world, http, fillLink } = await inUse({}, options)
    fillLink(40_000, { queueMs: 700, behindBodyMs: 4000 })
    const result = track(http.post('/upload', Readable.from(['part'])).then(({ data }) => String(data)))
    await world.pass(41_000)
    expect(result).toEqual({ gateway: expect.stringMatching(/g\d/), ms: 40_000 })
  })

  it.each([['a small form', new FormData(), 11_000], ['100 kB', new Uint8Array(100_000), 45_000]])(
    'an upload of %s does not keep an overloaded gateway healthy for long', async (_, body, limitMs) => {
      const { world, glbp, send } = await inUse({ rttMs: 20 }, options)
      world.hosts.set(glbp.pick().url, ({ path }) => (path === '/health' ? { ms: 9000 } : 'stall'))
      const result = send('/api', { method: 'PUT', body, glbp: { retry: true } })
      expect(await timeUntil(world, () => result.gateway)).toBeLessThanOrEqual(limitMs)
    })

  it('probes and knocks send no credentials during an upload with cookies', async () => {
    const { world, upload } = await inUse({}, { ...options, credentials: 'include' })
    upload(45_000, { queueMs: 2600, behindBodyMs: 6000 })
    const before = world.calls.length
    await world.pass(46_000)
    const probes = world.calls.slice(before).filter(({ path }) => path === '/health')
    expect(new Set(probes.map(({ init }) => init.credentials))).toEqual(new Set(['omit']))
  })

  it.each([['busy', 0], ['idle', 90_000]])('a silent outage of all gateways shows within 15 s of a request on a page that is %s', async (_, idleMs) => {
    for (const seed of SEEDS) {
      const { world, glbp, silent, send } = await inUse({ seed }, options)
      await world.pass(idleMs)
      for (const url of GATEWAYS) silent.add(url)
      send('/api')
      expect(await timeUntil(world, () => glbp.status === 'degraded')).toBeLessThanOrEqual(15_000)
      expect(await timeUntil(world, () => glbp.status !== 'degraded')).toBe(Infinity)
      silent.clear()
      expect(await timeUntil(world, () => glbp.status === 'ok')).toBeLessThanOrEqual(6000)
      glbp.stop()
    }
  })

  it('a gateway that replies late without a transfer is still avoided', async () => {
    const { world, glbp, send } = await inUse({ rttMs: 20 }, options)
    const { url } = glbp.pick()
    world.hosts.set(url, ({ path }) => (path === '/live' ? 'stall' : { body: url, ms: 3000 }))
    const results = []
    for (let count = 0; count < 20; count++) {
      results.push(send('/api'))
      await world.pass(1000)
    }
    expect(results.filter(({ gateway }) => !gateway || gateway === url)).toEqual([])
  })
})

describe.each(MODES)('the status, %s', (_, options) => {
  async function watched(seed: number, rttMs = 150) {
    const page = await inUse({ seed, rttMs }, options)
    const events: string[] = []
    for (const type of ['degraded', 'recovered'] as const) page.glbp.on(type, () => events.push(type))
    /** Sends a GET each `gapMs`, with a timeout. */
    const keepAsking = async (owner: TimeoutOwner, timeout: number, ms: number, gapMs: number) => {
      const results = []
      for (let passed = 0; passed < ms; passed += gapMs) {
        results.push(page.sendWithin(owner, timeout, '/api'))
        await page.world.pass(gapMs)
      }
      return results
    }
    return { ...page, events, keepAsking }
  }

  describe.each(OWNERS)('with the timeout of %s', (owner) => {
    it.each([1000, 10_000])('stays degraded while all BFFs take 5 s and the app allows 3 s, with a request each %i ms', async (gapMs) => {
      const { world, glbp, bff, events, keepAsking } = await watched(1, 20)
      bff.workMs = 5000
      await keepAsking(owner, 3000, 60_000, gapMs)
      expect(events).toEqual(['degraded'])
      bff.workMs = 0
      expect(await timeUntil(world, () => glbp.status === 'ok')).toBeLessThanOrEqual(6000)
      expect(events).toEqual(['degraded', 'recovered'])
    })

    it('stays ok while all BFFs take 5 s and the app allows 8 s', async () => {
      const { bff, events, keepAsking } = await watched(1, 20)
      bff.workMs = 5000
      await keepAsking(owner, 8000, 40_000, 4000)
      expect(events).toEqual([])
    })

    it.each([1, 2])('stays ok while an upload fills the link, so that other requests time out: seed %i', async (seed) => {
      const { world, events, upload, keepAsking } = await watched(seed)
      const result = upload(45_000, { queueMs: 2400 })
      const results = await keepAsking(owner, 2000, 42_000, 3000)
      await world.pass(20_000)
      expect(results.filter(({ error }) => !error)).toEqual([])
      expect([result.ms, events]).toEqual([45_000, []])
    })

    it('stays ok if that upload times out itself', async () => {
      const { world, events, fillLink, sendWithin } = await watched(1)
      fillLink(30_000, { queueMs: 2400 })
      const result = sendWithin(owner, 29_000, '/upload', UPLOAD)
      await world.pass(50_000)
      expect([result.ms, !!result.error, events]).toEqual([29_000, true, []])
    })
  })

  /** All BFFs take 5 s for a probe, and reject requests at once. */
  const shedLoad = (world: World) => {
    for (const url of GATEWAYS) world.hosts.set(url, ({ path }) => (path === '/api' ? { status: 503 } : path === '/live' ? 'stall' : { ms: 5000 }))
  }

  it.each([[2000, ['degraded']], [10_000, []]])('during an upload to another host, with a timeout of %i ms, fires %j', async (timeout, expected) => {
    const { events, fillLink, keepAsking } = await watched(1)
    fillLink(45_000, { queueMs: 2400 })
    await keepAsking('the client', timeout, 30_000, 3000)
    expect(events).toEqual(expected)
  })

  it('stays degraded while probes are late and requests keep failing with 503', async () => {
    const { world, events, keepAsking } = await watched(1, 20)
    shedLoad(world)
    await keepAsking('the client', 3000, 60_000, 2000)
    expect(events).toEqual(['degraded'])
  })

  it('is ok after the next late reply if only one request has failed, and not by a timeout', async () => {
    const { world, glbp, send } = await watched(1, 20)
    shedLoad(world)
    send('/api', { method: 'POST' })
    await world.pass(15_000)
    expect(await timeUntil(world, () => glbp.status === 'degraded')).toBe(Infinity)
  })

  it('is ok during an upload that follows a timeout', async () => {
    const { world, glbp, sendWithin, upload } = await watched(1)
    sendWithin('axios', 50, '/api')
    await world.pass(50)
    upload(45_000, { queueMs: 2400 })
    await world.pass(15_000)
    expect(await timeUntil(world, () => glbp.status === 'degraded')).toBe(Infinity)
  })
})

describe.each([4000, 120_000])('a fault after %i ms of an upload', (afterMs) => {
  it.each([
    ['a power cut', {}, true, 8500, 8500],
    ['a power cut without agents', NO_AGENTS, false, 12_000, 22_000],
    ['a lost route', {}, false, 12_000, 22_000],
  ] as const)('after %s, GETs move on and the upload ends', async (_, options, isReported, getMs, uploadMs) => {
    for (const seed of SEEDS) {
      const { world, glbp, upload, send, cut, report, uploadGateway } = await inUse({ seed }, options)
      const result = upload(600_000, { queueMs: 700, behindBodyMs: 3000 })
      await world.pass(afterMs + seed * 700)
      expect(result).toEqual({})
      cut(uploadGateway())
      if (isReported) report(uploadGateway(), LOST)
      const get = send('/api')
      expect(await timeUntil(world, () => result.error)).toBeLessThanOrEqual(uploadMs)
      expect(result.error).toMatchObject({ outcomeUnknown: true })
      expect(get.gateway).not.toBe(uploadGateway())
      expect(get.ms).toBeLessThanOrEqual(getMs)
      glbp.stop()
    }
  })
})

// Late probes are excused for as long as the last one took, so without agents a slower link takes longer to show the loss.
describe('an upload at a lost host', () => {
  it.each([
    [3000, 'with agents', 10_000, {}],
    [8000, 'with agents', 10_000, {}],
    [3000, 'without agents', 22_500, NO_AGENTS],
    [8000, 'without agents', 31_000, NO_AGENTS],
  ] as const)('behind probes of %i ms and %s, it ends within %i ms', async (behindBodyMs, _, limitMs, options) => {
    // The wait depends on the moment of the fault between two probes.
    for (let seed = 1; seed <= 16; seed++) {
      const { world, glbp, upload, send, cut, report, uploadGateway } = await inUse({ seed }, options)
      const result = upload(600_000, { queueMs: 700, behindBodyMs })
      await world.pass(20_000 + seed * 700)
      expect(result).toEqual({})
      cut(uploadGateway())
      report(uploadGateway(), LOST)
      send('/api')
      expect(await timeUntil(world, () => result.error)).toBeLessThanOrEqual(limitMs)
      glbp.stop()
    }
  })
})

describe('the probe that stays open', () => {
  const openProbes = (world: World, url: string, since: number) =>
    world.calls.filter(({ origin, path, at, init }) => origin === url && path === '/health' && at >= since && !init.signal!.aborted)

  it('is the only one of its gateway, and stop() ends it', async () => {
    const { world, glbp, silent } = await inUse({ rttMs: 20 })
    const { url } = glbp.pick()
    const since = Date.now()
    silent.add(url)
    let most = 0
    for (let count = 0; count < 300; count++) {
      await world.browse(glbp, 100)
      most = Math.max(most, openProbes(world, url, since).filter(({ at }) => Date.now() - at > 2000).length)
    }
    expect(most).toBe(1)
    glbp.stop()
    await world.pass(100)
    expect(openProbes(world, url, since)).toEqual([])
  })

  it('ends when a later probe gets a response', async () => {
    const { world, glbp, silent, send } = await inUse({ rttMs: 20 })
    const { url } = glbp.pick()
    const since = Date.now()
    silent.add(url)
    send('/api')
    await world.pass(1000)
    silent.clear()
    const [stuck] = openProbes(world, url, since)
    await world.pass(4000)
    expect(stuck!.init.signal!.aborted).toBe(true)
  })

  it('leaves a 404 standing when the GET that follows it hangs', async () => {
    const { world, open } = site({}, NO_AGENTS)
    for (const url of GATEWAYS) world.hosts.set(url, ({ method, path }) => (path !== '/health' ? {} : method === 'HEAD' ? { status: 404 } : 'stall'))
    const { glbp, statuses } = open()
    await world.browse(glbp, 120_000)
    expect(new Set(world.calls.filter(({ path }) => path === '/browse').map(({ origin }) => origin)).size).toBe(1)
    expect(statuses).not.toContain('degraded')
  })
})

describe('a write that cannot be retried', () => {
  /** The page is opened again after its gateway's host has died. */
  async function revisit(link: { rttMs: number; seed: number }, options: GlbpOptions) {
    const fixture = await inUse(link, options)
    const { url } = fixture.glbp.pick()
    fixture.glbp.stop()
    fixture.cut(url)
    fixture.report(url, LOST)
    return { world: fixture.world, dead: url, ...fixture.open() }
  }

  describe.each(MODES)('%s', (_, options) => {
    it.each([[40, 1100], [400, 2500], [600, 3200]])('avoids the dead gateway of the last visit at %i ms', async (rttMs, limitMs) => {
      for (const seed of SEEDS) {
        const { world, glbp, dead, send } = await revisit({ rttMs, seed }, options)
        const results = [send('/first', { method: 'POST' }), send('/second', { method: 'POST', headers: { 'Idempotency-Key': 'k' } })]
        await world.pass(10_000)
        const writes = world.calls.filter(({ method }) => method === 'POST')
        expect(writes.map(({ path }) => path)).toEqual(['/first', '/second'])
        expect(writes.map(({ origin }) => origin)).not.toContain(dead)
        for (const { ms } of results) expect(ms).toBeLessThanOrEqual(limitMs)
        glbp.stop()
      }
    })
  })

  describe.each(KNOWN_OWNERS)('with the timeout of %s', (owner) => {
    const sentAt = (world: World, startedAt: number) =>
      world.calls.filter(({ method }) => ['POST', 'PUT'].includes(method)).map(({ method, at }) => [method, at - startedAt])

    it.each<GlbpOptions>([{}, NO_AGENTS, { sharedSessions: false }])('of 2 s avoids the dead gateway of the last visit at 200 ms, with %j', async (options) => {
      for (const seed of SEEDS) {
        const { world, glbp, sendWithin } = await revisit({ rttMs: 200, seed }, options)
        const result = sendWithin(owner, 2000, '/api', POST_WITH_COOKIES)
        await world.pass(3000)
        expect(result).toHaveProperty('gateway')
        glbp.stop()
      }
    })

    it.each(MODES)('of 2 s succeeds on a healthy site at 300 ms, %s', async (_, options) => {
      for (const seed of SEEDS) {
        const { world, glbp, open } = await inUse({ rttMs: 300, seed }, options)
        glbp.stop()
        const page = open()
        const result = page.sendWithin(owner, 2000, '/api', POST_WITH_COOKIES)
        await world.pass(3000)
        expect(result).toHaveProperty('gateway')
        page.glbp.stop()
      }
    })

    it('keeps two thirds of it for the request', async () => {
      const { world, open } = site({ rttMs: 2000 }, NO_AGENTS)
      const startedAt = Date.now()
      open().sendWithin(owner, 6000, '/api', { method: 'POST' })
      await world.pass(3000)
      expect(sentAt(world, startedAt)).toEqual([['POST', 2000]])
    })

    it.each([[500, 5000], [600, 5000], [500, 2000], [2000, 20_000]])('is not overtaken by a PUT at %i ms, if both have %i ms', async (rttMs, timeout) => {
      const { world, open } = site({ rttMs }, NO_AGENTS)
      const { sendWithin } = open()
      for (const method of ['POST', 'PUT']) sendWithin(owner, timeout, '/api', { method })
      await world.pass(5000)
      expect(sentAt(world, 0).map(([method]) => method)).toEqual(['POST', 'PUT'])
    })

    it('leaves in time for a later write that has less time', async () => {
      const { world, open } = site({ rttMs: 600 }, NO_AGENTS)
      const startedAt = Date.now()
      const { send, sendWithin } = open()
      send('/api', { method: 'POST' })
      await world.pass(300)
      const result = sendWithin(owner, 2100, '/api', { method: 'PUT' })
      await world.pass(3000)
      expect(sentAt(world, startedAt)).toEqual([['POST', 800], ['PUT', 800]])
      expect(result).toHaveProperty('gateway')
    })
  })

  // Writes leave in order, so a later write's short timeout ends the first one's wait too.
  it.each([[10_000, false], [1000, true]])('followed by a write with a timeout of %i ms goes to the dead gateway: %s', async (timeout, isLost) => {
    const { world, dead, send } = await revisit({ rttMs: 600, seed: 1 }, {})
    send('/first', { method: 'POST' })
    send('/second', { method: 'PUT', glbp: { timeout } })
    await world.pass(3000)
    expect(world.calls.find(({ path }) => path === '/first')!.origin === dead).toBe(isLost)
  })

  it('is never sent if it is aborted during the wait', async () => {
    const { world, open } = site({ rttMs: 600 }, NO_AGENTS)
    const controller = new AbortController()
    const result = open().send('/api', { method: 'POST', signal: controller.signal })
    await world.pass(1400)
    controller.abort()
    await world.pass(5000)
    expect(result).toMatchObject({ ms: 1400, error: { name: 'AbortError' } })
    expect(world.calls.filter(({ path }) => path === '/api')).toEqual([])
  })
})

// This is why the policy says to allow 10 s. The page first fetches the pool, and a POST then needs a probe and a preflight too.
// Each new connection costs two more round trips, and browsers open separate ones for requests with cookies.
describe('a first visit with cookies at 600 ms', () => {
  const RTT_MS = 600

  /** The time of its first request. With a proxy, the pool comes from the gateways' origins. Hints open the connections beforehand. */
  async function roundTrips(method: string, { proxy = true, hints = false, seed = 1, timeout = 10_000 }) {
    const world = new World(seed)
    const connectedAt = new Map<string, number>()
    const agents = GATEWAYS.map((url) => (proxy ? url : `${url}:8443`))
    for (const origin of [...GATEWAYS, ...agents]) {
      world.hosts.set(origin, ({ init }) => {
        const connection = `${origin} ${init.credentials}`
        if (!connectedAt.has(connection)) connectedAt.set(connection, Date.now() + (hints ? 0 : 2 * RTT_MS))
        const preflightMs = init.method === 'POST' ? RTT_MS : 0
        return { body: pool(), ms: Math.max(0, connectedAt.get(connection)! - Date.now()) + preflightMs + RTT_MS }
      })
    }
    const glbp = createGlbp(world.options({ agents: agents.map((url) => `${url}/pool/web`), credentials: 'include', sharedSessions: true, timeout }))
    glbp.start()
    const result = track(glbp.fetch('/api', { method }).then((response) => response.text()))
    await world.pass(timeout)
    glbp.stop()
    return result.error ?? Math.round(result.ms! / RTT_MS)
  }

  it.each([[{ hints: true, timeout: 3000 }, 2, 4], [{}, 6, 8], [{ proxy: false }, 6, 10]])('with %j takes %i round trips for a GET, and %i for a POST', async (setup, get, post) => {
    for (const seed of [1, 2, 3]) expect([await roundTrips('GET', { ...setup, seed }), await roundTrips('POST', { ...setup, seed })]).toEqual([get, post])
  })
})

describe('polls', () => {
  describe.each([3, 5])('with %i agents', (hosts) => {
    it.each([40, 400, 600])('an idle page sends at most 12 a minute at %i ms, also after a failover', async (rttMs) => {
      const { world, glbp, send, silent, polls } = await inUse({ rttMs, hosts })
      const inOneMinute = async () => {
        const before = polls().length
        await world.pass(60_000)
        return polls().length - before
      }
      expect(await inOneMinute()).toBeLessThanOrEqual(12)
      silent.add(glbp.pick().url)
      send('/api')
      await world.pass(10_000)
      silent.clear()
      await world.pass(30_000)
      expect(await inOneMinute()).toBeLessThanOrEqual(12)
    })
  })

  it.each([20, 400])('at %i ms, the next agent is asked 150 ms after the response was due', async (rttMs) => {
    const { world, silent, polls } = await inUse({ rttMs })
    await world.pass(20_000)
    silent.add(polls().at(-1)!.origin)
    const before = polls().length
    await world.pass(7000)
    const [first, second] = polls().slice(before)
    expect(second!.at - first!.at).toBe(rttMs + 150)
  })
})

describe('on a fast link', () => {
  it.each([0, 1, 2])('a first request waits only for the hedge past %i dead agents', async (dead) => {
    for (const seed of SEEDS) {
      const { world, silent, open } = site({ rttMs: 10, seed })
      for (let k = 1; k <= dead; k++) silent.add(`http://a${k}`)
      const { glbp, send } = open()
      const results = [send('/api'), send('/api', { method: 'POST' })]
      await world.pass(2000)
      for (const { ms } of results) expect(ms).toBeLessThanOrEqual(dead * 150 + 70)
      glbp.stop()
    }
  })

  it.each(['GET', 'POST'])("a session's %s waits only 1 s for a pool when all agents are dead", async (method) => {
    const { world, glbp, silent, open, report } = await inUse({ rttMs: 10 }, { loadBalancing: 'host-dependent' })
    // Only a current pool can tell whether a stored drain still holds.
    for (const url of GATEWAYS) report(url, { state: 'draining', weight: 0 })
    await world.pass(7000)
    glbp.stop()
    for (const k of [1, 2, 3]) silent.add(`http://a${k}`)
    const result = open().send('/api', { method })
    await world.pass(3000)
    expect(result.ms).toBe(1010)
  })

  it('after a power cut, a GET is served within 0.5 s and a POST is rejected within 1 s', async () => {
    for (const seed of SEEDS) {
      const { world, glbp, send, cut, report } = await inUse({ rttMs: 10, seed })
      const { url } = glbp.pick()
      cut(url)
      report(url, LOST)
      const [get, post] = [send('/api'), send('/api', { method: 'POST' })]
      await world.pass(3000)
      expect([get.error, post.error?.outcomeUnknown]).toEqual([undefined, true])
      expect(get.ms).toBeLessThanOrEqual(500)
      expect(post.ms).toBeLessThanOrEqual(1000)
      glbp.stop()
    }
  })
})
