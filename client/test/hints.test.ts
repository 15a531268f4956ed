import axios from 'axios'
import axiosRetry from 'axios-retry'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../src/axios/index.js'
import { createGlbp, type Glbp, type GlbpOptions } from '../src/index.js'
import { cluster, fakePage, pool, World, type Handler } from './world.js'

let glbp: Glbp | undefined
afterEach(() => {
  glbp?.stop()
  vi.useRealTimers()
})
async function begin(world: World, more: Partial<GlbpOptions> = {}) {
  world.page = fakePage('https://shop.example.com').page
  glbp = createGlbp(world.options(more))
  glbp.start()
  await vi.dynamicImportSettled()
  await world.pass(100)
  return glbp
}
/** Lets the clock run while others do what they do in tasks of their own. */
async function settle(world: World, promise: Promise<unknown>) {
  promise.catch(() => undefined)
  for (let k = 0; k < 40; k++) {
    await new Promise((resolve) => setImmediate(resolve))
    await world.pass(500)
  }
  return promise
}
/** As a browser sees a server that does not allow its origin: opaque by no-cors, else an error. */
const forbidding: Handler = ({ init }) => (init.mode === 'no-cors' ? {} : 'down')

describe('wrong CORS is a hint, not a mystery', () => {
  it('of an agent: what to set in its gateway.json, once', async () => {
    const world = new World()
    cluster(world)
    world.hosts.set('http://a2', forbidding)
    for (const agent of ['http://a1', 'http://a3']) world.hosts.set(agent, 'down')
    await begin(world, { gateways: ['http://g1'] })
    await world.pass(120_000)
    const hints = world.warnings.filter((text) => text.includes('CORS'))
    expect(hints).toEqual([expect.stringMatching(
      /^http:\/\/a2 is up, but .*https:\/\/shop\.example\.com .*http\.cors.*gateway\.json/)])
  })
  it('of a gateway: which header it has to send, once, and that is all of it', async () => {
    const world = new World()
    cluster(world)
    world.hosts.set('http://g2', forbidding)
    await begin(world)
    await world.pass(120_000)
    const hints = world.warnings.filter((text) => text.includes('CORS'))
    expect(hints).toEqual([expect.stringMatching(
      /^http:\/\/g2 fails its probes: either the BFF .* is down, or .*"Access-Control-Allow-Origin: https:\/\/shop\.example\.com".*\/health, or has it twice/)])
  })
  it('is not told of what is down, or once was readable', async () => {
    const world = new World()
    cluster(world)
    world.hosts.set('http://g1', 'down')
    await begin(world)
    await world.pass(10_000)
    world.hosts.set('http://g3', forbidding)
    await world.pass(60_000)
    expect(world.warnings.filter((text) => text.includes('CORS'))).toEqual([])
    expect(world.warnings).toContain('http://g3 fails its probes: the browser hides its response, which is usually the error page of a proxy whose BFF is down')
  })
  it('costs nothing on a server, where there is no CORS', async () => {
    const world = new World()
    cluster(world)
    world.hosts.set('http://g1', 'down')
    world.page = undefined
    glbp = createGlbp(world.options())
    glbp.start()
    await world.pass(60_000)
    expect(world.calls.some(({ init }) => init.mode === 'no-cors')).toBe(false)
  })
})

it('a POST that failed tells once why no other gateway was asked', async () => {
  const world = new World()
  const client = await begin(world, { pool: pool() })
  const told = () => world.warnings.filter((text) => text.startsWith('a POST'))
  const post = (headers = {}) => settle(world, client.fetch('/api', { method: 'POST', headers })).catch(() => undefined)
  await post({ 'Idempotency-Key': '1' })
  expect(told()).toEqual([])
  await post()
  await post()
  expect(told()).toEqual([expect.stringContaining('see the option idempotencyKey')])
})

describe('the warning for a failed POST', () => {
  async function warningsOf(init: RequestInit & { glbp?: object }) {
    const world = new World()
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, ({ path }) => (path === '/health' ? {} : { status: 503 }))
    const client = await begin(world, { pool: pool() })
    await settle(world, client.fetch('/api', init))
    return { told: world.warnings.filter((text) => text.includes('not retried')), attempts: world.calls.filter(({ path }) => path === '/api').length }
  }

  it.each(['POST', 'PATCH'])('names read: true first, and what idempotencyKey needs, for a %s', async (method) => {
    expect(await warningsOf({ method })).toEqual({
      told: [expect.stringMatching(/glbp: \{ read: true \}.*idempotencyKey, which needs the gateways' support.*twice/)],
      attempts: 1,
    })
  })
  it('ends when its advice is followed, and the request is retried', async () => {
    expect(await warningsOf({ method: 'POST', glbp: { read: true } })).toEqual({ told: [], attempts: 2 })
  })
  it('is left out if the caller has turned retries off', async () => {
    expect(await warningsOf({ method: 'POST', glbp: { retry: false } })).toEqual({ told: [], attempts: 1 })
  })
})

describe('retries above the client', () => {
  async function failing() {
    const world = new World()
    const client = await begin(world, { pool: pool(), agents: [], gateways: ['http://g1'] })
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, { status: 503 })
    return { world, client }
  }
  it('of axios-retry are warned of by the adapter', async () => {
    const { world, client } = await failing()
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
    const http = axios.create({ adapter: glbpAdapter(client) })
    ;((axiosRetry as never as { default?: typeof axiosRetry }).default ?? axiosRetry)(http, { retries: 2 })
    for (let k = 0; k < 2; k++) await settle(world, http.get('/api')).catch(() => undefined)
    expect(warn.mock.calls.filter(([text]) => /axios-retry/.test(String(text)))).toHaveLength(1)
    warn.mockRestore()
  })
})
