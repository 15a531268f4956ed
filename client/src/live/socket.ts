import { dial, domError } from '../env.js'
import type { Member } from '../gateways/member.js'
import type { GlbpSocket, Socket } from '../types.js'
import type { Address } from './address.js'
import { CONNECTING, Connection, type LiveContext } from './connection.js'

const NORMAL_CLOSURE = 1000
const ABNORMAL_CLOSURE = 1006
const FIRST_REGISTERED_CODE = 3000
const FIRST_APPLICATION_CODE = 4000
const LAST_CODE = 4999
const REASON_BYTES_MAX = 123

/** A socket from `env.socket` need not have all the properties of a WebSocket. */
type Underlying = Socket & Partial<Pick<GlbpSocket, 'binaryType' | 'bufferedAmount' | 'protocol' | 'extensions'>>

/** A WebSocket that fails over. */
export class LiveSocket extends Connection<Underlying> implements GlbpSocket {
  readonly CLOSING = 2
  readonly CLOSED = 3
  readonly #address: Address
  readonly #protocols: string | string[] | undefined
  #binaryType: GlbpSocket['binaryType'] | undefined
  #closing = false
  /** The current connection has fired its `close` event. */
  #isReportingClose = false

  constructor(context: LiveContext, address: Address, protocols?: string | string[]) {
    super(context)
    this.#address = address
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
    if (this.readyState === CONNECTING) throw domError('glbp: the socket is not open: send after its event `open`', 'InvalidStateError')
    this.current?.send(data)
  }

  close(code?: number, reason?: string): void {
    if (code !== undefined && code !== NORMAL_CLOSURE && !(code >= FIRST_REGISTERED_CODE && code <= LAST_CODE))
      throw domError(`glbp: the close code ${code} is neither 1000 nor from 3000 to 4999`, 'InvalidAccessError')
    if (reason && new TextEncoder().encode(reason).length > REASON_BYTES_MAX)
      throw domError(`glbp: the close reason is longer than ${REASON_BYTES_MAX} bytes`, 'SyntaxError')
    if (this.ended) return
    const { current, readyState } = this
    const onClose = (event: Event): void => {
      this.#closing = false
      this.listeners.dispatch('close', event)
    }
    this.#closing = readyState !== this.CLOSED
    this.end()
    // Between two connections, it closes like a WebSocket that is still connecting.
    if (!current) this.context.env.after(0, () => onClose(Object.assign(new Event('close'), { code: ABNORMAL_CLOSURE, reason: '', wasClean: false })))
    else if (!this.#isReportingClose) current.addEventListener('close', onClose)
    current?.close(code, reason)
  }

  protected open(member: Member): Underlying {
    const httpUrl = this.#address.at(member)
    const socket: Underlying = dial(this.context.env, httpUrl, this.#protocols)
    this.url = httpUrl.replace(/^http/, 'ws')
    if (this.#binaryType) socket.binaryType = this.#binaryType
    this.#isReportingClose = false
    socket.addEventListener('close', () => (this.#isReportingClose ||= socket === this.current))
    return socket
  }

  protected handle(event: Event): void {
    if (event.type !== 'close') return
    const { code } = event as CloseEvent
    if (code === NORMAL_CLOSURE || code >= FIRST_APPLICATION_CODE) this.end()
    else this.reconnect()
  }
}
