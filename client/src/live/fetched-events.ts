import { pageOrigin } from '../env.js'
import type { Member } from '../gateways/member.js'
import type { Source } from '../types.js'
import { CONNECTING, type LiveContext } from './connection.js'

const OPEN = 1
const CLOSED = 2

interface StreamRequest {
  url: string
  init: RequestInit
  lastEventId: string
  /** Takes the status of a response that is no stream. @returns whether to stop reconnecting. */
  refused: (status: number) => boolean
}

/** One connection of server-sent events over `fetch`, which can send `Last-Event-ID`. It ends with an `error` event. */
export class FetchedEvents implements Source {
  readyState = CONNECTING
  lastEventId: string
  /** The server has refused the stream, as with 204 or 401, and another gateway would do the same. */
  finished = false
  /** The server has ended the stream in good order. */
  isComplete = false
  hasEvents = false
  /** The server's `retry` time, if it has sent one. */
  retryMs: number | undefined
  readonly #target = new EventTarget()
  readonly #controller = new AbortController()
  readonly #origin: string
  /** The event being parsed. */
  #draft: { type: string; data: string[]; id: string }

  constructor(context: LiveContext, member: Member, { url, init, lastEventId, refused }: StreamRequest) {
    this.lastEventId = lastEventId
    this.#draft = { type: '', data: [], id: lastEventId }
    this.#origin = new URL(url).origin
    const end = (): void => {
      this.readyState = this.finished ? CLOSED : CONNECTING
      this.#target.dispatchEvent(new Event('error'))
    }
    this.#request(context, member, url, init).then((response) => this.#read(response, refused)).then(end, end)
  }

  addEventListener(type: string, listener: (event: Event) => void): void {
    this.#target.addEventListener(type, listener)
  }

  close(): void {
    this.#controller.abort()
  }

  async #request(context: LiveContext, member: Member, url: string, init: RequestInit): Promise<Response> {
    const { env, credentials } = context
    const { signal } = this.#controller
    const moved = credentials.leavesOrigin(member, init) && (await credentials.optionsFor(member, url))
    const send = (headers?: Record<string, string>): Promise<Response> =>
      env.fetch(url, { ...init, ...moved, signal, cache: 'no-store', headers: { Accept: 'text/event-stream', ...headers } })
    if (!this.lastEventId) return send()
    // Header values are bytes, and the ID is sent as UTF-8.
    const resume = (): Promise<Response> => send({ 'Last-Event-ID': String.fromCharCode(...new TextEncoder().encode(this.lastEventId)) })
    try {
      return await resume()
    } catch (error) {
      if (signal.aborted || member.sameOrigin || !pageOrigin(env)) throw error
    }
    // If only requests with the header fail, CORS forbids it. A stream with a gap is then better than none.
    const fromStart = await send()
    return resume().then((response) => {
      fromStart.body?.cancel().catch(() => undefined)
      return response
    }, () => {
      context.warnOnce(`event streams cannot resume at ${member.url}: add Last-Event-ID to its Access-Control-Allow-Headers`, 'resume')
      return fromStart
    })
  }

  async #read({ status, headers, body }: Response, refused: StreamRequest['refused']): Promise<void> {
    if (status !== 200 || !body || !/^text\/event-stream/i.test(headers.get('Content-Type') ?? '')) {
      this.finished = refused(status)
      return
    }
    this.readyState = OPEN
    this.#target.dispatchEvent(new Event('open'))
    const reader = body.getReader()
    const decoder = new TextDecoder()
    let rest = ''
    let endedWithCr = false
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const text = decoder.decode(chunk.value, { stream: true })
      if (!text) continue
      // A CRLF can be split between two chunks.
      const lines = (rest + (endedWithCr ? text.replace(/^\n/, '') : text)).split(/\r\n|\r|\n/)
      endedWithCr = text.endsWith('\r')
      rest = lines.pop() ?? ''
      for (const line of lines) this.#parse(line)
    }
    this.isComplete = true
  }

  #parse(line: string): void {
    const [, field, value = ''] = /^([^:]*):? ?(.*)$/s.exec(line) ?? []
    if (!line) this.#dispatch()
    else if (field === 'data') this.#draft.data.push(value)
    else if (field === 'event') this.#draft.type = value
    else if (field === 'id' && !value.includes('\0')) this.#draft.id = value
    else if (field === 'retry' && /^\d+$/.test(value)) this.retryMs = Number(value)
  }

  #dispatch(): void {
    const { type, data, id } = this.#draft
    this.lastEventId = id
    this.#draft = { type: '', data: [], id }
    if (!data.length) return
    this.hasEvents = true
    this.#target.dispatchEvent(new MessageEvent(type || 'message', { data: data.join('\n'), lastEventId: id, origin: this.#origin }))
  }
}
