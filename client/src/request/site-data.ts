// The browser applies a response's `Clear-Site-Data` to the gateway's origin, where the app stores nothing, and Chromium hides that header
// from scripts. A BFF can repeat it under another name, and the client then does for the page what the browser would have done.
import { pageOrigin } from '../env.js'
import type { Env } from '../types.js'
import { isForeign, isUnder } from '../url.js'
import type { Captured } from './capture.js'

export const CLEAR_SITE_DATA = 'GLBP-Clear-Site-Data'

/** A mock or a polyfill may lack any of these. */
type Reply = Partial<Pick<Response, 'headers' | 'url'>>

/** @param url the attempt's. */
export function clearSiteData(env: Env, { target, init }: Captured, url: string, response: Reply): void {
  const types = response.headers?.get?.(CLEAR_SITE_DATA)?.split(',').map((type) => type.trim())
  const page = pageOrigin(env)
  if (!page || !types?.some((type) => type === '"storage"' || type === '"*"')) return
  const window = env.page?.window as Partial<Window>
  const { origin } = new URL(url)
  // The browser itself has handled a response of the page's origin, and one after a redirect to another host concerns that host.
  const standsForPage = !isForeign(target, [], page) && origin !== page && isUnder(response.url || url, origin)
  // Browsers ignore the header without HTTPS, and for a request without credentials.
  if (!standsForPage || window.isSecureContext === false || init.credentials === 'omit') return
  for (const name of ['localStorage', 'sessionStorage'] as const) {
    try {
      window[name]?.clear()
    } catch {
      // Storage is forbidden, so it holds nothing.
    }
  }
}
