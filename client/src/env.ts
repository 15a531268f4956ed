import type { Env, Page, Socket } from './types.js'

/** The environment of a page, worker or server. Globals are read on use, not on import. */
export function defaultEnv(send: typeof fetch): Env {
  return {
    now: () => performance.now(),
    wall: () => Date.now(),
    after(ms, run) {
      const timer = setTimeout(run, ms)
      return () => clearTimeout(timer)
    },
    random: () => Math.random(),
    fetch: send,
    // Reading the property throws where storage is forbidden.
    storage: () => localStorage,
    page: currentPage(),
    warn: (text) => console.warn(`glbp: ${text}`),
  }
}

/** A worker counts as a page that is always visible: it has an origin, cookies and CORS. */
function currentPage(): Page | undefined {
  if (typeof document !== 'undefined') return { document, window: globalThis.window }
  return 'importScripts' in globalThis ? { window: self } : undefined
}

/** The origin of the page or worker; undefined on a server. */
export const pageOrigin = (env: Env): string | undefined => env.page?.window?.location?.origin

export const isHidden = (env: Env): boolean => env.page?.document?.visibilityState === 'hidden'

/** Whether this runs in a listener of an event with which the page ends. It may still count as visible then. */
export const isUnloading = (env: Env): boolean => ['pagehide', 'unload'].includes((env.page?.window as Window | undefined)?.event?.type ?? '')

/** Sends one of the client's own requests. It rejects when the signal aborts, even under a `fetch` that ignores signals. */
export function fetchOrAbort(env: Env, url: string, init: RequestInit & { signal: AbortSignal }): Promise<Response> {
  return new Promise((resolve, reject) => {
    init.signal.addEventListener('abort', () => reject(abortReason(init.signal)), { once: true })
    Promise.resolve(env.fetch(url, init)).then(resolve, reject)
  })
}

/** React Native has no `DOMException`. */
export const domError = (message: string, name: string): Error =>
  typeof DOMException === 'function' ? new DOMException(message, name) : Object.assign(new Error(message), { name })

/** Older browsers have no `reason`. */
export const abortReason = (signal?: AbortSignal | null): unknown => signal?.reason ?? domError('The operation was aborted.', 'AbortError')

/** A mock's response may have no status. */
export const statusOf = ({ status, ok }: Partial<Response>): number => status ?? (ok === false ? 500 : 200)

/** Opens a WebSocket at an HTTP or HTTPS URL. */
export function dial(env: Env, httpUrl: string, protocols?: string | string[]): Socket {
  const url = httpUrl.replace(/^http/, 'ws')
  return env.socket ? env.socket(url, protocols) : new WebSocket(url, protocols)
}
