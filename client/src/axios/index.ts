import type { AxiosAdapter, AxiosRequestConfig } from 'axios'
import type { Glbp, GlbpInit, GlbpOptions } from '../index.js'
import { Call } from './call.js'

declare module 'axios' {
  interface AxiosRequestConfig {
    /** The per-request options of `glbp.fetch`. Its `timeout` overrides axios's. */
    glbp?: GlbpInit['glbp']
  }
}

export interface GlbpAdapterOptions {
  /** The adapter that sends each attempt, such as `'fetch'`. Default: axios's own choice. */
  adapter?: AxiosRequestConfig['adapter']
}

/**
 * An axios adapter with failover: `axios.create({ adapter: glbpAdapter(glbp) })`. The client chooses the gateway and
 * axios's own adapter sends each attempt, so responses, errors and progress events are axios's. Leave `baseURL` empty,
 * or set it to a path.
 */
export function glbpAdapter(glbp: Glbp, { adapter }: GlbpAdapterOptions = {}): AxiosAdapter {
  const { options } = glbp as { options?: GlbpOptions }
  let warned = false
  return async (config) => {
    if ('axios-retry' in config && !warned) {
      warned = true
      console.warn("glbp: axios-retry multiplies the client's own retries: remove it")
    }
    return new Call(config, { adapter, fetch: config.glbp?.fetch ?? options?.env?.fetch }).run(glbp, options?.apiPaths)
  }
}
