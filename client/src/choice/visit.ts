import type { Core } from '../core.js'
import { EJECTION_MAX_MS } from '../gateways/registry.js'
import { HEALTH_MAX_AGE_MS, recordKey, restoreLatencies } from '../pool/storage.js'
import { readItem, writeItem } from '../storage.js'

/** Enough seeds to spread browsers by weight, and too few to identify one. */
const SEEDS = 10_000
/**
 * The previous page's gateway is reused for this long. After that it is chosen anew from the seed, so that returning users
 * follow changes of the pool.
 */
const GATEWAY_MAX_AGE_MS = 3_600_000

/** The record in localStorage. Times are in Unix ms, and maps are by URL. */
interface Stored {
  at: number
  seed: number
  gateway: string | undefined
  latency: Record<string, unknown>
  slow: string[]
  ejectedUntil: Record<string, unknown>
}

/**
 * What a page passes on to the next: its gateway, whose responses are in the HTTP cache, and what it has measured.
 */
export class Visit {
  /** The browser's key for rendezvous hashing. */
  readonly seed: number
  /** The URL of the previous page's gateway. */
  readonly previous: string | undefined
  readonly #core: Core
  readonly #key: string | false
  readonly #stored: Partial<Stored>
  #gateway: string | undefined

  constructor(core: Core) {
    const { env, options } = core
    this.#core = core
    this.#key = !!env.page && recordKey(options, 'visit')
    this.#stored = this.#load()
    const drawn = Math.floor(env.random() * SEEDS)
    this.seed = typeof this.#stored.seed === 'number' ? this.#stored.seed : drawn
    this.#gateway = this.previous = this.#isWithin(GATEWAY_MAX_AGE_MS) ? this.#stored.gateway : undefined
  }

  /** Applies the previous page's measurements, if they are recent. */
  restore(): void {
    const { env, registry } = this.#core
    const { latency, slow, ejectedUntil } = this.#stored
    if (!this.#isWithin(HEALTH_MAX_AGE_MS)) return
    restoreLatencies(this.#core, latency, Array.isArray(slow) ? slow : [])
    for (const member of registry.list) {
      const leftMs = Number(ejectedUntil?.[member.url]) - env.wall()
      if (leftMs > 0) registry.eject(member, Math.min(leftMs, EJECTION_MAX_MS))
    }
  }

  /** The page uses this gateway. */
  use(url: string): void {
    if (url === this.#gateway) return
    this.#gateway = url
    this.save()
  }

  save(): void {
    const { env, registry: { list } } = this.#core
    if (!this.#key) return
    const now = env.now()
    const measured = list.filter(({ probedAt }) => now - probedAt < HEALTH_MAX_AGE_MS)
    const ejected = list.filter(({ ejectedUntil }) => ejectedUntil > now)
    writeItem(env, this.#key, JSON.stringify({
      at: env.wall(),
      seed: this.seed,
      gateway: this.#gateway,
      latency: Object.fromEntries(measured.map(({ url, latency }) => [url, Math.round(latency.smoothed ?? 0)])),
      slow: measured.filter(({ latency }) => latency.slowness > 1).map(({ url }) => url),
      ejectedUntil: Object.fromEntries(ejected.map(({ url, ejectedUntil }) => [url, Math.round(env.wall() + ejectedUntil - now)])),
    } satisfies Stored))
  }

  #isWithin(maxAgeMs: number): boolean {
    return Math.abs(this.#core.env.wall() - Number(this.#stored.at)) <= maxAgeMs
  }

  #load(): Partial<Stored> {
    try {
      return Object(JSON.parse(readItem(this.#core.env, this.#key) ?? '{}')) as Partial<Stored>
    } catch {
      return {}
    }
  }
}
