import type { Core } from '../core.js'
import { RecentLoad } from '../gateways/load.js'
import type { Member } from '../gateways/member.js'
import { BROWSER_SESSION, type Holders } from './holders.js'
import { methodOf, weighted } from './methods.js'
import { Overload } from './overload.js'
import { Ranking, RETURN_MS, type Memory } from './ranking.js'
import type { Visit } from './visit.js'

/** A ranking expires after this long even without a change, because pauses, slow start and spares end with time. */
const CACHE_MS = 100

/** Keeps what one ranking passes on to the next. Only the client's own actions and events change that, so looking at it moves no page. */
export class Ranker {
  readonly #core: Core
  readonly #visit: Visit
  #memory: Memory
  /** The result of the latest `update`, and the registry's version then. Undefined after a change of the home or the label. */
  #latest: { ranking: Ranking; version: number } | undefined

  constructor(core: Core, holders: Holders, visit: Visit) {
    const load = new RecentLoad()
    const holderUrl = (): string | undefined => (core.env.page && !core.options.sharedSessions ? holders.list(BROWSER_SESSION)[0]?.url : undefined)
    this.#core = core
    this.#visit = visit
    this.#memory = {
      pageKey: String(visit.seed),
      previousUrl: () => visit.previous ?? holderUrl(),
      label: undefined,
      home: undefined,
      returnAt: Infinity,
      candidates: [],
      load,
      overload: new Overload(load),
    }
  }

  /** The ranking of this moment. Reading it leaves no trace, so it is computed each time unless `update` has just run. */
  get ranking(): Ranking {
    return this.#cached ?? new Ranking(this.#core, this.#memory)
  }

  /** The page's value of the label `stayOn`. */
  get label(): string | undefined {
    return this.#memory.label
  }

  setLabel(label: string): void {
    this.#memory = { ...this.#memory, label }
    this.#latest = undefined
  }

  /** Makes this the gateway that the page stays with. Without one, the page chooses its start again. */
  setHome(home: Member | undefined): void {
    this.#memory = { ...this.#memory, home }
    this.#latest = undefined
  }

  /** Takes the ranking of this moment into use: the page moves to its home, and remembers the load that it shows. */
  update(): Ranking {
    const { env, registry } = this.#core
    const cached = this.#cached
    if (cached) return cached
    registry.prune()
    const ranking = new Ranking(this.#core, this.#memory)
    const { home, candidates, load, overload } = ranking
    this.#memory = { ...this.#memory, candidates, load, overload }
    if (home) {
      let { returnAt } = this.#memory
      if (home === ranking.ranked()[0]) returnAt = Infinity
      else if (returnAt === Infinity) returnAt = ranking.at + env.random() * RETURN_MS
      this.#memory = { ...this.#memory, home, returnAt }
    }
    this.#latest = { ranking, version: registry.version }
    return ranking
  }

  /**
   * The ranking's gateway for the next request. This advances the round-robin.
   * @param tried gateways to avoid, unless no other is left.
   * @returns undefined only if no gateway is known.
   */
  pick(tried?: ReadonlySet<Member>): Member | undefined {
    const { env } = this.#core
    const ranking = this.update()
    const { home } = this.#memory
    const method = methodOf(this.#core)
    if (!method && home) this.#visit.use(home.url)
    if (!tried?.size) return method ? method(ranking.candidates, env)?.member : ranking.current
    const untried = ranking.candidates.filter(({ member }) => !tried.has(member))
    const drawn = method && weighted(untried, env)?.member
    return drawn ?? ranking.ranked().find((member) => !tried.has(member)) ?? ranking.ranked()[0]
  }

  get #cached(): Ranking | undefined {
    const { env, registry } = this.#core
    const latest = this.#latest
    return latest?.version === registry.version && env.now() - latest.ranking.at < CACHE_MS ? latest.ranking : undefined
  }
}
