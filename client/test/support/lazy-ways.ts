// Sends the same request with fetch or with axios, on a page of lazy-page.ts.
import axios, { AxiosError, type AxiosAdapter, type AxiosResponse } from 'axios'
import type { Glbp, GlbpInit } from '../../src/types.js'
import type { LazyPage } from './lazy-page.js'

/** Stands for axios's XMLHttpRequest adapter. */
export const transport = (send: typeof fetch): AxiosAdapter => async (config) => {
  const { method = 'get', data, signal, headers, timeout } = config
  const init = { method: method.toUpperCase(), body: data as BodyInit, signal: signal as AbortSignal, headers: { ...headers } as HeadersInit }
  const { status } = await new Promise<Response>((resolve, reject) => {
    const timer = timeout ? setTimeout(() => reject(new AxiosError(`timeout of ${timeout}ms exceeded`, 'ECONNABORTED', config, {})), timeout) : undefined
    void send(axios.getUri(config), init)
      .then(resolve, () => reject(signal?.aborted ? new axios.CanceledError() : new AxiosError('Network Error', 'ERR_NETWORK', config, {})))
      .then(() => clearTimeout(timer))
  })
  const response = { status, headers: {}, config, data: '' } as AxiosResponse
  if (status >= 400) throw new AxiosError(`status ${status}`, 'ERR_BAD_RESPONSE', config, {}, response)
  return response
}

type Send = (url: string, init?: GlbpInit) => Promise<number>
/** Ways to send a request, which resolve with its status. */
export const WAYS: Record<string, (glbp: Glbp, page: LazyPage) => Send> = {
  fetch: (glbp) => async (url, init) => (await glbp.fetch(url, init)).status,
  axios(glbp, page) {
    const http = axios.create({ adapter: page.glbpAdapter(glbp, { adapter: transport(fetch) }) })
    return (url, { method = 'GET', body, signal, glbp: own, keepalive } = {}) =>
      http.request<unknown, AxiosResponse, unknown>({ url, method, data: body, glbp: own, ...(signal && { signal }), ...(keepalive && { fetchOptions: { keepalive } }) })
        .then(({ status }) => status, (error: AxiosError) => error.response?.status ?? Promise.reject(error))
  },
}
