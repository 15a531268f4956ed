import type { Gateway, Pool } from 'glbp-client'

type Measured = Pick<Gateway, 'url' | 'successRate'>

/**
 * Decides which gateways may look healthy. The client assumes that a gateway is well until it has failed, which is right for
 * choosing one. The page shows a gateway as well only if the agents say so now, or if it has responded since they fell silent.
 */
export class SignsOfLife {
  /** The agents' latest pool. It stays during an election, but not while all agents are silent. */
  #pool: Pool | undefined
  readonly #responding = new Set<string>()
  readonly #successRates = new Map<string, number>()

  notePool(pool: Pool): void {
    this.#pool = pool
  }

  /** The agents have just fallen silent, and their hosts may be off. */
  noteSilence(): void {
    this.#pool = undefined
    this.#responding.clear()
  }

  noteServed({ url, successRate }: Measured): void {
    this.#successRates.set(url, successRate)
    this.#responding.add(url)
  }

  /** The client reports the end of a probe without its result, but each failure lowers the success rate. */
  noteProbe({ url, successRate }: Measured): void {
    if (successRate >= (this.#successRates.get(url) ?? 1)) this.#responding.add(url)
    else this.#responding.delete(url)
    this.#successRates.set(url, successRate)
  }

  isConfirmed(url: string): boolean {
    return this.#pool?.gateways.find((gateway) => gateway.url === url)?.alive ?? this.#responding.has(url)
  }

  /** The gateway's state in the agents' pool, if the client still has an older pool with another state. */
  unfetchedState(url: string, fetched: Pool | undefined): string | undefined {
    const latest = this.#pool
    if (!latest || !fetched || (latest.term - fetched.term || latest.version - fetched.version) <= 0) return undefined
    const [now, before] = [latest, fetched].map(({ gateways }) => gateways.find((gateway) => gateway.url === url)?.state)
    return now === before ? undefined : now
  }
}
