// The warning about a Content-Security-Policy says what the policy costs. tests/system/apps/recipes.test.mjs has it with a real browser.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../src/index.js'
import { cluster, fakePage, pool, World } from './world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const HOSTS = ['http://g1', 'http://g2', 'http://g3']
const MANY = Array.from({ length: 12 }, (_, index) => `http://g${index + 1}`)

/** Opens a page whose policy blocks the URLs that match `blocked`, and sends requests for a minute. */
async function open(blocked: RegExp, options: GlbpOptions, urls = HOSTS) {
  const world = new World()
  const { page, document } = fakePage('http://page')
  world.page = page
  cluster(world, () => pool({ urls, weights: urls.map(() => 100) }), urls.length)
  world.hosts.set('http://page', {})
  const violate = (blockedURI: string, disposition = 'enforce') =>
    document.dispatchEvent(Object.assign(new Event('securitypolicyviolation'), { blockedURI, disposition, effectiveDirective: 'connect-src' }))
  const env = world.env()
  const fetch: typeof globalThis.fetch = (url, init) => {
    if (!blocked.test(url as string)) return env.fetch!(url, init)
    setTimeout(violate, 0, url)
    return Promise.reject(new TypeError('Failed to fetch'))
  }
  const glbp = createGlbp(world.options({ sharedSessions: true, ...options, env: { ...env, fetch } }))
  glbp.start()
  await world.browse(glbp, 60_000)
  const succeeds = glbp.fetch('/api').then(({ ok }) => ok, () => false)
  await world.pass(20_000)
  return { violate, succeeds: await succeeds, warnings: () => world.warnings.filter((text) => text.includes('Content-Security-Policy')) }
}

it.each<[string, RegExp, GlbpOptions, RegExp, string[]?]>([
  ['the gateways and the agents', /\/\/[ag]\d/, { gateways: HOSTS }, /every gateway, so all requests fail: add (http:..[ag]\d ){6}to connect-src/],
  ['the gateways of the pool', /\/\/g\d/, {}, /every gateway, so all requests fail/],
  ['the gateways of the pool, which `gateways` lists too', /\/\/g\d/, { gateways: HOSTS }, /every gateway, so all requests fail/],
  ['the gateways of a large pool', /\/\/g\d/, {}, /every gateway, so all requests fail/, MANY],
  ['the agents of a client without `gateways`', /\/\/a\d/, {}, /every agent, and the client knows no gateway, so all requests fail/],
  ["the page's own origin too", /./, { agents: [], gateways: ['/', ...HOSTS] }, /all requests fail: add http:..page http:..g1 /],
])('a policy that blocks %s gets a warning that requests fail', async (_, blocked, options, warning, urls) => {
  const { succeeds, warnings } = await open(blocked, options, urls)
  expect(succeeds).toBe(false)
  expect(warnings()).toEqual([expect.not.stringMatching(/requests fail|disables failover/), expect.stringMatching(warning)])
})

it.each<[string, RegExp, GlbpOptions]>([
  ["everything but the page's origin, which `gateways` lists", /\/\/[ag]\d/, { gateways: ['/', ...HOSTS] }],
  ["the gateways of the pool, while `gateways` lists the page's origin", /\/\/g\d/, { gateways: ['/', ...HOSTS] }],
  ["the page's origin, which is all that the client knows before the first pool", /\/\/page/, { gateways: ['/'] }],
  ['the option `gateways`, but not the gateways of the pool', /\/\/g[45]/, { gateways: ['http://g4', 'http://g5'] }],
  ['two of three gateways', /\/\/g[12]/, {}],
  ['the agents of a client with `gateways`', /\/\/a\d/, { gateways: HOSTS }],
])('a policy that blocks %s gets one warning, which does not say that requests fail', async (_, blocked, options) => {
  const { succeeds, warnings } = await open(blocked, options)
  expect(succeeds).toBe(true)
  expect(warnings()).toEqual([expect.stringMatching(/blocks http:..([ag]\d|page).* add (http:..([ag]\d|page) )+to connect-src$/)])
  expect(warnings()[0]).not.toContain('requests fail')
})

it('a policy that blocks only the agents is not said to prevent a failover', async () => {
  const { warnings } = await open(/\/\/a\d/, { gateways: HOSTS })
  expect(warnings()).toEqual([expect.stringMatching(/blocks http:..a\d, so the client cannot get the pool from that agent: add/)])
})

it('a blocked path at a gateway that responds is named once, and other violations are ignored', async () => {
  const { violate, warnings } = await open(/^$/, {})
  violate('http://ads')
  violate('http://g1/health', 'report')
  expect(warnings()).toEqual([])
  for (const url of ['http://g2/logout', 'http://g1/logout', 'http://g3/logout', 'http://a1']) violate(url)
  expect(warnings()).toEqual([expect.stringMatching(/blocks http:..g2.* add http:..g1 http:..g2 http:..g3 http:..a1 .*connect-src/)])
})
