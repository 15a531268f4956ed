/** About how many bytes the boundary and the header add to each field of a form. */
const FIELD_BYTES = 100
/** A request with a larger body is an upload. */
export const UPLOAD_BYTES = 65_536

/** Unlike `instanceof`, this recognizes objects from other frames. */
const typeName = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1)

/** The package form-data has the same type name, but is a stream. */
export const isForm = (body: unknown): body is FormData => typeName(body) === 'FormData' && Symbol.iterator in Object(body)

/** Copies a mutable body, so that every attempt sends what the caller passed. */
export function copyBody<T>(body: T): T | BodyInit {
  switch (typeName(body)) {
    case 'Uint8Array':
      // A Buffer stays a Buffer. Its own slice() would share the memory.
      return Uint8Array.prototype.slice.call(body)
    case 'ArrayBuffer':
      return (body as ArrayBuffer).slice(0)
    case 'URLSearchParams':
      return new URLSearchParams(body as URLSearchParams)
    case 'FormData': {
      if (!isForm(body)) return body
      const copy = new FormData()
      for (const [name, value] of body) copy.append(name, value)
      return copy
    }
    default:
      // Strings and Blobs are immutable, and a stream is sent once.
      return ArrayBuffer.isView(body) ? new Uint8Array(body.buffer, body.byteOffset, body.byteLength).slice() : body
  }
}

/** The bytes or the fields of a body, or else the body itself. */
function partsOf(body: unknown): ArrayLike<unknown> {
  if (ArrayBuffer.isView(body)) return new Uint8Array(body.buffer, body.byteOffset, body.byteLength)
  if (typeName(body) === 'ArrayBuffer') return new Uint8Array(body as ArrayBuffer)
  const hasFields = ['FormData', 'URLSearchParams'].includes(typeName(body)) && Symbol.iterator in Object(body)
  return hasFields ? [...(body as FormData)].flat() : [body]
}

/** About how many bytes a body takes on the wire; Infinity for a stream, or an object of an unknown kind. */
export function sizeOf(body: unknown): number {
  if (typeof body === 'string') return utf8Length(body)
  if (isForm(body)) return [...body].reduce((sum, [name, value]) => sum + FIELD_BYTES + sizeOf(name) + sizeOf(value), 0)
  const { byteLength, size, type } = Object(body) as { byteLength?: number; size?: number; type?: string }
  // Only the `size` of a Blob counts bytes. That of URLSearchParams counts entries.
  const bytes = byteLength ?? (type === undefined ? undefined : size)
  if (bytes !== undefined) return bytes
  const text = String(body)
  return text.startsWith('[object ') ? Infinity : utf8Length(text)
}

/** A body with its size, which takes a while to count. */
export interface SizedBody {
  body: unknown
  bytes: number
  /** The body is a stream, which the axios adapter sends itself. */
  isAxiosStream?: boolean | undefined
}

export const sized = (body: unknown, isAxiosStream?: boolean): SizedBody => ({ body, bytes: isAxiosStream ? Infinity : sizeOf(body ?? ''), isAxiosStream })

/** The definition of an upload: its body is a form, is large after encoding, or is of unknown size. */
export const isUpload = ({ body, bytes }: SizedBody): boolean => isForm(body) || bytes > UPLOAD_BYTES

/** Unlike a TextEncoder, this makes no copy. */
function utf8Length(text: string): number {
  let bytes = text.length
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index)
    const isSurrogate = unit >= 0xd800 && unit <= 0xdfff
    if (unit >= 0x80) bytes += unit < 0x800 || isSurrogate ? 1 : 2
  }
  return bytes
}

/** Whether two bodies have the same content. A Blob or a stream equals only itself. */
export function isSameBody(one: unknown, other: unknown): boolean {
  const [parts, otherParts] = [partsOf(one), partsOf(other)]
  return parts.length === otherParts.length && Array.prototype.every.call(parts, (part, index) => part === otherParts[index])
}

/**
 * Reads the body of a Request object, so that it can be sent to any gateway. Reading is asynchronous, and an unloading page
 * runs no further task, so a `keepalive` body is read in microtasks or sent unread.
 * A library that measures an upload's progress by this reading, as ky does, reports 100 % at once.
 */
export class RequestBody {
  /** The request has `keepalive`, so the page may be unloading. */
  readonly isUrgent: boolean
  readonly #request: Request
  #content: Promise<BodyInit | null> | undefined

  /** @throws TypeError if the body has been used. */
  constructor(request: Request, isUrgent: boolean) {
    if (request.bodyUsed) throw new TypeError('glbp: the body of the Request has already been used')
    this.#request = request
    this.isUrgent = isUrgent
  }

  /**
   * Whether an unloading page could send this body only to the Request's own URL. That is so in Firefox, which has no
   * `Request.body` through which to read it in time.
   */
  get isTiedToUrl(): boolean {
    return this.isUrgent && !this.#request.body
  }

  /** The Request itself, if it is still unread and has this URL. */
  takeFor(url: string): Request | undefined {
    if (this.#content || this.#request.url !== url) return undefined
    const copy = this.#request.clone()
    // Read the body now in case a retry needs it. That retry would report an error, so it is ignored here.
    this.read().catch(() => undefined)
    return copy
  }

  /** Reads the body once, and resolves with null if it is empty. */
  read(): Promise<BodyInit | null> {
    const stream = this.isUrgent && this.#request.body
    return (this.#content ??= stream ? readBytes(stream) : this.#request.blob().then((blob) => (blob.size ? blob : null)))
  }
}

/** Unlike `blob()`, this takes only microtasks for a body that is in memory and was never cloned. */
async function readBytes(stream: ReadableStream<Uint8Array>): Promise<BodyInit | null> {
  const reader = stream.getReader()
  const chunks: number[][] = []
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) chunks.push([...chunk.value])
  return chunks.length ? new Uint8Array(chunks.flat()) : null
}
