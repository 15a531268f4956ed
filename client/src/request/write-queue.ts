export interface QueuedWrite {
  /** When its timeout expires. */
  readonly expiresAt: number
  /** Makes it consider again whether it still has to wait. */
  wake(): void
}

/** The writes that wait to be sent, in the order of their calls. Only the first may leave. */
export class WriteQueue {
  readonly #writes = new Set<QueuedWrite>()

  get first(): QueuedWrite | undefined {
    return this.#writes.values().next().value
  }

  /** When the first of their timeouts expires. */
  get expiresAt(): number {
    let soonest = Infinity
    for (const { expiresAt } of this.#writes) soonest = Math.min(soonest, expiresAt)
    return soonest
  }

  join(write: QueuedWrite): void {
    if (this.#writes.has(write)) return
    this.first?.wake()
    this.#writes.add(write)
  }

  leave(write: QueuedWrite): void {
    if (this.#writes.delete(write)) this.first?.wake()
  }
}
