// Tells a queue from a hang. A busy gateway is often silent for a while, and copies of its requests would use up the capacity that is left.
import { averageQueueMs, latestQueueMs, type Measured, type RecentLoad } from '../gateways/load.js'

/**
 * A queue of this length divides the weight by e. It is about the time between probes, so the pages that leave take no more
 * work with them than was waiting. A stronger reaction to such old news would only move the queue.
 */
const QUEUE_SCALE_MS = 4000
/** Few waits exceed this many times the average one. */
const AVERAGE_QUEUES = 8
/** This much silence is unusual for any gateway, and times out its checks and probes. It is also the most that a real hang costs. */
const PATIENCE_MAX_MS = 2000

/** What a queue leaves of a weight. With rendezvous hashing, 0.5 s moves about a tenth of the gateway's pages. */
export const queueFactor = (queueMs: number): number => Math.exp(-queueMs / QUEUE_SCALE_MS)

/** The rule of client/src/README.md#queues. It has no clock or timer, and changes no gateway. */
export class Queues {
  readonly #load: RecentLoad

  constructor(load: RecentLoad) {
    this.#load = load
  }

  /** What the gateway's queue leaves of its weight. */
  factorOf(gateway: Measured): number {
    return this.#load.isSiteBusy ? queueFactor(latestQueueMs(gateway)) : 1
  }

  /** For how long a queue can explain the gateway's silence. */
  patienceMs(gateway: Measured): number {
    return this.#load.isSiteBusy ? Math.min(AVERAGE_QUEUES * averageQueueMs(gateway), PATIENCE_MAX_MS) : 0
  }
}
