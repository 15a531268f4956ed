import { computed, shallowRef, type ComputedRef, type Ref } from 'vue'
import type { Gateway, Glbp } from 'glbp-client'
import type { SignsOfLife } from './signs-of-life'

/** A gateway as the page shows it, even after it left the pool. */
export interface Card {
  url: string
  name: string
  colour: string
  /** Its number in the pool; undefined outside of it. */
  slot: number | undefined
  alive: boolean
  /** Something shows that it is alive now. */
  isConfirmed: boolean
  state: string
  /** Its state in a newer pool, which the client has not fetched yet. */
  unfetchedState: string | undefined
  weight: number
  latency: number | null
  inFlight: number
  /** Its expected share of all pages, from 0 to 1. */
  share: number
  /** The factor by which latency reduces its weight. */
  latencyFactor: number
  ejectedMs: number
}

const COLOURS = 6

/** All gateways that this page has heard of. */
export class Cards {
  readonly list: ComputedRef<Card[]>
  readonly #names = shallowRef(new Map<string, string>())
  readonly #glbp: Glbp
  readonly #signs: SignsOfLife

  /** @param pool,tick change with each event, and every half second: the page returns to its gateway by itself. */
  constructor(glbp: Glbp, signs: SignsOfLife, pool: Readonly<Ref<readonly Gateway[]>>, tick: Readonly<Ref<number>>) {
    this.#glbp = glbp
    this.#signs = signs
    for (const { url } of glbp.gateways) this.learn(url, '')
    const learn = () => {
      for (const { url, id } of glbp.pool?.gateways ?? []) this.learn(url, id)
    }
    learn()
    glbp.on('pool', learn)
    this.list = computed(() => {
      void pool.value
      void tick.value
      return [...this.#names.value]
        .sort(([a, one], [b, other]) => (one || a).localeCompare(other || b, 'en', { numeric: true }))
        .map(([url], k) => this.#card(url, `var(--gateway-${(k % COLOURS) + 1})`))
    })
  }

  /** Learns the name of the gateway at `url`; `''` if it is not known. */
  learn(url: string, name: string): void {
    const known = this.#names.value.get(url)
    if (known === name || (known !== undefined && !name)) return
    this.#names.value = new Map(this.#names.value).set(url, name)
  }

  /** @param url of a gateway, or below it. */
  readonly nameOf = (url: string): string => {
    const origin = [...this.#names.value.keys()].find((base) => url === base || url.startsWith(`${base}/`))
    return (origin && this.#names.value.get(origin)) || url.replace(/^https?:\/\//, '')
  }

  /** Replaces the gateways' urls in a text by their names. A url with a path stays, because the path matters. */
  readonly withNames = (text: string): string =>
    text.replace(/https?:\/\/[^\s,"()]*[^\s,"():.]/g, (url) => (this.#names.value.has(url) ? this.nameOf(url) : url))

  #card(url: string, colour: string): Card {
    const gateway = this.#glbp.explain().find((other) => other.url === url)
    return {
      url, colour,
      name: this.nameOf(url),
      slot: gateway?.slot,
      alive: gateway?.alive ?? false,
      isConfirmed: this.#signs.isConfirmed(url),
      state: gateway?.state ?? 'out',
      unfetchedState: this.#signs.unfetchedState(url, this.#glbp.pool),
      weight: gateway?.weight ?? 0,
      latency: gateway?.latency ?? null,
      inFlight: gateway?.inFlight ?? 0,
      share: gateway?.share ?? 0,
      latencyFactor: gateway?.latencyFactor ?? 1,
      ejectedMs: gateway?.ejectedMs ?? 0,
    }
  }
}
