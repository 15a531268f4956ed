import type { Core } from '../core.js'
import { stillReplies, type RecentLoad } from '../gateways/load.js'
import type { Member } from '../gateways/member.js'
import { compareRanks, rendezvous, sortByRank, type Rank } from '../order.js'
import type { Explanation } from '../types.js'
import { effectiveWeight, methodOf, slowStart, totalWeight, type Candidate } from './methods.js'
import type { Overload } from './overload.js'
import { Queues } from './queues.js'

/** After a failover, a page returns at a random moment within this time, so that not all pages return at once. */
export const RETURN_MS = 300_000

/** What the page remembers from one ranking to the next. `Ranker` keeps it. */
export interface Memory {
  /** The page's key for rendezvous hashing. */
  readonly pageKey: string
  /** The gateway of the previous page, or else that of its session. */
  readonly previousUrl: () => string | undefined
  /** The page's value of the label `stayOn`. */
  readonly label: string | undefined
  /** The gateway that the page stays with. */
  readonly home: Member | undefined
  /** When the page leaves its home for a better gateway. Infinity if no move is planned. */
  readonly returnAt: number
  /** They have the credits of the round-robin. */
  readonly candidates: readonly Candidate[]
  readonly load: RecentLoad
  readonly overload: Overload
}

/**
 * The order of the gateways at one moment, for requests outside a session. Neither making one nor asking it changes anything.
 * A page starts at its origin, else at the stored gateway, else at the best one.
 */
export class Ranking {
  /** The moment, by `Env.now`. */
  readonly at: number
  readonly load: RecentLoad
  readonly overload: Overload
  /** The gateways of the best tier. */
  readonly candidates: readonly Candidate[]
  /** The gateway that the page stays with. Undefined if none is known. */
  readonly home: Member | undefined
  /** The page's home, or its stand-in while the home is in doubt. */
  readonly current: Member | undefined
  readonly #core: Core
  readonly #pageKey: string
  readonly #label: string | undefined
  readonly #queues: Queues
  readonly #isPoolUnreachable: boolean
  /** A gateway is drained, and another is still in service. */
  readonly #avoidsDrain: boolean
  readonly #ranked: readonly Member[]

  constructor(core: Core, memory: Memory) {
    const { env, registry, trust } = core
    const members = registry.unexpired
    this.#core = core
    this.#pageKey = memory.pageKey
    this.#label = memory.label
    this.#isPoolUnreachable = registry.isPoolUnreachable
    this.at = env.now()
    this.load = memory.load.copy(registry.known)
    this.overload = memory.overload.copy(this.load, registry.known)
    this.#queues = new Queues(this.load)
    // The latencies of an outdated pool are no evidence of a queue.
    const measured = trust.countsAsEvidence ? members : []
    this.load.observe(measured, this.at)
    this.overload.update(measured, this.at)
    this.#avoidsDrain = !this.#isPoolUnreachable && members.some(({ isDrained }) => isDrained) && members.some((member) => this.#isInService(member))
    this.#ranked = sortByRank(members, (member) => [...this.#tier(member), this.scoreOf(member)])
    const [first] = this.#ranked
    this.candidates = first ? this.#candidatesLike(first, members, memory) : []
    this.home = first && this.#nextHome(first, memory)
    this.current = first && this.home && this.isWorse(this.home, first) ? first : this.home
  }

  /** The gateway that requests go to, or the best one where they are spread. Unlike `Ranker.pick`, this does not advance the round-robin. */
  get favourite(): Member | undefined {
    if (!methodOf(this.#core)) return this.current
    return sortByRank(this.candidates, ({ member, baseWeight }) => [-effectiveWeight(member, baseWeight)])[0]?.member
  }

  /** All gateways, in the order in which this page would use them. */
  ranked(): readonly Member[] {
    return this.#ranked
  }

  /** Those that pass their probes, have weight and the page's label, and are neither paused nor ejected. */
  usable(): Member[] {
    return this.ranked().filter((member) => !this.#standing(member, !member.passesProbes).some(Boolean))
  }

  /** A request is stuck, and needs a gateway for its copy. That is a usable one where no request has just failed, preferably one that has responded since. */
  alternative(tried: ReadonlySet<Member>): Member | undefined {
    if ([...tried].some((member) => this.isOverloaded(member))) return undefined
    const fit = this.ranked().filter((member) => !tried.has(member) && !this.#standing(member).some(Boolean))
    const lastHeard = Math.max(...[...tried].map(({ heardAt }) => heardAt))
    return fit.find(({ heardAt }) => heardAt > lastHeard) ?? fit[0]
  }

  /** The usable gateway whose latest request is the oldest. */
  longestUnused(tried: ReadonlySet<Member>): Member | undefined {
    return sortByRank(this.usable().filter((member) => !tried.has(member)), ({ lastRequest }) => [lastRequest?.at ?? -Infinity])[0]
  }

  /** The gateways whose latency and health matter most: the `active` one, and the best alternatives. */
  shortlist(count: number, active: Member | undefined): Member[] {
    const ranked = this.ranked()
    if (methodOf(this.#core) && this.candidates.length > count) return this.candidates.map(({ member }) => member)
    // Include the gateway that the page would use if latency did not count, so that the page notices when it is fast again.
    const [natural] = this.orderFor(this.#pageKey)
    return [...new Set([active, this.current, natural, ...ranked])].filter((member) => !!member).slice(0, count)
  }

  /** The order that docs/internals/writing-a-client.md specifies for a key. Outside an overload, latency has no part in it, so all clients agree. */
  orderFor(key: string): Member[] {
    return sortByRank(this.#core.registry.unexpired, (member) => [...this.#fitness(member, member.grade === 0), ...this.#preference(key, member)])
  }

  /** The gateway at the page's origin, unless it is a spare or `prefer` names a usable other one. */
  origin(): Member | undefined {
    const origin = this.ranked().find(({ sameOrigin, isSpare }) => sameOrigin && !isSpare)
    const [first] = this.#ranked
    return origin && first && compareRanks(this.#labelMismatches(origin), this.#labelMismatches(first)) <= 0 ? origin : undefined
  }

  /** Whether this is the page's home. A client that spreads its requests has none. */
  staysWith(member: Member): boolean {
    return !methodOf(this.#core) && member === this.home
  }

  /** Whether `member` has graver trouble than `other`. Latency does not count. */
  isWorse(member: Member, other: Member): boolean {
    return compareRanks(this.#standing(member), this.#standing(other)) > 0
  }

  /** Whether an agent has lately confirmed that a queue makes probes time out. */
  get wasTimeoutConfirmed(): boolean {
    return this.load.wasTimeoutConfirmed
  }

  /** In an overload, this replaces a gateway whose silence no queue explains. It is for the app's own sockets, because moving the requests this early fails more of them. */
  inPlaceOfSilent(member: Member): Member | undefined {
    if (!this.isOverloaded(member)) return undefined
    const replies = (one: Member): boolean => this.overload.includes(one) && stillReplies(one, this.at, this.load.patienceMs(one, this.#ranked))
    return replies(member) ? undefined : this.#ranked.find(replies)
  }

  /** Whether the whole pool is overloaded, and a queue is this gateway's only trouble. */
  isOverloaded(member: Member): boolean {
    return this.overload.includes(member)
  }

  /** For how long a request waits at this gateway once it is silent, because that may be an ordinary queue. */
  patienceMs(member: Member): number {
    return this.#queues.patienceMs(member)
  }

  /** Whether the gateway has a weight in the pool, or keeps its usual one in an overload. */
  hasWeight(member: Member): boolean {
    return member.entry.weight > 0 || this.isOverloaded(member)
  }

  /**
   * Whether requests avoid the gateway however doubtful those in rotation are. A drained host may run a broken release, and the site's
   * own name may lead there too. It is rarely probed, so it escapes the doubt that a stall of the user's link casts on all others.
   */
  isHeldBack(member: Member): boolean {
    return this.#avoidsDrain && !this.#isInService(member)
  }

  /** The weight with which the gateway competes for this page, after its latency and queue. */
  weightOf(member: Member): number {
    return (this.overload.weightOf(member) || 1) * this.#latencyFactor(member)
  }

  /** The pool's weight from when the gateway was last alive. */
  usualWeightOf(member: Member): number {
    return this.overload.usualWeightOf(member, this.#core.registry.list)
  }

  /** Of gateways that are equally fit, this page prefers the one with the lowest score. */
  scoreOf(member: Member, weight = this.weightOf(member)): number {
    return rendezvous(this.#pageKey + member.url, weight)
  }

  /** Whether the gateway has lately failed requests, so that it may run a broken release, or crash again. */
  hasFailedRequests(member: Member): boolean {
    return member.lastRequest?.ok === false || this.#core.env.now() - member.ejectedUntil < RETURN_MS
  }

  /** The gateway that the page would use if none were slow. Those that have failed or are drained do not count. */
  usual(): Member | undefined {
    const inRotation = this.ranked().filter((member) => !member.hasFailed && this.hasWeight(member))
    return sortByRank(inRotation, (member) => this.#preference(this.#pageKey, member))[0]
  }

  explain(): Explanation[] {
    const total = totalWeight(this.candidates)
    return this.#core.registry.list.filter(({ isSpare }) => !isSpare).map((member) => {
      const candidate = this.candidates.find((one) => one.member === member)
      return {
        ...member.view,
        eligible: !!candidate,
        share: (candidate?.weight ?? 0) / total,
        effectiveWeight: effectiveWeight(member, this.overload.weightOf(member)),
        latencyFactor: this.#latencyFactor(member),
        slowStart: this.#slowStart(member),
        ejectedMs: Math.max(0, Math.ceil(member.ejectedUntil - this.at)),
        overloaded: this.overload.includes(member),
      }
    })
  }

  /** It is in rotation, and neither the agents nor a comparison of probes have found it to have failed. */
  #isInService(member: Member): boolean {
    return this.hasWeight(member) && !member.hasFailed
  }

  #latencyFactor(member: Member): number {
    return this.#queues.factorOf(member) / member.latency.slowness
  }

  #slowStart(member: Member): number {
    return methodOf(this.#core) ? slowStart(member, this.at) : 1
  }

  /**
   * The reasons to avoid a gateway, the gravest first.
   * @param inDoubt whether trouble is suspected that no probe has confirmed yet.
   */
  #fitness(member: Member, inDoubt = member.suspected || !member.passesProbes): Rank {
    const { env, options: { stayOn = '' } } = this.#core
    const { alive, labels } = member.entry
    const weight = this.overload.weightOf(member)
    const isOverloaded = this.overload.includes(member)
    return [
      this.isHeldBack(member),
      member.isDown && !isOverloaded,
      !alive && !isOverloaded,
      inDoubt || (this.#isPoolUnreachable && !member.isSpare),
      weight === 0 && !(this.#isPoolUnreachable && member.isSpare),
      member.pausedUntil > env.now(),
      this.#label !== undefined && labels?.[stayOn] !== this.#label,
    ]
  }

  /**
   * The reasons of `#fitness`, and two lesser ones. A gateway that is down has no latency if it is drained or in maintenance (rule G21),
   * so it may be restarted at any moment. One that fails only a further check looks the same, which matters only while all are down.
   * `orderFor` uses `#fitness` alone, because all clients must agree on it, and an ejection moves no session.
   */
  #standing(member: Member, inDoubt?: boolean): Rank {
    // A lost host keeps its last latency, which must not put it ahead of a gateway that may still respond.
    const comesLast = member.isTakenOut || (member.isHostLost && this.#core.registry.list.some(({ isTakenOut }) => isTakenOut))
    return [...this.#fitness(member, inDoubt), comesLast, member.ejectedUntil > this.at]
  }

  /** How a key orders gateways that are equally fit. */
  #preference(key: string, member: Member): Rank {
    return [...this.#labelMismatches(member), !member.sameOrigin, rendezvous(key + member.url, this.overload.weightOf(member))]
  }

  #labelMismatches({ entry }: Member): Rank {
    return Object.entries(this.#core.options.prefer ?? {}).map(([name, value]) => entry.labels?.[name] !== value)
  }

  /** Gateways of the best tier share the traffic. The page's own origin needs no preflight, so it comes first unless it is slow. */
  #tier(member: Member): Rank {
    return [...this.#standing(member), ...this.#labelMismatches(member), !member.sameOrigin || member.latency.slowness > 1]
  }

  /** The previous page's gateway, if it is still among the best. The best tier has only the origin, if that is usable. */
  #storedGateway(url: string | undefined): Member | undefined {
    return this.candidates.find(({ member }) => member.url === url && member.latency.slowness === 1)?.member
  }

  #candidatesLike(first: Member, members: readonly Member[], { candidates }: Memory): Candidate[] {
    const bestTier = this.#tier(first)
    const credits = new Map(candidates.map(({ member, credit }) => [member, credit]))
    // Each page starts its round-robin at its own gateway, so that short visits are spread too.
    if (this.#core.env.page && !credits.size) credits.set(first, Math.max(...members.map((member) => this.weightOf(member))))
    return members
      .filter((member) => compareRanks(this.#tier(member), bestTier) === 0)
      .map((member) => ({
        member,
        baseWeight: this.overload.weightOf(member),
        weight: this.weightOf(member) * this.#slowStart(member),
        credit: credits.get(member) ?? 0,
      }))
  }

  /**
   * The page leaves its home at once for confirmed trouble, and otherwise only after a random delay.
   * On a busy site it does not wait, because the pages would pile up at the gateway that last had room. A gateway that has failed
   * requests is still worth a delay. That does not hold in an overload, where requests fail at every gateway.
   */
  #nextHome(first: Member, memory: Memory): Member {
    const movesAtOnce = this.overload.includes(first) || (this.load.isSiteBusy && !this.hasFailedRequests(first))
    const home = movesAtOnce ? first : (memory.home ?? this.#storedGateway(memory.previousUrl()))
    const isFit = home && this.#ranked.includes(home) && compareRanks(this.#standing(home, false), this.#standing(first, false)) <= 0
    return isFit && this.at < memory.returnAt ? home : first
  }
}
