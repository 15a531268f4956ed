import type { GlbpOptions } from '../types.js'

/**
 * What the option `credentials` changes in a request for the API. It also forces the mode `cors`: `same-origin` would block a request
 * to a gateway, and `no-cors` would hide its response.
 * @param own the request's own value.
 */
export function credentialsFor({ credentials }: Pick<GlbpOptions, 'credentials'>, own: RequestCredentials | undefined): RequestInit | undefined {
  return credentials && own !== 'omit' ? { credentials, mode: 'cors' } : undefined
}
