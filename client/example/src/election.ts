import { ref, shallowRef } from 'vue'
import type { Pool } from 'glbp-client'
import type { EventLog } from './events'
import { repeat } from './repeat'
import type { SignsOfLife } from './signs-of-life'

export type Role = 'leader' | 'standby'

const POLL_MS = 1000
const RESPONSE_MS = 2000

/**
 * Follows the agents' election. It asks the agents itself, because the client needs no leader: the client fetches the pool only every few
 * seconds, and keeps the last one when all agents are gone.
 */
export class Election {
  /** Undefined while no agent has a leader. */
  readonly result = shallowRef<Record<Role, string>>()
  /** The agents have been asked, and none responds. */
  readonly isSilent = ref(false)
  readonly #events: EventLog
  readonly #signs: SignsOfLife
  /** The agent that last named a leader comes first. */
  #agents: readonly string[]
  #lastLeader: string | undefined

  /** @param agents the URLs of their pools. */
  constructor(agents: readonly string[], events: EventLog, signs: SignsOfLife) {
    this.#agents = agents
    this.#events = events
    this.#signs = signs
    if (agents.length) void repeat(POLL_MS, () => this.#update())
  }

  roleOf(name: string): Role | undefined {
    return (['leader', 'standby'] as const).find((role) => this.result.value?.[role] === name)
  }

  async #update(): Promise<void> {
    const { pool, isSilent } = await this.#fetchPool()
    if (isSilent && !this.isSilent.value) {
      this.#events.add('no agent responds, so no leader is known', 'bad')
      this.#signs.noteSilence()
    }
    if (pool) {
      this.#report(pool)
      this.#signs.notePool(pool)
    }
    this.isSilent.value = isSilent
    this.result.value = pool && { leader: pool.avg, standby: pool.standby }
  }

  #report({ avg: leader, standby }: Pool): void {
    const before = this.result.value
    if (standby && standby !== before?.standby) this.#events.add(`${standby} is the standby`)
    if (leader === before?.leader) return
    const isNew = this.#lastLeader && leader !== this.#lastLeader
    this.#events.add(isNew ? `the leader changed from ${this.#lastLeader} to ${leader}` : `${leader} is the leader`, 'election')
    this.#lastLeader = leader
  }

  async #fetchPool(): Promise<{ pool?: Pool; isSilent: boolean }> {
    let isSilent = true
    for (const agent of this.#agents) {
      const response = await fetch(agent, { cache: 'no-store', signal: AbortSignal.timeout(RESPONSE_MS) }).catch(() => undefined)
      if (response) isSilent = false
      // A stale pool names a leader that may be gone. A restarted agent first serves one from its state file.
      if (!response?.ok || response.headers.has('GLBP-Stale')) continue
      const pool = await (response.json() as Promise<Pool>).catch(() => undefined)
      if (!pool?.avg) continue
      this.#agents = [agent, ...this.#agents.filter((other) => other !== agent)]
      return { pool, isSilent }
    }
    return { isSilent }
  }
}
