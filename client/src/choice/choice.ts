import type { Core } from '../core.js'
import { isUnloading } from '../env.js'
import type { Member } from '../gateways/member.js'
import type { Kind } from '../rules/kind.js'
import { choose, type Decision, type Facts } from './choose.js'
import { Holders } from './holders.js'
import { Outliers } from './outliers.js'
import { Ranker } from './ranker.js'
import type { Ranking } from './ranking.js'
import { Readmission } from './readmission.js'
import { Sessions } from './sessions.js'
import type { Visit } from './visit.js'

/** What the choice needs to know of a request's first attempt. */
export interface FirstAttempt {
  /** Its session, even if that has not begun. */
  session: string | undefined
  kind: Kind
  isWrite: boolean
  /** It throws for the URL of a gateway that is not known yet, so it is called only once the request has somewhere to go. */
  route: () => string
  /** The attempt's time limit. */
  limitMs: number
  /** See `Facts.named`. */
  named: Member | undefined
  /** See `Facts.origin`. */
  origin: Member | undefined
  /** See `Facts.preceding`. */
  preceding: Member | undefined
}

/** Gathers the facts for `choose`, and records what it has decided. */
export class Choice {
  readonly outliers: Outliers
  readonly ranker: Ranker
  readonly readmission: Readmission
  readonly sessions: Sessions
  readonly #core: Core
  readonly #holders: Holders

  constructor(core: Core, visit: Visit) {
    const holders = new Holders(core)
    this.#core = core
    this.#holders = holders
    this.outliers = new Outliers(core, this)
    this.ranker = new Ranker(core, holders, visit)
    this.readmission = new Readmission(core, this.ranker)
    this.sessions = new Sessions(core, this.ranker, holders, visit)
  }

  /** The ranking of this moment. Ask again after any wait. */
  get ranking(): Ranking {
    return this.ranker.ranking
  }

  /** Brings what the page remembers up to date. The client calls it whenever it acts or learns something, and no getter does. */
  update(session?: string): void {
    if (session !== undefined) this.#holders.migrate(session)
    this.ranker.update()
  }

  /** Where a request's first attempt would go now. This neither begins nor moves a session. */
  forRequest({ session, kind, isWrite, route, limitMs, named, origin, preceding }: FirstAttempt): Decision<Member> {
    this.update(session)
    const facts: Facts<Member> = session === undefined
      ? { ranked: this.ranker.pick(), readmitted: this.readmission.choiceWithin(limitMs) }
      : this.#sessionFacts(session)
    const suspects = (facts.provisional ?? facts.ranked) && this.outliers.suspectsOf(route())
    const decision = choose({ ...facts, kind, isWrite, named, origin, preceding, isUnloading: isUnloading(this.#core.env), suspects })
    this.#use(session, facts.provisional)
    if (decision.reason === 'recheck' && decision.gateway) this.outliers.noteRecheck(decision.gateway)
    return decision
  }

  /** The gateway for a retry, which avoids those in `tried` unless a session holds it. `proven` is that of `Facts`. */
  forRetry(session: string | undefined, tried: ReadonlySet<Member>, proven?: Member): Member | undefined {
    this.update(session)
    if (session !== undefined && !this.sessions.isProvisional(session)) return this.pick(session)
    // A new visitor stays only for a login that may be in flight. Otherwise, later requests follow the retry.
    const provisional = session === undefined ? undefined : this.sessions.loginGateway
    const { gateway } = choose(provisional ? { provisional } : { proven, ranked: this.ranker.pick(tried) })
    if (session !== undefined) this.sessions.setProvisional(gateway)
    return gateway
  }

  /** The gateway for the copy of a request that is stuck. There is none unless another gateway is usable. */
  forCopy(tried: ReadonlySet<Member>): Member | undefined {
    return choose({ proven: this.ranking.alternative(tried) }).gateway
  }

  /** The gateway that a retry prefers to one that is out of rotation, if any. @param tried those in rotation at which it has failed. */
  inPlaceOf(outOfRotation: Member, tried: readonly Member[]): Member | undefined {
    const { ranking } = this
    return tried.find(({ passesProbes }) => passesProbes) ?? (ranking.isHeldBack(outOfRotation) ? ranking.ranked()[0] : undefined)
  }

  /** The gateways that a request has not tried, the best first. */
  untried(tried: ReadonlySet<Member>): Member[] {
    return this.ranking.ranked().filter((member) => !tried.has(member))
  }

  /** Whether the client may use the gateway, and the pool gives it traffic. */
  isInRotation(member: Member): boolean {
    const { ranking } = this
    return ranking.hasWeight(member) && ranking.ranked().includes(member)
  }

  /** The gateway for a request that leaves now. Its session moves there, and ignores `tried`. */
  pick(session?: string, tried?: ReadonlySet<Member>): Member | undefined {
    this.update(session)
    return this.#use(session, choose(session === undefined ? { ranked: this.ranker.pick(tried) } : this.#sessionFacts(session)).gateway)
  }

  /** Like `pick`, for a link or a live connection. Those do not wait for a pool, so their gateway must not replace the stored one that the pool may list. */
  forLink(session: string | undefined, tried?: ReadonlySet<Member>): Member | undefined {
    if (session === undefined || !this.sessions.awaitsPool(session)) return this.pick(session, tried)
    this.update(session)
    const { gateway } = choose(this.#sessionFacts(session))
    this.sessions.setProvisional(gateway)
    return gateway
  }

  /** The gateway for the app's `pick()`. It ignores readmission, which lasts only for seconds, because apps open their own sockets there. */
  forApp(session: string | undefined): Member | undefined {
    return session === undefined ? choose(this.#appFacts(this.ranker.pick())).gateway : this.forLink(session)
  }

  /** The page's gateway. Unlike `forApp`, this neither advances the round-robin nor starts a session. */
  get active(): Member | undefined {
    const session = this.sessions.sessionOf()
    return choose(session === undefined ? this.#appFacts(this.ranking.favourite) : this.#sessionFacts(session)).gateway
  }

  /** The gateways whose latency and health matter most: the one that requests use, and the best alternatives. */
  shortlist(count: number): Member[] {
    const session = this.sessions.sessionOf()
    const { gateway } = choose(session === undefined ? { ranked: this.ranking.favourite } : this.#sessionFacts(session))
    return this.ranking.shortlist(count, gateway)
  }

  moveTo(member: Member): void {
    this.ranker.setHome(member)
    this.sessions.followPage(member)
  }

  /** The first served pool has arrived, so the page chooses its start again. The argument is that of `Sessions.restart`. */
  restart(foundOrigin: boolean): void {
    this.ranker.setHome(undefined)
    this.sessions.restart(foundOrigin)
  }

  /** Fixes the page's value of the label `stayOn`, or replaces it when no gateway with that value is left. */
  settleLabel(onlyIfSet = false): void {
    const { registry, options: { stayOn } } = this.#core
    const from = this.ranker.label
    if (!stayOn || (onlyIfSet && from === undefined)) return
    const ranking = this.ranker.update()
    const isServed = (value: string): boolean =>
      registry.list.some((member) => !member.hasFailed && member.entry.labels?.[stayOn] === value && ranking.hasWeight(member))
    if (from !== undefined && isServed(from)) return
    const to = this.forLink(this.sessions.sessionOf())?.entry.labels?.[stayOn]
    if (to === undefined || !isServed(to)) return
    this.ranker.setLabel(to)
    if (from !== undefined) this.#core.emit('moved', { from, to })
  }

  #sessionFacts(session: string): Facts<Member> {
    const gateway = this.sessions.peek(session)
    return this.sessions.isProvisional(session) ? { provisional: gateway } : { session: { gateway } }
  }

  #appFacts(ranked: Member | undefined): Facts<Member> {
    return { ranked, replying: ranked && this.ranking.inPlaceOfSilent(ranked) }
  }

  #use(session: string | undefined, gateway: Member | undefined): Member | undefined {
    if (session !== undefined && gateway) this.sessions.use(session, gateway)
    return gateway
  }
}
