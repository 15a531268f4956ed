import { dial } from '../env.js'
import type { Member } from '../gateways/member.js'
import type { GlbpSocket, Socket } from '../types.js'
import type { Address } from './address.js'
import { CONNECTING, Connection, type LiveContext } from './connection.js'
import type { Duplicates, Tracked } from './duplicates.js'
import type { PathSupply } from './path-supply.js'

const NORMAL_CLOSURE = 1000
const ABNORMAL_CLOSURE = 1006
const FIRST_REGISTERED_CODE = 3000
const FIRST_APPLICATION_CODE = 4000
const LAST_CODE = 4999
const REASON_BYTES_MAX = 123
/** An expired token is suspected after this many refusals in a row. A restart of the BFFs can explain a few. */
const REFUSALS_MAX = 5

interface SocketContext extends LiveContext {
  readonly duplicates: Duplicates
}

/** A socket from `env.socket` need not have all the properties of a WebSocket. */
type Underlying = Socket & Partial<Pick<GlbpSocket, 'binaryType' | 'bufferedAmount' | 'protocol' | 'extensions'>>

/** A WebSocket that fails over. */
export class LiveSocket extends Connection<Underlying> implements GlbpSocket {
  readonly CLOSING = 2
  readonly CLOSED = 3
  readonly #duplicates: Duplicates
  readonly #protocols: string | string[] | undefined
  #binaryType: GlbpSocket['binaryType'] | undefined
  #closing = false
  /** The current connection has fired its `close` event. */
  #isReportingClose = false
  /** Whether the application hears of the current connection's failure. Its `error` and `close` events share this decision. */
  #isFailureReported: boolean | undefined
  /** Undefined until the application's function has first returned a path. */
  #tracked: Tracked | undefined
  /** Attempts in a row that a gateway has refused or closed at once, although it then passed a probe. */
  #refusals = 0

  constructor(context: SocketContext, path: Address | PathSupply, protocols?: string | string[]) {
    super(context, path)
    this.#duplicates = context.duplicates
    this.#protocols = protocols
  }

  override get readyState(): number {
    return this.#closing ? this.CLOSING : super.readyState
  }

  get onclose(): GlbpSocket['onclose'] {
    return this.listeners.handler('close')
  }

  set onclose(handler: GlbpSocket['onclose']) {
    this.listeners.setHandler('close', handler)
  }

  get binaryType(): GlbpSocket['binaryType'] {
    return this.current?.binaryType ?? this.#binaryType ?? 'blob'
  }

  set binaryType(type: GlbpSocket['binaryType']) {
    this.#binaryType = type
    if (this.current) this.current.binaryType = type
  }

  get bufferedAmount(): number {
    return this.current?.bufferedAmount ?? 0
  }

  get protocol(): string {
    return this.current?.protocol ?? ''
  }

  get extensions(): string {
    return this.current?.extensions ?? ''
  }

  /** Like a WebSocket, it throws while connecting and discards data once closed. */
  send(data: Parameters<Socket['send']>[0]): void {
    if (this.readyState === CONNECTING) throw new DOMException('glbp: the socket is not open: send after its event `open`', 'InvalidStateError')
    this.current?.send(data)
  }

  close(code?: number, reason?: string): void {
    if (code !== undefined && code !== NORMAL_CLOSURE && !(code >= FIRST_REGISTERED_CODE && code <= LAST_CODE))
      throw new DOMException(`glbp: the close code ${code} is neither 1000 nor from 3000 to 4999`, 'InvalidAccessError')
    if (reason && new TextEncoder().encode(reason).length > REASON_BYTES_MAX)
      throw new DOMException(`glbp: the close reason is longer than ${REASON_BYTES_MAX} bytes`, 'SyntaxError')
    if (this.ended) return
    const { current, readyState } = this
    const onClose = (event: Event): void => {
      this.#closing = false
      if (this.#untrack()) this.listeners.dispatch('close', event)
    }
    this.#closing = readyState !== this.CLOSED
    this.end()
    if (this.#tracked) this.#duplicates.closing(this.#tracked)
    // Between two connections, it closes like a WebSocket that is still connecting.
    if (!current) this.context.env.after(0, () => onClose(Object.assign(new Event('close'), { code: ABNORMAL_CLOSURE, reason: '', wasClean: false })))
    else if (this.#isReportingClose) this.#untrack()
    else current.addEventListener('close', onClose)
    current?.close(code, reason)
  }

  protected open(member: Member, address: Address): Underlying {
    const httpUrl = address.at(member)
    const socket: Underlying = dial(this.context.env, httpUrl, this.#protocols)
    this.#tracked ??= this.#duplicates.add(address.given)
    this.url = httpUrl.replace(/^http/, 'ws')
    if (this.#binaryType) socket.binaryType = this.#binaryType
    this.#isReportingClose = false
    this.#isFailureReported = undefined
    socket.addEventListener('close', () => (this.#isReportingClose ||= socket === this.current))
    return socket
  }

  protected override report(event: Event): void {
    if (event.type === 'open' && this.#tracked) this.#duplicates.opened(this.#tracked)
    else if (isFinal(event)) this.#untrack()
    else if ((event.type === 'close' || event.type === 'error') && !this.#mayReportFailure()) return
    super.report(event)
  }

  protected handle(event: Event): void {
    if (event.type !== 'close') return
    if (isFinal(event)) return void this.end()
    const { member, isStable } = this
    this.reconnect()
    if (member && !isStable) void this.#countRefusal(member)
  }

  protected override forgetFailures(): void {
    super.forgetFailures()
    this.#refusals = 0
  }

  #mayReportFailure(): boolean {
    const { member, listeners } = this
    // A failure of the path's function has no gateway and fires no `close`. Without a listener, the application cannot react.
    if (!member || !this.#tracked || !(listeners.has('close') || listeners.has('error'))) return true
    // After an outage, a gateway may be back before its next probe, so its own failed probe is not enough.
    const isOutage = !member.passesProbes && (!member.entry.alive || !this.context.registry.list.some(({ passesProbes }) => passesProbes))
    return (this.#isFailureReported ??= this.#duplicates.failed(this.#tracked, isOutage))
  }

  /** @returns whether the application gets the last `close` event. */
  #untrack(): boolean {
    return !this.#tracked || this.#duplicates.remove(this.#tracked)
  }

  /** Browsers hide the status of a refused WebSocket, so an expired token looks like an outage, except that probes pass. */
  async #countRefusal(member: Member): Promise<void> {
    // This joins the probe that the reconnection has started.
    await this.context.prober.suspect(member)
    this.#refusals = member.outcome === 'ok' ? this.#refusals + 1 : 0
    if (this.#refusals < REFUSALS_MAX || this.ended) return
    // Any part of the path may be the token, so the warning shows none.
    this.context.warnOnce(`gateways that pass their probes keep refusing a socket. ${this.#tokenRemedy} `
      + 'Otherwise check that the user is still logged in, and that the proxy passes WebSockets on', 'refused socket')
  }

  get #tokenRemedy(): string {
    const forPath = this.supply
      ? 'If its path holds a token, check that your function returns a fresh one.'
      : 'If its path or query holds a token that has expired, give socket() a function that returns the path with a fresh token.'
    if (!this.#protocols?.length) return forPath
    return `${forPath} If its subprotocols hold such a token, call close() in its \`close\` handler, and then open a new socket with a fresh token.`
  }
}

/** The server has closed the socket on purpose. */
function isFinal(event: Event): boolean {
  const { type, code } = event as CloseEvent
  return type === 'close' && (code === NORMAL_CLOSURE || code >= FIRST_APPLICATION_CODE)
}
