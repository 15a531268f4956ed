// Where a request goes before the client has arrived. Nothing is retried here: the client adopts a read as its first attempt,
// and every other request is sent exactly once, either through the client or without it.
import { abortReason } from '../env.js'
import { UPLOAD_BYTES } from '../rules/body.js'
import type { Handover } from '../rules/handover.js'
import { isFreeRead } from '../start/conditions.js'
import { TIMEOUT_MIN_MS } from '../start/timeout.js'
import { TIMER_MAX_MS } from '../time.js'
import type { GlbpInit, GlbpOptions } from '../types.js'
import { isApiPath } from '../url.js'
import type { Download } from './download.js'
import type { Loader } from './loader.js'
import { resolved } from './url.js'

/** A request of `fetch` or of axios. */
export interface EarlyRequest<T> {
  url: string
  method: string | undefined
  glbp: GlbpInit['glbp']
  body: unknown
  signal: AbortSignal | null | undefined
  keepalive: boolean | undefined
  /** Its own time limit in ms. */
  timeout?: number | undefined
  /** What it needs besides the client. */
  file?: Download
  /** Sends it as a disabled client would. */
  sendPlain(): Promise<T>
  /**
   * Sends a request for the API without the client.
   * @param limitMs its time limit, or 0.
   * @param revalidates it must not come from the cache of the origin, which a write at a gateway does not clear.
   */
  sendAlone(attempt: AbortController, limitMs: number, revalidates: boolean): Promise<T>
  sendWithClient(handover: Handover<T>): Promise<T>
}

export type Dispatch = <T extends { status: number }>(request: EarlyRequest<T>) => Promise<T>

/** Whether the options name this URL as one of the API. */
function isApi({ origin, pathname }: URL, { apiPaths, gateways }: GlbpOptions): boolean {
  if (origin === location.origin) return isApiPath(pathname, apiPaths)
  return !!gateways?.some((given) => resolved(typeof given === 'string' ? given : given.url)?.origin === origin)
}

/** Resolves when the page may be closing, after which it would never see the client. A worker cannot tell. */
const closing = (): Promise<unknown> =>
  new Promise((resolve) => (globalThis.document?.hidden === false ? document.addEventListener('visibilitychange', resolve, { once: true }) : resolve(true)))

/**
 * @param isOriginAllowed the page's origin serves the API, and knows every session.
 * @param readsAtOrigin the conditions hold under which reads start there.
 */
export function createDispatch(options: GlbpOptions, loader: Loader, isOriginAllowed: boolean, readsAtOrigin: boolean): Dispatch {
  return async <T extends { status: number }>(request: EarlyRequest<T>) => {
    const { method, glbp, signal, body, keepalive, file } = request
    const calledAt = performance.now()
    const url = resolved(request.url)
    if (url && !isApi(url, options)) return request.sendPlain()

    const controller = new AbortController()
    const abort = (): void => controller.abort(signal?.reason)
    const aborted = new Promise((resolve) => (signal?.aborted ? resolve(abort()) : signal?.addEventListener('abort', () => resolve(abort()))))
    const ownTimeoutMs = [glbp?.timeout, request.timeout].find((ms) => ms! > 0)
    const timeoutMs = ownTimeoutMs ?? options.timeout ?? Infinity
    const ageMs = (): number => performance.now() - calledAt
    // Leave half of a time limit for the request itself.
    const waitForClient = (...others: Promise<unknown>[]): Promise<unknown> =>
      Promise.race([loader.wait(timeoutMs / 2 - ageMs()), loader.arrival(file), aborted, ...others])
    const handOver = (adopt?: Handover<T>['adopt']): Promise<T> => request.sendWithClient({ ageMs: ageMs(), adopt })

    const isOwn = !!url && url.origin === location.origin
    // Any other body may be an upload, or a stream that could not be sent again.
    const isSmall = !body || (typeof body === 'string' && body.length <= UPLOAD_BYTES)
    // A `fetch` of the app's own may not lead to the origin.
    const isFirstAttempt = readsAtOrigin && isOwn && isSmall && !(glbp?.fetch ?? options.env?.fetch) && timeoutMs >= TIMEOUT_MIN_MS && isFreeRead(method, glbp)
    if (keepalive ? !isOriginAllowed : !isFirstAttempt) {
      await (keepalive ? waitForClient(closing()) : waitForClient())
      if (signal?.aborted) throw abortReason(signal)
      if (loader.hasArrived(file)) return handOver()
    }

    // The option `timeout` does not apply to an upload.
    const hasLimit = (ownTimeoutMs ?? isSmall) && timeoutMs <= TIMER_MAX_MS
    const result = request.sendAlone(controller, hasLimit ? Math.ceil(Math.max(timeoutMs - ageMs(), timeoutMs / 2)) : 0, isOwn && isFreeRead(method))
    // axios also rejects for a status such as 404. After a network error, version 0.27 has a response with status 0.
    const hasFailed = result.then(({ status }) => status >= 500, (error?: { response?: T }) => !error?.response?.status || error.response.status >= 500)
    const needsClient = hasFailed.then((yes) => {
      if (!yes || signal?.aborted) return false
      loader.retry()
      return waitForClient().then(() => loader.hasArrived(file))
    })
    if (!isFirstAttempt) return result

    loader.deferFor(hasFailed)
    // A read that is still in flight when the client arrives is handed over too, since its BFF may hang.
    if (!(await Promise.race([needsClient, loader.arrival(file)]))) return result
    return handOver((attempt) => {
      attempt.addEventListener('abort', abort)
      return result
    })
  }
}
