// The addresses of an old pool may belong to other machines by now, and a browser cannot tell one cluster's agent from another's.
// So the client contacts none of them until an agent of the option `agents` has served a pool.

/** A gateway's address is taken to be its own for this long after a pool has listed it. */
export const OWNED_MS = 600_000
const FAILED_POLLS = 3

/** Polls that have failed in a row. */
interface Outage {
  polls: number
  /** When the latest one failed, in Unix ms. */
  at: number
  /** The agents are down, and not merely slow. */
  isCertain: boolean
  /** No gateway has responded either. */
  isCutOff?: boolean
  /** The probes in flight that are to find that out. */
  probes?: Promise<boolean> | undefined
}

/** Decides whether the pool in use is too old to be used. It reads the wall clock, because `Env.now` may stand still while a device sleeps. */
export class Quarantine {
  /** Whether agents of the options can confirm the pool. Without them, the quarantine would never end. */
  isPossible = false
  readonly #wall: () => number
  #servedAt = Infinity
  #outage: Outage | undefined

  constructor(wall: () => number) {
    this.#wall = wall
  }

  /** When an agent last served the pool, in Unix ms. */
  get servedAt(): number {
    return this.#servedAt
  }

  /** No agent has served the pool lately. It is still used while the agents are down. */
  get isPoolOld(): boolean {
    return this.#wall() - this.#servedAt > OWNED_MS
  }

  /** A returning user's request waits for the pool meanwhile, unless the options name a gateway for it. */
  get isActive(): boolean {
    return this.isPossible && this.isPoolOld && !this.#currentOutage?.isCertain
  }

  /** Neither an agent nor any gateway responds, as on a device that has no network yet. */
  get isCutOff(): boolean {
    return this.isActive && !!this.#currentOutage?.isCutOff
  }

  served(at = this.#wall()): void {
    this.#servedAt = at
    this.forgetFailures()
  }

  /** The failed polls say nothing about the agents, for example because the browser was offline. */
  forgetFailures(): void {
    this.#outage = undefined
  }

  /**
   * While the agents are down, the old pool is the best that the client has. Polls also fail on a device that has no network, so a
   * quarantine ends only if some host responds. Until one does, the old pool would be of no use either.
   * @param lateResponses resolves when all requests of the failed polls have ended.
   * @param doesAnyHostRespond after a response, it resolves only when the agents have had another poll.
   * @returns whether this failure has ended the quarantine.
   */
  async pollFailed(lateResponses: Promise<unknown>, doesAnyHostRespond: () => Promise<boolean>): Promise<boolean> {
    const outage = (this.#outage = this.#currentOutage ?? { polls: 0, at: 0, isCertain: false })
    outage.at = this.#wall()
    if (++outage.polls < FAILED_POLLS) return false
    await lateResponses
    if (this.isActive && outage === this.#outage) {
      outage.isCutOff = !(await (outage.probes ??= doesAnyHostRespond()))
      outage.probes = undefined
      if (outage.isCutOff) return false
    }
    const wasActive = this.isActive
    outage.isCertain = true
    return wasActive && !this.isActive
  }

  /** Failures from before a long sleep do not count. */
  get #currentOutage(): Outage | undefined {
    return this.#outage && this.#wall() - this.#outage.at <= OWNED_MS ? this.#outage : undefined
  }
}
