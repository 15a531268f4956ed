// An app that lists only the origin of its API, and learns the hosts from the pool.
import axios, { type AxiosAdapter } from 'axios'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { fakePage, pool, World } from '../world.js'

const SITE = 'https://shop.example.com'
const API = 'https://api.shop.example.com'
const HOSTS = [1, 2, 3].map((number) => `https://bff-${number}.shop.example.com`)
const AGENTS = HOSTS.map((host) => `${host}/pool/web`)

afterEach(() => vi.useRealTimers())

/** @param home the other name of the first host. */
function setUp(home: string, options: GlbpOptions, deadAgents: string[] = [], navigator = {}) {
  const world = new World()
  const { page, window } = fakePage(SITE, 'https:')
  Object.assign(window, { navigator })
  world.page = page
  for (const origin of [home, ...HOSTS]) {
    world.hosts.set(origin, ({ path }) => {
      if (!path.startsWith('/pool')) return { body: origin }
      return deadAgents.includes(origin) ? { status: 502 } : { body: pool({ urls: HOSTS }) }
    })
  }
  const glbp = createGlbp(world.options({ sharedSessions: true, ...options }))
  glbp.start()
  onTestFinished(() => glbp.stop())
  /** Resolves with the host that has served a GET within `ms`. */
  async function servedBy(target: string, ms = 200) {
    let host: unknown
    glbp.fetch(target).then((response) => response.text()).then((text) => (host = text), (error) => (host = error))
    await world.pass(ms)
    return host
  }
  return { world, glbp, servedBy }
}

describe.each([{}, { allow: ['https://*.shop.example.com'] }])("the page's origin and one other agent, with %j", (more) => {
  const options: GlbpOptions = { gateways: ['/'], agents: ['/pool/web', AGENTS[1]!], credentials: 'include', ...more }

  it.each([[[]], [[SITE]], [[HOSTS[1]!]]])('finds every host and fails over, with dead agents at %j', async (deadAgents) => {
    const { world, glbp, servedBy } = setUp(SITE, options, deadAgents)
    expect([SITE, ...HOSTS]).toContain(await servedBy('/api/first'))
    await world.pass(1000)
    expect(glbp.gateways.map(String)).toEqual(HOSTS)
    const lost = glbp.pick().url
    for (const origin of [SITE, lost]) world.hosts.set(origin, 'down')
    expect(HOSTS.filter((host) => host !== lost)).toContain(await servedBy('/api/orders'))
  })

  it.each([['down', 200], ['stall', 2000]] as const)("serves a new visitor's first request if the origin's host is %s just after the page has loaded", async (fault, ms) => {
    const { world, glbp, servedBy } = setUp(SITE, options)
    glbp.stop()
    for (const origin of [SITE, HOSTS[0]!]) world.hosts.set(origin, fault)
    glbp.start()
    expect(HOSTS.slice(1)).toContain(await servedBy('/api/first', ms))
  })

  it("keeps the page's origin for a user who cannot reach the hosts' names", async () => {
    const { world, servedBy } = setUp(SITE, options)
    for (const host of HOSTS) world.hosts.set(host, 'down')
    await world.pass(1000)
    expect(await servedBy('/api/orders')).toBe(SITE)
  })
})

describe('behind a service worker', () => {
  const options: GlbpOptions = { gateways: ['/'], agents: ['/pool/web', AGENTS[1]!] }
  const controlled = { serviceWorker: { controller: {} } }

  it.each([2, 400])('a pool that it has cached hides no drain, if the other agent responds in %i ms', async (ms) => {
    // The client prefers the agent that has responded last, so let that be the origin's.
    const { world, glbp } = setUp(SITE, options, [HOSTS[1]!], controlled)
    await world.browse(glbp, 10_000)
    world.hosts.set(HOSTS[1]!, { body: pool({ urls: HOSTS, version: 2, weights: [0, 0, 100] }), ms })
    await world.browse(glbp, 10_000)
    expect(glbp.gateways.map(({ weight }) => weight)).toEqual([0, 0, 100])
  })

  it.each([
    ['the other agent is dead', controlled],
    ['a sandbox forbids it', { get serviceWorker() { throw new DOMException('sandboxed', 'SecurityError') } }],
  ])("the origin's pool is still used if %s", async (_, navigator) => {
    const { world, glbp } = setUp(SITE, options, [HOSTS[1]!], navigator)
    await world.pass(200)
    expect(glbp.gateways.map(String)).toEqual(HOSTS)
  })
})

describe.each([{}, { apiPaths: ['/v1'] }])('a page on a CDN, with %j', (more) => {
  async function withPool() {
    const site = setUp(API, { gateways: [API], agents: AGENTS, ...more })
    await site.world.pass(1000)
    site.world.hosts.set(API, 'down')
    return site
  }

  it('fetch sends a URL of the API to the hosts', async () => expect(HOSTS).toContain(await (await withPool()).servedBy(`${API}/v1/orders`)))

  it.each([{ baseURL: `${API}/v1`, url: 'orders' }, { url: `${API}/v1/orders` }])('axios sends %j to the hosts', async (request) => {
    const { world, glbp } = await withPool()
    const echo: AxiosAdapter = (config) => Promise.resolve({ data: config.url, status: 200, statusText: '', headers: {}, config })
    const { data } = await axios<string>({ ...request, adapter: glbpAdapter(glbp, { adapter: echo }) })
    expect([data, world.warnings]).toEqual([`${glbp.pick().url}/v1/orders`, []])
  })
})
