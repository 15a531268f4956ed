// Where a request goes before the client has arrived. Nothing is retried here: the client adopts a read as its first attempt,
// and every other request is sent exactly once, either through the client or without it.
import { abortReason } from '../env.js'
import type { Handover } from '../request/handover.js'
import { isFreeRead } from '../start/conditions.js'
import { TIMEOUT_MIN_MS } from '../start/timeout.js'
import type { GlbpInit, GlbpOptions } from '../types.js'
import { isApiPath } from '../url.js'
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
  /** Sends it as a disabled client would. */
  sendPlain(): Promise<T>
  /** The same for a read. It revalidates, because a write at a gateway does not clear the cache of the origin. */
  sendRead(signal: AbortSignal): Promise<T>
  sendWithClient(handover: Handover<T>): Promise<T>
}

export type Dispatch = <T extends { status: number }>(request: EarlyRequest<T>) => Promise<T>

/** @param readsAtOrigin the conditions hold under which reads start at the page's origin. */
export function createDispatch(options: GlbpOptions, loader: Loader, readsAtOrigin: boolean): Dispatch {
  return async <T extends { status: number }>(request: EarlyRequest<T>) => {
    const { glbp, signal, body } = request
    const calledAt = performance.now()
    const url = resolved(request.url)
    const isOwn = url && url.origin === location.origin
    // The page may be closing, and then would never see the client.
    if (request.keepalive || (isOwn && !isApiPath(url.pathname, options.apiPaths))) return request.sendPlain()

    const controller = new AbortController()
    const abort = (): void => controller.abort(signal?.reason)
    const aborted = new Promise((resolve) => (signal?.aborted ? resolve(abort()) : signal?.addEventListener('abort', () => resolve(abort()))))
    const timeoutMs = [glbp?.timeout, request.timeout, options.timeout].find(Boolean) ?? Infinity
    // Leave half of a time limit for the request itself.
    const giveUpAt = calledAt + timeoutMs / 2
    const waitForClient = (): Promise<unknown> => Promise.race([loader.wait(giveUpAt - performance.now()), aborted])
    const handOver = (adopt?: Handover<T>['adopt']): Promise<T> => request.sendWithClient({ ageMs: performance.now() - calledAt, adopt })

    // A stream could not be sent again, and a `fetch` of the app's own may not lead to the origin.
    const isSimple = typeof (body ?? '') === 'string' && !(glbp?.fetch ?? options.env?.fetch)
    if (!readsAtOrigin || !isOwn || !isSimple || timeoutMs < TIMEOUT_MIN_MS || !isFreeRead(request.method, glbp)) {
      await waitForClient()
      if (signal?.aborted) throw abortReason(signal)
      return loader.hasArrived() ? handOver() : request.sendPlain()
    }

    const result = request.sendRead(controller.signal)
    // axios also rejects for a status such as 404. After a network error, version 0.27 has a response with status 0.
    const hasFailed = result.then(({ status }) => status >= 500, (error?: { response?: T }) => !error?.response?.status || error.response.status >= 500)
    loader.deferFor(hasFailed)
    const needsClient = hasFailed.then((yes) => {
      if (!yes || signal?.aborted) return false
      loader.retry()
      return waitForClient().then(loader.hasArrived)
    })
    // A read that is still in flight when the client arrives is handed over too, since its BFF may hang.
    if (!(await Promise.race([needsClient, loader.arrival()]))) return result
    return handOver((attempt) => {
      attempt.addEventListener('abort', abort)
      return result
    })
  }
}
