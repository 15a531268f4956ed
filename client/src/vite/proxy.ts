// The dev server's proxy to the first agent, through which a page gets the pool and its events without CORS.
/// <reference lib="es2025.regexp" />
import type { ProxyOptions } from 'vite'

const POOL_PATH = /\/pool(?:\/([^/]*))?\/*$/

/**
 * The entry for `server.proxy`. Apps have routes such as /events/42, so it takes only the events of known groups.
 * @param groups the groups that the file names. Those in the agents' URLs and `default` are added.
 * @returns undefined if there is no agent, or it is at the page's own origin.
 */
export function agentProxy(agents: readonly string[], groups: readonly string[]): Record<string, ProxyOptions> | undefined {
  const target = agents[0]?.replace(POOL_PATH, '')
  if (!target || target.startsWith('/')) return undefined
  const names = [...groups, ...agents.map((agent) => POOL_PATH.exec(agent)?.[1] ?? ''), 'default'].filter(Boolean)
  return { [`^/(pool(/|\\?|$)|events/(${names.map((name) => RegExp.escape(name)).join('|')})(\\?|$))`]: { target, changeOrigin: true } }
}
