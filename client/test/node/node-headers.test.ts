// However an app sets its headers, its response is that of a server without the entry, apart from the documented headers.
import { once } from 'node:events'
import { createServer, request, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http'
import { connect, createServer as createHttp2Server } from 'node:http2'
import type { AddressInfo } from 'node:net'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test } from 'vitest'
import { glbpGateway } from '../../src/node/index.js'

type Call = [method: 'setHeader' | 'appendHeader' | 'removeHeader' | 'writeHead', ...values: unknown[]]
interface Reply { status: unknown, message?: unknown, headers: Record<string, string[]> }

const site = 'https://shop.example.com'
const ADDED = /^(vary|access-control-(allow-origin|allow-credentials|expose-headers)|glbp-clear-site-data)$/

function byName(raw: string[]): Reply['headers'] {
  const headers: Reply['headers'] = {}
  for (let index = 0; index < raw.length; index += 2) (headers[raw[index]!.toLowerCase()] ??= []).push(raw[index + 1]!)
  delete headers.date
  return headers
}

/** Starts a server, and resolves with a function that lets it make the calls in a response. That resolves with 'throws' if one does. */
async function start(version: number, hasEntry: boolean) {
  let calls: Call[] = []
  let threw = false
  const listener: RequestListener = (_request, response) => {
    try {
      for (const [method, ...values] of calls) (response[method] as (this: ServerResponse, ...values: unknown[]) => void).apply(response, values)
      response.end('app')
    } catch {
      threw = true
      response.destroy()
    }
  }
  const server = version === 2 ? createHttp2Server(listener as never) : createServer(listener)
  if (hasEntry) glbpGateway(server, { site })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const session = version === 2 ? connect(url) : undefined
  onTestFinished(() => {
    session?.destroy()
    server.close()
  })

  return (next: Call[], origin: string) => new Promise<Reply | 'throws' | 'breaks'>((resolve) => {
    // Node's appendHeader() changes the arrays that it is given.
    calls = structuredClone(next)
    threw = false
    const fail = () => resolve(threw ? 'throws' : 'breaks')
    if (session) {
      session.request({ origin }).on('error', fail).on('close', fail).resume()
        .on('response', (headers: Record<string, unknown>, _flags: number, raw: string[]) => resolve({ status: headers[':status'], headers: byName(raw) }))
    } else {
      request(url, { headers: { origin } }).on('error', fail).end().on('response', (response: IncomingMessage) =>
        response.resume().on('error', fail).on('end', () => resolve({ status: response.statusCode, message: response.statusMessage, headers: byName(response.rawHeaders) })))
    }
  })
}

/** Resolves with a function that asserts the property for some calls. */
async function startPair(version: number) {
  const [control, gateway] = [await start(version, false), await start(version, true)]
  const others = (reply: Reply) => ({ ...reply, headers: Object.fromEntries(Object.entries(reply.headers).filter(([name]) => !ADDED.test(name))) })
  const items = (values: string[] = []) => values.flatMap((value) => value.split(/, ?/)).filter(Boolean)

  return async (calls: Call[], origin = site) => {
    const [expected, got] = [await control(calls, origin), await gateway(calls, origin)]
    if (typeof expected === 'string' || typeof got === 'string') {
      expect(got).toEqual(expected)
      return
    }
    expect(items(got.headers.vary)).toEqual(expect.arrayContaining([...items(expected.headers.vary), 'Origin']))
    if (origin !== site) {
      expect(got).toEqual({ ...expected, headers: { ...expected.headers, vary: got.headers.vary } })
      return
    }
    expect(others(got)).toEqual(others(expected))
    expect(got.headers['access-control-allow-origin']).toEqual([site])
    expect(got.headers['glbp-clear-site-data']).toEqual(expected.headers['clear-site-data'])
    const readable = Object.keys(expected.headers).filter((name) => /^(x-a|vary)$/.test(name))
    expect(items(got.headers['access-control-expose-headers']))
      .toEqual(expect.arrayContaining([...readable, ...items(expected.headers['access-control-expose-headers'])]))
  }
}

const name = fc.constantFrom('Set-Cookie', 'Cache-Control', 'X-A', 'Vary', 'Clear-Site-Data', 'Access-Control-Expose-Headers', 'Access-Control-Allow-Origin')
  .chain((spelling) => fc.constantFrom(spelling, spelling.toLowerCase()))
const word = fc.constantFrom('a', 'b', 'c')
const header = fc.oneof(
  { weight: 8, arbitrary: fc.tuple(name, fc.oneof(word, fc.integer({ min: 1, max: 9 }), fc.array(word, { maxLength: 2 }))) },
  { weight: 1, arbitrary: fc.tuple(fc.constantFrom('Content-Length', 'content-length'), fc.constant(3)) })
const headers = fc.array(header, { maxLength: 6 }).chain((pairs) => fc.constantFrom<unknown>(Object.fromEntries(pairs), pairs, pairs.flat()))
const status = fc.constantFrom(200, 201, 404)
const head = fc.oneof(fc.tuple(status), fc.tuple(status, fc.constant('Made')), fc.tuple(status, headers),
  fc.tuple(status, fc.constantFrom('Made', undefined, null), headers))
const story = fc.tuple(
  fc.array(fc.tuple(fc.constantFrom('setHeader', 'appendHeader'), header).map(([method, pair]) => [method, ...pair]), { maxLength: 3 }),
  fc.option(head, { freq: 8 }),
).map(([calls, values]) => (values ? [...calls, ['writeHead', ...values]] : calls) as Call[])

describe.each([1, 2])('HTTP/%d', (version) => {
  test('random calls', async () => {
    const assertSame = await startPair(version)
    await fc.assert(fc.asyncProperty(story, fc.constantFrom(site, 'https://partner.example.com'), assertSame), { seed: 1, numRuns: 1000 })
  })

  const relayed = { 'set-cookie': 'internal=1', 'cache-control': 'public', 'content-length': 9, 'Set-Cookie': [], 'Cache-Control': 'no-store', 'Content-Length': 3 }
  test.each<[string, Call[]]>([
    ["another service's headers, overridden in another spelling", [['setHeader', 'X-A', '1'], ['writeHead', 200, relayed]]],
    ['the same after a header was set and removed', [['setHeader', 'X-A', '1'], ['removeHeader', 'X-A'], ['writeHead', 200, relayed]]],
    ['no message and an object', [['writeHead', 201, undefined, { 'X-A': '1' }]]],
    ['two cookies in a list of pairs', [['writeHead', 201, [['Set-Cookie', 'a=1'], ['Set-Cookie', 'b=2']]]]],
    ['two cookies in a flat list', [['writeHead', 201, 'Made', ['Set-Cookie', 'a=1', 'Set-Cookie', 'b=2']]]],
  ])('%s', async (_name, calls) => (await startPair(version))(calls))
})
