import { Budget } from '../budget.js'
import type { Choice } from '../choice/choice.js'
import type { Core } from '../core.js'
import { isHidden } from '../env.js'
import { sortByRank } from '../order.js'
import { jitter, Timer } from '../time.js'
import type { Member } from './member.js'

const INTERVAL_MS = 5000
/** Gateways probed per interval: the one in use, and two alternatives. */
const SHORTLIST = 3
/** One of the other gateways is probed after this many intervals. */
const RARE_INTERVALS = 6
/**
 * A drained gateway is probed at most this often. Frequent probes would keep a connection open, and the graceful shutdown of its BFF
 * waits for that connection. Node closes an idle one after about 5 s.
 */
const DRAINED_INTERVAL_MS = 30_000
const IDLE_AFTER_MS = 20_000
const IDLE_INTERVAL_MS = 60_000
const THROTTLE_MS = 120_000
const BACKOFF_MS = 500
const BACKOFF_MAX_MS = 30_000
/** The longest back-off while no gateway is reachable. */
const DEGRADED_BACKOFF_MAX_MS = 3000
/** A gateway with something in flight is probed after this much silence. */
const SILENCE_MS = 1800
const HIDDEN_SILENCE_MS = 30_000
/** With the default interval, this allows 45 probes in any minute. */
const BURST = 6
const PROBES_PER_INTERVAL = 3.2
/** After this long without a routine probe, one may take the budget's last token. */
const STARVED_MS = 10_000

interface Probes {
  check(member: Member): unknown
  isChecking(member: Member): boolean
}

/** Decides when gateways are probed. Only the probes that investigate a failure can exceed its budget. */
export class Schedule {
  readonly budget: Budget
  readonly #core: Core
  readonly #choice: Choice
  readonly #probes: Probes
  readonly #timer: Timer
  readonly #baseMs: number
  /** Gateways to probe as soon as the budget allows. */
  readonly #urgent = new WeakSet<Member>()
  readonly #jitter = new WeakMap<Member, number>()
  #running = false
  #activeAt = -Infinity
  #rareAt = -Infinity
  /** When the latest routine probe began. */
  #routineAt = -Infinity
  #throttledUntil = -Infinity

  constructor(core: Core, choice: Choice, probes: Probes) {
    this.#core = core
    this.#choice = choice
    this.#probes = probes
    this.#timer = new Timer(core.env)
    this.#baseMs = core.options.probe.intervalMs ?? INTERVAL_MS
    this.budget = new Budget(core.env, BURST, Math.min(this.#baseMs, INTERVAL_MS) / PROBES_PER_INTERVAL)
  }

  start(): void {
    this.#running = true
    this.#activeAt = this.#rareAt = this.#core.env.now()
    this.hurry()
  }

  /** Ends routine probes. Gateways with something in flight are still watched. */
  pause(): void {
    this.#running = false
    this.#timer.clear()
  }

  hurry(members: readonly Member[] = this.#choice.shortlist(SHORTLIST).slice(0, SHORTLIST)): void {
    for (const member of members) this.#urgent.add(member)
    this.plan()
  }

  /** The application has made a request. */
  noteActivity(): void {
    const { env, registry } = this.#core
    const wasIdle = this.#isIdle
    this.#activeAt = env.now()
    if (wasIdle) this.plan()
    if (this.#running) return
    // Without routine probes, this is how a failed gateway gets back into use. Until then, a hidden page can even prefer a draining one.
    const overdue = registry.prune().find((member) => !member.passesProbes && env.now() - member.probedAt > BACKOFF_MAX_MS)
    if (overdue) this.#probes.check(overdue)
    // Probe a slow gateway together with a fast one, because it regains its share only by comparison.
    const slow = registry.list.find((member) => member.passesProbes && member.latency.slowness > 1 && env.now() - member.probedAt >= this.#intervalMs)
    if (!slow || this.budget.msUntil(2) > 0) return
    this.#probes.check(slow)
    const fast = this.#choice.ranking.ranked().find(({ latency }) => latency.slowness === 1)
    if (fast) this.#probes.check(fast)
  }

  noteProbe(member: Member, status: number | undefined): void {
    const { env } = this.#core
    this.#urgent.delete(member)
    this.#jitter.set(member, jitter(env, 1, 0.2))
    if (status === 429) this.#throttledUntil = env.now() + THROTTLE_MS
  }

  /** Probes a gateway whenever it has been silent for too long, until the returned function is called. */
  watch(member: Member): () => void {
    const { env } = this.#core
    const timer = new Timer(env)
    const startedAt = env.now()
    const { lateResponseMs } = member.latency
    const look = (): void => {
      const silentMs = env.now() - Math.max(startedAt, member.heardAt, member.probedAt)
      const allowedMs = this.#allowedSilence(member.probedAt > startedAt + lateResponseMs ? undefined : lateResponseMs)
      // The budget can delay this probe, but not beyond a default interval.
      const waitMs = Math.max(allowedMs - silentMs, Math.min(this.budget.msUntil(1), INTERVAL_MS - silentMs))
      timer.set(waitMs > 0 ? waitMs : lateResponseMs, look)
      if (waitMs <= 0) this.#probes.check(member)
    }
    timer.set(lateResponseMs, look)
    return () => timer.clear()
  }

  /** Starts the routine probes that are due, and sets the timer for the next one. */
  plan(): void {
    if (!this.#running) return
    const { env, registry } = this.#core
    const now = env.now()
    this.#choice.update()
    const shortlist = new Set(this.#choice.shortlist(SHORTLIST))
    const intervalMs = this.#intervalMs * Math.max(1, shortlist.size / SHORTLIST)
    const backoffMaxMs = registry.isReachable ? Math.max(BACKOFF_MAX_MS, intervalMs) : DEGRADED_BACKOFF_MAX_MS
    const rareDueAt = this.#rareAt + RARE_INTERVALS * this.#intervalMs
    const hasUndrained = this.#hasUndrainedChoice
    const dueAt = (member: Member): number => {
      const after = (ms: number): number => member.probedAt + ms * (this.#jitter.get(member) ?? 1)
      if (this.#urgent.has(member)) return -Infinity
      if (!member.passesProbes) return after(Math.min(BACKOFF_MS * 2 ** (member.failures - 1), backoffMaxMs))
      if (hasUndrained && member.isDrained) return Math.max(rareDueAt, member.probedAt + DRAINED_INTERVAL_MS)
      if (!shortlist.has(member)) return rareDueAt
      return after(member.latency.unsettled && member.entry.weight > 0 ? this.#intervalMs / 2 : intervalMs)
    }
    const waiting = registry.prune().filter((member) => !this.#probes.isChecking(member))
    for (const member of sortByRank(waiting, (one) => [dueAt(one), one.probedAt])) {
      // A routine probe leaves one token in the budget, for probing a gateway whose response is late. It takes that token too
      // if it has been kept waiting for long.
      const isStarved = member.outcome && (now - member.probedAt > RARE_INTERVALS * intervalMs || now - this.#routineAt > STARVED_MS)
      const waitMs = Math.max(dueAt(member) - now, this.budget.msUntil(isStarved ? 1 : 2))
      if (waitMs > 0) return this.#timer.set(waitMs, () => this.plan())
      const isRare = dueAt(member) === rareDueAt
      this.#routineAt = now
      this.#probes.check(member)
      if (isRare) {
        this.#rareAt = now
        return this.plan()
      }
    }
  }

  /**
   * How long a gateway with something in flight may be silent before it is probed.
   * @param lateMs the time after which a response is late. Undefined once the gateway has been probed for this request.
   */
  #allowedSilence(lateMs: number | undefined): number {
    if (this.#isThrottled) return lateMs === undefined ? HIDDEN_SILENCE_MS : INTERVAL_MS
    return lateMs ?? (isHidden(this.#core.env) ? HIDDEN_SILENCE_MS : SILENCE_MS)
  }

  /** Whether a current pool gives weight to the best gateway. Otherwise, the page or any of its sessions may be using a drained one. */
  get #hasUndrainedChoice(): boolean {
    const { ranking } = this.#choice
    const [best] = ranking.ranked()
    return this.#core.trust.countsAsEvidence && !!best && ranking.hasWeight(best)
  }

  /** An interval that the application has set applies to an idle page too. */
  get #isIdle(): boolean {
    const { env, options } = this.#core
    return options.probe.intervalMs === undefined && env.now() - this.#activeAt > IDLE_AFTER_MS
  }

  get #isThrottled(): boolean {
    return this.#core.env.now() < this.#throttledUntil
  }

  get #intervalMs(): number {
    return this.#isIdle || this.#isThrottled ? Math.max(IDLE_INTERVAL_MS, this.#baseMs) : this.#baseMs
  }
}
