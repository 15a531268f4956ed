// The option `credentials`. Real cookies and axios's adapters are tested in tests/system/setup/login.test.mjs and tests/system/apps.
import axios from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { cluster, fakePage, FakeStream, pool, World } from '../world.js'

const ORIGIN = 'http://page'

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

/** `null` as the origin makes it a server. */
function setUp(options: GlbpOptions = {}, origin: string | null = ORIGIN) {
  const world = new World()
  world.page = origin === null ? undefined : fakePage(origin).page
  cluster(world)
  for (const url of [ORIGIN, 'http://other']) world.hosts.set(url, {})
  const { fetch: network, events: _, ...env } = world.env()
  vi.stubGlobal('fetch', (input: string | Request, init?: RequestInit) => (input instanceof Request
    ? network!(input.url, { credentials: input.credentials, ...init })
    : network!(new URL(input, ORIGIN), init)))
  const glbp = createGlbp({ pool: pool({ load_balancing: 'round-robin' }), credentials: 'include', sharedSessions: false, env, ...options })
  /** Resolves with the last request for a path below /api or /files. */
  async function sent(request: Promise<unknown>) {
    await world.pass(1000)
    await request
    return world.calls.findLast(({ path }) => /^\/(api|files)/.test(path))!
  }
  async function gatewaysOf(init?: RequestInit): Promise<number> {
    const used = new Set<string>()
    for (let k = 0; k < 6; k++) used.add((await sent(glbp.fetch('/api', init))).origin)
    return used.size
  }
  return { world, glbp, sent, gatewaysOf }
}

describe.each([['a path', '/api'], ["a URL of the page's origin", `${ORIGIN}/api`], ['a URL of a gateway', 'http://g1/api']])('%s', (_, target) => {
  it.each([[undefined, 'include'], ['same-origin', 'include'], ['include', 'include'], ['omit', 'omit']] as const)(
    'with credentials %s is sent with %s', async (credentials, expected) => {
      const { glbp, sent } = setUp()
      const init = credentials && { credentials }
      expect((await sent(glbp.fetch(target, init))).init.credentials).toBe(expected)
      expect((await sent(glbp.fetch(new Request(new URL(target, ORIGIN), init)))).init.credentials).toBe(expected)
    })
})

it.each(['same-origin', 'no-cors'] as const)('the mode %s becomes cors, and the options of the caller stay as they were', async (mode) => {
  const { glbp, sent } = setUp()
  const init = Object.freeze({ mode })
  expect((await sent(glbp.fetch('/api', init))).init).toMatchObject({ mode: 'cors', credentials: 'include' })
})

it('without the option, a request has no credentials and causes no warning', async () => {
  const { world, glbp, sent, gatewaysOf } = setUp({ credentials: undefined })
  expect((await sent(glbp.fetch('/api'))).init).not.toHaveProperty('credentials')
  expect([await gatewaysOf(), world.warnings]).toEqual([3, []])
})

it.each([['include', 0], [undefined, 1]] as const)("with %s, a request that leaves the page's own gateway makes %i trial requests", async (credentials, trials) => {
  const { world, glbp, sent } = setUp({ credentials }, 'http://g1')
  world.hosts.set('http://g1', 'down')
  expect(await sent(glbp.fetch('/api'))).toMatchObject({ origin: expect.stringMatching(/g[23]/), init: { credentials: 'include' } })
  expect(world.calls.filter(({ method, init }) => method === 'HEAD' && init.credentials === 'include')).toHaveLength(trials)
})

it("as the global fetch, it changes neither the page's files, third parties, probes nor polls", async () => {
  const { world, glbp, sent } = setUp({ apiPaths: ['/api'], agents: ['http://a1/pool/web'] })
  vi.stubGlobal('fetch', glbp.fetch)
  glbp.start()
  expect((await sent(fetch('/api'))).init.credentials).toBe('include')
  for (const url of ['/files/logo.svg', 'http://other/api']) expect((await sent(fetch(url))).init).toEqual({})
  glbp.stop()
  const own = world.calls.filter(({ path }) => ['/health', '/pool/web'].includes(path))
  expect(new Set(own.map(({ path, init }) => `${path} ${init.credentials}`))).toEqual(new Set(['/health omit', '/pool/web omit']))
})

it('as the global fetch without apiPaths, it leaves third parties unchanged', async () => {
  const { glbp, sent } = setUp()
  vi.stubGlobal('fetch', glbp.fetch)
  expect((await sent(fetch('http://other/api'))).init).toEqual({})
})

describe('sessions', () => {
  it('keep requests at one gateway, unless they omit cookies or the sessions are shared', async () => {
    expect(await setUp().gatewaysOf()).toBe(1)
    expect(await setUp().gatewaysOf({ credentials: 'omit' })).toBe(3)
    expect(await setUp({ sharedSessions: true }).gatewaysOf()).toBe(3)
  })

  it('include a link that is made before the first request, such as that of a captcha', async () => {
    const { glbp, sent } = setUp()
    const links = [glbp.pick().url, glbp.pick().url]
    const { origin } = await sent(glbp.fetch('/api/login', { method: 'POST' }))
    expect(links).toEqual([origin, origin])
  })

  it('cause the warning if sharedSessions is not set', async () => {
    const { world, glbp, sent } = setUp({ sharedSessions: undefined as never })
    await sent(glbp.fetch('/api'))
    expect(world.warnings).toEqual([expect.stringContaining('Set the option sharedSessions')])
  })
})

it.each([['include', true], [undefined, false]] as const)('with %s, events() has withCredentials %s, also when it resumes', async (credentials, expected) => {
  const opened: (FakeStream & EventSourceInit)[] = []
  vi.stubGlobal('EventSource', class extends FakeStream {
    constructor(url: string, init: EventSourceInit) {
      super(url)
      opened.push(Object.assign(this, init))
    }
  })
  const { world, glbp, sent } = setUp({ credentials })
  const stream = await glbp.events('/api/events')
  expect([stream.withCredentials, opened[0]!.withCredentials]).toEqual([expected, expected])
  opened[0]!.tell('message', { data: '', lastEventId: '7' })
  opened[0]!.break(true)
  await world.pass(100)
  stream.close()
  expect((await sent(Promise.resolve())).init.credentials).toBe(expected ? 'include' : 'same-origin')
})

describe('a worker', () => {
  it('follows the option', async () => {
    const { sent } = setUp()
    vi.stubGlobal('importScripts', () => undefined)
    vi.stubGlobal('self', fakePage(ORIGIN).window)
    const glbp = createGlbp({ gateways: ['http://g1'], credentials: 'include', sharedSessions: true })
    expect((await sent(glbp.fetch('/api'))).init.credentials).toBe('include')
  })

  it("without XMLHttpRequest takes axios's withCredentials: false as omit", async () => {
    const { glbp } = setUp()
    vi.useRealTimers()
    const send = vi.fn<typeof fetch>(async () => new Response())
    const http = axios.create({ adapter: glbpAdapter(glbp), glbp: { fetch: send } })
    await http.get('/api')
    await http.get('/api', { withCredentials: false })
    expect(send.mock.calls.map(([, init]) => init?.credentials === 'include')).toEqual([true, false])
  })
})

it('a server ignores the option, and spreads its requests', async () => {
  const { glbp, sent, gatewaysOf } = setUp({}, null)
  expect((await sent(glbp.fetch('/api'))).init).not.toHaveProperty('credentials')
  expect(await gatewaysOf()).toBe(3)
})

it('a gateway whose CORS does not allow credentials causes a warning that names the header', async () => {
  const { world, glbp, sent } = setUp({ sharedSessions: true })
  for (const k of [1, 2, 3]) world.hosts.set(`http://g${k}`, ({ init }) => (init.credentials === 'include' ? 'down' : {}))
  await sent(expect(glbp.fetch('/api')).rejects.toThrow('no gateway answered'))
  expect(world.warnings).toEqual([expect.stringContaining('"Access-Control-Allow-Credentials: true"')])
})
