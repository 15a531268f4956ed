import { currentPage, dial, pageOrigin } from '../env.js'
import type { Gateway, Glbp, GlbpOptions, GlbpSocket, GlbpStream, LivePath } from '../types.js'
import { baseOf } from '../url.js'

/** A client without the parts that poll, probe or store. It leaves each call to the platform. */
export function plainClient(options: GlbpOptions, fetch: Glbp['fetch']): Glbp {
  const env = { page: currentPage(), ...options.env }
  const origin = originAsGateway(pageOrigin(env) ?? '')

  /** Older browsers open a WebSocket only at an absolute URL. */
  async function urlOf(path: LivePath): Promise<string> {
    const target = String(typeof path === 'function' ? await path() : path)
    const base = baseOf(env.page?.window)
    return base ? new URL(target, base).href : target
  }

  return {
    start: () => undefined,
    stop: () => undefined,
    on: () => () => undefined,
    status: 'ok',
    pool: undefined,
    snapshot: () => undefined,
    gateways: [origin],
    active: origin,
    pick: () => origin,
    explain: () => [],
    fetch,
    socket: async (path, protocols) => dial(env, await urlOf(path), protocols) as GlbpSocket,
    async events(path, withCredentials = false) {
      const url = await urlOf(path)
      return (env.events?.(url) ?? new EventSource(url, { withCredentials })) as GlbpStream
    },
  }
}

/** Without the client, the page's origin gets the requests. A server has none, so its URL is empty. */
function originAsGateway(url: string): Gateway & { toString(): string } {
  return {
    url, slot: 1, weight: 100, alive: true, latency: null, successRate: 1, inFlight: 0, state: 'active', health: 'healthy', labels: undefined,
    lastProbe: null, toString: () => url,
  }
}
