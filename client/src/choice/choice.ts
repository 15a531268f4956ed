import type { Core } from '../core.js'
import type { Member } from '../gateways/member.js'
import { Holders } from './holders.js'
import { Ranking } from './ranking.js'
import { Readmission } from './readmission.js'
import { Sessions } from './sessions.js'
import type { Visit } from './visit.js'

/** Chooses the gateway for each request: `sessions` for one that belongs to a session, and `ranking` and `readmission` for any other. */
export class Choice {
  readonly ranking: Ranking
  readonly readmission: Readmission
  readonly sessions: Sessions
  readonly #core: Core

  constructor(core: Core, visit: Visit) {
    const holders = new Holders(core)
    this.#core = core
    this.ranking = new Ranking(core, holders, visit)
    this.readmission = new Readmission(core, this.ranking)
    this.sessions = new Sessions(core, this.ranking, holders, visit)
  }

  /** `tried` and `proven` are those of `Ranking.pick`. A session ignores them. @returns undefined only if no gateway is known. */
  pick(session?: string, tried?: ReadonlySet<Member>, proven?: Member): Member | undefined {
    return session === undefined ? this.ranking.pick(tried, proven) : this.sessions.pick(session)
  }

  /** Like `pick`, for the first attempt of a request. Only that may go to a readmitted gateway, and only if its time limit allows. */
  pickFirst(session: string | undefined, limitMs: number): Member | undefined {
    const member = this.pick(session)
    return session === undefined ? (this.readmission.choiceWithin(limitMs) ?? member) : member
  }

  /**
   * The page's gateway. Unlike `pick`, this neither advances the round-robin nor starts a session.
   * Both ignore readmission, which lasts only for seconds, because apps open their own sockets at these gateways.
   */
  get active(): Member | undefined {
    return this.forApp(this.sessions.sessionOf(), this.#activeByRanking)
  }

  /** What the app gets in place of the gateway that was chosen for this session, or outside any. */
  forApp(session: string | undefined, member: Member | undefined): Member | undefined {
    return session === undefined ? this.ranking.unlessSilent(member) : member
  }

  get #activeByRanking(): Member | undefined {
    const session = this.sessions.sessionOf()
    return session === undefined ? this.ranking.favourite : this.sessions.peek(session)
  }

  /** The gateways whose latency and health matter most: the one in use, and the best alternatives. */
  shortlist(count: number): Member[] {
    return this.ranking.shortlist(count, this.#activeByRanking)
  }

  moveTo(member: Member): void {
    this.ranking.setHome(member)
    this.sessions.followPage(member)
  }

  /** The first served pool has arrived, so the page chooses its start again. The argument is that of `Sessions.restart`. */
  restart(foundOrigin: boolean): void {
    this.ranking.setHome(undefined)
    this.sessions.restart(foundOrigin)
  }

  /** Fixes the page's value of the label `stayOn`, or replaces it when no gateway with that value is left. */
  settleLabel(onlyIfSet = false): void {
    const { registry, options: { stayOn } } = this.#core
    const from = this.ranking.label
    if (!stayOn || (onlyIfSet && from === undefined)) return
    const isServed = (value: string): boolean =>
      registry.list.some((member) => !member.hasFailed && member.entry.labels?.[stayOn] === value && this.ranking.hasWeight(member))
    if (from !== undefined && isServed(from)) return
    const to = this.pick(this.sessions.sessionOf())?.entry.labels?.[stayOn]
    if (to === undefined || !isServed(to)) return
    this.ranking.label = to
    if (from !== undefined) this.#core.emit('moved', { from, to })
  }
}
