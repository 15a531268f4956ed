// Sends one attempt with axios's own adapter. Uses only the default export, since axios 0.27 and 1.0 have no other.
import axios, { type Axios, type AxiosError, type AxiosRequestConfig, type AxiosResponse } from 'axios'

/** What the app chose in place of axios's default adapter. */
export interface Transport {
  adapter: AxiosRequestConfig['adapter']
  fetch: typeof fetch | undefined
}

/** How an attempt ended. A status that `validateStatus` rejects has both fields. */
export interface Outcome {
  response?: AxiosResponse
  error?: AxiosError
}

/** Read on import, because an app may replace the default with `glbpAdapter(...)`. */
const defaultAdapter = axios.defaults.adapter

/** An instance without defaults or interceptors: the app's instance has applied its own already. */
export const bare = (): Axios => new axios.Axios({})

/** axios's fetch adapter accepts a custom `fetch` from 1.12. */
function hasFetchAdapter(): boolean {
  const [major = 0, minor = 0] = axios.VERSION.split('.').map(Number)
  return major > 1 || (major === 1 && minor >= 12)
}

/** One function for all requests, because axios keeps an adapter forever for each `fetch` that it is given. */
const delegate = (url: string, { send, ...init }: RequestInit & { send: typeof fetch }): Promise<Response> => send(url, init)

/** Selects axios's fetch adapter for a request that XMLHttpRequest and Node's http cannot serve. */
function adapterSettings(config: AxiosRequestConfig, { adapter, fetch: custom }: Transport): object {
  const hasXhr = typeof XMLHttpRequest !== 'undefined'
  const needsFetch = Boolean(custom ?? config.fetchOptions) || (hasXhr && config.responseType === 'stream')
  const needsXhr = hasXhr && config.onUploadProgress
  if (adapter || needsXhr || !needsFetch || !hasFetchAdapter()) return { adapter: adapter ?? defaultAdapter }
  const send: typeof fetch = (url, init) =>
    (custom ?? fetch)(url, { ...init, headers: new Headers(init?.headers), ...(config.withCredentials && { credentials: 'include' }) })
  return {
    adapter: 'fetch',
    env: { ...config.env, fetch: delegate, Request: null },
    fetchOptions: { ...config.fetchOptions, send },
    // Firefox and Safari would need each gateway's CORS to allow the User-Agent that this adapter adds.
    headers: { 'User-Agent': false, ...(config.headers as object) },
  }
}

/** @param config with an absolute URL and a body that is already transformed. */
export async function transmit(config: AxiosRequestConfig, transport: Transport): Promise<Outcome> {
  const prepared: AxiosRequestConfig = { baseURL: '', transformRequest: [], transformResponse: [] }
  try {
    return { response: await bare().request({ ...config, ...prepared, ...adapterSettings(config, transport) }) }
  } catch (thrown) {
    const error = thrown as AxiosError
    // After a network error, axios 0.27 has a response with status 0.
    return error.response?.status ? { error, response: error.response } : { error }
  }
}
