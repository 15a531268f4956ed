// What a URL stands for, before there is a client or while it is off.
import { readItem, storageKeyOf } from '../storage.js'
import type { GlbpOptions, Pool } from '../types.js'
import { baseOf, isApiPath } from '../url.js'
import { isSafe } from './kind.js'
import { revalidationAfterWrite, type Browser } from './written.js'

/** `target` resolved against the page. Undefined if it is invalid, as a path is on a server. */
export function resolved(target: string, base = baseOf(globalThis)): URL | undefined {
  try {
    return new URL(target, base)
  } catch {
    return undefined
  }
}

/** The storage and the clock of a page. A server has no storage. */
export const browserOf = (options: GlbpOptions): Browser => ({ options, env: { storage: () => globalThis.location && localStorage, wall: Date.now, ...options.env } })

/** The pool with which the client will start. */
function firstPool(options: GlbpOptions): Partial<Pool> | undefined {
  const { agents = [], pool, snapshot } = options
  const key = storageKeyOf(options, agents.map((agent) => String(resolved(agent)).replace(/\/+$/, '')))
  try {
    return pool ?? snapshot?.pool ?? (JSON.parse(readItem(browserOf(options).env, key) ?? '') as { pool?: Pool }).pool
  } catch {
    return undefined
  }
}

/**
 * Whether a request is for the API, as far as that is known without asking an agent. `destinationOf` decides it with the client's gateways.
 * An agent's origin counts as a gateway's, because one proxy usually serves both.
 * @param isOwnCall the URL comes from axios's `baseURL`, or from a `glbp.fetch` that is not the global one. Without `apiPaths`, the client
 * would reject a third party's URL there.
 */
export function isForApi(target: string, options: GlbpOptions, isOwnCall: boolean): boolean {
  const { agents = [], apiPaths, gateways = [] } = options
  if (isOwnCall && !apiPaths) return true
  const url = resolved(target)
  // On a server, only the app's own `fetch` can resolve a path.
  if (!url) return isApiPath(target, apiPaths)
  const hasOrigin = (given: string | { url: string }): boolean => resolved(typeof given === 'string' ? given : given?.url)?.origin === url.origin
  const isNamed = url.origin === globalThis.location?.origin || [...gateways, ...agents].some(hasOrigin)
  return isApiPath(url.pathname, apiPaths) && (isNamed || !!firstPool(options)?.gateways?.some?.(hasOrigin))
}

/** The path and query, which name the same resource at every gateway. */
export function resourceOf(url: string): string {
  const { pathname, search } = resolved(url, 'http://gateway') ?? { pathname: url, search: '' }
  return pathname + search
}

/** Whether this is a read that must not come from the cache, because the browser has written its URL at another gateway. */
export function isWrittenElsewhere(target: string, method: string | undefined, options: GlbpOptions): boolean {
  const url = resolved(target)
  return !!url && isSafe(method) && !!revalidationAfterWrite(browserOf(options), resourceOf(url.href), url.origin)
}
