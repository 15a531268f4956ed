// Keeps a page on a developer's machine away from production.
import { fetchOrAbort, pageOrigin } from './env.js'
import type { Env } from './types.js'
import { LOOPBACK } from './url.js'

export const KEPT_AWAY = 'Its CORS setting keeps a copy of the app away from production. In development, pass enabled: false, or use agents of your own'

/** Whether a development server has served the page, and `url` is on another machine. The origin of a mobile app has no port. */
export function isFromDevServer(env: Env, url: string): boolean {
  const [, host] = /^https?:\/\/(.+):\d+$/.exec(pageOrigin(env) ?? '') ?? []
  return !!host && LOOPBACK.test(host) && !LOOPBACK.test(new URL(url).hostname)
}

/** What follows the advice to let `url` send a CORS header. */
export const corsCaution = (env: Env, url: string): string =>
  isFromDevServer(env, url) ? '. Never allow this origin in production, where your test requests would change real data' : ''

/**
 * Requests an agent's pool. A test runner such as Vitest gives the app a page at localhost, but Node's `fetch`, which knows no CORS and
 * calls every response `basic`. So this applies the agent's setting in its place. A browser ignores the header `Origin`, and sends its own.
 */
export async function fetchPool(env: Env, url: string, init: { cache: RequestCache, signal: AbortSignal }): Promise<Response> {
  const origin = isFromDevServer(env, url) ? pageOrigin(env) : undefined
  const response = await fetchOrAbort(env, url, { ...init, credentials: 'omit', ...(origin && { headers: { origin } }) })
  const isForbidden = origin && response.type === 'basic' && ![origin, '*'].includes(response.headers.get('access-control-allow-origin') ?? '')
  if (isForbidden && response.ok) throw new Error(`pages of ${origin} cannot read its pool. ${KEPT_AWAY}`)
  return response
}
