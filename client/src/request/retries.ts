import { Budget } from '../budget.js'
import type { Member } from '../gateways/member.js'
import type { Env } from '../types.js'
import type { Ending } from './policy.js'

/** Retries at gateways that have not failed are limited to a fifth of the requests, plus a reserve that refills slowly. */
const RETRIES_PER_REQUEST = 0.2
const RESERVE = 100
const REFILL_MS = 5000
/** It is an outage when this many requests fail alike, one after the other, without a success or a long gap between them. */
const OUTAGE_FAILURES = 3
const OUTAGE_GAP_MS = 10_000
/** In an outage, one request is retried this often, to find a gateway that has recovered. That can take this long for each other gateway. */
const OUTAGE_RETRY_MS = 10_000

/** How requests fail in an outage. Undefined for a failure that is no part of one. */
type Symptom = 'error page' | Exclude<Ending, number | 'network'> | undefined

/** @param member the gateway of the failed attempt. */
export function symptomOf(ending: Ending, member: Member | undefined): Symptom {
  if (typeof ending === 'number') return 'error page'
  if (ending !== 'network') return ending
  // A network error counts as an error page if the probe got one, since browsers hide an error page without CORS headers. Other
  // network errors never count as an outage: a refused connection loads no gateway, so fewer retries would only delay the
  // recovery.
  return member?.outcome === 'error' ? 'error page' : undefined
}

/** Keeps the client from multiplying the load on gateways that are failing already. */
export class Retries {
  readonly #env: Env
  readonly #budget: Budget
  readonly #outageBudget: Budget
  /** The current run of failed requests, and how many of them were retried in vain. */
  #run: { symptom: Symptom; failed: number; retried: number; countedAt: number } | undefined
  #failedAt = -Infinity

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
  requestFailed(symptom: Symptom, startedAt: number, wasRetried: boolean): void {
    const { failed = 0, retried = 0, countedAt = -Infinity } = (this.#continuesRun(symptom) && this.#run) || {}
    this.#failedAt = this.#env.now()
    if (startedAt >= countedAt) this.#run = { symptom, failed: failed + 1, retried: retried + Number(wasRetried), countedAt: this.#failedAt }
  }

  /** Whether this failure is one more of an outage, and so tells nothing new. */
  isOutage(symptom: Symptom): boolean {
    return this.#continuesRun(symptom) && (this.#run?.failed ?? 0) >= OUTAGE_FAILURES
  }

  /** Whether retries after this failure have been in vain lately. */
  isFutile(symptom: Symptom): boolean {
    return this.#continuesRun(symptom) && (this.#run?.retried ?? 0) >= OUTAGE_FAILURES
  }

  /** Takes the permission for a retry, if there is one. */
  take(symptom: Symptom): boolean {
    return (this.isFutile(symptom) ? this.#outageBudget : this.#budget).take()
  }

  #continuesRun(symptom: Symptom): boolean {
    return !!symptom && this.#run?.symptom === symptom && this.#env.now() - this.#failedAt < OUTAGE_GAP_MS
  }
}
