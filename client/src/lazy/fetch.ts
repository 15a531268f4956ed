import { copyBody } from '../request/body.js'
import type { AdapterOptions } from '../request/capture.js'
import { copyHeaders, copyInit, isRequest, targetOf } from '../request/init.js'
import type { Glbp, GlbpInit, Target } from '../types.js'
import type { EarlyRequest } from './dispatch.js'
import { pinned } from './url.js'

/** A call of `glbp.fetch` as it is now. It may have to wait, and later changes to the caller's objects must not affect it. */
export function fetchRequest(given: Target, givenInit: GlbpInit | undefined, plain: Glbp['fetch'], viaClient: Glbp['fetch']): EarlyRequest<Response> {
  const input = isRequest(given) ? given : pinned(String(given))
  const init = copyInit(givenInit)
  if (init.headers) init.headers = copyHeaders(init.headers)
  if (init.body) init.body = copyBody(init.body)
  const request = Object(input) as RequestInit
  const { glbp, method = request.method, signal = request.signal, keepalive = request.keepalive, cache = request.cache ?? 'default' } = init
  // A Request can stand in the place of the options. Only the Request itself has its body in Firefox.
  const initRequest = isRequest(givenInit as Target) && givenInit
  return {
    url: targetOf(input), method, glbp, signal, keepalive,
    // A read with a body cannot be sent twice from one Request.
    body: glbp?.read && isRequest(input) ? input : init.body,
    sendPlain: () => plain(input, init),
    sendRead: (attempt) => plain(input, { ...init, signal: attempt, cache: cache === 'default' ? 'no-cache' : cache }),
    sendWithClient: (handover) => viaClient(input, (!handover.adopt && initRequest) || { ...init, glbp: { ...glbp, handover } as AdapterOptions as NonNullable<GlbpInit['glbp']> }),
  }
}
