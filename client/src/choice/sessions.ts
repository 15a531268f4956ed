import type { Core } from '../core.js'
import { isHidden } from '../env.js'
import type { Member } from '../gateways/member.js'
import { isSafe } from '../rules/kind.js'
import { BROWSER_SESSION, type Holders } from './holders.js'
import { methodName } from './methods.js'
import type { Ranker } from './ranker.js'
import type { Ranking } from './ranking.js'
import type { Visit } from './visit.js'

const VERDICT_TTL_MS = 7500

/** What tells whether a request belongs to the browser's session. */
interface SessionTraits {
  credentials?: RequestCredentials
  headers?: Headers
  method?: string
}

/** Decides which requests belong to a session, where a session begins, and when it moves. */
export class Sessions {
  readonly #core: Core
  readonly #ranker: Ranker
  readonly #holders: Holders
  readonly #visit: Visit
  /** A new visitor has no session yet, but any request may log in. So they all go to this gateway, until it has trouble. */
  #provisional: Member | undefined

  constructor(core: Core, ranker: Ranker, holders: Holders, visit: Visit) {
    this.#core = core
    this.#ranker = ranker
    this.#holders = holders
    this.#visit = visit
  }

  /**
   * The key of the session that a request belongs to, if any. Scripts cannot see HttpOnly cookies, so every request that
   * could carry one counts. A token usually works at every gateway, so it counts only if the app has declared that sessions are not shared.
   * @param init left out for links and live connections, which follow the browser's session if it has one.
   */
  sessionOf(key?: string, init?: SessionTraits): string | undefined {
    const { env, options, registry } = this.#core
    if (key !== undefined) return key
    if (methodName(this.#core) === 'host-dependent') return BROWSER_SESSION
    if (options.sharedSessions) return undefined
    if (options.sharedSessions === false && init && this.#involvesToken(init)) return BROWSER_SESSION
    const hasCookies = init
      ? init.credentials === 'include' || init.headers?.has('Cookie') || (registry.servesPage && init.credentials !== 'omit')
      : registry.servesPage || !!options.credentials || (env.page && (this.#provisional ?? this.#holders.has(BROWSER_SESSION)))
    return hasCookies ? BROWSER_SESSION : undefined
  }

  /** The app has made a request. From its first token on, the browser's session also has the writes that may ask for a new one. */
  noteRequest(key: string | undefined, { headers }: SessionTraits): void {
    if (key === undefined && this.#core.options.sharedSessions === false && headers?.has('Authorization')) this.#holders.noteToken()
  }

  /** Whether this is the browser's session, and no gateway can have its state yet. `tie` ends that. */
  isProvisional(session: string | undefined): boolean {
    if (session !== BROWSER_SESSION || methodName(this.#core) === 'host-dependent' || this.awaitsPool(session)) return false
    return this.#claims(session).every((member) => member.isSpare && !this.#canHold(member))
  }

  /** Begins the browser's session, unless it has begun. */
  tie(member: Member): void {
    if (this.isProvisional(BROWSER_SESSION)) this.#assign(BROWSER_SESSION, (this.#provisional = member))
  }

  /** The gateway that has a session now, even if it is about to lose it. */
  holder(session: string): Member | undefined {
    return this.#claims(session)[0]
  }

  /** The gateway for a session's next request. There is none while that gateway may be a withheld one, since another would not know the user. */
  peek(session: string): Member | undefined {
    const { registry } = this.#core
    const holder = this.#claims(session).find((member) => this.#canHold(member, session))
    if (holder) return registry.isWithheld(holder) ? undefined : holder
    if (session === BROWSER_SESSION) return this.#provisionalOr(this.#ranking.current)
    return registry.list.length < registry.known.length ? undefined : this.#ranking.orderFor(session)[0]
  }

  /** The session is used at the gateway that `peek` has named. It moves there, if it has begun. */
  use(session: string, member: Member): void {
    if (this.isProvisional(session)) this.#visit.use((this.#provisional = member).url)
    else this.#assign(session, member)
  }

  /** A new visitor's gateway, if a request that is in flight there may log in. */
  get loginGateway(): Member | undefined {
    return this.#mayBeLoggingIn(this.#provisional) ? this.#provisional : undefined
  }

  /** While no known gateway holds the browser's session, this one gets its later requests too, since any of them may log in. */
  setProvisional(member: Member | undefined): void {
    this.#provisional = member
  }

  /** Whether a session is at another gateway than `member`. A connection may have been opened there before the session began or moved. */
  isElsewhere(session: string, member: Member): boolean {
    return !this.isProvisional(session) && this.peek(session) !== member
  }

  /** Whether the stored gateway is unknown, and a current pool may list it. */
  awaitsPool(session: string): boolean {
    const { options, trust } = this.#core
    const mayBeMissing = options.agents.length > 0 && trust.mayLackGateways
    return mayBeMissing && this.#holders.storedUrls(session).length > 0 && !this.#holders.stored(session)
  }

  /**
   * Whether only a current pool can tell if a session may stay where it is. An origin that the static list names needs none, so if its
   * BFF hangs, the requests that leave before the first pool wait until it is dead.
   */
  needsPool(session: string): boolean {
    const holder = this.holder(session)
    const isListedOrigin = holder?.sameOrigin && holder.isSpare && !holder.hasLeftPool
    return this.awaitsPool(session) || (!this.#core.trust.countsAsEvidence && holder?.entry.weight === 0 && !isListedOrigin)
  }

  /**
   * A session's next request may come from a hidden tab, and be unable to wait for a pool. So the browser's session leaves a
   * drained gateway now, while the pool is current.
   */
  followDrain(): void {
    const session = this.sessionOf(undefined, { credentials: 'include' })
    if (session === undefined) return
    this.#holders.migrate(session)
    const holder = this.holder(session)
    if (!holder?.entry.alive || holder.entry.weight > 0) return
    const next = this.peek(session)
    if (next && next.entry.weight > 0) this.#assign(session, next)
  }

  /**
   * Restarts the sessions' wait at each overloaded gateway, since a logout would only lead to another queue.
   * Once the page's usual gateway has room, the wait counts from the last restart there. A host gets none while it is lost,
   * so its share of the sessions returns without a further wait. A reload keeps the last restart, which can delay that return.
   *
   * A session that stays waits in its own queue, even if another is shorter, and its requests fail if that gateway then hangs.
   * Sessions with a key have no usual gateway of their own, so they all wait while the page's has no room, and can all move once it has.
   */
  followOverload(): void {
    const { env, registry } = this.#core
    const usual = this.#ranking.usual()
    const hasRoom = usual?.entry.alive && usual.passesProbes
    for (const member of registry.list.filter((one) => this.#ranking.isOverloaded(one))) {
      // The gateway may have hung meanwhile, so the wait also runs while a probe has no reply.
      const restartAt = Math.min(env.now(), member.unansweredSince)
      member.waitRestartedAt = hasRoom ? Math.min(member.waitRestartedAt, usual.waitRestartedAt) : Math.max(member.waitRestartedAt, restartAt)
    }
  }

  /** The page has moved to another gateway. A new visitor moves with it, and a session that has begun does not. */
  followPage(member: Member): void {
    this.#provisional &&= member
  }

  /**
   * The first pool does not tell for how long a gateway has been down. Sessions wait for it only if it may have their state: an
   * earlier page has used it, or it has responded to this one. Being the page's origin is not enough.
   * @param foundOrigin only this pool has revealed that the page's origin is a gateway, so the browser's session starts there.
   */
  restart(foundOrigin: boolean): void {
    const { registry } = this.#core
    for (const member of registry.list)
      if (!member.hasResponded && !this.#holders.inherited.includes(member.url)) registry.setDownSince(member, -Infinity)
    if (foundOrigin) this.#holders.forget(BROWSER_SESSION)
  }

  get #ranking(): Ranking {
    return this.#ranker.ranking
  }

  /** Whether a request has a token, or may ask for one. A new token must come from the gateway that will receive it, which is the session's. */
  #involvesToken({ headers, method = 'GET' }: SessionTraits): boolean {
    return !!headers?.has('Authorization') || (!isSafe(method) && this.#holders.hasTokens)
  }

  /** The gateways that may have a session's state, the likeliest first. */
  #claims(session: string): Member[] {
    const wall = this.#core.env.wall()
    return this.#holders.list(session, session === BROWSER_SESSION ? this.#ranking.origin() : undefined).filter(({ expiresAt }) => expiresAt > wall)
  }

  /** Whether a session may stay at this gateway. Only fresh and lasting evidence moves it. */
  #canHold(member: Member, session = BROWSER_SESSION): boolean {
    const { env, options, pool, trust } = this.#core
    const { health, failureLasts, isHostLost, isSpare, expiresAt, sessionsWaitSince, entry: { id, weight, alive } } = member
    if (health === 'dead' || (health === 'failing' && failureLasts)) return false
    const mayPoolMoveIt = session === BROWSER_SESSION ? trust.mayMoveBrowserSession : trust.mayMoveKeyedSession
    if (!mayPoolMoveIt) return true
    if ((health === 'failing' && !alive) || (isHostLost && options.trustsHostLoss)) return false
    // A session stays at a spare if its absence from the pool means nothing: it is in the static list, or the pool comes from a
    // lone agent, which knows only its own host. A spare with that agent's node name counts as its former URL, so the session also moves
    // between two lone agents of the same name.
    const isOtherLoneHost = pool?.lone && pool.avg !== id
    if (isSpare && alive && (expiresAt === Infinity || isOtherLoneHost)) return true
    // Keep the session for `deadAfter` at a gateway that is reported down. Agents report a BFF that is merely blocked within a second or two.
    return weight > 0 || ((!alive || isSpare) && env.now() - sessionsWaitSince < options.deadAfter)
  }

  #assign(session: string, member: Member): void {
    this.#holders.remember(session, member)
    const stored = this.#holders.stored(session)
    // Other tabs may still use the stored gateway.
    const replacesStored = stored ? stored !== member && !this.#canHold(stored) && !this.#mayBeBack(stored) : !this.awaitsPool(session)
    if (replacesStored) this.#holders.store(session, member)
  }

  /**
   * Whether this tab's finding that the gateway has failed is too old to rely on. A hidden tab sends no routine probes, and
   * another tab may have logged in there since.
   */
  #mayBeBack({ hasFailed, probedAt }: Member): boolean {
    const { env } = this.#core
    return hasFailed && isHidden(env) && env.now() - probedAt >= VERDICT_TTL_MS
  }

  /**
   * The gateway for a visitor without a session: the one used so far, unless `current` has less trouble. A first pool or a
   * better latency is no reason to move, because a response that sets a cookie may be on its way.
   */
  #provisionalOr(current: Member | undefined): Member | undefined {
    const own = this.#provisional
    if (!own || !current || !this.#ranking.ranked().includes(own)) return current
    return this.#mayBeLoggingIn(own) || !this.#ranking.isWorse(own, current) ? own : current
  }

  /** A request in flight may begin the session, so the failure of another one is no reason to leave the gateway. */
  #mayBeLoggingIn(member: Member | undefined): boolean {
    return !!member?.attempts && member.passesProbes && member.ejectedUntil <= this.#core.env.now() && this.#canHold(member)
  }
}
