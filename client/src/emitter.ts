import type { GlbpEvents } from './types.js'

type Listener<K extends keyof GlbpEvents> = (event: GlbpEvents[K]) => void

/** Who wants to hear what. */
export class Emitter {
  readonly #listeners: { [type: string]: Set<Listener<never>> } = {}

  /** @returns what takes the listener away again. */
  on<K extends keyof GlbpEvents>(type: K, listener: Listener<K>): () => void {
    const set = (this.#listeners[type] ??= new Set()) as Set<Listener<K>>
    const own: Listener<K> = (event) => listener(event)
    set.add(own)
    return () => set.delete(own)
  }

  emit<K extends keyof GlbpEvents>(type: K, event: GlbpEvents[K]): void {
    callEach(this.#listeners[type] as Set<Listener<K>> | undefined, event)
  }
}

/** A listener that throws does not affect the others. Its error surfaces as an unhandled rejection. */
export function callEach<T>(listeners: Iterable<(event: T) => void> | undefined, event: T): void {
  for (const listener of [...(listeners ?? [])]) {
    try {
      listener(event)
    } catch (error) {
      void Promise.resolve().then(() => {
        throw error
      })
    }
  }
}
