import type { Env } from './types.js'

/** Timers overflow above this delay, and then fire at once. */
export const TIMER_MAX_MS = 2 ** 31 - 1
/** The wall clock may gain this much by drift and rounding. */
const SLEEP_MIN_MS = 1000

/** A number from 1 - part to 1 + part times `ms`. */
export function jitter(env: Env, ms: number, part: number): number {
  return ms * (1 + part * (2 * env.random() - 1))
}

/** One pending callback at most. */
export class Timer {
  readonly #env: Env
  #cancel: (() => void) | undefined

  constructor(env: Env) {
    this.#env = env
  }

  /** Replaces the pending callback. With a delay of `Infinity` it never runs. */
  set(ms: number, run: () => void): void {
    this.clear()
    if (ms <= TIMER_MAX_MS) this.#cancel = this.#env.after(Math.ceil(ms), run)
  }

  clear(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }

  /** Resolves after `ms`, or never if the timer is cleared first. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.set(ms, resolve))
  }
}

/**
 * Notices that the device has slept. `Env.now` may stand still meanwhile, so that old evidence looks fresh, and no event reports it.
 * A wall clock that is set forward looks the same.
 */
export class SleepWatch {
  /** When the latest sleep was noticed, by `Env.now`. Anything from before then may be of any age. */
  endedAt = -Infinity
  readonly #env: Env
  #offsetMs = Infinity

  constructor(env: Env) {
    this.#env = env
  }

  look(): void {
    const now = this.#env.now()
    const offsetMs = this.#env.wall() - now
    if (offsetMs - this.#offsetMs > SLEEP_MIN_MS) this.endedAt = now
    this.#offsetMs = offsetMs
  }
}

/**
 * Resolves after `ms`, or sooner if it is cut short.
 * @param subscribe gets the function that ends the pause, to call later. It returns one that unsubscribes.
 */
export function pause(env: Env, ms: number, subscribe: (end: () => void) => () => void): Promise<void> {
  return new Promise((resolve) => {
    const timer = new Timer(env)
    const end = (): void => {
      timer.clear()
      unsubscribe()
      resolve()
    }
    const unsubscribe = subscribe(end)
    timer.set(ms, end)
  })
}

/** Runs `run` with a signal that aborts after `ms`, or when `stop` does. */
export async function within<T>(
  env: Env, ms: number, run: (signal: AbortSignal) => Promise<T>, stop?: AbortSignal,
): Promise<T> {
  const controller = new AbortController()
  const abort = (): void => {
    cancel()
    controller.abort()
  }
  const cancel = env.after(ms, abort)
  if (stop?.aborted) abort()
  stop?.addEventListener('abort', abort)
  try {
    return await run(controller.signal)
  } finally {
    cancel()
    stop?.removeEventListener('abort', abort)
  }
}
