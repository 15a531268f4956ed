// A page on a developer's machine must not be told to get the permission of production's hosts.
import { pageOrigin, type Env } from './env.js'
import { LOOPBACK } from './url.js'

/** Whether a development server has served the page, and `url` is on another machine. The origin of a mobile app has no port. */
export function isFromDevServer(env: Env, url: string): boolean {
  const [, host] = /^https?:\/\/(.+):\d+$/.exec(pageOrigin(env) ?? '') ?? []
  return !!host && LOOPBACK.test(host) && !LOOPBACK.test(new URL(url).hostname)
}

/** What follows the advice to let `url` send a CORS header. */
export const corsCaution = (env: Env, url: string): string =>
  isFromDevServer(env, url) ? '. Never allow this origin in production, where your test requests would change real data' : ''
