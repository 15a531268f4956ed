// The keys that the option `idempotencyKey` adds.
import type { GlbpInit, GlbpOptions } from '../types.js'
import { isIdempotent } from './kind.js'

export const IDEMPOTENCY_KEY = 'Idempotency-Key'

/** Whether the option covers a request for the API. It covers those that are safe to repeat only with a key. */
export function takesKey({ idempotencyKey }: Pick<GlbpOptions, 'idempotencyKey'>, method: string | undefined, glbp: GlbpInit['glbp']): boolean {
  return !!idempotencyKey && !isIdempotent(method) && !glbp?.read
}

/** The headers with a new key, unless they have one. They keep their form, because wrappers of `fetch` often handle only that one. */
export function withKey(given: HeadersInit = {}): HeadersInit {
  const headers = new Headers(given)
  const kept = Array.isArray(given) || !(Symbol.iterator in given) ? given : headers
  if (headers.has(IDEMPOTENCY_KEY)) return kept
  const key = newKey()
  headers.set(IDEMPOTENCY_KEY, key)
  if (kept === headers) return headers
  return Array.isArray(given) ? [...given, [IDEMPOTENCY_KEY, key]] : { ...given, [IDEMPOTENCY_KEY]: key }
}

/** A version 4 UUID. Pages without HTTPS have no `crypto.randomUUID`. */
export function newKey(): string {
  const random = crypto.getRandomValues(new Uint8Array(16))
  const view = new DataView(random.buffer)
  view.setUint8(6, 0x40 | (view.getUint8(6) & 0x0f)) // the version
  view.setUint8(8, 0x80 | (view.getUint8(8) & 0x3f)) // the variant
  const digits = Array.from(random, (byte) => byte.toString(16).padStart(2, '0')).join('')
  return digits.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
