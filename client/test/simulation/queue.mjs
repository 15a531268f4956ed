// A BFF whose workers each take one request at a time, in order of arrival. Probes and health checks cost nothing, but wait for their turn.

export class Queue {
  /** A larger host needs less time for the same work. */
  speed = 1
  #clock
  /** When each worker has done all the work that it has been given. */
  #freeAt
  /** Increases with each crash, which loses the requests that were waiting. */
  #epoch = 0

  constructor(clock, workers) {
    this.#clock = clock
    this.#freeAt = Array(workers).fill(0)
  }

  /** How long a request would wait that arrived now. */
  get waitMs() {
    return Math.max(0, Math.min(...this.#freeAt) - this.#clock.now)
  }

  /** The work is done even if its sender has given up meanwhile. */
  add(workMs, onDone) {
    const epoch = this.#epoch
    const ms = this.waitMs + workMs / this.speed
    this.#freeAt[this.#freeAt.indexOf(Math.min(...this.#freeAt))] = this.#clock.now + ms
    this.#clock.after(ms, () => epoch === this.#epoch && onDone?.())
  }

  clear() {
    this.#epoch++
    this.#freeAt.fill(0)
  }
}
