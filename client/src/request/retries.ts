import { Budget } from '../budget.js'
import type { Env } from '../types.js'
import type { Ending } from './policy.js'

/** Retries at gateways that have not failed are limited to a fifth of the requests, plus a reserve that refills slowly. */
const RETRIES_PER_REQUEST = 0.2
const RESERVE = 100
const REFILL_MS = 5000
/** It is an outage when this many requests fail alike, one after the other, without a success or a long gap between them. */
const OUTAGE_FAILURES = 3
const OUTAGE_GAP_MS = 10_000
/** In an outage, one request is retried this often, to find a gateway that has recovered. */
const OUTAGE_RETRY_MS = 10_000

/** Keeps the client from multiplying the load on gateways that are failing already. */
export class Retries {
  readonly #env: Env
  readonly #budget: Budget
  readonly #outageBudget: Budget
  /** The current run of failed requests, and how many of them were retried in vain. */
  #run: { ending: Ending; failed: number; retried: number; at: number } | undefined

  constructor(env: Env) {
    this.#env = env
    this.#budget = new Budget(env, RESERVE, REFILL_MS)
    this.#outageBudget = new Budget(env, 1, OUTAGE_RETRY_MS)
  }

  requestStarted(): void {
    this.#budget.add(RETRIES_PER_REQUEST)
  }

  requestSucceeded(): void {
    this.#run = undefined
  }

  /** All attempts of a request have failed. Concurrent requests count as one. */
  requestFailed(ending: Ending, startedAt: number, wasRetried: boolean): void {
    const { failed = 0, retried = 0, at = -Infinity } = (this.#continuesRun(ending) && this.#run) || {}
    if (startedAt >= at) this.#run = { ending, failed: failed + 1, retried: retried + Number(wasRetried), at: this.#env.now() }
  }

  /** Whether this failure is one more of an outage, and so tells nothing new. */
  isOutage(ending: Ending): boolean {
    return this.#continuesRun(ending) && (this.#run?.failed ?? 0) >= OUTAGE_FAILURES
  }

  /** Whether retries after this failure have been in vain lately. */
  isFutile(ending: Ending): boolean {
    return this.#continuesRun(ending) && (this.#run?.retried ?? 0) >= OUTAGE_FAILURES
  }

  /** Takes the permission for a retry, if there is one. */
  take(ending: Ending): boolean {
    return (this.isFutile(ending) ? this.#outageBudget : this.#budget).take()
  }

  /** Network errors form no run. A refused connection loads no gateway, and holding back would only delay the recovery. */
  #continuesRun(ending: Ending): boolean {
    return ending !== 'network' && this.#run?.ending === ending && this.#env.now() - this.#run.at < OUTAGE_GAP_MS
  }
}
