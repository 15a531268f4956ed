// Keeps a PUT, PATCH or DELETE from being applied after a later one of the same URL. client/src/README.md has the reasons.
import type { GlbpInit } from '../types.js'
import { isWrite } from './kind.js'

/** A write that has left this long after its call has lost its lead over the next one. */
const DELAYED_MS = 50
/** The longest lead that is restored. It lets a backlog drain although the app keeps writing. */
const LEAD_MAX_MS = 1000

/** The place of one write among the unsettled writes of its URL. */
export class Turn {
  /** The URL of the gateway at which an attempt is in flight. */
  gateway: string | undefined
  /** A later write may have been applied, so this one must not be sent any more. */
  isOverwritten = false
  /** Is called when the write may have less to wait for. */
  onChange: (() => void) | undefined
  /** It, or a later write, has to leave now, because the page may be closing. */
  isHurried = false
  /** A later write could not wait for it, so its success may mean that it has undone that write. */
  isOvertaken = false
  /** Is set while an attempt has begun, but has not left. It makes the attempt leave. */
  release: (() => void) | undefined
  readonly #line: Turn[]
  readonly #now: () => number
  readonly #onEmpty: () => void
  readonly #calledAt: number
  #sentAt = 0
  #attempts = 0

  /** @param line the writes of the URL, in the order of their calls. This one joins it. */
  constructor(line: Turn[], now: () => number, onEmpty: () => void) {
    this.#line = line
    this.#now = now
    this.#onEmpty = onEmpty
    this.#calledAt = now()
    line.push(this)
  }

  get #earlier(): Turn[] {
    return this.#line.slice(0, Math.max(this.#line.indexOf(this), 0))
  }

  get #hasLeft(): boolean {
    return this.#attempts > 0 && !this.release
  }

  /** Where an earlier write is in flight. */
  get precedingGateway(): string | undefined {
    return this.#earlier.find(({ gateway }) => gateway)?.gateway
  }

  /**
   * How long an attempt at this gateway has to wait. Infinity if that is until another write has ended. A write may follow the first
   * attempt of an earlier one to the same gateway, as it does without the client, and with the same lead.
   */
  waitMs(gateway: string): number {
    const place = this.#line.indexOf(this)
    if (this.isOverwritten) return 0
    if (this.isHurried && !this.#attempts) return this.#earlier.every((other) => other.#hasLeft) ? 0 : Infinity
    return this.#line.reduce((ms, other, index) => {
      if (index >= place) return index > place && other.gateway ? Infinity : ms
      if (other.gateway !== gateway || other.#attempts > 1) return Infinity
      const leadMs = other.#sentAt - other.#calledAt < DELAYED_MS ? 0 : Math.min(this.#calledAt - other.#calledAt, LEAD_MAX_MS)
      return Math.max(ms, other.#sentAt + leadMs - this.#now())
    }, 0)
  }

  /** This write and the earlier ones wait for nothing any more, and only leave in their order. */
  hurry(): void {
    if (this.isHurried) return
    for (const turn of [...this.#earlier, this]) {
      turn.isHurried = true
      turn.release?.()
    }
    this.moved(this.gateway)
  }

  sent(gateway: string): void {
    if (this.isHurried) for (const other of this.#earlier) other.isOvertaken ||= !other.#hasLeft || (other.gateway ?? gateway) !== gateway
    this.#attempts++
    this.#sentAt = this.#now()
    this.moved(gateway)
  }

  /** The attempt that has begun leaves now. */
  depart(): void {
    if (!this.release) return
    this.release = undefined
    this.moved(this.gateway)
  }

  /** @param gateway where an attempt is in flight now, if anywhere. */
  moved(gateway: string | undefined): void {
    this.gateway = gateway
    void Promise.resolve().then(() => {
      // Unless they are hurried, the other writes that wait are behind the first.
      for (const [index, turn] of this.#line.filter((other) => !other.gateway).entries()) if (!index || turn.isHurried) turn.onChange?.()
    })
  }

  /** The write may have been applied, and will not be applied again. So no earlier one may follow it. */
  overwriteEarlier(): void {
    for (const earlier of this.#earlier) earlier.isOverwritten = true
  }

  /** The write has settled. Only the first call counts. */
  leave(mayBeApplied: boolean): void {
    const place = this.#line.indexOf(this)
    if (place < 0) return
    if (mayBeApplied) this.overwriteEarlier()
    this.#line.splice(place, 1)
    if (!this.#line.length) this.#onEmpty()
    this.moved(undefined)
  }
}

/** The writes of one page. The lazy entry and the client that it loads share them. */
export class WriteOrder {
  readonly #lines = new Map<string, Turn[]>()
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  /**
   * Call it when the app makes a request. POSTs stay unordered, because every order would otherwise wait out a hang.
   * @returns undefined for a request that has no place in the order.
   */
  join(resource: string, method: string | undefined, glbp: GlbpInit['glbp']): Turn | undefined {
    if (!isWrite(method, glbp) || method?.toUpperCase() === 'POST' || glbp?.retry) return undefined
    const line = this.#lines.get(resource) ?? []
    this.#lines.set(resource, line)
    return new Turn(line, this.#now, () => this.#lines.delete(resource))
  }
}
