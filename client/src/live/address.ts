// What `socket()` and `events()` take: a path, or a URL of the page's origin or of a gateway.
import type { Core } from '../core.js'
import { pageOrigin } from '../env.js'
import type { Member } from '../gateways/member.js'
import type { PoolSync } from '../pool/sync.js'
import { POLICY } from '../request/policy.js'
import { describeValue, withoutPath } from '../secrets.js'
import { pause } from '../time.js'
import { isForeign, joinUrl, normalizeOrigin, pathOf, resolvePath } from '../url.js'

/** A path may contain a colon or begin with two slashes, so only a scheme with both marks a URL. */
const ABSOLUTE = /^\s*[a-z][a-z\d+.-]*:\/\//i

export interface AddressContext extends Core {
  readonly sync: PoolSync
}

/** Where a live connection goes at each gateway. */
export class Address {
  readonly given: string
  readonly #context: AddressContext
  /** The given URL in its normal form, with the scheme of HTTP. Undefined if a path was given. */
  readonly #url: string | undefined
  #path: string | undefined

  /** @throws TypeError if `target` is neither a path nor a valid URL of HTTP or WebSocket. */
  constructor(context: AddressContext, target: string | URL) {
    if (typeof target !== 'string' && !('href' in Object(target))) throw new TypeError(`glbp: ${describeValue(target)} is neither a path nor a URL: give a path such as /live`)
    this.#context = context
    this.given = String(target)
    const resolved = resolve(context, this.given)
    if (ABSOLUTE.test(resolved)) this.#url = toHttp(resolved)
    else this.#path = resolved
  }

  /** Whether it is a URL of neither the page's origin nor a known gateway. */
  get isUnknown(): boolean {
    const { env, registry } = this.#context
    return this.#url !== undefined && isForeign(this.#url, registry.known, pageOrigin(env))
  }

  /**
   * Waits for a pool that lists the URL's gateway, for as long as a request waits for the first pool.
   * @throws TypeError if there is none.
   */
  async awaitGateway(): Promise<void> {
    const { sync, stopSignal } = this.#context
    if (this.#mayBecomeKnown) {
      void sync.refresh()
      await this.#nextVerdict(stopSignal)
    }
    this.requireKnown()
  }

  /** @throws TypeError if it is a URL of neither the page's origin nor a known gateway. */
  requireKnown(): void {
    const { registry, sync } = this.#context
    if (!this.isUnknown) return
    const gateways = registry.known.map(({ url }) => url).join(', ') || `none is known, because ${sync.started ? 'no agent has responded' : 'the client is not started'}`
    throw new TypeError(`glbp: ${withoutPath(this.given)} is a URL of neither the page's origin nor a gateway (${gateways}): give the path alone, or list its origin in the option gateways`)
  }

  /** The HTTP URL at this gateway. The path is taken at the first connection, because the URL of a gateway can have a path of its own. */
  at(member: Member): string {
    const { env, registry } = this.#context
    this.#path ??= pathOf(this.#url ?? '', registry.known, pageOrigin(env))
    return joinUrl(member.url, this.#path)
  }

  get #mayBecomeKnown(): boolean {
    const { options, trust } = this.#context
    return this.isUnknown && options.agents.length > 0 && trust.mayLackGateways
  }

  #nextVerdict(stop: AbortSignal): Promise<void> {
    return pause(this.#context.env, POLICY.poolWaitMs, (end) => {
      const unwatch = this.#context.watch(() => this.#mayBecomeKnown || end())
      stop.addEventListener('abort', end)
      return () => {
        unwatch()
        stop.removeEventListener('abort', end)
      }
    })
  }
}

/** `target` as the page would resolve it now. Two slashes begin a host only if that is the page's or a gateway's. */
function resolve({ env, registry }: Core, target: string): string {
  const origin = pageOrigin(env)
  if (!target.startsWith('//')) return resolvePath(target, env.page?.window)
  const url = normalizeOrigin(target, origin)
  return isForeign(url, registry.known, origin) ? target : url
}

function toHttp(url: string): string {
  try {
    const { href, protocol, username, password } = new URL(url.trim().replace(/^ws/i, 'http'))
    if (/^https?:$/.test(protocol) && !username && !password) return href
  } catch {
    // The error below covers an invalid URL too.
  }
  throw new TypeError(`glbp: ${withoutPath(url)} is not a valid URL of HTTP or WebSocket, or it has a user name or password: give the path alone`)
}
