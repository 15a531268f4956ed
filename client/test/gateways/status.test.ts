// The ways into and out of each value of `status`, and the events that report them.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { cluster, fakePage, pool, World, type Handler } from '../world.js'

afterEach(() => void vi.useRealTimers())

const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']
const HEALTHY: Handler = {}
/** A browser reports a response without CORS headers as a network error, unless the request's mode is `no-cors`. */
const NO_CORS: Handler = ({ init }) => (init.mode === 'no-cors' ? {} : 'down')
const NO_CORS_FOR_PROBES: Handler = ({ path, init }) => (path !== '/health' || init.mode === 'no-cors' ? {} : 'down')

function openPage(handler: Handler, { onLine = true, ...options }: GlbpOptions & { onLine?: boolean } = {}) {
  const world = new World()
  const { page, window } = fakePage()
  world.page = page
  Object.assign(window, { navigator: { onLine } })
  const serve = (next: Handler, urls = GATEWAYS): void => {
    for (const url of urls) world.hosts.set(url, next)
  }
  cluster(world)
  serve(handler)

  const glbp = createGlbp({ gateways: GATEWAYS, env: world.env(), ...options })
  const events: string[] = []
  for (const type of ['degraded', 'offline', 'recovered'] as const) glbp.on(type, () => events.push(type))
  glbp.start()

  /** Sends a request, and lets `ms` pass. @returns whether it has succeeded. */
  const request = async (ms = 1000): Promise<boolean> => {
    let succeeded = false
    glbp.fetch('/orders').then(({ ok }) => (succeeded = ok), () => undefined)
    await world.pass(ms)
    return succeeded
  }
  return { world, window, glbp, events, serve, request }
}

describe('starting', () => {
  it('becomes ok with the first pool, which is no recovery', async () => {
    const { world, glbp, events } = openPage(HEALTHY, { agents: ['http://a1/pool/web'], gateways: [] })
    expect(glbp.status).toBe('starting')
    await world.pass(1000)
    expect([glbp.status, events]).toEqual(['ok', []])
  })

  it('becomes degraded if no agent responds, and ok when one does', async () => {
    const { world, glbp, events } = openPage(HEALTHY, { agents: ['http://late/pool/web'], gateways: [] })
    await world.pass(10_000)
    expect([glbp.status, events]).toEqual(['degraded', ['degraded']])

    world.hosts.set('http://late', { body: pool() })
    await world.pass(60_000)
    expect([glbp.status, events]).toEqual(['ok', ['degraded', 'recovered']])
  })
})

describe('degraded', () => {
  it('lasts while CORS blocks every request', async () => {
    const { glbp, events, serve, request } = openPage(NO_CORS)
    for (let k = 0; k < 20; k++) {
      expect(await request()).toBe(false)
      expect(glbp.status).toBe('degraded')
    }

    serve(HEALTHY)
    expect(await request()).toBe(true)
    expect([glbp.status, events]).toEqual(['ok', ['degraded', 'recovered']])
  })

  it('does not begin if CORS blocks only the probes', async () => {
    const { world, glbp, events, request } = openPage(NO_CORS_FOR_PROBES)
    await world.pass(20_000)
    expect(world.calls.map(({ init }) => init.mode)).toContain('no-cors')
    expect(await request(20_000)).toBe(true)
    expect([glbp.status, events]).toEqual(['ok', []])
  })

  it('does not begin while requests succeed, although all probes fail', async () => {
    const { world, glbp, events, request } = openPage(({ path }) => (path === '/health' ? { status: 503, ms: 20 } : {}))
    for (let k = 0; k < 60; k++) expect(await request()).toBe(true)
    for (const url of GATEWAYS) expect(world.count(url, /health/)).toBeGreaterThan(1)
    expect([glbp.status, events]).toEqual(['ok', []])
  })

  describe.each<[string, Handler]>([
    ['refuse connections', 'down'], ['fall silent', 'stall'], ['respond with 502', { status: 502 }], ['lose their CORS headers', NO_CORS],
  ])('when gateways %s', (_, fault) => {
    it('begins if all do, and ends without a request when one is back', async () => {
      const { world, glbp, events, serve, request } = openPage(HEALTHY)
      expect(await request()).toBe(true)
      serve(fault)
      expect(await request(20_000)).toBe(false)
      expect([glbp.status, events]).toEqual(['degraded', ['degraded']])

      serve(HEALTHY, ['http://g2'])
      await world.pass(60_000)
      expect([glbp.status, events]).toEqual(['ok', ['degraded', 'recovered']])
    })

    it('does not begin if one still works', async () => {
      const { glbp, events, serve, request } = openPage(HEALTHY)
      expect(await request()).toBe(true)
      const survivor = GATEWAYS.find((url) => url !== glbp.pick().url)
      serve(fault, GATEWAYS.filter((url) => url !== survivor))
      expect(await request(20_000)).toBe(true)
      expect([glbp.status, events]).toEqual(['ok', []])
    })
  })
})

describe('offline', () => {
  it("follows the browser's events at once", async () => {
    const { window, glbp, events, request } = openPage(HEALTHY)
    await request()
    window.dispatchEvent(new Event('offline'))
    expect([glbp.status, events]).toEqual(['offline', ['offline']])
    window.dispatchEvent(new Event('online'))
    expect([glbp.status, events]).toEqual(['ok', ['offline', 'recovered']])
  })

  it('applies to a page that starts offline, and becomes degraded if the gateways are down too', async () => {
    const { window, glbp, request } = openPage('down', { onLine: false })
    expect(await request(20_000)).toBe(false)
    expect(glbp.status).toBe('offline')

    window.dispatchEvent(new Event('online'))
    expect(await request(20_000)).toBe(false)
    expect(glbp.status).toBe('degraded')
  })

  it('ends when a response proves the browser wrong', async () => {
    const { world, window, glbp, events, request } = openPage(HEALTHY)
    await request()
    window.dispatchEvent(new Event('offline'))
    await world.pass(10)
    expect(await request()).toBe(true)
    expect([glbp.status, events]).toEqual(['ok', ['offline', 'recovered']])
  })
})
