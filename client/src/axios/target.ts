import axios, { type AxiosRequestConfig } from 'axios'
import { resolved } from '../rules/address.js'
import { copyBody } from '../rules/body.js'
import { baseOf, normalizeOrigin, resolvePath } from '../url.js'
import { bare } from './transport.js'

/** `baseURL` and `url`, joined as axios does. XMLHttpRequest and Node also accept a URL object. */
export const givenUrl = (config: AxiosRequestConfig): string =>
  bare().getUri({ ...config, url: String(config.url ?? ''), baseURL: String(config.baseURL || ''), params: undefined })

/** Whether `baseURL` has a part in the URL. */
export const usesBase = (config: AxiosRequestConfig): boolean => givenUrl(config) !== String(config.url ?? '')

/** `givenUrl` with the query, and resolved against the page. */
export function fullUrl(config: AxiosRequestConfig): string {
  const given = givenUrl(config)
  const query = serializeParams(config)
  const url = query ? `${given.replace(/#.*/s, '')}${given.includes('?') ? '&' : '?'}${query}` : given
  return resolved(url)?.href ?? url
}

/** Where a request goes, as it was at the call. Later changes to the app's objects do not affect it. */
export class Target {
  /** The result of `givenUrl`. The transport appends `params`. */
  readonly given: string
  /** The same, resolved against the page, and in the spelling that the client compares with its gateways. */
  readonly url: string
  /** `baseURL` has no part in the URL. */
  readonly ignoresBase: boolean
  /** The settings that give each attempt the same query. */
  readonly query: AxiosRequestConfig
  /** Undefined if `params` is missing or invalid. The transport reports the latter in its own way. */
  readonly #queryText: string | undefined

  constructor(config: AxiosRequestConfig) {
    this.given = givenUrl(config)
    this.ignoresBase = this.given === String(config.url ?? '')
    this.#queryText = serializeParams(config)
    // A URL that consists only of `params` replaces the page's query, which an empty one keeps.
    const isOnlyQuery = Boolean(this.#queryText) && /^(#|$)/.test(this.given) && baseOf(globalThis) !== undefined
    this.url = normalizeOrigin(resolvePath(isOnlyQuery ? '?' : this.given, globalThis), globalThis.location?.origin)
    this.query = this.#queryText === undefined ? {} : querySettings(config, this.#queryText)
  }

  withQuery(url: string): string {
    return this.#queryText === undefined ? url : bare().getUri({ ...this.query, url })
  }
}

function serializeParams({ params, paramsSerializer }: AxiosRequestConfig): string | undefined {
  if (!params) return undefined
  try {
    return bare().getUri({ url: '', params: params as unknown, paramsSerializer } as AxiosRequestConfig).slice(1)
  } catch {
    return undefined
  }
}

/** The query stays out of the URL, because Node's adapter would then escape more characters. */
function querySettings({ params, paramsSerializer }: AxiosRequestConfig, text: string): AxiosRequestConfig {
  const serialize = (): string => text
  // axios 0.27 takes only a function. 1.0 knows no `serialize`, and uses the other settings.
  return { params: copyBody<unknown>(params), paramsSerializer: axios.VERSION.startsWith('0.27.') ? serialize : { ...paramsSerializer, serialize } }
}
