// glbp-client/lazy/axios: the adapter for a client of glbp-client/lazy.
import type { AxiosAdapter, AxiosResponse, InternalAxiosRequestConfig } from 'axios'
import type { AdapterWithHandover } from '../axios/adapter.js'
import { followCancel } from '../axios/cancel.js'
import type { GlbpAdapterOptions } from '../axios/index.js'
import { plainAdapter } from '../axios/plain.js'
import { credentialsOf } from '../axios/request.js'
import { fullUrl, givenUrl, usesBase } from '../axios/target.js'
import { defaultAdapter } from '../axios/transport.js'
import { copyBody } from '../rules/body.js'
import { credentialsFor } from '../rules/credentials.js'
import type { Glbp } from '../types.js'
import type { LazyClient } from './client.js'
import { download } from './download.js'
import { pinned } from './url.js'

export type { GlbpAdapterOptions }

const file = download(() => import('./glbp-axios.js'), (module) => {
  module.setDefaultAdapter(defaultAdapter)
  return module.adapterWithHandover
})

/** Keeps later changes to the app's objects from affecting a request that has to wait. */
function pin(config: InternalAxiosRequestConfig): void {
  const given = givenUrl(config)
  const url = pinned(given)
  if (url !== given) Object.assign(config, { baseURL: '', url })
  if (config.data) config.data = copyBody<unknown>(config.data)
  if (config.params) config.params = copyBody<unknown>(config.params)
}

/** Like `glbpAdapter` of `glbp-client/axios`. Its code is loaded together with the client's. */
export function glbpAdapter(glbp: Glbp, { adapter }: GlbpAdapterOptions = {}): AxiosAdapter {
  const lazy = glbp as LazyClient
  const { options } = lazy
  const plain = plainAdapter(adapter, options)
  if (options.enabled === false) return plain
  if (!lazy.loader) throw new TypeError('glbp: import createGlbp from glbp-client/lazy, or glbpAdapter from glbp-client/axios')

  lazy.loader.add(file)
  let whole: AdapterWithHandover | undefined
  const withClient: AdapterWithHandover = (config, handover) => (whole ??= file.value!(lazy.client!, { adapter }))(config, handover)

  return async (config) => {
    if (file.value && lazy.client) return withClient(config)
    const cancellation = new AbortController()
    followCancel(config, cancellation)
    pin(config)
    return lazy.dispatch<AxiosResponse>({
      url: fullUrl(config),
      method: config.method,
      glbp: config.glbp,
      body: config.data,
      signal: cancellation.signal,
      keepalive: config.fetchOptions?.keepalive as boolean | undefined,
      isOwnCall: usesBase(config),
      timeout: config.timeout,
      file,
      sendPlain: () => plain(config),
      sendAlone: ({ attempt: { signal }, limitMs, isOwn }) =>
        plain(config, { signal, timeout: limitMs(config.data), ...(!isOwn && credentialsFor(options, credentialsOf(config, adapter)) && { withCredentials: true }) }),
      sendWithClient: (handover) => withClient(config, handover),
    })
  }
}
