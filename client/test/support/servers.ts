import { fork } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { it, vi, type TestContext } from 'vitest'
import { createGlbp, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { pool } from '../world.js'

export { sleep }
export const until = (condition: () => unknown) => vi.waitUntil(condition, { timeout: 120_000, interval: 10 })

export interface Call {
  request: IncomingMessage
  response: ServerResponse
  body: Buffer
  /** The URL of the gateway. */
  gateway: string
}
export type Handler = (call: Call) => unknown

/** Real HTTP servers on loopback and their clients, for one test. */
export class Site {
  /** Application requests and probes, in the order of arrival. */
  readonly calls: Call[] = []
  readonly probes: Call[] = []
  readonly warnings: string[] = []
  readonly urls: string[] = []
  readonly #cleanups: (() => unknown)[] = []

  async listen(handler: Handler) {
    const server = createServer((request, response) => {
      buffer(request).then((body) => handler({ request, response, body, gateway: url }), () => undefined)
    })
    server.keepAliveTimeout = 120_000
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url: string = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const kill = () => server.close().closeAllConnections()
    this.#cleanups.push(kill)
    return { server, url, kill }
  }

  /** Gateways in this process, so that they can share a store. */
  async gateways(count: number, api: Handler, health: Handler = ({ response }) => response.end()) {
    const all = await Promise.all(Array.from({ length: count }, () => this.listen((call) => {
      const [log, handler] = call.request.url === '/health' ? [this.probes, health] : [this.calls, api]
      log.push(call)
      return handler(call)
    })))
    this.urls.push(...all.map(({ url }) => url))
    return new Map(all.map((gateway) => [gateway.url, gateway]))
  }

  /** Gateways in processes of their own, which can block, freeze and crash. */
  async processes(count: number) {
    const all = await Promise.all(Array.from({ length: count }, async () => {
      const child = fork(new URL('bff.mjs', import.meta.url), { execArgv: [] })
      this.#cleanups.push(() => child.kill('SIGKILL'))
      const [url] = await once(child, 'message')
      return [String(url), child] as const
    }))
    this.urls.push(...all.map(([url]) => url))
    return new Map(all)
  }

  /** Serves the pool of all gateways. `report` changes an entry. */
  async agent() {
    const served = pool({ urls: this.urls, weights: this.urls.map(() => 100) })
    const { url } = await this.listen(({ response }) => response.end(JSON.stringify(served)))
    const report = (gateway: string, change: Partial<PoolGateway>) => {
      Object.assign(served.gateways.find((entry) => entry.url === gateway)!, change)
      served.version++
    }
    return { agents: [`${url}/pool/web`], report }
  }

  /** A started client that behaves like a page without other tabs. */
  client({ env, ...options }: GlbpOptions = {}) {
    const channel = () => ({ onmessage: null, postMessage: () => undefined, close: () => undefined })
    const warn = (text: string) => this.warnings.push(text)
    const glbp = createGlbp({ gateways: this.urls, storageKey: false, ...options, env: { page: {}, channel, warn, ...env } })
    glbp.start()
    this.#cleanups.unshift(() => glbp.stop())
    return glbp
  }

  close() {
    for (const cleanup of this.#cleanups) cleanup()
  }
}

/** A test with a site of its own. These tests mostly wait, so they run concurrently. */
export function siteTest(name: string, run: (site: Site, expect: TestContext['expect']) => Promise<void>, concurrent = true) {
  it(name, { concurrent }, async ({ expect, onTestFinished }) => {
    const site = new Site()
    onTestFinished(() => site.close())
    await run(site, expect)
  })
}

export const text = async (response: Promise<Response>) => (await response).text()

/** A seeded generator of numbers in (0, 1). */
export function seeded(seed: number) {
  let state = seed * 7919 + 1
  return () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647
}
