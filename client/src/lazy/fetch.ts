import { GlbpError, toNative } from '../error.js'
import { copyBody } from '../rules/body.js'
import type { AdapterOptions } from '../request/capture.js'
import { copyHeaders, copyInit, isRequest, targetOf } from '../rules/init.js'
import { isSafe, isWrite } from '../rules/kind.js'
import { isOutcomeUnknown } from '../rules/outcome.js'
import type { Attempt, Glbp, GlbpInit, GlbpOptions, Target } from '../types.js'
import { bareUrl } from '../url.js'
import type { Dispatch } from './dispatch.js'
import { pinned } from './url.js'

interface Context {
  options: GlbpOptions
  dispatch: Dispatch
  plain: Glbp['fetch']
  viaClient: Glbp['fetch']
}

/** A call of `glbp.fetch` before the client has arrived. It may have to wait, and later changes to the caller's objects must not affect it. */
export async function fetchEarly(given: Target, givenInit: GlbpInit | undefined, { options, dispatch, plain, viaClient }: Context): Promise<Response> {
  const input = isRequest(given) ? given : pinned(String(given))
  const url = targetOf(input)
  const init = copyInit(givenInit)
  if (init.headers) init.headers = copyHeaders(init.headers)
  if (init.body) init.body = copyBody(init.body)
  const request = Object(input) as RequestInit
  const { glbp, method = request.method ?? 'GET', signal = request.signal, keepalive = request.keepalive, cache = request.cache ?? 'default' } = init
  const isSafeMethod = isSafe(method.toUpperCase())
  // A Request can stand in the place of the options. Only the Request itself has its body in Firefox.
  const initRequest = isRequest(givenInit as Target) && givenInit
  /** The attempt that has left without the client, until the client adopts it. */
  let alone: Attempt | undefined
  let timer: ReturnType<typeof setTimeout> | undefined
  const calledAt = performance.now()

  try {
    return await dispatch({
      url, method, glbp, signal, keepalive,
      // The body of a Request has an unknown size, and cannot be sent twice.
      body: !isSafeMethod && isRequest(input) ? input : init.body,
      sendPlain: () => plain(input, init),
      sendAlone(attempt, limitMs, revalidates) {
        const record: Attempt = (alone = { url: bareUrl(url), ms: 0 })
        const expire = (): void => {
          record.error = 'timeout'
          attempt.abort()
        }
        if (limitMs) timer = setTimeout(expire, limitMs)
        return plain(input, { ...init, signal: attempt.signal, ...(revalidates && cache === 'default' && { cache: 'no-cache' }) })
      },
      sendWithClient(handover) {
        clearTimeout(timer)
        alone = undefined
        return viaClient(input, (!handover.adopt && initRequest) || { ...init, glbp: { ...glbp, handover } as AdapterOptions as NonNullable<GlbpInit['glbp']> })
      },
    })
  } catch (cause) {
    if (!alone || signal?.aborted) throw cause
    // Without `outcomeUnknown`, an app would take a failed write for one that it may send again.
    const attempt = { error: 'network error', ...alone, ms: performance.now() - calledAt }
    const error = new GlbpError('no gateway answered', [attempt], { cause, outcomeUnknown: isOutcomeUnknown(isWrite(method, glbp), [{}]) })
    throw options.nativeErrors ? toNative(error, cause) : error
  } finally {
    clearTimeout(timer)
  }
}
