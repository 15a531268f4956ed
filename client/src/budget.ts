import type { Env } from './types.js'

/** A token bucket that starts full. It limits the traffic that the client adds: retries and probes. */
export class Budget {
  readonly #env: Env
  readonly #capacity: number
  readonly #msPerToken: number
  #tokens: number
  #updatedAt: number

  constructor(env: Env, capacity: number, msPerToken: number) {
    this.#env = env
    this.#tokens = this.#capacity = capacity
    this.#msPerToken = msPerToken
    this.#updatedAt = env.now()
  }

  add(tokens: number): void {
    const now = this.#env.now()
    this.#tokens = Math.min(this.#tokens + tokens + (now - this.#updatedAt) / this.#msPerToken, this.#capacity)
    this.#updatedAt = now
  }

  /** Takes a token, if there is one. */
  take(): boolean {
    if (this.msUntil(1) > 0) return false
    this.#tokens--
    return true
  }

  /** The time until the bucket holds this many tokens. */
  msUntil(tokens: number): number {
    this.add(0)
    return Math.max(0, (tokens - this.#tokens) * this.#msPerToken)
  }
}
