import { dial } from '../env.js'
import type { Member } from '../gateways/member.js'
import type { Socket } from '../types.js'
import { joinUrl } from '../url.js'
import { CONNECTING, Connection, type LiveContext } from './connection.js'

const NORMAL_CLOSURE = 1000
const FIRST_APPLICATION_CODE = 4000

/** A WebSocket that fails over. */
export class LiveSocket extends Connection<Socket> implements Socket {
  protected readonly closedState = 3
  readonly #path: string
  readonly #protocols: string | string[] | undefined

  constructor(context: LiveContext, path: string, protocols?: string | string[]) {
    super(context)
    this.#path = path
    this.#protocols = protocols
  }

  /** Like a WebSocket, it throws while connecting and discards data once closed. */
  send(data: Parameters<Socket['send']>[0]): void {
    if (this.readyState === CONNECTING) throw new DOMException('glbp: the socket is not open: send after its event `open`', 'InvalidStateError')
    this.current?.send(data)
  }

  protected open({ url }: Member): Socket {
    return dial(this.context.env, joinUrl(url, this.#path), this.#protocols)
  }

  protected handle(event: Event): void {
    if (event.type !== 'close') return
    const { code } = event as CloseEvent
    if (code === NORMAL_CLOSURE || code >= FIRST_APPLICATION_CODE) this.close()
    else this.reconnect()
  }
}
