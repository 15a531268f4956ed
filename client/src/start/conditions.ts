// When a page's first reads may use the connection to its origin. The lazy entry shares this file, so it imports only types.
import type { Settings } from '../options.js'
import type { Env, GlbpInit, GlbpOptions } from '../types.js'

/** What these rules need of the environment. */
export type StartEnv = Pick<Env, 'page' | 'storage' | 'wall'>

const WARM_KEY = 'glbp warm'
/** nginx closes an idle connection after 75 s. */
const WARM_MS = 60_000

/** Whether the page's origin may serve any user, and a read that fails there can still try two gateways, of which one may be the same host. */
export function allowsOrigin({ page }: StartEnv, { gateways, sharedSessions, prefer, stayOn, loadBalancing, tries }: GlbpOptions | Settings): boolean {
  const origin = page?.window?.location?.origin
  if (!origin || !sharedSessions || prefer || stayOn || loadBalancing === 'host-dependent' || (tries ?? 3) < 3) return false
  return Array.isArray(gateways) && gateways.some((given) => {
    const { url, weight } = typeof given === 'string' ? { url: given, weight: 1 } : given
    return weight !== 0 && ['/', origin, `${origin}/`].includes(url)
  })
}

/** Whether this is a read that any gateway may serve, and that may be sent twice. */
export function isFreeRead(method = 'GET', { key, read, retry }: GlbpInit['glbp'] = {}): boolean {
  return key === undefined && retry !== false && (read ?? /^(GET|HEAD)$/i.test(method))
}

/**
 * Whether the tab's previous page has left a connection to its gateway open. This page then starts there, or else a site with
 * many short pages would send all its reads to the origin.
 */
export function isTabWarm({ page, wall }: StartEnv): boolean {
  try {
    return Math.abs(wall() - Number(page?.window?.sessionStorage?.getItem(WARM_KEY))) < WARM_MS
  } catch {
    return false
  }
}

/** @param at when the page's gateway last responded, in Unix ms. */
export function noteTabWarm({ page }: StartEnv, at: number): void {
  try {
    page?.window?.sessionStorage?.setItem(WARM_KEY, String(Math.round(at)))
  } catch {
    // Storage is forbidden or full, so the next page starts at the origin.
  }
}
