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

  constructor(message: string, attempts: readonly Attempt[], details: { cause?: unknown; outcomeUnknown?: boolean } = {}) {
    super(message)
    // Older browsers ignore the constructor's option.
    if ('cause' in details) Object.defineProperty(this, 'cause', { value: details.cause, writable: true, configurable: true })
    this.code = attempts[attempts.length - 1]?.error === 'timeout' ? 'ETIMEDOUT' : 'ERR_NETWORK'
    this.attempts = attempts
    this.outcomeUnknown = details.outcomeUnknown ?? false
  }
}
