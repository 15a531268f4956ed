import type { Member } from '../gateways/member.js'
import type { GlbpStream, Source } from '../types.js'
import { joinUrl } from '../url.js'
import { CONNECTING, Connection, type LiveContext } from './connection.js'
import { FetchedEvents } from './fetched-events.js'

/** An EventSource that fails over, and resumes after the last event that it received. */
export class LiveEvents extends Connection<Source> implements GlbpStream {
  readonly CLOSED = 2
  readonly withCredentials: boolean
  readonly #path: string
  #lastEventId = ''
  #isOpen = false
  /** An EventSource has given up. It hides the status, so the next connection uses `fetch` to tell a 401 from a 502. */
  #needsStatus = false

  constructor(context: LiveContext, path: string, withCredentials = false) {
    super(context)
    this.#path = path
    this.withCredentials = withCredentials
  }

  /** Listeners of `error` read this to learn whether the stream will reconnect. */
  override get readyState(): number {
    const state = super.readyState
    return state === this.CLOSED && !this.ended && !(this.current instanceof FetchedEvents) ? CONNECTING : state
  }

  close(): void {
    this.end()?.close()
  }

  protected override get session(): string | undefined {
    return this.context.choice.sessionOf(undefined, this.withCredentials ? { credentials: 'include' } : undefined)
  }

  /** Many servers send the headers only with the first event. Probes detect a dead gateway. */
  protected override get openTimeoutMs(): number {
    return Infinity
  }

  protected open(member: Member): Source {
    const { env } = this.context
    const url = joinUrl(member.url, this.#path)
    const { withCredentials } = this
    this.url = url
    this.#isOpen = false
    if (env.events) return env.events(url, this.#lastEventId)
    // A new EventSource can neither start from an ID nor find out whether it may keep the page's cookies.
    const isPlain = !this.#needsStatus && !this.#lastEventId && !this.context.credentials.leavesOrigin(member, {})
    if (isPlain && typeof EventSource !== 'undefined') return new EventSource(url, { withCredentials })
    return new FetchedEvents(this.context, member, url, { credentials: withCredentials ? 'include' : 'same-origin' }, this.#lastEventId)
  }

  protected handle(event: Event): void {
    if ('data' in event) this.#lastEventId = (event as Partial<MessageEvent>).lastEventId ?? this.#lastEventId
    else if (event.type === 'open') this.#isOpen = true
    else if (event.type === 'error') this.#onError()
  }

  #onError(): void {
    const { current, member } = this
    if (current instanceof FetchedEvents) {
      this.#lastEventId = current.lastEventId
      if (current.finished) this.close()
      else this.reconnect(current.delayMs)
    } else if (member && this.#isOpen && current?.readyState === CONNECTING) {
      // The browser resumes the stream by itself. It moves if that fails, or if the probe does.
      this.#isOpen = false
      void this.context.prober.suspect(member)
    } else {
      this.#needsStatus = current?.readyState === this.CLOSED
      this.reconnect()
    }
  }
}
