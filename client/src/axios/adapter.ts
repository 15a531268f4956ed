import type { AxiosRequestConfig, AxiosResponse, InternalAxiosRequestConfig } from 'axios'
import type { Glbp, GlbpOptions } from '../index.js'
import type { Handover } from '../rules/handover.js'
import { bareUrl, isAllOutsideApi } from '../url.js'
import { Bypass } from './bypass.js'
import { Call } from './call.js'
import { knownGateways } from './gateways.js'
import { isKeyed } from './key.js'

export interface GlbpAdapterOptions {
  /** The adapter that sends each attempt, such as `'fetch'`. Default: axios's own choice. */
  adapter?: AxiosRequestConfig['adapter']
}

/** axios passes only `config`. The second argument is for `glbp-client/lazy/axios`. */
export type AdapterWithHandover = (config: InternalAxiosRequestConfig, handover?: Handover<AxiosResponse>) => Promise<AxiosResponse>

/** The warning for a `baseURL` under which no request can use a gateway. */
function baseUrlWarning(glbp: Glbp, { baseURL }: AxiosRequestConfig, { apiPaths }: GlbpOptions = {}): string | undefined {
  // Before the first pool, the URL of a gateway would look like a third party's.
  if (!baseURL || !apiPaths || !glbp.gateways.length) return undefined
  const base = String(baseURL)
  if (!isAllOutsideApi(base, apiPaths, knownGateways(glbp), globalThis)) return undefined
  return `requests under the axios baseURL ${bareUrl(base)} use no gateway, because the option apiPaths (${apiPaths.join(', ')}) excludes them. `
    + 'Remove apiPaths, or add the path of baseURL to it. If baseURL has a host, list that origin in the option gateways'
}

/** The adapter of an enabled client. */
export function adapterWithHandover(glbp: Glbp, { adapter }: GlbpAdapterOptions): AdapterWithHandover {
  const client = glbp as { options?: GlbpOptions; warnOnce?(text: string, topic: string): void }
  const { options } = client
  const now = (): number => options?.env?.now?.() ?? performance.now()
  const bypass = new Bypass(glbp, now, (text) => client.warnOnce?.(text, 'axios bypass'))
  let warned = false
  return async (config, handover) => {
    // Warn about axios-retry, except for a request with an Idempotency-Key. Such a write may need more retries than the client
    // makes, for example to outlast an outage of the database.
    if ('axios-retry' in config && !warned && !isKeyed(config, options)) {
      warned = true
      console.warn("glbp: axios-retry multiplies the client's own retries: remove it, or use it only on an instance whose requests all have an Idempotency-Key")
    }
    const warning = baseUrlWarning(glbp, config, options)
    if (warning) client.warnOnce?.(warning, 'baseURL')
    if (config.timeout && Number.isNaN(Number(config.timeout)))
      client.warnOnce?.("axios's timeout is not a number, so it sets no limit: give it in milliseconds, as in timeout: 5000", 'axios timeout')
    return new Call(config, { adapter, fetch: config.glbp?.fetch ?? options?.env?.fetch }, handover).run(glbp, bypass, options)
  }
}
