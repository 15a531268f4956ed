import type { Choice } from '../choice/choice.js'
import type { Core } from '../core.js'
import { pageOrigin } from '../env.js'
import type { Member } from '../gateways/member.js'
import type { Captured } from '../request/capture.js'
import type { Credentials } from '../request/credentials.js'
import { isUpload } from '../rules/body.js'
import { Timer } from '../time.js'
import { noteWrite, revalidation } from './cache.js'
import { allowsOrigin, isFreeRead, isTabWarm, noteTabWarm } from './conditions.js'
import { TIMEOUT_MIN_MS } from './timeout.js'

/** The origin stands in for at most this long after the client's start. */
const START_MS = 5000

/**
 * Lets the page's origin, whose connection is open, serve the first reads while the client connects to the page's gateway.
 * No pool lists the origin, so these reads ignore weights and drains, as the page's HTML does.
 */
export class WarmStart {
  readonly #core: Core
  readonly #choice: Choice
  readonly #credentials: Credentials
  readonly #isAllowed: boolean
  readonly #firstLook: Timer
  readonly #asked = new Set<Member>()
  #unwatch: (() => void) | undefined
  #until = -Infinity
  #connectedAt = -Infinity

  constructor(core: Core, choice: Choice, credentials: Credentials) {
    this.#core = core
    this.#choice = choice
    this.#credentials = credentials
    this.#isAllowed = allowsOrigin(core.env, core.options)
    this.#firstLook = new Timer(core.env)
  }

  /** Only a client's first start counts. */
  start(): void {
    const { env } = this.#core
    if (!this.#isAllowed || this.#until > -Infinity || isTabWarm(env)) return
    this.#until = env.now() + START_MS
    // The requests with which the app starts are sent by then.
    this.#firstLook.set(0, () => {
      this.#unwatch = this.#core.watch(() => this.#connect())
      this.#connect()
    })
  }

  stop(): void {
    this.#until = Math.min(this.#until, this.#core.env.now())
    this.#firstLook.clear()
    this.#unwatch?.()
  }

  /** The origin, if it may take the first attempt of this request. Its first trouble ends that. */
  originFor(request: Captured, timeoutMs: number): Member | undefined {
    const { env, registry } = this.#core
    // A hung origin would hold an upload, which is never copied, and would leave a read with a short timeout no time for its copy.
    if (!isFreeRead(request.init.method, request.glbp) || isUpload(request.sized) || timeoutMs < TIMEOUT_MIN_MS) return undefined
    const origin = registry.list.find((member) => this.isStandIn(member))
    return origin?.passesProbes && !origin.suspected && origin.successRate === 1 && origin.pausedUntil <= env.now() ? origin : undefined
  }

  /** Whether this is the origin, while it gets reads that the pool may send elsewhere. */
  isStandIn(member: Member): boolean {
    return this.#core.env.now() < this.#until && this.#isUnlistedOrigin(member)
  }

  /** Call it when a write is sent, and again when it has ended. */
  noteWrite(): void {
    if (this.#isAllowed) noteWrite(this.#core.env, this.#core.options)
  }

  /** As `revalidation` in cache.ts, for an attempt. An origin in the pool gets the writes too, which keeps its cache current. */
  revalidation(member: Member, resource: string): ((status: number) => void) | undefined {
    const missesWrites = this.#isAllowed && this.#isUnlistedOrigin(member)
    return missesWrites ? revalidation(this.#core.env, this.#core.options, resource) : undefined
  }

  /** The page is hidden or ends. If it has a connection to its gateway, the tab's next page can start there. */
  save(): void {
    const { env, options } = this.#core
    // An app that passes its own `env.storage` wants nothing stored elsewhere.
    if (!this.#isAllowed || options.storageKey === false || options.env?.storage) return
    const { active } = this.#choice
    if (!active || active.sameOrigin) return
    const usedAt = Math.max(this.#connectedAt, active.lastRequest?.ok ? active.lastRequest.at : -Infinity)
    if (usedAt > -Infinity) noteTabWarm(env, env.wall() - (env.now() - usedAt))
  }

  /** Whether this is the page's origin, and the pool omits it or has yet to arrive. */
  #isUnlistedOrigin({ url, isSpare }: Member): boolean {
    const { env, options, pool } = this.#core
    return url === pageOrigin(env) && (isSpare || (!pool && options.agents.length > 0))
  }

  /** Connects to the page's gateway, and ends the warm start when that has responded. */
  #connect(): void {
    const { env, registry: { list } } = this.#core
    const { active } = this.#choice
    if (env.now() >= this.#until || (active && !active.sameOrigin && active.lastRequest?.ok)) return this.stop()
    // The app's first request may begin a session. The response to a request that has left without that cookie could replace it.
    const mayBeLoggingIn = list.some(({ attempts }) => attempts) && !list.some(({ lastRequest }) => lastRequest)
    if (!active || active.sameOrigin || this.#asked.has(active) || mayBeLoggingIn) return
    this.#asked.add(active)
    void this.#credentials.connect(active).then((hasResponded) => {
      if (active !== this.#choice.active) return
      if (hasResponded) this.#connectedAt = env.now()
      // CORS may have hidden the response.
      if (hasResponded || (active.hasResponded && active.passesProbes)) this.stop()
    })
  }
}
