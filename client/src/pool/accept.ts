import type { Pool } from '../types.js'

const POLLS_TO_FORGET = 3

/**
 * Keeps the pool with the greatest stamp that was seen. If no agent has served that stamp or a greater one for 3 polls,
 * and for 2 hold at least, it is forgotten: the cluster began anew.
 */
export class Acceptor {
  kept: Pool | undefined
  #without = 0
  #servedAt = 0

  /** Takes a pool as it is: the first one, from storage or a server. */
  adopt(pool: Pool, now: number): void {
    this.kept = pool
    this.#without = 0
    this.#servedAt = now
  }

  /**
   * Judges one poll.
   * @param served the pools that the agents answered with, at least one.
   * @returns the pool to use, if it is another one.
   */
  poll(served: readonly Pool[], now: number): Pool | undefined {
    const best = served.reduce((a, b) => (preferPool(b, a) > 0 ? b : a))
    const kept = this.kept
    if (kept) {
      // The stamps of lone agents are unrelated, so only its own leader can confirm or revise a lone pool.
      const successor = served.find((pool) => compareStamps(pool, kept) >= 0 && (!kept.lone || pool.avg === kept.avg))
      if (successor) {
        this.#without = 0
        this.#servedAt = now
      } else {
        this.#without++
      }
      const forgotten = this.#without >= POLLS_TO_FORGET && now - this.#servedAt >= 2 * holdMs(kept)
      const newer = compareStamps(best, kept)
      const rival = kept.lone && successor ? successor : kept
      if (kept.lone && best.lone && !forgotten && outranks(rival, best)) return undefined
      if (newer === 0 || (newer < 0 && !forgotten && !outranks(best, rival))) return undefined
    }
    this.adopt(best, now)
    return best
  }
}

/** A lone agent knows only its own gateway. Its pool is worth less still if that is out of rotation, and least if it is down. */
const worth = ({ lone, degraded, gateways }: Pool): number => (lone ? Number(!degraded) + Number(gateways.some(({ alive }) => alive)) : 3)

const compareRanks = (a: Pool, b: Pool): number => Number(a.majority) - Number(b.majority) || worth(a) - worth(b)

/** A majority's pool replaces a minority's, and one of more worth replaces a lone agent's, whatever their stamps. */
const outranks = (a: Pool, b: Pool): boolean => compareRanks(a, b) > 0

/** The stamp as agents write it, in `GLBP-Stamp` and in a long poll's `stamp=`. */
export const stampOf = ({ term, avg, version }: Pool): string => `${term}.${avg}.${version}`

/** Orders stamps: below 0 if `a` is the older one. */
export function compareStamps(a: Pool, b: Pool): number {
  const name = a.avg < b.avg ? -1 : a.avg > b.avg ? 1 : 0
  return a.term - b.term || name || a.version - b.version
}

/** Orders pools that are served at one time: by majority, then by worth, then by stamp. */
export function preferPool(a: Pool, b: Pool): number {
  return compareRanks(a, b) || compareStamps(a, b)
}

/** At least as long as the shortest hold that an agent takes. No wrong answer is believed for longer than minutes. */
export const holdMs = ({ hold_ms }: Pool): number => Math.min(Math.max(hold_ms || 1000, 150), 60_000)

/** The time between two polls. */
export const refreshMs = (pool: Pool | undefined): number => Math.min(Math.max(pool?.refresh_ms || 5000, 500), 60_000)
