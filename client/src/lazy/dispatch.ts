// Where a request goes before the client has arrived. Nothing is retried here: the client adopts a read as its first attempt,
// and every other request is sent exactly once, either through the client or without it.
import { abortReason } from '../env.js'
import { browserOf, isForApi, resolved, resourceOf } from '../rules/address.js'
import { isUpload, sized } from '../rules/body.js'
import type { Handover } from '../rules/handover.js'
import { isWrite } from '../rules/kind.js'
import { mayBeApplied } from '../rules/outcome.js'
import { givenLimitMs, ownLimitMs } from '../rules/time-limit.js'
import type { Turn, WriteOrder } from '../rules/write-order.js'
import { noteWritten } from '../rules/written.js'
import { isFreeRead } from '../start/conditions.js'
import { TIMEOUT_MIN_MS } from '../start/timeout.js'
import { TIMER_MAX_MS } from '../time.js'
import type { GlbpInit, GlbpOptions } from '../types.js'
import { baseOf } from '../url.js'
import type { Download } from './download.js'
import { atMost, type Loader } from './loader.js'

/** No probe watches a write that has left without the client, so later ones wait for it no longer than at a hung BFF. */
const TURN_MAX_MS = 75_000

/** How a request for the API is sent without the client. */
export interface Alone {
  attempt: AbortController
  /** Its time limit if it has this body, or 0. */
  limitMs(body: unknown): number
  /** It goes to the page's origin. */
  isOwn: boolean
}

/** A request of `fetch` or of axios. */
export interface EarlyRequest<T> {
  /** With its query. */
  url: string
  method: string | undefined
  glbp: GlbpInit['glbp']
  body: unknown
  signal: AbortSignal | null | undefined
  keepalive: boolean | undefined
  /** See `isForApi`. */
  isOwnCall: boolean
  /** The setting of axios. */
  timeout?: unknown
  /** What it needs besides the client. */
  file?: Download
  /** Sends a request that is not for the API. */
  sendPlain(): Promise<T>
  sendAlone(how: Alone): Promise<T>
  sendWithClient(handover: Handover<T>): Promise<T>
}

export type Dispatch = <T extends { status: number }>(request: EarlyRequest<T>) => Promise<T>

interface Context {
  options: GlbpOptions
  loader: Loader
  writeOrder: WriteOrder
  /** The page's origin serves the API, and knows every session. */
  isOriginAllowed: boolean
  /** The conditions hold under which reads start there. */
  readsAtOrigin: boolean
  /** Resolves when the client that has arrived knows this origin, or has asked the agents for it. */
  learn(origin: string): unknown
}

/** Resolves when the page may be closing, after which it would never see the client. A worker cannot tell. */
const closing = (): Promise<unknown> =>
  new Promise((resolve) => (globalThis.document?.hidden === false ? document.addEventListener('visibilitychange', resolve, { once: true }) : resolve(true)))

/** Resolves when a write may leave for this gateway, or the client has arrived. At the end of its patience, it takes the earlier writes along. */
async function inTurn(turn: Turn, gateway: string, patienceMs: () => number, hasArrived: () => boolean, aborted: Promise<unknown>): Promise<void> {
  for (let isAborted: unknown; !isAborted && !hasArrived() && turn.waitMs(gateway) > 0;) {
    const changed = new Promise<void>((resolve) => (turn.onChange = resolve))
    if (patienceMs() <= 0) turn.hurry()
    isAborted = await atMost(Math.min(turn.waitMs(gateway), turn.isHurried ? Infinity : patienceMs(), TIMER_MAX_MS), Promise.race([changed, aborted]))
  }
}

/** @param url undefined on a server. */
async function dispatch<T extends { status: number }>(context: Context, request: EarlyRequest<T>, url: URL | undefined, turn: Turn | undefined): Promise<T> {
  const { options, loader, isOriginAllowed, readsAtOrigin } = context
  const { method, glbp, signal, body, keepalive, file } = request
  const calledAt = performance.now()
  const attempt = new AbortController()
  const abort = (): void => attempt.abort(signal?.reason)
  const aborted = new Promise((resolve) => {
    const onAbort = (): void => {
      abort()
      resolve(true)
    }
    if (signal?.aborted) onAbort()
    else signal?.addEventListener('abort', onAbort)
  })
  const ownMs = ownLimitMs(glbp, request.timeout)
  const timeoutMs = ownMs ?? options.timeout ?? Infinity
  const ageMs = (): number => performance.now() - calledAt
  // Leave half of a time limit for the request itself.
  const patienceMs = (): number => timeoutMs / 2 - ageMs()
  const waitForClient = (...ends: Promise<unknown>[]): Promise<unknown> => Promise.race([loader.wait(patienceMs()), loader.arrival(file), aborted, ...ends])
  const handOver = (adopt?: Handover<T>['adopt']): Promise<T> => request.sendWithClient({ ageMs: ageMs(), turn, adopt })

  const isOwn = !!url && url.origin === location.origin
  // A `fetch` of the app's own may not lead to the origin.
  const isFirstAttempt = readsAtOrigin && isOwn && !isUpload(sized(body)) && !(glbp?.fetch ?? options.env?.fetch) && timeoutMs >= TIMEOUT_MIN_MS && isFreeRead(method, glbp)
  const waitsForClient = keepalive ? !isOriginAllowed : !isFirstAttempt
  if (waitsForClient || (url && turn?.waitMs(url.origin))) {
    const hurried = new Promise((resolve) => {
      if (turn) turn.onChange = () => turn.isHurried && resolve(true)
      if (keepalive) void closing().then(() => resolve(turn?.hurry()))
    })
    if (waitsForClient) await waitForClient(hurried)
    if (url && turn) await inTurn(turn, url.origin, patienceMs, () => loader.hasArrived(file), aborted)
    if (url && !isOwn && loader.hasArrived(file)) await Promise.race([context.learn(url.origin), aborted, hurried])
    if (signal?.aborted) throw abortReason(signal)
    if (loader.hasArrived(file)) return handOver()
  }

  const noteWrite = (status?: number): void => url && (isWrite(method, glbp) ? noteWritten(browserOf(options), resourceOf(url.href), url.origin, status) : undefined)
  function limitMs(sent: unknown): number {
    const ms = givenLimitMs(ownMs, options.timeout, sized(sent)) ?? Infinity
    return ms <= TIMER_MAX_MS ? Math.ceil(Math.max(ms - ageMs(), ms / 2)) : 0
  }
  if (url) turn?.sent(url.origin)
  noteWrite()
  const result = request.sendAlone({ attempt, limitMs, isOwn })
  // axios also rejects for a status such as 404. After a network error, version 0.27 has a response with status 0.
  const hasFailed = result.catch((error?: { response?: T }) => error?.response).then((response) => {
    const status = response?.status || undefined
    noteWrite(status)
    turn?.leave(mayBeApplied({ status }))
    return !status || status >= 500
  })
  if (turn) void atMost(TURN_MAX_MS, hasFailed).then(() => turn.leave(true))
  const needsClient = hasFailed.then((yes) => {
    if (!yes || signal?.aborted) return false
    loader.retry()
    return waitForClient().then(() => loader.hasArrived(file))
  })
  if (!isFirstAttempt) return hasFailed.then(() => result)

  loader.deferFor(hasFailed)
  // A read that is still in flight when the client arrives is handed over too, since its BFF may hang.
  if (!(await Promise.race([needsClient, loader.arrival(file)]))) return result
  return handOver((adopted) => {
    adopted.addEventListener('abort', abort)
    return result
  })
}

export const createDispatch = (context: Context): Dispatch => async (request) => {
  const url = baseOf(globalThis) ? resolved(request.url) : undefined
  if (url && !isForApi(url.href, context.options, request.isOwnCall)) return request.sendPlain()
  const turn = url && context.writeOrder.join(resourceOf(url.href), request.method, request.glbp)
  try {
    return await dispatch(context, request, url, turn)
  } finally {
    turn?.leave(false)
  }
}
