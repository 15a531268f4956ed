import { bareUrl } from '../url.js'
import { targetOf } from './capture.js'

/** Signals of the requests that clients have sent. A signal survives wrappers that copy `init`. */
const outgoing = new WeakSet<AbortSignal>()
/** A client is calling the global `fetch`. This covers wrappers that build a new Request. */
let sending = false

/**
 * Sends through the global `fetch` of the moment, so that mocks and tracing that are installed later see the requests.
 * If that turns out to lead back into the client (`window.fetch = glbp.fetch`), it uses the `fetch` that it found at first.
 */
export class GlobalFetch {
  /** The global `fetch` is known to call this client. */
  loops = false
  readonly #original = globalThis.fetch
  /** The URLs for which `pass` awaits a replaced `fetch`. */
  readonly #passing = new Set<string>()

  readonly sendOriginal: typeof fetch = (input, init) => this.#original.call(undefined, input, init)

  readonly send: typeof fetch = async (input, init) => {
    if (init?.signal && !this.loops) outgoing.add(init.signal)
    return this.#call(input, init)
  }

  /** Sends the application's request unchanged. It has no signal of the client, so only its URL shows that it has come back. */
  readonly pass: typeof fetch = async (input, init) => {
    const url = bareUrl(targetOf(input))
    if (sending || this.#passing.has(url)) return this.sendOriginal(input, init)
    this.#passing.add(url)
    try {
      return await this.#call(input, init)
    } finally {
      this.#passing.delete(url)
    }
  }

  /** The global `fetch` may be a wrapper around this client. */
  get isReplaced(): boolean {
    return this.loops || globalThis.fetch !== this.#original
  }

  /** Whether a call of `glbp.fetch` is a client's own request that has come back. */
  isEcho(input: unknown, init?: RequestInit): boolean {
    // Clients send absolute URLs only. A path comes from a wrapper that makes a request of its own.
    if (typeof input === 'string' && input.startsWith('/')) return false
    return sending || (!!init?.signal && outgoing.has(init.signal))
  }

  #call(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
    const send = this.loops ? this.#original : globalThis.fetch
    sending = true
    try {
      return send(input, init)
    } finally {
      sending = false
    }
  }
}
