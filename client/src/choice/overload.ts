// Decides whether all gateways are overloaded. Moving a request then only moves the queue, and copying it makes the queue longer.
import { agentConfirmsTimeout, agentMeasuresSlowChecks, entriesOf, stillReplies, type Measured, type RecentLoad } from '../gateways/load.js'

/** One gateway that times out has a fault of its own. */
const LATE_GATEWAYS_MIN = 2
/** A gateway with room ends an overload only after this time, or all pages would rush to a host that has just returned. */
const ROOM_MS = 30_000

/**
 * The rule of client/src/README.md#overload. It has no clock or timer, and changes no gateway. It has these limits:
 * - A spike that fills a queue within a check or two leaves the latency low, and looks like a hang until some slow checks have passed.
 * - If the health route always takes 200 ms or more, two slow or hung BFFs count as an overload, as does one together with
 *   a bad link. A hung one stops counting after about 15 s, but slow ones keep their sessions.
 *
 * A health route that bypasses the BFF's queue needs no rule. All gateways then stay healthy, so pages neither move nor copy.
 */
export class Overload {
  readonly #load: RecentLoad
  /** The weight of each gateway when it was last alive. The pool gives 0 to every gateway that is down. */
  #lastWeights = new Map<Measured, number>()
  /** The overloaded gateways, with their usual weights. */
  #weights: ReadonlyMap<Measured, number> = new Map()
  /** When all gateways in rotation last had a queue. */
  #fullAt = -Infinity

  constructor(load: RecentLoad) {
    this.#load = load
  }

  /** A copy that asks `load`, and can be updated without changing this one. It remembers the weights of only these gateways. */
  copy(load: RecentLoad, gateways: readonly Measured[]): Overload {
    const copy = new Overload(load)
    copy.#lastWeights = entriesOf(this.#lastWeights, gateways)
    copy.#weights = this.#weights
    copy.#fullAt = this.#fullAt
    return copy
  }

  includes(gateway: Measured): boolean {
    return this.#weights.has(gateway)
  }

  /** The pool's weight, except that an overloaded gateway keeps its usual one while it is down. */
  weightOf(gateway: Measured): number {
    return this.#weights.get(gateway) ?? gateway.entry.weight
  }

  /** Call it after `RecentLoad.observe`. */
  update(gateways: readonly Measured[], now: number): void {
    for (const gateway of gateways) if (gateway.entry.alive) this.#lastWeights.set(gateway, gateway.entry.weight)

    // A gateway that was drained stays out. So does one that is down although it responds in time, as in maintenance.
    const queued = gateways.filter((gateway) => agentMeasuresSlowChecks(gateway) && stillReplies(gateway, now) && this.#lastWeights.get(gateway) !== 0)
    const late = queued.filter((gateway) => this.#load.hasTimedOut(gateway))
    const busy = queued.filter((gateway) => gateway.entry.alive || late.includes(gateway))

    // Only the beginning needs a confirmation, so it does not wait for the late reply that `RecentLoad.wasTimeoutConfirmed` needs.
    const isConfirmed = late.some(agentConfirmsTimeout)
    const isFull = gateways.every((gateway) => gateway.entry.weight === 0 || busy.includes(gateway))
    if (isFull) this.#fullAt = now
    const isActive = late.length >= LATE_GATEWAYS_MIN && (this.#weights.size > 0 ? now - this.#fullAt < ROOM_MS : isFull && isConfirmed)
    this.#weights = new Map(isActive ? busy.map((gateway) => [gateway, this.usualWeightOf(gateway, gateways)]) : [])
  }

  /** Its weight when it was last alive. A page that has only seen it down assumes the greatest known weight. */
  usualWeightOf(gateway: Measured, all: readonly Measured[]): number {
    return this.#lastWeights.get(gateway) ?? Math.max(1, ...all.map((other) => this.#lastWeights.get(other) ?? 0))
  }
}
