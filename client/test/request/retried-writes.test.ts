// A retry neither lets an older write win, nor reports that nothing has changed, nor goes to a gateway that is out of rotation.
import axios, { type AxiosError } from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import type { GlbpInit, GlbpOptions, PoolGateway } from '../../src/index.js'
import { DOWN, LOST, request, TRANSPORTS, visit, type Visit } from '../support/visitor.js'
import type { Answer } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const PUT = { method: 'PUT' }
const DELETE = { method: 'DELETE' }
const KEY = { headers: { 'Idempotency-Key': '7' } }
const UNKNOWN = { outcomeUnknown: true }
const NO_AGENTS = { agents: [], gateways: ['http://g1', 'http://g2'] }
const unsent = (status: number, method: string): Answer => ({ status, headers: { 'GLBP-Unsent': `${method} /api` } })

/** The API of a gateway gives these answers in turn, and then repeats the last one. Its probes pass. */
function answer({ world }: Visit, url: string, ...answers: Answer[]): void {
  world.hosts.set(url, ({ path }) => (path === '/api' ? ((answers.length > 1 ? answers.shift() : answers[0]) ?? {}) : {}))
}

describe.each(TRANSPORTS)('with %s', (transport) => {
  describe('a PUT or DELETE whose BFF may still apply it', () => {
    it('is not overwritten by an older draft after a hang of 14 s', async () => {
      const { world, glbp, home, other, report } = await visit(transport)
      const wakesAt = Date.now() + 14_000
      const stored: string[] = []
      let draft = ''
      for (const url of [home, other]) {
        world.hosts.set(url, ({ path }) => {
          const ms = url === home ? Math.max(2, wakesAt - Date.now()) : 2
          if (path === '/api') setTimeout((text: string) => stored.push(text), ms, draft)
          return path === '/live' ? 'stall' : { ms }
        })
      }
      setTimeout(() => report(home, DOWN), 1500)
      const saving = (async () => {
        for (draft of ['older', 'newer']) expect(await request(glbp, transport, PUT)).toBe(200)
      })()
      await world.pass(20_000)
      await saving
      expect(stored).toEqual(['older', 'newer'])
    })

    it.each<[string, GlbpOptions, Partial<PoolGateway>, number]>([
      ['the agents confirm the hang', {}, DOWN, 75_000],
      ['panic mode hides the hang', {}, { state: 'suspect' }, 10_000],
      ['the client has no agents', NO_AGENTS, DOWN, 10_000],
      ['deadAfter ends the wait', { deadAfter: 20_000 }, DOWN, 20_000],
      ['tryTimeout ends the wait', { tryTimeout: 3000 }, DOWN, 3000],
    ])('is rejected and not retried if %s', async (_, options, entry, waitMs) => {
      const { world, glbp, home, report, sentTo } = await visit(transport, options)
      world.hosts.set(home, 'stall')
      setTimeout(() => report(home, entry), 500)
      const outcomes: unknown[] = []
      for (const init of [PUT, DELETE]) request(glbp, transport, init).catch((error: unknown) => outcomes.push(error))
      await world.pass(waitMs - 100)
      expect(outcomes).toEqual([])
      await world.pass(5000)
      expect([outcomes, sentTo()]).toMatchObject([[UNKNOWN, UNKNOWN], [home, home]])
    })

    it.each([504, 524])('is not retried after %i', async (status) => {
      const site = await visit(transport)
      answer(site, site.home, { status })
      expect([await site.send(PUT), site.sentTo()]).toEqual([status, [site.home]])
    })

    it('is not retried after a 504 that CORS hides', async () => {
      const { world, home, report, send, sentTo } = await visit(transport)
      const fetch = async (url: string, init?: RequestInit): Promise<Response> => {
        const response = await world.env().fetch!(url, init)
        if (response.status === 504) throw new TypeError('Failed to fetch')
        return response
      }
      world.hosts.set(home, ({ path }) => (path === '/api' ? { status: 504, ms: 60_000 } : 'stall'))
      setTimeout(() => report(home, DOWN), 500)
      expect([await send({ ...PUT, glbp: { fetch: fetch as typeof globalThis.fetch } }, 61_000), sentTo()]).toMatchObject([UNKNOWN, [home]])
    })
  })

  describe('a PUT still fails over', () => {
    it.each<Answer>(['down', { status: 502 }, { status: 503 }, unsent(504, 'PUT')])('at once after %j', async (failure) => {
      const site = await visit(transport)
      answer(site, site.home, failure)
      expect([await site.send(PUT, 200), site.sentTo()]).toEqual([200, [site.home, site.other]])
    })

    it.each<[string, GlbpInit, Partial<PoolGateway> | null, number]>([
      ['its host is lost', PUT, LOST, 2000],
      ['its host has left the pool', PUT, null, 13_000],
      ['only this client cannot reach the gateway', PUT, {}, 13_000],
      ['it has an Idempotency-Key', { ...PUT, ...KEY }, DOWN, 2000],
      ['it has retry: true', { ...PUT, glbp: { retry: true } }, DOWN, 13_000],
    ])('from a silent gateway if %s', async (_, init, entry, ms) => {
      const { world, home, other, report, send, sentTo } = await visit(transport)
      world.hosts.set(home, 'stall')
      setTimeout(() => report(home, entry), 500)
      expect([await send(init, ms), sentTo()]).toEqual([200, [home, other]])
    })

    it.each<GlbpInit>([KEY, { glbp: { retry: true } }])('after a 504 with %j', async (init) => {
      const site = await visit(transport)
      answer(site, site.home, { status: 504 })
      expect(await site.send({ ...PUT, ...init })).toBe(200)
    })
  })

  async function retriedWith(status: number, first: Answer, init: GlbpInit): Promise<unknown> {
    const site = await visit(transport)
    answer(site, site.home, first)
    answer(site, site.other, { status })
    return site.send(init, 11_000)
  }

  describe.each([404, 409, 410, 412])('the status %i', (status) => {
    const retried = (first: Answer, init: GlbpInit) => retriedWith(status, first, init)

    it.each<[Answer, GlbpInit]>([
      ['down', DELETE], [{ status: 502 }, PUT], ['down', { method: 'POST', glbp: { retry: true } }], ['down', { method: 'POST', ...KEY }],
    ])('rejects after %j for %j', async (first, init) => {
      const error = await retried(first, init)
      expect(error).toMatchObject({ ...UNKNOWN, attempts: expect.arrayContaining([expect.objectContaining({ status })]) as unknown })
      expect(error).not.toHaveProperty('response.status')
    })

    it.each<[string, Answer, GlbpInit]>([
      ['the first attempt', { status }, DELETE], ['a retry after GLBP-Unsent', unsent(502, 'DELETE'), DELETE], ['the retry of a read', 'down', {}],
    ])('arrives for %s', async (_, first, init) => {
      expect(await retried(first, init)).toBe(status)
    })
  })

  describe.each([400, 401, 403, 422, 429])('the status %i for a change of the password', (status) => {
    const retried = (first: Answer, init: GlbpInit) => retriedWith(status, first, init)

    it.each<Answer>(['down', { status: 502 }])('rejects after %j', async (first) => {
      expect(await retried(first, PUT)).toMatchObject(UNKNOWN)
    })

    it.each<[string, Answer, GlbpInit]>([
      ['the first attempt', { status }, PUT], ['a retry after GLBP-Unsent', unsent(502, 'PUT'), PUT], ['a write with a key', 'down', { ...PUT, ...KEY }],
    ])('arrives for %s', async (_, first, init) => {
      expect(await retried(first, init)).toBe(status)
    })
  })

  describe.each<[string, Partial<PoolGateway> | null]>([
    ['drained', { state: 'draining', weight: 0 }], ['in maintenance', { ...DOWN, latency: null }], ['removed', null],
  ])('while the other gateway is %s', (_, entry) => {
    async function alone(...answers: Answer[]): Promise<Visit> {
      const site = await visit(transport)
      site.report(site.other, entry)
      await site.world.pass(2000)
      answer(site, site.home, ...answers)
      return site
    }

    it.each<[GlbpInit, Answer]>([[PUT, { status: 503 }], [PUT, 'down'], [{}, { status: 503 }]])('%j is retried in rotation after %j', async (init, failure) => {
      const { home, send, sentTo } = await alone(failure, {})
      expect([await send(init), sentTo()]).toEqual([200, [home, home]])
    })

    it('a PUT that keeps failing stays in rotation', async () => {
      const { home, send, sentTo } = await alone({ status: 503 })
      expect([await send(PUT), sentTo()]).toEqual([503, [home, home]])
    })

    it('so does a write that follows a failure at once', async () => {
      const { home, send, sentTo } = await alone({ status: 503 }, {})
      expect([await send({ method: 'POST' }, 3), await send(PUT), sentTo()]).toEqual([expect.anything(), 200, [home, home]])
    })

    it('a read that keeps failing is still served by that gateway', async () => {
      const { other, send, sentTo } = await alone({ status: 503 })
      expect([await send(), sentTo().at(-1)]).toEqual([200, other])
    })

    it('a PUT still goes there if no gateway in rotation works', async () => {
      const { world, home, other, send, sentTo } = await alone()
      world.hosts.set(home, 'down')
      expect([await send(PUT), sentTo()]).toEqual([200, [home, other]])
    })
  })
})

it.each([{}, KEY])('an app that refreshes its token at a 401 stays logged in when the retry of a PUT with %j gets one', async ({ headers }: GlbpInit) => {
  const { world, glbp, home, other } = await visit('axios')
  const http = axios.create({ adapter: glbpAdapter(glbp) })
  let token = 'expired'
  http.interceptors.request.use((config) => Object.assign(config, { headers: config.headers.set('Authorization', token) }))
  http.interceptors.response.use(null, async (error: AxiosError) => {
    if (error.response?.status !== 401) throw error
    token = await http.post('/refresh').then(() => 'fresh', () => 'logged out')
    return http(error.config!)
  })
  world.hosts.set(home, 'down')
  world.hosts.set(other, ({ path, init }) => ({ status: path === '/api' && new Headers(init.headers).get('Authorization') !== 'fresh' ? 401 : 200 }))

  const [saved] = await Promise.all([http.put('/api', {}, { headers: { ...headers } as never }).catch((error: unknown) => error), world.pass(1000)])
  const [next] = await Promise.all([http.get('/api'), world.pass(1000)])
  expect([token, next.status]).toEqual(['fresh', 200])
  if (headers) expect(saved).toMatchObject({ status: 200 })
})
