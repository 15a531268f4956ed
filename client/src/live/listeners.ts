import { callEach } from '../emitter.js'
import type { ListenerOptions, StreamListener } from '../types.js'

/** The listeners of a live connection, with the rules of an EventTarget. A real one cannot pass on an event during its dispatch. */
export class Listeners {
  readonly #target: object
  readonly #byType = new Map<string, Map<StreamListener, ListenerOptions>>(['open', 'message', 'error', 'close'].map((type) => [type, new Map()]))

  /** @param target has the `on…` handlers, and is `this` and `event.target` for all listeners. */
  constructor(target: object) {
    this.#target = target
  }

  get types(): string[] {
    return [...this.#byType.keys()]
  }

  add(type: string, listener: StreamListener, options: ListenerOptions): void {
    const listeners = this.#byType.get(type) ?? new Map<StreamListener, ListenerOptions>()
    this.#byType.set(type, listeners)
    if (!listener || listeners.has(listener) || options.signal?.aborted) return
    listeners.set(listener, options)
    options.signal?.addEventListener('abort', () => listeners.delete(listener), { once: true })
  }

  remove(type: string, listener: StreamListener): void {
    this.#byType.get(type)?.delete(listener)
  }

  dispatch(type: string, event: Event): void {
    const target = this.#target
    for (const name of ['target', 'currentTarget']) Reflect.defineProperty(event, name, { value: target, configurable: true })
    const handler: unknown = Reflect.get(target, `on${type}`)
    if (typeof handler === 'function') callEach([handler.bind(target)], event)
    const listeners = this.#byType.get(type)
    for (const [listener, { once }] of [...(listeners ?? [])]) {
      if (!listeners?.has(listener)) continue
      if (once) listeners.delete(listener)
      callEach([typeof listener === 'function' ? listener.bind(target) : () => listener.handleEvent(event)], event)
    }
  }
}
