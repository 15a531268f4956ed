// Keeps a request from going round in a circle when the app has set `window.fetch = glbp.fetch`.
import { sharedByCopies } from '../copies.js'
import type { Glbp } from '../types.js'
import { bareUrl } from '../url.js'
import { targetOf } from './init.js'

/** Notes that a call of `fetch` is being passed on. A call that arrives meanwhile is the same one, which has come back. */
interface Sending {
  isSending: boolean
}

/** An option of `fetch` that marks an attempt of the axios adapter. axios calls the global `fetch` later, and with a signal of its own. */
export const ATTEMPT = 'glbpAttempt'

function passOn(state: Sending, send: typeof fetch, input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
  state.isSending = true
  try {
    return send(input, init)
  } finally {
    state.isSending = false
  }
}

/** What all clients are sending. A client that is the global `fetch` also gets the requests of the others. */
interface Outgoing {
  /** The signals of requests that clients have sent, by which `isEcho` recognizes them. A signal survives wrappers of `fetch` that copy `init`. */
  signals: WeakSet<AbortSignal>
  /** True while a client's `send` calls the global `fetch`. `isEcho` needs this for wrappers that build a new Request, which has a new signal. */
  isSending: boolean
}

/**
 * Sends through the global `fetch` of the moment, so that mocks and tracing that are installed later see the requests.
 * If that turns out to lead back into the client (`window.fetch = glbp.fetch`), it uses the `fetch` that it found at first.
 */
export class GlobalFetch {
  /** The global `fetch` is known to call this client. */
  loops = false
  readonly #original = globalThis.fetch
  readonly #outgoing = sharedByCopies('outgoing requests', (): Outgoing => ({ signals: new WeakSet(), isSending: false }))
  /** The URLs for which `pass` awaits a replaced `fetch`. */
  readonly #passing = new Set<string>()
  /** Set during the call that `pass` makes. It is not shared, because to another client that request is still the app's. */
  readonly #handover = { isSending: false }

  readonly sendOriginal: typeof fetch = (input, init) => this.#original.call(undefined, input, init)

  readonly send: typeof fetch = async (input, init) => {
    if (init?.signal && !this.loops) this.#outgoing.signals.add(init.signal)
    return this.#call(this.#outgoing, input, init)
  }

  /**
   * Sends a request outside `apiPaths` unchanged. If a wrapper of `fetch` passes it back to the client, it goes to the original
   * `fetch`. It is recognized by its URL, since it has no signal of the client. So the second of two overlapping requests for one URL
   * bypasses a wrapper that was installed after the client was created.
   */
  readonly pass: typeof fetch = async (input, init) => {
    const url = bareUrl(targetOf(input))
    if (this.#isSending || this.#passing.has(url)) return this.sendOriginal(input, init)
    this.#passing.add(url)
    try {
      return await this.#call(this.#handover, input, init)
    } finally {
      this.#passing.delete(url)
    }
  }

  /** Forwards a request that has come back. One that `pass` has sent stays the app's, so that another client can route it. */
  sendEcho(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
    return this.#handover.isSending ? this.sendOriginal(input, init) : this.send(input, init)
  }

  /** The global `fetch` may be a wrapper around this client. */
  get isReplaced(): boolean {
    return this.loops || globalThis.fetch !== this.#original
  }

  /**
   * Whether a call of `glbp.fetch` is a client's own request that has come back. This misses one whose wrapper awaits something and then
   * builds a new Request or signal, so such an app must set `env.fetch`.
   */
  isEcho(input: unknown, init?: RequestInit): boolean {
    // Clients send absolute URLs only. A path comes from a wrapper that makes a request of its own.
    if (typeof input === 'string' && input.startsWith('/')) return false
    return this.#isSending || ATTEMPT in Object(init) || (!!init?.signal && this.#outgoing.signals.has(init.signal))
  }

  get #isSending(): boolean {
    return this.#outgoing.isSending || this.#handover.isSending
  }

  #call(state: Sending, input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
    return passOn(state, this.loops ? this.#original : globalThis.fetch, input, init)
  }
}

export type PlainFetch = Glbp['fetch'] & {
  /** Whether a call is one of this function's own, which the global `fetch` has passed back. */
  isEcho(init: RequestInit | undefined): boolean
}

const isPlainObject = (value: unknown): boolean => Object.getPrototypeOf(value) === Object.prototype

/**
 * A `fetch` that hands each call to the global `fetch` of the moment, so that mocks and tracing that are installed later see it.
 * If that leads back here (`window.fetch = glbp.fetch`), it uses the `fetch` that it found at first.
 * @param own the option `env.fetch`.
 */
export function plainFetch(own: typeof fetch | undefined): PlainFetch {
  const original = globalThis.fetch
  /** Marks the options of a call, in case a wrapper awaits something before it passes the call back. `fetch` ignores symbols. */
  const mark = Symbol('glbp')
  const state = { isSending: false }
  let loops = false

  const isEcho: PlainFetch['isEcho'] = (init) => state.isSending || mark in Object(init) || ATTEMPT in Object(init)
  const send: Glbp['fetch'] = (...call) => {
    const [input, init] = call
    loops ||= isEcho(init) || globalThis.fetch === send
    const chosen = init?.glbp?.fetch ?? own
    if (chosen) return chosen(...call)
    if (loops || globalThis.fetch === original) return original(...call)
    // A copy of any other object would lose its inherited properties.
    return passOn(state, fetch, input, !init || isPlainObject(init) ? { ...init, [mark]: true } as RequestInit : init)
  }
  return Object.assign(send, { isEcho })
}

/**
 * A `fetch` that stands for that of a client which does not exist yet. A client that is created after `window.fetch = fetch` takes this
 * function for the browser's own, and calls it back.
 * @param target returns the client's `fetch`, or throws.
 */
export function lateFetch(target: () => Glbp['fetch']): Glbp['fetch'] {
  const original = globalThis.fetch
  const state = { isSending: false }
  const send: Glbp['fetch'] = async (input, init) =>
    (state.isSending && globalThis.fetch === send ? original(input, init) : passOn(state, target(), input, init))
  return send
}
