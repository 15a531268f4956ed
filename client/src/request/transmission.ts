import type { Core } from '../core.js'
import type { Member } from '../gateways/member.js'
import type { Prober } from '../gateways/prober.js'
import { Timer } from '../time.js'
import type { Attempt } from '../types.js'
import { bareUrl } from '../url.js'
import type { Captured } from './capture.js'
import type { Credentials } from './credentials.js'
import { isFailure, POLICY, type Ending } from './policy.js'

export interface AttemptContext extends Core {
  readonly prober: Prober
  readonly credentials: Credentials
}

interface AttemptEvents {
  /** A probe has found trouble at the gateway, which is not dead. */
  troubled(): void
  ended(ending: Ending): void
}

/** One transmission of a request to one gateway. */
export class Transmission {
  readonly member: Member
  readonly record: Attempt
  running = true
  response: Response | undefined
  error: unknown
  /** After a failure: resolves when the gateway has been probed. */
  verdict: Promise<void> | undefined
  readonly #context: AttemptContext
  readonly #url: string
  readonly #on: AttemptEvents
  readonly #controller = new AbortController()
  readonly #startedAt: number
  readonly #timeout: Timer
  readonly #unwatch: () => void

  constructor(context: AttemptContext, member: Member, url: string, on: AttemptEvents) {
    this.member = member
    this.record = { url: bareUrl(url), ms: 0 }
    this.#context = context
    this.#url = url
    this.#on = on
    this.#startedAt = context.env.now()
    this.#timeout = new Timer(context.env)
    this.#unwatch = context.prober.watch(member, () => {
      if (member.health === 'dead') this.#fail('dead', 'the gateway is lost')
      else on.troubled()
    })
  }

  async send({ init, glbp }: Captured, timeoutMs: number): Promise<void> {
    const { env, credentials } = this.#context
    const send = glbp.fetch ?? env.fetch
    this.#timeout.set(timeoutMs, () => this.#fail('timeout', 'timeout'))
    try {
      const moved = credentials.leavesOrigin(this.member, init) && (await credentials.optionsFor(this.member, this.#url))
      this.response = await send(this.#url, { ...init, ...moved, signal: linkSignal(this.#controller, init.signal) })
    } catch (error) {
      this.error = error
      this.#fail('network', String(error))
      return
    }
    if (this.running) this.#receive(this.response)
    else this.discard()
  }

  /** Frees the connection of an attempt whose result is not needed. */
  discard(): void {
    this.#stop()
    // With node-fetch the body is a Node stream, which the abort alone ends.
    this.response?.body?.cancel?.().catch(() => undefined)
    this.#controller.abort()
  }

  #receive({ status, headers }: Response): void {
    this.#stop()
    this.record.status = status
    const pauseMs = status === 503 ? 1000 * Number(headers.get('Retry-After')) : 0
    if (pauseMs > 0) this.#context.registry.pause(this.member, Math.min(pauseMs, POLICY.retryAfterMaxMs))
    this.#report(status)
  }

  #fail(ending: Ending, error: string): void {
    if (!this.running) return
    this.discard()
    this.record.error = error
    this.#report(ending)
  }

  #report(ending: Ending): void {
    const { prober } = this.#context
    if (!isFailure(ending)) prober.requestSucceeded(this.member, this.record.ms)
    else if (ending !== 'dead') this.verdict = prober.requestFailed(this.member)
    this.#on.ended(ending)
  }

  #stop(): void {
    if (!this.running) return
    this.running = false
    this.record.ms = this.#context.env.now() - this.#startedAt
    this.#timeout.clear()
    this.#unwatch()
  }
}

/** Node holds the sources of `AbortSignal.any` weakly, and a timeout signal that is collected never fires. */
const sources = new WeakMap<AbortSignal, AbortSignal>()

/** A signal that also follows the caller's, which must still abort the body after the response has been returned. */
function linkSignal(controller: AbortController, caller: AbortSignal | null | undefined): AbortSignal {
  const { signal } = controller
  if (!caller) return signal
  // Safari has AbortSignal.any since 17.4. It is preferred because it leaves no listener on a long-lived signal.
  if (typeof AbortSignal.any === 'function' && caller instanceof AbortSignal) {
    const linked = AbortSignal.any([caller, signal])
    sources.set(linked, caller)
    return linked
  }
  const abort = (): void => controller.abort(caller.reason)
  caller.addEventListener('abort', abort, { once: true })
  signal.addEventListener('abort', () => caller.removeEventListener('abort', abort))
  return signal
}
