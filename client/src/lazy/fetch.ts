import { toNative } from '../error.js'
import type { AdapterOptions } from '../request/capture.js'
import { isWrittenElsewhere } from '../rules/address.js'
import { failureOf, keyedInit, optionOf, revalidating } from '../rules/alone.js'
import { copyBody } from '../rules/body.js'
import { credentialsFor } from '../rules/credentials.js'
import { copyHeaders, copyInit, isRequest, targetOf } from '../rules/init.js'
import { isSafe } from '../rules/kind.js'
import type { Glbp, GlbpInit, GlbpOptions, Target } from '../types.js'
import type { Dispatch } from './dispatch.js'
import { pinned } from './url.js'

interface Context {
  options: GlbpOptions
  dispatch: Dispatch
  plain: Glbp['fetch']
  viaClient: Glbp['fetch']
  /** The global `fetch` may lead here, and then brings the page's requests to third parties too. */
  mayBeGlobal: boolean
}

/** A call of `glbp.fetch` before the client has arrived. It may have to wait, and later changes to the caller's objects must not affect it. */
export async function fetchEarly(given: Target, givenInit: GlbpInit | undefined, { options, dispatch, plain, viaClient, mayBeGlobal }: Context): Promise<Response> {
  const input = isRequest(given) ? given : pinned(String(given))
  const init = copyInit(givenInit)
  if (init.headers) init.headers = copyHeaders(init.headers)
  if (init.body) init.body = copyBody(init.body)
  const option = <Name extends keyof RequestInit>(name: Name): RequestInit[Name] => optionOf(name, input, init)
  const [method, signal] = [option('method'), option('signal')]
  const glbp: (GlbpInit['glbp'] & AdapterOptions) | undefined = init.glbp
  const url = glbp?.withQuery?.(targetOf(input)) ?? targetOf(input)
  // The body of a Request has an unknown size until it has been read.
  const source = !isSafe(method) && !init.body && isRequest(input) && input
  // A Request can stand in the place of the options. Only the Request itself has its body in Firefox.
  const initRequest = isRequest(givenInit as Target) && givenInit
  /** The attempt that has left without the client, until it has ended or the client adopts it. */
  let alone: { error?: string } | undefined
  let timer: ReturnType<typeof setTimeout> | undefined
  const calledAt = performance.now()

  try {
    return await dispatch({
      url, method, glbp, signal,
      keepalive: option('keepalive'),
      body: source || init.body,
      isOwnCall: !mayBeGlobal,
      sendPlain: () => plain(input, init),
      sendAlone({ attempt, limitMs, isOwn }) {
        const record: typeof alone = (alone = {})
        const expire = (): void => {
          record.error = 'timeout'
          attempt.abort()
        }
        const setLimit = (body: unknown): void => {
          const ms = alone && limitMs(body)
          if (ms) timer = setTimeout(expire, ms)
        }
        if (source && limitMs('') && !limitMs(source)) source.clone().blob().then(setLimit, () => undefined)
        else setLimit(init.body)
        // The origin's cache has also missed the writes that the record of written URLs has lost.
        const revalidates = (isOwn && isSafe(method) && !glbp?.revalidatesByHeader) || isWrittenElsewhere(url, method, options)
        return plain(input, {
          ...keyedInit(options, input, init),
          ...(!isOwn && credentialsFor(options, option('credentials'))),
          ...(revalidates && revalidating(input, init)),
          signal: attempt.signal,
        })
      },
      sendWithClient(handover) {
        clearTimeout(timer)
        alone = undefined
        if (handover.adopt || !initRequest) return viaClient(input, { ...init, glbp: { ...glbp, handover } as NonNullable<GlbpInit['glbp']> })
        // A Request has no room for the handover, so it takes a new place among the writes.
        handover.turn?.leave(false)
        return viaClient(input, initRequest)
      },
    })
  } catch (cause) {
    if (!alone || signal?.aborted) throw cause
    const error = failureOf(input, init, cause, { ...alone, ms: performance.now() - calledAt })
    throw options.nativeErrors ? toNative(error, cause) : error
  } finally {
    clearTimeout(timer)
    alone = undefined
  }
}
