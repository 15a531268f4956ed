// No warning, error or event repeats a password or a query of the app. live/live-tokens.test.ts has the cases of a path function.
import axios, { type AxiosError } from 'axios'
import ky2 from 'ky'
import ky1 from 'ky-1'
import { ofetch } from 'ofetch'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../src/axios/index.js'
import { createGlbp, type GlbpError, type GlbpOptions } from '../src/index.js'
import { cluster, pool, World } from './world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

it.each<[unknown, string]>([
  [{ agents: ['https://a1/pool?key=secret'] }, '"https://a1/pool?…" has a query'],
  [{ gateways: ['https://g1#secret'] }, '"https://g1#…" has a query'],
  [{ agents: 'https://user:secret@a1/pool?key=secret' }, '"https://a1/pool?…" is not a list'],
  [{ agents: new URL('https://a1/pool?key=secret') }, 'https://a1/pool?… is not a list'],
  [{ agents: ['https://a1/pool?user=me@example.com&key=secret'] }, '"https://…" has a query'],
  [{ agents: ['https://user:top#secret@a1/pool'] }, '"https://…" is not a url'],
  [{ agents: ['user:secret@a1/pool'] }, '"a1/pool" is neither'],
  [{ gateways: ['https://g1'], allow: ['https://user:secret@g1'] }, '"https://g1" is not https://host'],
])('the error for the options %j shows the value without its secret', (options, message) => {
  expect(() => createGlbp(options as GlbpOptions)).toThrow(message)
})

it('the error for a foreign URL shows no part of a password that contains @', async () => {
  await expect(createGlbp({ gateways: ['http://g1'] }).fetch('http://user:top@secret@other/api')).rejects.toThrow('glbp: http://other/api is neither')
})

it('the warning about a wrong probe.path shows the path without its query', async () => {
  const world = new World()
  cluster(world)
  for (const { url } of pool().gateways) world.hosts.set(url, { status: 404 })
  createGlbp(world.options({ probe: { path: '/ping?key=secret' } })).start()
  await world.pass(30_000)
  expect(world.warnings.join()).toMatch(/\/ping.* answered 404/)
  expect(world.warnings.join()).not.toContain('secret')
})

it("the warning about a path function does not repeat the browser's error for an invalid subprotocol", async () => {
  const world = new World()
  cluster(world)
  function socket(_url: string, protocols?: string | string[]): never {
    throw new DOMException(`Failed to construct 'WebSocket': The subprotocol '${String(protocols)}' is invalid.`, 'SyntaxError')
  }
  await createGlbp(world.options({ pool: pool(), env: { ...world.env(), socket } })).socket(() => '/live', 'Bearer secret')
  await world.pass(100)
  expect(world.warnings).toEqual([expect.stringContaining('(its path or a subprotocol is not valid for a WebSocket)')])
})

/** What the warning says about a path function that calls `getToken`. */
async function reasonInWarning(getToken: () => Promise<unknown>): Promise<string | undefined> {
  const error = await getToken().then(() => expect.unreachable(), (thrown: unknown) => thrown)
  const world = new World()
  cluster(world)
  await createGlbp(world.options({ pool: pool() })).socket(() => Promise.reject(error))
  await world.pass(100)
  return /has failed \((.*)\)\. The client/s.exec(world.warnings.join())?.[1]
}

describe.each(['?key=secret', '?name=a b&key=secret', '?filter={"a": "b"}&key=secret', '?size=5": \\&key=secret', '#secret', ''])(
  'the warning about a path function that gets /token%s',
  (query) => {
    const url = `http://g1/token${query}`
    const fetch = () => Promise.resolve(new Response(null, { status: 401, statusText: 'Unauthorized' }))
    const offline = () => Promise.reject(new TypeError('Failed to fetch'))
    const throwing = (message: string, fields: object) => () => Promise.reject(Object.assign(new Error(message), fields))

    it.each<[string, () => Promise<unknown>, string]>([
      ['ofetch', () => ofetch.create({}, { fetch })(url), '[GET] "http://g1/token": 401 Unauthorized'],
      ['ofetch without a network', () => ofetch.create({}, { fetch: offline })(url), '[GET] "http://g1/token": <no response> Failed to fetch'],
      ['ky 1', () => ky1(url, { fetch }), 'Request failed with status code 401 Unauthorized: GET http://g1/token'],
      ['ky 2', () => ky2(url, { fetch }), 'Request failed with status code 401 Unauthorized: GET http://g1/token'],
      ['axios', () => axios.get(url, { adapter: 'fetch', env: { fetch } }), 'Request failed with status code 401'],
      ['an error with `status`', throwing(`no response for ${url}: 401`, { status: 401 }), 'no response for http://g1/token: 401'],
      ['an error with `statusCode`', throwing(`GET ${url}: 401`, { statusCode: 401 }), 'GET http://g1/token: 401'],
      ['an error with `response`', throwing(`GET ${url}: 401`, { response: { status: 401 } }), 'GET http://g1/token: 401'],
      ['an error with `code`', throwing(`request to ${url}: ECONNREFUSED`, { code: 'ECONNREFUSED' }), 'request to http://g1/token: ECONNREFUSED'],
    ])('has the reason from %s, and no query', async (_, getToken, reason) => {
      expect(await reasonInWarning(getToken)).toBe(reason)
    })
  },
)

it.each([
  'GET "/token?filter={"a": "b"}&key=secret": failed',
  'GET "/token?size=5" disk&key=secret": failed',
  'GET "/token?key=secret',
  '"tokens" at /token?size=5": a&key=secret',
  'GET /token?next="/a?b": c&key=secret',
  'GET "/token?key=secret": redirected to /login?key=secret',
  'GET "http://user:secret@g1/token?key=secret": failed',
  '[GET] "/token?\\n  key=secret": <no response> Failed to parse URL from /token?\n  key=secret',
  'GET /token? key=secret failed',
])('the warning about a path function has no secret from the message %s', async (message) => {
  const reason = await reasonInWarning(() => Promise.reject(Object.assign(new Error(message), { status: 'secret', code: 'secret' })))
  expect(reason).toContain('/token')
  expect(reason).not.toContain('secret')
})

it('the warning about a path function keeps a question, and survives a property that has no text', async () => {
  const error = Object.assign(new Error('Logged out? Log in again'), { code: Object.create(null) as object })
  expect(await reasonInWarning(() => Promise.reject(error))).toBe('Logged out? Log in again')
})

// node-fetch is one of the libraries whose errors quote the URL.
it.each([
  ['/api?token=secret', /request to http:\/\/g\d\/api failed$/],
  ['/api?q=two words&token=secret', /request to http:\/\/g\d\/api failed$/],
  ['/api', /request to http:\/\/g\d\/api failed$/],
])('the attempts and the event `failover` for %s have the error of fetch or axios, but no query', async (path, reason) => {
  const gateways = ['http://g1', 'http://g2']
  const glbp = createGlbp({ gateways, env: { fetch: (url) => Promise.reject(new Error(`request to ${url as string} failed`)), warn: vi.fn() } })
  const reasons: unknown[] = []
  glbp.on('failover', (event) => reasons.push(event.reason))
  const adapter = glbpAdapter(glbp, { adapter: ({ url }) => Promise.reject(new axios.AxiosError(`request to ${url} failed`, 'ERR_NETWORK')) })
  for (const send of [() => glbp.fetch(path), () => axios.get(path, { adapter })]) {
    const { attempts } = (await send().catch((error: unknown) => error)) as GlbpError | (AxiosError & Pick<GlbpError, 'attempts'>)
    reasons.push(...attempts.map(({ error }) => error))
  }
  glbp.stop()
  expect(reasons).toEqual(Array(6).fill(expect.stringMatching(reason)))
})
