// Reads and copies the arguments of `fetch`.
import type { GlbpInit, Target } from '../types.js'

/** The properties of a Request that are also options of `fetch`, apart from its body. */
const REQUEST_OPTIONS = [
  'method', 'headers', 'mode', 'credentials', 'cache', 'redirect', 'referrer', 'referrerPolicy', 'integrity', 'keepalive', 'signal',
] as const

export const isRequest = (input: Target): input is Request => 'clone' in Object(input)
export const targetOf = (input: Target): string => (isRequest(input) ? input.url : String(input))

/** `fetch` also reads inherited properties and getters, which a spread leaves out. */
export function copyInit(given: GlbpInit | undefined): GlbpInit {
  const source = Object(given) as Record<string, unknown>
  const names = [...REQUEST_OPTIONS, 'body', 'duplex', 'priority', 'glbp'].filter((name) => name in source)
  return { ...given, ...Object.fromEntries(names.map((name) => [name, source[name]])) }
}

export function optionsOf(request: Request, overrides: RequestInit = {}): RequestInit {
  const init: RequestInit = Object.fromEntries<unknown>([
    ...REQUEST_OPTIONS.map((name) => [name, request[name]] as const),
    ...Object.entries(overrides).filter(([, value]) => value !== undefined),
  ])
  // Drop the mode `navigate`, which a service worker's Request can have, because `fetch` rejects it as an option.
  if (init.mode === 'navigate') delete init.mode
  return init
}

/** Each attempt gets its own copy, because tracers add their headers to the object that they are given. */
export function copyHeaders(headers: HeadersInit): HeadersInit {
  if (Array.isArray(headers)) return headers.map(([name, value]): [string, string] => [name, value])
  return Symbol.iterator in headers ? new Headers([...headers]) : { ...headers }
}
