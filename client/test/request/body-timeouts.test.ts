// The bodies that make a request an upload, and those to which the options `timeout` and `tryTimeout` apply.
import axios, { type AxiosAdapter } from 'axios'
import { Readable } from 'node:stream'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpInit } from '../../src/index.js'
import { isUpload, sized } from '../../src/rules/body.js'
import { cluster, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const LIMIT = 65_536
const paramsOf = (length: number) => new URLSearchParams({ a: 'x'.repeat(length - 'a='.length) })

it.each<[string, boolean, BodyInit]>([
  ['a text of 64 KiB', false, 'x'.repeat(LIMIT)],
  ['a longer text', true, 'x'.repeat(LIMIT + 1)],
  ['21,845 characters of three bytes', false, '字'.repeat(21_845)],
  ['one more of those', true, '字'.repeat(21_846)],
  ['64 KiB of binary data', false, new Uint8Array(LIMIT)],
  ['a byte more', true, new Uint8Array(LIMIT + 1)],
  ['an empty form', true, new FormData()],
  ['a stream', true, new ReadableStream()],
])('a request with %s is an upload: %s', (_, expected, body) => {
  expect(isUpload(sized(body))).toBe(expected)
})

describe.each(['timeout', 'tryTimeout'])('the option %s, at a handler that hangs,', (option) => {
  async function open() {
    const world = new World()
    cluster(world)
    for (const k of [1, 2, 3]) world.hosts.set(`http://g${k}`, ({ path }) => (path === '/api' ? 'stall' : {}))
    const glbp = createGlbp(world.options({ [option]: 5000, sharedSessions: true }))
    glbp.start()
    await world.pass(100)
    const outcomeOf = async (pending: Promise<unknown>) => {
      let outcome: unknown = 'waiting'
      pending.catch(({ code }: { code: unknown }) => (outcome = code))
      await world.pass(5100)
      return outcome
    }
    return { world, glbp, outcomeOf }
  }

  it.each<[string, string, object]>([
    ['65,536 Chinese characters', 'ETIMEDOUT', { body: '字'.repeat(LIMIT) }],
    ['a longer string', 'waiting', { body: 'x'.repeat(LIMIT + 1) }],
    ['URLSearchParams of 65,536 characters', 'ETIMEDOUT', { body: paramsOf(LIMIT) }],
    ['longer URLSearchParams', 'waiting', { body: paramsOf(LIMIT + 1) }],
    ['URLSearchParams of 7,300 Chinese characters', 'waiting', { body: new URLSearchParams({ a: '字'.repeat(7300) }) }],
    ['a Blob of 64 KiB', 'ETIMEDOUT', { body: new Blob([new Uint8Array(LIMIT)]) }],
    ['more bytes', 'waiting', { body: new Float64Array(LIMIT / 8 + 1) }],
    ['a form', 'waiting', { body: new FormData() }],
    ['a stream', 'waiting', { body: new Blob(['part']).stream(), duplex: 'half' }],
    ['an object that is sent as a short text', 'ETIMEDOUT', { body: new URL('http://example.com') }],
  ])('leaves a POST of %s %s', async (_, expected, init) => {
    const { glbp, outcomeOf } = await open()
    expect(await outcomeOf(glbp.fetch('/api', { method: 'POST', ...(init as GlbpInit) }))).toBe(expected)
  })

  it('ends a stream that axios sends', async () => {
    const { world, glbp, outcomeOf } = await open()
    const adapter: AxiosAdapter = ({ url = '', signal }) => world.env().fetch!(url, { method: 'POST', signal: signal as AbortSignal }) as never
    const http = axios.create({ adapter: glbpAdapter(glbp, { adapter }) })
    expect(await outcomeOf(http.post('/api', Readable.from(['part'])))).toMatch(/ETIMEDOUT|ECONNABORTED/)
  })
})
