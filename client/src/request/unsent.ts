/** A proxy that could not connect to its BFF repeats the request's method and target in this header: `POST /api/orders?id=7`. */
export const UNSENT = 'GLBP-Unsent'

/** A mock or a polyfill may lack any of these. */
type Reply = Partial<Pick<Response, 'headers' | 'redirected' | 'url'>>

/** The value of the header for a request. Transports escape different characters, so the target is normalized as `fetch` does. */
export function unsentValue(method: string, url: string): string {
  const { pathname, search } = new URL(url)
  return `${method} ${pathname}${search}`
}

/**
 * Whether the response proves that no BFF has seen this request. A BFF may have applied it and then redirected it, so the header
 * must name this very request, and nothing may show a redirect.
 */
export function isUnsent({ headers, redirected, url: finalUrl }: Reply, method: string, url: string): boolean {
  const [, namedMethod, target] = /^(\S+) (\/\S*)$/.exec(headers?.get?.(UNSENT) ?? '') ?? []
  if (!namedMethod || redirected) return false
  const { origin } = new URL(url)
  const expected = unsentValue(method, url)
  if (finalUrl && !(finalUrl.startsWith(`${origin}/`) && unsentValue(method, finalUrl) === expected)) return false
  return unsentValue(namedMethod, origin + target) === expected
}
