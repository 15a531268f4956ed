import type { Core } from '../core.js'
import type { Member } from '../gateways/member.js'
import { EJECTION_MAX_MS } from '../gateways/registry.js'
import type { Suspicion } from './choose.js'
import type { Ranking } from './ranking.js'
import { ANY_ROUTE, CONTROL_SUCCESSES, MANY_ROUTES, patternsOf, ROUTES_MAX, Trial, type Result } from './trial.js'

/** A gateway is suspected after this many failures in a row, overall or of one route, or when half of `WINDOW` requests have failed. */
const CONSECUTIVE_FAILURES = 5
const WINDOW = 20
/** The first ejection. Each further one is twice as long, until the gateway has served a whole window without a failure. */
const EJECTION_MS = 30_000
/** The ejection after a single failed request that another gateway then served. It only moves the page, which later returns as after any failover. */
const BRIEF_EJECTION_MS = 100
const RESULT_TTL_MS = 3 * EJECTION_MAX_MS
/** A route fails everywhere once it has failed at all other gateways, or at this many. It is then ignored for a while. */
const CONTROLS_MAX = 4
const IGNORE_MS = 60_000
/** A request without a response counts as failed after this time, unless its route is known to take long. */
const OVERDUE_MS = 10_000

/** What outlier detection needs of the page's choice. */
interface PageChoice {
  readonly ranking: Ranking
  moveTo(member: Member): void
}

interface History {
  results: Result[]
  /**
   * The failures in a row of each route and pattern (see `patternsOf`). They are kept apart from `results`, where other
   * requests would push out those of a rare route.
   */
  runs: Map<string, Result[]>
  ejections: number
}

/**
 * Outlier detection: ejects a gateway that passes its probes while its requests fail. It sends nothing itself. The application's
 * next requests go to other gateways, and show whether those do better. It has these limits:
 * - Five long polls that start at once look like a hanging API until the first returns. If their paths differ by a name, that lasts until
 *   three have returned, and with two or more names it can recur.
 * - With only two gateways, frequent errors at the working one delay the ejection of the broken one.
 * - If one BFF stays broken after a shared outage, its pages stay there for as long as the route is ignored.
 */
export class Outliers {
  readonly #core: Core
  readonly #choice: PageChoice
  readonly #histories = new WeakMap<Member, History>()
  readonly #trials = new Map<Member, Trial>()
  /** Routes that fail everywhere, until when they are ignored, and each gateway's successes in a row since. */
  readonly #ignored = new Map<string, { until: number; streaks: Map<Member, number> }>()
  /** By route and pattern: the longest response time of requests that were overdue and then succeeded, and some of their routes. */
  readonly #slowest = new Map<string, { ms: number; routes: Set<string> }>()

  constructor(core: Core, choice: PageChoice) {
    this.#core = core
    this.#choice = choice
  }

  /** The gateways that are suspected of failing this route. */
  suspectsOf(route: string): Map<Member, Suspicion<Member>> {
    const suspects = new Map<Member, Suspicion<Member>>()
    this.#expire()
    if (this.#ignored.has(route)) return suspects
    for (const [suspect, trial] of this.#trials) {
      const failedAt = trial.failedAt(route)
      if (!failedAt) continue
      const control = this.#choice.ranking.usable().find((member) => !failedAt.has(member))
      suspects.set(suspect, { control, isRecheckDue: trial.isRecheckDue(route, this.#core.env.now()) })
    }
    return suspects
  }

  /** A request goes to this suspect, to decide its trial. */
  noteRecheck(suspect: Member): void {
    this.#trials.get(suspect)?.noteRecheck(this.#core.env.now())
  }

  overdueMs(route: string): number {
    return Math.max(OVERDUE_MS, ...this.#slowPatterns(route).map((pattern) => 2 * (this.#slowest.get(pattern)?.ms ?? 0)))
  }

  /**
   * Notes that an overdue request succeeded after `ms`. Its route is merely slow, like a long poll, so it gets more time and
   * its failures are forgotten.
   */
  tookLong(route: string, ms: number): void {
    for (const pattern of patternsOf(route)) {
      const known = this.#slowest.get(pattern) ?? { ms, routes: new Set<string>() }
      known.ms = Math.max(ms, known.ms)
      if (known.routes.size < MANY_ROUTES) known.routes.add(route)
      setRecent(this.#slowest, pattern, known)
    }
    for (const pattern of this.#slowPatterns(route)) this.#drop(pattern)
  }

  record(result: Result): void {
    const { env, registry } = this.#core
    const { member, route, ok, startedAt } = result
    this.#expire()
    this.#reviewIgnored(result)
    if (registry.isOffline || member.hasFailed || startedAt < member.ejectedUntil || (!ok && this.#ignored.has(route))) return
    const history = this.#history(member)
    addResult(history, result, env.now())
    for (const [suspect, trial] of this.#trials) if (suspect !== member) this.#compare(trial, result)
    if (!ok) return this.#onFailure(result)
    if (this.#trials.get(member)?.isRefutedBy(result)) this.#trials.delete(member)
    if (history.ejections && hasRecovered(history, env.now())) history.ejections = 0
  }

  /**
   * Another gateway has served the very request that failed at this one, so no trial is needed to compare them. A page
   * moves there at once, because its next request may be a write that cannot be retried.
   */
  servedElsewhere(member: Member, servedBy: Member): void {
    const { env, registry } = this.#core
    if (!this.#choice.ranking.staysWith(member) || member.ejectedUntil > env.now()) return
    registry.eject(member, BRIEF_EJECTION_MS)
    this.#choice.moveTo(servedBy)
  }

  /**
   * Clears a gateway's history and ejection once probes have found it down. That explains its failures, and it may come back
   * with another release.
   */
  forget(member: Member): void {
    this.#histories.delete(member)
    this.#trials.delete(member)
    if (member.ejectedUntil > this.#core.env.now()) this.#core.registry.eject(member, 0)
  }

  /** Those of `patternsOf(route)` that are known to be slow. A wildcard pattern counts only once `MANY_ROUTES` of its routes were slow. */
  #slowPatterns(route: string): string[] {
    if (!this.#slowest.size) return []
    return patternsOf(route).filter((pattern) => (this.#slowest.get(pattern)?.routes.size ?? 0) >= (pattern === route ? 1 : MANY_ROUTES))
  }

  #onFailure({ member, route, startedAt }: Result): void {
    const { env, registry } = this.#core
    const trial = this.#trials.get(member) ?? this.#openTrial(member, route)
    if (!trial || this.#ignored.has(route)) return
    if (!trial.isProvenFor(route, startedAt)) return trial.add(route, !this.#ignored.has(ANY_ROUTE))
    const ms = Math.min(EJECTION_MS * 2 ** this.#history(member).ejections++, EJECTION_MAX_MS)
    // Its history stays, so one more failure after the ejection can eject it again.
    this.#trials.delete(member)
    registry.eject(member, ms)
    env.warn(`${member.url} fails requests that other gateways serve: it is avoided for ${ms / 1000} s`)
  }

  #openTrial(member: Member, failedRoute: string): Trial | undefined {
    const { failures = [], pattern } = findSuspicion(this.#history(member), failedRoute) ?? {}
    const [first] = failures
    if (!first) return undefined
    const trial = new Trial(member, this.#core.env.now())
    this.#trials.set(member, trial)
    for (const { route } of failures) trial.add(pattern ?? route, !this.#ignored.has(ANY_ROUTE))
    for (const { route, ok } of [...failures, ...this.#history(member).results]) if (!ok && trial.has(route)) trial.add(route, false)
    // Give the trial the results that other gateways already have for these routes, from retries or from a client that spreads its requests.
    const controls = this.#choice.ranking.usable().filter((other) => other !== member).flatMap((other) =>
      this.#history(other).results.filter(({ route, startedAt }) => trial.has(route) && startedAt >= first.startedAt).slice(-CONTROL_SUCCESSES))
    for (const result of controls.sort((a, b) => a.startedAt - b.startedAt)) this.#compare(trial, result)
    return this.#trials.get(member)
  }

  #compare(trial: Trial, result: Result): void {
    trial.addControl(result)
    const failedAt = trial.failedAt(result.route)
    if (result.ok || !failedAt) return
    if (failedAt.size > CONTROLS_MAX || this.#choice.ranking.usable().every((member) => failedAt.has(member)))
      this.#ignore(trial.has(result.route) ? result.route : ANY_ROUTE)
  }

  /**
   * Ignores a route that fails everywhere, for `IGNORE_MS`. Its wildcard patterns only restart their counts, because they may
   * cover routes that work.
   */
  #ignore(route: string): void {
    this.#ignored.set(route, { until: this.#core.env.now() + IGNORE_MS, streaks: new Map() })
    this.#drop(route)
    for (const member of this.#core.registry.list) for (const pattern of patternsOf(route)) this.#history(member).runs.delete(pattern)
  }

  /** Forgets the results of a route or pattern. */
  #drop(route: string): void {
    const isOther = (result: Result): boolean => !patternsOf(result.route).includes(route)
    for (const trial of this.#trials.values()) trial.drop(trial.keyOf(route) ?? route)
    for (const history of this.#core.registry.list.map((member) => this.#history(member))) {
      history.results = history.results.filter(isOther)
      for (const [pattern, run] of history.runs) history.runs.set(pattern, run.filter(isOther))
    }
    this.#expire()
  }

  /** A route that one gateway serves reliably no longer fails everywhere, so it counts again. */
  #reviewIgnored({ member, route, ok }: Result): void {
    const streaks = this.#ignored.get(route)?.streaks
    if (!streaks) return
    const streak = ok ? (streaks.get(member) ?? 0) + 1 : 0
    streaks.set(member, streak)
    if (streak === WINDOW) this.#ignored.delete(route)
  }

  #expire(): void {
    const now = this.#core.env.now()
    for (const [member, trial] of this.#trials) if (trial.isOver(now)) this.#trials.delete(member)
    for (const [route, { until }] of this.#ignored) if (until <= now) this.#ignored.delete(route)
  }

  #history(member: Member): History {
    const history = this.#histories.get(member) ?? { results: [], runs: new Map<string, Result[]>(), ejections: 0 }
    this.#histories.set(member, history)
    return history
  }
}

const unexpired = (results: readonly Result[], now: number): Result[] => results.filter(({ startedAt }) => now - startedAt < RESULT_TTL_MS)

/** Sets an entry, and removes the one that was set longest ago if the map is full. */
function setRecent<T>(map: Map<string, T>, route: string, value: T): void {
  map.delete(route)
  map.set(route, value)
  const [oldest = route] = map.keys()
  if (map.size > ROUTES_MAX) map.delete(oldest)
}

function addResult(history: History, result: Result, now: number): void {
  const { runs } = history
  history.results = [...unexpired(history.results, now), result].slice(-WINDOW)
  if (result.ok && !runs.size) return
  for (const pattern of patternsOf(result.route)) {
    if (result.ok) runs.delete(pattern)
    else setRecent(runs, pattern, [...unexpired(runs.get(pattern) ?? [], now), result].slice(-CONSECUTIVE_FAILURES))
  }
}

function hasRecovered({ results, runs }: History, now: number): boolean {
  return results.length === WINDOW && results.every(({ ok }) => ok)
    && [...runs.values()].every((run) => unexpired(run, now).length < CONSECUTIVE_FAILURES)
}

/** The failures that justify a trial, if any. If they come from many routes of one pattern, the trial follows the pattern. */
function findSuspicion({ results, runs }: History, route: string): { failures: Result[]; pattern?: string } | undefined {
  const failures = results.filter(({ ok }) => !ok)
  if (failures.length >= WINDOW / 2) return { failures }
  const latest = results.slice(-CONSECUTIVE_FAILURES).filter(({ ok }) => !ok)
  if (latest.length === CONSECUTIVE_FAILURES) return { failures: latest }
  return patternsOf(route).map((pattern) => ({ pattern, failures: runs.get(pattern) ?? [] })).find(({ pattern, failures: run }) =>
    run.length === CONSECUTIVE_FAILURES && (pattern === route || new Set(run.map((result) => result.route)).size >= MANY_ROUTES))
}
