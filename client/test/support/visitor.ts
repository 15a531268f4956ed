// A page on a fake site, whose app sends its requests with `glbp.fetch` or with axios.
import axios, { type AxiosRequestConfig } from 'axios'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type Glbp, type GlbpInit, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

export const TRANSPORTS = ['fetch', 'axios'] as const
export type Transport = (typeof TRANSPORTS)[number]

export const DOWN: Partial<PoolGateway> = { state: 'down', alive: false, weight: 0 }
export const LOST: Partial<PoolGateway> = { ...DOWN, agent_state: 'silent' }

/** Resolves with the status. axios accepts every status here, as `fetch` does. */
export async function request(glbp: Glbp, transport: Transport, { method = 'GET', headers = {}, body, keepalive = false, glbp: own = {} }: GlbpInit = {}): Promise<number> {
  if (transport === 'fetch') return (await glbp.fetch('/api', { method, headers, body: body ?? null, keepalive, glbp: own })).status
  const config = { method, headers, data: body, glbp: own, ...(keepalive && { fetchOptions: { keepalive } }), validateStatus: null } as AxiosRequestConfig
  return (await axios('/api', { ...config, adapter: glbpAdapter(glbp) })).status
}

export interface Visit {
  world: World
  glbp: Glbp
  /** The page's gateway, and the other one. */
  home: string
  other: string
  /** Changes the pool's entry of a gateway, or with `null` removes it. */
  report(url: string, change: Partial<PoolGateway> | null): void
  /** Lets `ms` pass. @returns the status, the error, or `waiting`. */
  send(init?: GlbpInit, ms?: number): Promise<unknown>
  /** The gateways that have got the app's requests, in order. */
  sentTo(): string[]
}

/** A page that has the pool of two gateways. */
export async function visit(transport: Transport, options: GlbpOptions = {}): Promise<Visit> {
  const world = new World()
  const served = pool({ weights: [100, 100], refresh_ms: 1000 })
  world.page = fakePage().page
  cluster(world, () => served)
  const glbp = createGlbp(world.options(options))
  glbp.start()
  await world.pass(100)
  const home = glbp.pick().url
  return {
    world,
    glbp,
    home,
    other: home === 'http://g1' ? 'http://g2' : 'http://g1',
    report(url, change) {
      served.gateways = served.gateways.flatMap((entry) => (entry.url !== url ? [entry] : change ? [{ ...entry, ...change }] : []))
      served.version++
    },
    async send(init, ms = 2000) {
      let outcome: unknown = 'waiting'
      request(glbp, transport, init).then((status) => (outcome = status), (error: unknown) => (outcome = error))
      await world.pass(ms)
      return outcome
    },
    sentTo: () => world.calls.filter(({ path }) => path === '/api').map(({ origin }) => origin),
  }
}
