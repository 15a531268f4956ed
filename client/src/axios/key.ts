// Keeps the key of the option `idempotencyKey` when an interceptor sends a request again, as in `http(error.config)`.
import type { AxiosRequestConfig } from 'axios'
import type { GlbpOptions } from '../index.js'
import { isSameBody } from '../rules/body.js'
import { IDEMPOTENCY_KEY, newKey, takesKey } from '../rules/key.js'
import { plainHeaders, type HeaderValues } from './request.js'
import { fullUrl } from './target.js'

/** A key, with the request for which it was made. It is plain data, because the lazy entry's files each have their own copy of this module. */
interface MadeKey {
  value: string
  /** The method, and the URL with its parameters. */
  target: string
  data: unknown
}

/**
 * `glbpKey` carries the key to a resend, since axios copies settings that it does not know. It is a function, because
 * an object would not survive deep clones and Vue's proxies.
 */
type Config = AxiosRequestConfig & { glbpKey?: () => MadeKey }

const hasOwnKey = (config: AxiosRequestConfig): boolean =>
  Object.entries(plainHeaders(config)).some(([name, value]) => name.toLowerCase() === IDEMPOTENCY_KEY.toLowerCase() && (value ?? false) !== false)

/** Whether the request has a key of the app's, or gets one from the client. */
export const isKeyed = (config: AxiosRequestConfig, options: GlbpOptions = {}): boolean =>
  hasOwnKey(config) || takesKey(options, config.method, config.glbp)

/**
 * The header with the key that the client adds to a request for the API, if any. It stays out of the config's headers, where it would also
 * reach a resend with another URL or body. A BFF would take that for a repeat, and never apply it.
 * @param data a copy of the body that the app cannot change.
 */
export function keyHeader(config: Config, data: unknown, options: GlbpOptions = {}): HeaderValues {
  if (!takesKey(options, config.method, config.glbp) || hasOwnKey(config)) return {}
  const target = `${config.method} ${fullUrl(config)}`
  const earlier = config.glbpKey?.()
  const value = earlier?.target === target && isSameBody(earlier.data, data) ? earlier.value : newKey()
  config.glbpKey = () => ({ value, target, data })
  return { [IDEMPOTENCY_KEY]: value }
}
