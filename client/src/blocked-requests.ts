// Browsers report a request that CORS blocks like a broken connection. This finds the network errors that no outage explains.
import type { Member } from './gateways/member.js'
import type { ProbeResult } from './gateways/probe.js'

/** For this long after a sign of an outage, one network error proves nothing. */
const OUTAGE_MS = 30_000

/** A request that has ended with a network error. */
export interface Failure {
  method: string
  /** The CORS headers that it needs. */
  needed: string
  sentAt: number
  failedAt: number
}

/** What has happened at one gateway since its last failed probe. */
interface Run {
  /** The failures that wait for the next probe, by the headers that they need. */
  waiting: Map<string, Failure>
  /** When a probe last passed after such a failure. */
  clearedAt: Map<string, number>
}

export class BlockedRequests {
  readonly #runs = new WeakMap<Member, Run>()
  readonly #failing = new WeakSet<Member>()
  #outageAt = -Infinity

  /** Notes a sign of an outage other than a failed probe. */
  outage(now: number): void {
    this.#outageAt = now
  }

  failed(member: Member, failure: Failure): void {
    const run = this.#runs.get(member) ?? { waiting: new Map<string, Failure>(), clearedAt: new Map<string, number>() }
    this.#runs.set(member, run)
    if (!run.waiting.has(failure.needed)) run.waiting.set(failure.needed, failure)
  }

  /**
   * The last requests of an outage also fail just before a probe passes. So around an outage, a failure counts only if it
   * repeats one after which the gateway had already passed a probe.
   * @returns the failures that this probe leaves unexplained.
   */
  probed(member: Member, { outcome, ms }: ProbeResult, now: number): Failure[] {
    const wasFailing = this.#failing.delete(member)
    if (wasFailing || outcome !== 'ok') this.outage(now)
    if (outcome !== 'ok') {
      this.#failing.add(member)
      this.#runs.delete(member)
    }
    const run = this.#runs.get(member)
    if (!run) return []

    // A probe that was already in flight may have been answered before the gateway failed.
    const checked = [...run.waiting.values()].filter(({ failedAt }) => failedAt <= now - ms)
    const unexplained = checked.filter(({ needed, sentAt }) => {
      const sinceCleared = sentAt - (run.clearedAt.get(needed) ?? Infinity)
      return sentAt - this.#outageAt > OUTAGE_MS || (sinceCleared >= 0 && sinceCleared < OUTAGE_MS)
    })
    for (const { needed } of checked) {
      run.waiting.delete(needed)
      run.clearedAt.set(needed, now)
    }
    return unexplained
  }
}
