import type { Core } from '../core.js'
import type { GlbpInit, Target } from '../types.js'
import { classify, isIdempotent, type Kind } from './policy.js'

export const IDEMPOTENCY_KEY = 'Idempotency-Key'
const UPLOAD_BYTES = 65_536
/** The properties of a Request that are also options of `fetch`, apart from its body. */
const REQUEST_OPTIONS = [
  'method', 'headers', 'mode', 'credentials', 'cache', 'redirect', 'referrer', 'referrerPolicy', 'integrity', 'keepalive', 'signal',
] as const

/** A request as it was at the call. Later changes to the caller's objects do not affect it. */
export interface Captured {
  target: string
  init: RequestInit & { method: string; headers: Headers }
  /** The body of a Request object, which can only be read asynchronously. Unlike bytes, a Blob survives a 307 in Node 20. */
  pendingBody: Promise<Blob> | undefined
  kind: Kind
  glbp: NonNullable<GlbpInit['glbp']>
}

/** Unlike `instanceof`, this recognizes objects from other frames. */
const typeName = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1)
const isRequest = (input: Target): input is Request => 'clone' in Object(input)
const isStream = (body: unknown): boolean => 'getReader' in Object(body) || Symbol.asyncIterator in Object(body)

export const targetOf = (input: Target): string => (isRequest(input) ? input.url : String(input))

/** @throws TypeError for arguments that `fetch` would reject. */
export function capture({ env, options }: Core, input: Target, given?: GlbpInit): Captured {
  const { glbp = {}, ...overrides }: GlbpInit = given && isRequest(given as Target) ? optionsOf(given as Request) : copyInit(given)
  const init = isRequest(input) ? optionsOf(input, overrides) : overrides
  if (init.signal && typeof init.signal.addEventListener !== 'function') throw new TypeError('glbp: signal is not an AbortSignal')
  const streams = isStream(init.body)
  // The constructor validates and normalizes. An empty stand-in for the body saves a copy, and adds no Content-Type.
  const standIn = init.body && !streams ? new Uint8Array() : (init.body ?? null)
  const { method, headers } = new Request('http://gateway', { ...init, body: standIn, signal: null })
  if (options.idempotencyKey && !isIdempotent(method) && !glbp.read && !headers.has(IDEMPOTENCY_KEY))
    headers.set(IDEMPOTENCY_KEY, `${env.random()}${env.random()}`)
  const source = [given as Target, input].find(isRequest)
  // Firefox has no Request.body, so only null means that there is none.
  const inheritsBody = source && source.body !== null && standIn === null
  return {
    target: targetOf(input),
    init: { ...init, method, headers, ...(init.body && { body: copyBody(init.body) }) },
    pendingBody: inheritsBody ? source.blob() : undefined,
    kind: classify({ ...glbp, method, streams, hasKey: headers.has(IDEMPOTENCY_KEY) }),
    glbp: { ...glbp },
  }
}

/** `fetch` also reads inherited properties and getters, which a spread leaves out. */
function copyInit(given: GlbpInit | undefined): GlbpInit {
  const source = Object(given) as Record<string, unknown>
  const names = [...REQUEST_OPTIONS, 'body', 'duplex', 'priority', 'glbp'].filter((name) => name in source)
  return { ...given, ...Object.fromEntries(names.map((name) => [name, source[name]])) }
}

function optionsOf(request: Request, overrides: RequestInit = {}): RequestInit {
  const init: RequestInit = Object.fromEntries<unknown>([
    ...REQUEST_OPTIONS.map((name) => [name, request[name]] as const),
    ...Object.entries(overrides).filter(([, value]) => value !== undefined),
  ])
  // Scripts cannot send a navigation.
  if (init.mode === 'navigate') delete init.mode
  return init
}

function copyBody(body: BodyInit): BodyInit {
  if (ArrayBuffer.isView(body)) return new Uint8Array(body.buffer, body.byteOffset, body.byteLength).slice()
  switch (typeName(body)) {
    case 'ArrayBuffer':
      return (body as ArrayBuffer).slice(0)
    case 'URLSearchParams':
      return new URLSearchParams(body as URLSearchParams)
    case 'FormData': {
      const copy = new FormData()
      for (const [name, value] of body as FormData) copy.append(name, value)
      return copy
    }
    default:
      // Strings and Blobs are immutable, and a stream is sent once.
      return body
  }
}

/** Whether the body is large or of unknown size. */
export function isUpload({ init: { body } }: Captured): boolean {
  const { length, byteLength, size } = Object(body) as Partial<Record<string, number>>
  return !!body && (size ?? byteLength ?? length ?? Infinity) > UPLOAD_BYTES
}
