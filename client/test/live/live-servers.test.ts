// WebSockets and event streams against real servers.
import { EventSource } from 'eventsource'
import { afterAll, beforeAll, describe, vi } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import type { Stream } from '../../src/index.js'
import { siteTest, sleep, until } from '../support/servers.js'

const SSE = { 'Content-Type': 'text/event-stream' }

function collect(stream: Stream, type = 'message') {
  const received: unknown[] = []
  stream.addEventListener(type, ({ data }) => received.push(data))
  return received
}

siteTest('a server that accepts WebSockets and closes them sees a back-off', async (site, expect) => {
  const times: number[] = []
  for (const { server } of (await site.gateways(3, () => undefined)).values()) {
    new WebSocketServer({ server }).on('connection', (socket) => {
      times.push(performance.now())
      socket.close(1011)
    })
  }
  const socket = await site.client({ env: { socket: (url) => new WebSocket(url) as never } }).socket('/live')
  await until(() => times.length >= 5)
  socket.close()
  expect(times[4]! - times[0]!).toBeGreaterThan(1300)
})

describe.each([['with EventSource', EventSource], ['without EventSource', undefined]])('an event stream %s', (_, implementation) => {
  beforeAll(() => void vi.stubGlobal('EventSource', implementation))
  afterAll(() => void vi.unstubAllGlobals())

  siteTest('resumes when it ends, after the retry time', async (site, expect) => {
    await site.gateways(3, ({ request, response }) => {
      const id = Number(request.headers['last-event-id'] ?? 0) + 1
      response.writeHead(200, SSE).end(`retry: 300\nid: ${id}\ndata: ${id}\n\n`)
    })
    const startedAt = performance.now()
    const stream = await site.client().events('/feed')
    const received = collect(stream)
    await until(() => received.length >= 4)
    stream.close()
    expect(received.slice(0, 4)).toEqual(['1', '2', '3', '4'])
    expect(performance.now() - startedAt).toBeGreaterThan(850)
  })

  siteTest('resumes at another gateway, and stops after a 204', async (site, expect) => {
    const gateways = await site.gateways(3, ({ request, response }) => {
      const id = Number(request.headers['last-event-id'] ?? 0) + 1
      if (id > 2) response.writeHead(204).end()
      else response.writeHead(200, SSE).write(`id: ${id}\nevent: tick\ndata: ${id}\n\nid: 99\ndata: incomplete`)
    })
    const stream = await site.client().events('/feed')
    const received = collect(stream, 'tick')
    for (const count of [1, 2]) {
      await until(() => received.length === count)
      gateways.get(site.calls.at(-1)!.gateway)!.kill()
    }
    await until(() => stream.readyState === 2)
    expect(site.calls.map(({ request }) => request.headers['last-event-id'])).toEqual([undefined, '1', '2'])
  })

  for (const [status, refusals, count] of [[404, 1, 3], [404, 2, 3], [200, 2, 3], [404, 2, 1]] as const) {
    siteTest(`opens after ${refusals} HTML pages with status ${status}, in a pool of ${count}`, async (site, expect) => {
      await site.gateways(count, ({ response }) => (site.calls.length > refusals
        ? response.writeHead(200, SSE).write('data: event\n\n')
        : response.writeHead(status, { 'Content-Type': 'text/html' }).end('Back soon')))
      const stream = await site.client().events('/feed')
      const received = collect(stream)
      await until(() => received.length || stream.readyState === stream.CLOSED)
      stream.close()
      expect(received).toEqual(['event'])
    })
  }

  for (const [status, refusals] of [[204, 1], [401, 1], [403, 1], [404, 3], [200, 3]] as const) {
    siteTest(`closes when ${refusals} of 3 gateways have refused it with ${status}`, async (site, expect) => {
      await site.gateways(3, ({ response }) => response.writeHead(status).end())
      const stream = await site.client().events('/feed')
      await new Promise<void>((resolve) => (stream.onerror = () => stream.readyState === stream.CLOSED && resolve()))
      // An EventSource hides the first status. The draw may then visit the others again before it returns to that gateway.
      if (implementation && refusals > 1) expect(new Set(site.calls.slice(1).map(({ gateway }) => gateway)).size).toBe(refusals)
      else expect(site.calls).toHaveLength(refusals + (implementation ? 1 : 0))
    })
  }

  siteTest('is parsed correctly when it arrives byte by byte', async (site, expect) => {
    await site.gateways(1, async ({ response }) => {
      response.writeHead(200, SSE)
      for (const byte of Buffer.from('\uFEFFdata:a\r\ndata:  b: 网\r\n\r\n: comment\n\ndata\r\rother: x\ndata: end\n\n')) {
        response.write(Buffer.of(byte))
        await sleep(2)
      }
    })
    const stream = await site.client().events('/feed')
    const received = collect(stream)
    await until(() => received.includes('end'))
    stream.close()
    expect(received).toEqual(['a\n b: 网', '', 'end'])
  })
})
