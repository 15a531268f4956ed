import { shallowRef } from 'vue'
import type { Glbp, Pool } from 'glbp-client'

export type Tone = 'good' | 'bad' | 'election' | 'plain'

export interface Line {
  id: number
  at: Date
  text: string
  tone: Tone
  /** How often within a few seconds. */
  times: number
}

const KEPT = 200
const TOGETHER_MS = 10_000

/** A log of events, the latest first. An event that repeats within a few seconds moves to the top, and is counted. */
export class EventLog {
  readonly lines = shallowRef<readonly Line[]>([])
  #next = 1

  /** @param at when it happened, if the page learns of it later. */
  add(text: string, tone: Tone = 'plain', at = new Date()): void {
    const lines = this.lines.value
    const same = lines.find((line) => line.text === text && at.getTime() - line.at.getTime() < TOGETHER_MS)
    const latest = { id: same?.id ?? this.#next++, at, text, tone, times: (same?.times ?? 0) + 1 }
    this.lines.value = [latest, ...lines.filter((line) => line !== same)].sort((a, b) => b.at.getTime() - a.at.getTime()).slice(0, KEPT)
  }

  /** @param nameOf the name of the gateway with that url. */
  follow(glbp: Glbp, nameOf: (url: string) => string): void {
    // The pool of an earlier visit is not news.
    let before = glbp.pool
    glbp.on('pool', (pool) => {
      for (const text of differences(before, pool)) this.add(text)
      before = pool
    })
    glbp.on('failover', ({ from, to, reason }) => {
      // During an outage, every request tries several gateways.
      if (glbp.status !== 'ok') return
      this.add(`a request was retried at ${nameOf(to)}, because ${nameOf(from)} ${describe(reason)}`)
    })
    glbp.on('degraded', () => this.add('no gateway is available', 'bad'))
    glbp.on('offline', () => this.add('the browser is offline', 'bad'))
    glbp.on('recovered', () => this.add('a gateway is available again', 'good'))
  }
}

/** @param reason of a failover: a status, `slow`, or an error. */
function describe(reason: string): string {
  if (/^\d+$/.test(reason)) return `responded with status ${reason}`
  return reason === 'slow' ? 'was slow' : 'did not respond'
}

/** The news in a pool, for people. */
export function differences(before: Pool | undefined, pool: Pool): string[] {
  const lines: string[] = []
  for (const { id, state, weight } of pool.gateways) {
    const old = before?.gateways.find((other) => other.id === id)
    if (state !== old?.state) lines.push(`the pool shows ${id} as ${state}`)
    else if (weight !== old.weight) lines.push(`${id} has weight ${weight}`)
  }
  // The static list has no names.
  for (const { id } of before?.gateways ?? [])
    if (id && !pool.gateways.some((other) => other.id === id)) lines.push(`${id} left the pool`)
  return lines
}
