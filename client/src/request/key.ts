// The keys that the option `idempotencyKey` adds.
import type { GlbpInit } from '../types.js'
import { isIdempotent } from './policy.js'

export const IDEMPOTENCY_KEY = 'Idempotency-Key'

/** Whether a request is safe to repeat only with a key. */
export const needsKey = (method: string, glbp: GlbpInit['glbp']): boolean => !isIdempotent(method) && !glbp?.read

/** A version 4 UUID. Pages without HTTPS have no `crypto.randomUUID`. */
export function newKey(): string {
  const random = crypto.getRandomValues(new Uint8Array(16))
  const view = new DataView(random.buffer)
  view.setUint8(6, 0x40 | (view.getUint8(6) & 0x0f)) // the version
  view.setUint8(8, 0x80 | (view.getUint8(8) & 0x3f)) // the variant
  const digits = Array.from(random, (byte) => byte.toString(16).padStart(2, '0')).join('')
  return digits.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
