import type { Member } from '../gateways/member.js'

/** Other gateways do better once they have served this many of the suspect's failing requests in a row. */
export const CONTROL_SUCCESSES = 4
/** After this many successes in a row, one failure at another gateway says nothing about the route. */
const RELIABLE_STREAK = 10
/** Stands for the routes that have not been tried at the suspect. */
export const ANY_ROUTE = '*'
/** With this many failing routes, the suspect probably fails the others too. */
export const MANY_ROUTES = 3
export const ROUTES_MAX = 100
const TRIAL_MS = 60_000
/**
 * The time between rechecks, which are requests sent to the suspect to see whether it still fails. One may not be enough, since
 * it can hang or end without a result.
 */
const RECHECK_GAP_MS = 10_000

/** How an attempt ended. A 4xx and a user's abort have no result. */
export interface Result {
  member: Member
  route: string
  ok: boolean
  startedAt: number
}

/** Groups comparable requests: by method and path, without the query and IDs. A segment with a digit is an ID, unless it is like `v2`. */
export function routeOf(method: string, path: string): string {
  const segments = path.replace(/[?#].*/s, '').split('/').filter(Boolean)
  return [method, ...segments.map((segment) => (/\d/.test(segment) && !/^v\d+$/.test(segment) ? ':id' : segment))].join('/')
}

/** The route, then the patterns that have a wildcard for one of its segments. Any segment may be a name, like the title of a post. */
export function patternsOf(route: string): string[] {
  const parts = route.split('/')
  return parts.map((_, wild) => parts.map((part, index) => (wild && index === wild ? '*' : part)).join('/'))
}

/**
 * Compares a gateway whose requests fail (the suspect) with the others (the controls). The suspect is ejected only if it fails
 * both before and after they succeed, which rules out a short outage of all gateways.
 */
export class Trial {
  readonly #suspect: Member
  readonly #openedAt: number
  /** The routes that fail at the suspect, and all gateways at which each has failed. */
  readonly #routes = new Map<string, Set<Member>>()
  /** The routes that other gateways have served. */
  readonly #served = new Set<string>()
  /** The exact routes that have failed at the suspect, and that no other gateway has served. The success of their pattern says nothing about them. */
  readonly #unserved = new Set<string>()
  /** The successes in a row of each other gateway, by its URL and a key of `#routes`. */
  readonly #streaks = new Map<string, number>()
  #successes = 0
  /** Since when other gateways are known to do better: the start of the request that brought `#successes` to `CONTROL_SUCCESSES`. */
  #provenAt = Infinity
  #recheckAt = -Infinity

  constructor(suspect: Member, now: number) {
    this.#suspect = suspect
    this.#openedAt = now
  }

  /** The route or pattern under which this trial follows a route, if it does. */
  keyOf(route: string): string | undefined {
    return patternsOf(route).find((pattern) => this.#routes.has(pattern))
  }

  has(route: string): boolean {
    return this.keyOf(route) !== undefined
  }

  /** The gateways that a request should avoid; undefined if this trial does not concern it. */
  failedAt(route: string): Set<Member> | undefined {
    return this.#routes.get(this.keyOf(route) ?? ANY_ROUTE)
  }

  /** Adds a route that has failed at the suspect. @param mayWiden whether the trial may extend to all routes. */
  add(route: string, mayWiden: boolean): void {
    if (!this.has(route) && this.#routes.size < ROUTES_MAX) this.#routes.set(route, new Set([this.#suspect]))
    if (this.keyOf(route) !== route && this.#unserved.size < ROUTES_MAX) this.#unserved.add(route)
    if (mayWiden && this.#routes.size >= MANY_ROUTES) this.add(ANY_ROUTE, false)
  }

  drop(route: string): void {
    this.#routes.delete(route)
    this.#served.delete(route)
  }

  /** Takes a result of another gateway. */
  addControl({ member, route, ok, startedAt }: Result): void {
    const failedAt = this.failedAt(route)
    if (!failedAt || failedAt.has(member)) return
    const key = `${member.url} ${this.keyOf(route)}`
    const streak = this.#streaks.get(key) ?? 0
    if (this.has(route)) this.#streaks.set(key, ok ? streak + 1 : 0)
    if (!ok) {
      // Working gateways fail a request now and then, and a busy client sees that in every trial.
      if (streak >= RELIABLE_STREAK) return
      failedAt.add(member)
      this.#successes = 0
      this.#provenAt = Infinity
    } else if (this.has(route)) {
      this.#served.add(this.keyOf(route) ?? route)
      this.#unserved.delete(route)
      if (++this.#successes === CONTROL_SUCCESSES) this.#provenAt = startedAt
    }
  }

  /** Whether other gateways were known to serve this route at the given time. */
  isProvenFor(route: string, at: number): boolean {
    return this.#served.has(this.keyOf(route) ?? route) && !this.#unserved.has(route) && at >= this.#provenAt
  }

  /** Whether this request should go to the suspect, to decide the trial. */
  isRecheckDue(route: string, now: number): boolean {
    return this.isProvenFor(route, now) && now >= this.#recheckAt
  }

  noteRecheck(now: number): void {
    this.#recheckAt = now + RECHECK_GAP_MS
  }

  /** Whether a success at the suspect ends the trial. */
  isRefutedBy({ route, startedAt }: Result): boolean {
    return this.has(route) && startedAt >= this.#openedAt
  }

  isOver(now: number): boolean {
    return now - this.#openedAt >= TRIAL_MS || [...this.#routes.keys()].every((route) => route === ANY_ROUTE)
  }
}
