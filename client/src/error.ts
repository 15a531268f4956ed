import type { Attempt } from './types.js'

/** A request got no response. It is a `TypeError`, like the network errors of `fetch`. */
export class GlbpError extends TypeError {
  override readonly name = 'GlbpError'
  /** `ETIMEDOUT` if the last attempt timed out, otherwise `ERR_NETWORK`. */
  readonly code: string
  /** The attempts in order. If there was no pool: the agents, and why each one failed. */
  readonly attempts: readonly Attempt[]
  /** The request is a write that a gateway may have applied. */
  readonly outcomeUnknown: boolean

  constructor(message: string, attempts: readonly Attempt[], details: { cause?: unknown; outcomeUnknown?: boolean } = {}) {
    super(message, details)
    this.code = attempts.at(-1)?.error === 'timeout' ? 'ETIMEDOUT' : 'ERR_NETWORK'
    this.attempts = attempts
    this.outcomeUnknown = details.outcomeUnknown ?? false
  }
}
