import { shallowRef } from 'vue'
import type { EventLog } from './events'
import type { Served } from './traffic'

export function reasonOf({ refusal }: Served): string {
  return refusal ? `${refusal.url} responds with status ${refusal.status}` : 'the page gets no response'
}

/** Follows whether the page's requests fail, and logs when that starts and ends. */
export class Failures {
  /** While requests fail, one that shows the latest reason. */
  readonly current = shallowRef<Served>()
  readonly #events: EventLog
  #latestAt = 0

  constructor(events: EventLog) {
    this.#events = events
  }

  /** @param one a request that has ended. */
  note(one: Served): void {
    // A slow request says nothing about the time since a later one began.
    if (one.at < this.#latestAt) return
    this.#latestAt = one.at
    const before = this.current.value
    const hasFailed = one.error !== undefined
    // Each change renders the page again.
    if (!hasFailed || !before || reasonOf(one) !== reasonOf(before)) this.current.value = hasFailed ? one : undefined
    if (hasFailed && (!before || before.refusal?.status !== one.refusal?.status)) this.#events.add(`requests fail: ${reasonOf(one)}`, 'bad')
    if (!hasFailed && before) this.#events.add('requests succeed again', 'good')
  }
}
