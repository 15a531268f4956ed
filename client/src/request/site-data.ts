// The browser applies a response's `Clear-Site-Data` to the gateway's origin, where the app stores nothing, and Chromium hides that header
// from scripts. A BFF can repeat it under another name, and the client then does for the page what the browser would have done.
import type { Core } from '../core.js'
import { pageOrigin } from '../env.js'
import { WRITTEN_KEY } from '../rules/written.js'
import { isForeign, isUnder } from '../url.js'
import type { Captured } from './capture.js'

export const CLEAR_SITE_DATA = 'GLBP-Clear-Site-Data'

/** A mock or a polyfill may lack any of these. */
type Reply = Partial<Pick<Response, 'headers' | 'url'>>

/** @param url the attempt's. */
export function clearSiteData({ env, options: { storageKey } }: Core, { target, init }: Captured, url: string, response: Reply): void {
  const types = response.headers?.get?.(CLEAR_SITE_DATA)?.split(',').map((type) => type.trim())
  const page = pageOrigin(env)
  if (!page || !types?.some((type) => type === '"storage"' || type === '"*"')) return
  const window = env.page?.window as Partial<Window>
  const { origin } = new URL(url)
  // The browser itself has handled a response of the page's origin, and one after a redirect to another host concerns that host.
  const standsForPage = !isForeign(target, [], page) && origin !== page && isUnder(response.url || url, origin)
  // Browsers ignore the header without HTTPS, and for a request without credentials.
  if (!standsForPage || window.isSecureContext === false || init.credentials === 'omit') return
  // The cookies and the cache survive, so the client keeps what it knows about them.
  const ownKeys = [WRITTEN_KEY, `${storageKey} holder`, `${storageKey} tokens`]
  for (const name of ['localStorage', 'sessionStorage'] as const) {
    try {
      const storage = window[name]
      const kept = ownKeys.map((key) => [key, storage?.getItem(key)] as const)
      storage?.clear()
      for (const [key, text] of kept) if (text) storage?.setItem(key, text)
    } catch {
      // Storage is forbidden, so it holds nothing.
    }
  }
}
