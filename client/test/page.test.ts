// What depends on the browser: origins, CORS, CSP, workers, and state for UI frameworks.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpInit, type GlbpOptions } from '../src/index.js'
import { cluster, fakePage, pool, World } from './world.js'

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

async function open(origin: string, options: GlbpOptions = {}) {
  const world = new World()
  const page = fakePage(origin)
  world.page = page.page
  cluster(world, () => pool({ weights: [100, 100] }))
  const glbp = createGlbp(world.options(options))
  glbp.start()
  await world.pass(100)
  const send = async (init?: GlbpInit) => {
    const result = glbp.fetch('/api', init).then((response) => response.text(), () => 'failed')
    await world.pass(1000)
    return result
  }
  return { ...page, world, glbp, send }
}

it.each([true, false])('a same-origin request that moves keeps its cookies if CORS allows them: %s', async (allowed) => {
  const { world, send } = await open('http://g1')
  world.hosts.set('http://g1', 'down').set('http://g2', ({ init }) =>
    (init.credentials === 'include' && !allowed ? 'down' : { body: `${init.credentials} ${new Headers(init.headers).get('X-XSRF-TOKEN')}` }))
  for (const method of ['GET', 'POST']) expect(await send({ method, headers: { 'X-XSRF-TOKEN': 't' } })).toBe(allowed ? 'include t' : 'undefined t')
  expect(await send({ credentials: 'omit' })).toBe('omit null')
  expect(world.warnings.filter((text) => text.includes('Allow-Credentials'))).toHaveLength(allowed ? 0 : 1)
})

it('a header that CORS does not allow is named once, and no gateway is blamed', async () => {
  const { world, send } = await open('http://page')
  for (const url of ['http://g1', 'http://g2']) world.hosts.set(url, ({ init }) => (new Headers(init.headers).has('X-Tenant') ? 'down' : {}))
  for (let k = 0; k < 2; k++) expect(await send({ headers: { 'X-Tenant': '1', Accept: 'text/html' } })).toBe('failed')
  expect(world.warnings).toEqual([expect.stringMatching(/"Access-Control-Allow-Headers: x-tenant".*a second time.*look for a redirect/)])
})

it.each(['weighted', 'round-robin'] as const)('%s: gateways and active keep their identity until an update event', async (loadBalancing) => {
  const { world, glbp, send } = await open('http://page', { loadBalancing })
  let { gateways, active } = glbp
  const first = active!.url
  await send()
  expect(glbp.gateways).toBe(gateways)
  glbp.on('update', () => ({ gateways, active } = glbp))
  world.hosts.set(first, 'down')
  for (let k = 0; k < 10; k++) {
    await send()
    expect(glbp.gateways).toBe(gateways)
    expect(glbp.active).toBe(active)
  }
  expect(active!.url).not.toBe(first)
})

it('a hidden page that makes requests learns of a drain', async () => {
  const { world, glbp, show } = await open('http://g1')
  show('hidden')
  cluster(world, () => pool({ version: 2, weights: [0, 100] }))
  await world.browse(glbp, 7000)
  expect(glbp.pick().url).toBe('http://g2')
})

it('a worker resolves paths against its origin, and stays with one gateway', () => {
  vi.stubGlobal('importScripts', () => undefined)
  vi.stubGlobal('self', fakePage('http://page').window)
  const glbp = createGlbp({ gateways: ['/one', '/two'], sharedSessions: true })
  expect([...new Set(Array.from({ length: 30 }, () => glbp.pick().url))]).toEqual([expect.stringMatching(/^http:\/\/page\//)])
})

it('a silent gateway is found although timers fire only once a second', async () => {
  const world = new World()
  cluster(world)
  const after = (ms: number, run: () => void) => {
    const timer = setTimeout(run, Math.ceil((Date.now() + ms + 1) / 1000) * 1000 - Date.now())
    return () => clearTimeout(timer)
  }
  const glbp = createGlbp({ pool: pool(), env: { ...world.env(), after } })
  world.hosts.set(glbp.pick().url, 'stall')
  const done = vi.fn()
  for (const method of ['GET', 'PUT']) void glbp.fetch('/api', { method, glbp: { retry: true } }).then(done)
  await world.pass(20_000)
  expect(done).toHaveBeenCalledTimes(2)
})

it('a minute in which the page was frozen does not make a late gateway dead', async () => {
  const world = new World()
  cluster(world)
  let frozenMs = 0
  const glbp = createGlbp({ pool: pool(), env: { ...world.env(), now: () => performance.now() + frozenMs } })
  world.hosts.set(glbp.pick().url, { ms: 1500 })
  const response = glbp.fetch('/api', { method: 'POST' })
  await world.pass(150)
  frozenMs = 60_000
  await world.pass(2000)
  expect((await response).status).toBe(200)
})
