import type { Env } from './types.js'

/** Timers overflow above this delay, and then fire at once. */
const TIMER_MAX_MS = 2 ** 31 - 1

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
