// Whether a request is a write, and whether it may be sent again.
import type { GlbpInit } from '../types.js'

/**
 * - `read`: changes nothing.
 * - `keyed`: a write that the gateways apply once per `Idempotency-Key`.
 * - `repeatable`: a write with `retry: true`. It is retried after any failure, but never copied.
 * - `idempotent`: a PUT or DELETE. It is retried only once its attempt has stopped running, which could otherwise overwrite a later write.
 * - `unsafe`: sent again only if the gateway's proxy reports that it has not delivered it.
 * - `once`: never sent twice.
 */
export type Kind = 'read' | 'keyed' | 'repeatable' | 'idempotent' | 'unsafe' | 'once'

export const isSafe = (method = 'GET'): boolean => /^(GET|HEAD|OPTIONS)$/i.test(method)
export const isIdempotent = (method = 'GET'): boolean => isSafe(method) || /^(PUT|DELETE)$/i.test(method)

/** Whether a request may change something at the BFF. */
export const isWrite = (method: string | undefined, glbp: GlbpInit['glbp']): boolean => !isSafe(method) && !glbp?.read

/** Whether a request of this kind must not be sent elsewhere once a BFF may have received it. */
export const staysAtGateway = (kind: Kind): boolean => kind === 'unsafe' || kind === 'once'

export function classify(request: { method: string; streams: boolean; hasKey: boolean; retry?: boolean; read?: boolean }): Kind {
  if (request.streams || request.retry === false) return 'once'
  if (request.read ?? isSafe(request.method)) return 'read'
  if (request.hasKey) return 'keyed'
  if (request.retry) return 'repeatable'
  return isIdempotent(request.method) ? 'idempotent' : 'unsafe'
}
