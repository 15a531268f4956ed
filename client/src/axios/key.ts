// Keeps the key of the option `idempotencyKey` when an interceptor sends a request again, as in `http(error.config)`.
import type { AxiosRequestConfig } from 'axios'
import type { GlbpOptions } from '../index.js'
import { isSameBody } from '../rules/body.js'
import { IDEMPOTENCY_KEY, takesKey } from '../rules/key.js'
import { plainHeaders, toHeaders, type HeaderValues } from './request.js'
import type { Target } from './target.js'

/**
 * `glbpKey` carries the `RequestKey` to a resend, since axios copies settings that it does not know. It is a function, because
 * an object would not survive deep clones and Vue's proxies.
 */
type Config = AxiosRequestConfig & { glbpKey?: () => unknown }

const hasOwnKey = (config: AxiosRequestConfig): boolean => toHeaders(plainHeaders(config)).has(IDEMPOTENCY_KEY)

/** Whether the request has a key of the app's, or gets one from the client. */
export const isKeyed = (config: AxiosRequestConfig, options: GlbpOptions = {}): boolean =>
  hasOwnKey(config) || takesKey(options, config.method, config.glbp)

/**
 * The key that the client has added to a request. It stays out of the config's headers, where it would also reach a
 * resend with another URL or body. A BFF would take that for a repeat, and never apply it.
 */
export class RequestKey {
  readonly #config: Config
  readonly #destination: Target
  readonly #data: unknown
  /** The method and the URL with its parameters, as they were sent. */
  #target: string | undefined
  #value: string | undefined

  /** @param data a copy of the body that the app cannot change. */
  constructor(config: Config, destination: Target, data: unknown) {
    this.#config = config
    this.#destination = destination
    this.#data = data
    const earlier = config.glbpKey?.()
    if (earlier instanceof RequestKey && earlier.#target === this.#currentTarget() && isSameBody(earlier.#data, data)) this.#keep(earlier.#value)
  }

  get header(): HeaderValues {
    return this.#value ? { [IDEMPOTENCY_KEY]: this.#value } : {}
  }

  /** Takes the key from an attempt that the client has prepared. */
  adopt({ headers }: RequestInit): void {
    if (!this.#value) this.#keep(new Headers(headers).get(IDEMPOTENCY_KEY))
  }

  #keep(value: string | null | undefined): void {
    if (!value || hasOwnKey(this.#config)) return
    this.#value = value
    this.#target = this.#currentTarget()
    this.#config.glbpKey = () => this
  }

  #currentTarget(): string {
    return `${this.#config.method} ${this.#destination.withQuery(this.#destination.url)}`
  }
}
