import type { Attempt } from './types.js'

/**
 * A request got no response. `cause` is the error of `fetch`. This is no `TypeError` itself, because retry libraries take a
 * `TypeError` with another name for a bug, and give up.
 */
export class GlbpError extends Error {
  override readonly name = 'GlbpError'
  /** `ETIMEDOUT` if the last attempt timed out, otherwise `ERR_NETWORK`. */
  readonly code: string
  /** The attempts in order. If there was no pool: the agents, and why each one failed. */
  readonly attempts: readonly Attempt[]
  /** The request is a write that a gateway may have applied. */
  readonly outcomeUnknown: boolean

  /** Lets `instanceof` recognize the errors of another copy of this class. Each file of `glbp-client/lazy` has its own. Subclasses keep the usual test. */
  static override [Symbol.hasInstance](error: unknown): boolean {
    return super[Symbol.hasInstance](error) || (this === GlbpError && error instanceof Error && error.name === 'GlbpError')
  }

  constructor(message: string, attempts: readonly Attempt[], details: { cause?: unknown; outcomeUnknown?: boolean } = {}) {
    super(message)
    // Older browsers ignore the constructor's option.
    if ('cause' in details) Object.defineProperty(this, 'cause', { value: details.cause, writable: true, configurable: true })
    this.code = attempts[attempts.length - 1]?.error === 'timeout' ? 'ETIMEDOUT' : 'ERR_NETWORK'
    this.attempts = attempts
    this.outcomeUnknown = details.outcomeUnknown ?? false
  }
}

/** What a failed request rejects with, whether or not `nativeErrors` is set. */
type Failure = Error & Pick<GlbpError, 'code' | 'attempts' | 'outcomeUnknown'>

/**
 * Marks an error of the axios adapter, which has the fields of a `GlbpError` but is none. `isAxiosError` cannot serve as the mark,
 * because axios without the adapter may copy those fields from an error of `glbp.fetch`.
 */
export const FROM_ADAPTER: unique symbol = Symbol.for('glbp-client error of the axios adapter')

/**
 * Whether a request of a client got no response. Unlike `instanceof`, this works with `nativeErrors` too.
 * It is false for an error of the axios adapter, and true for the `cause` of that error.
 */
export function isGlbpError(error: unknown): error is Failure {
  const { attempts, outcomeUnknown } = Object(error) as Partial<Failure>
  return Array.isArray(attempts) && typeof outcomeUnknown === 'boolean' && !(FROM_ADAPTER in Object(error))
}

/**
 * The form of `error` for the option `nativeErrors`.
 * @param original the error of `fetch`. There is none if the client gave up on a lost gateway, or had no pool. Its stand-in has
 * Chromium's message, because libraries recognize a network error by that.
 */
export function toNative(error: GlbpError, original: unknown): Failure {
  if (error.code === 'ETIMEDOUT') return error
  const native = typeof original === 'object' && original && Object.isExtensible(original)
    ? original
    : Object.assign(new TypeError('Failed to fetch'), { cause: error })
  // An assignment would fail on a DOMException, whose `code` is read-only.
  for (const name of ['code', 'attempts', 'outcomeUnknown'] as const)
    Object.defineProperty(native, name, { value: error[name], enumerable: true, writable: true, configurable: true })
  return native as Failure
}
