import type { Core } from '../core.js'
import { readItem, writeItem } from '../storage.js'
import type { Env, KeyValues } from '../types.js'

/** The record in sessionStorage. */
interface TabCopy {
  text: string
  /** What localStorage had after the write. It differs from `text` if the write failed there. */
  shared: string | undefined
}

/**
 * An item of localStorage, of which each tab has a copy in its sessionStorage. The copy survives a reload where localStorage is
 * full, turned off, or cleared by the app.
 */
export class DurableItem {
  readonly #env: Env
  readonly #key: string
  /** Only a page has sessionStorage. An app that passes its own `env.storage` wants nothing stored elsewhere. */
  readonly #hasCopy: boolean

  constructor({ env, options }: Core, key: string) {
    this.#env = env
    this.#key = key
    this.#hasCopy = !!env.page?.document && !options.env?.storage
  }

  /** The tab's copy counts unless another tab has written to localStorage since. */
  read(): string | undefined {
    const shared = readItem(this.#env, this.#key)
    const copy = this.#readCopy()
    return copy && (shared === undefined || shared === copy.shared) ? copy.text : shared
  }

  /** @returns false if a page has found no storage that takes it. */
  write(text: string): boolean {
    writeItem(this.#env, this.#key, text)
    if (!this.#hasCopy) return true
    try {
      this.#tabStorage?.setItem(this.#key, JSON.stringify({ text, shared: readItem(this.#env, this.#key) } satisfies TabCopy))
    } catch {
      // It is forbidden or full too, which the result shows.
    }
    return this.read() === text
  }

  /** Writes the item again if one of the two storages lacks it. localStorage may have room by now, and the other tabs need it there. */
  repair(): void {
    const text = this.read()
    if (text === undefined || !this.#hasCopy) return
    if (text !== readItem(this.#env, this.#key) || text !== this.#readCopy()?.text) this.write(text)
  }

  /** @throws where storage is forbidden. */
  get #tabStorage(): KeyValues | null | undefined {
    return this.#env.page?.window?.sessionStorage
  }

  #readCopy(): TabCopy | undefined {
    try {
      const copy = JSON.parse((this.#hasCopy && this.#tabStorage?.getItem(this.#key)) || '{}') as Partial<TabCopy>
      return typeof copy.text === 'string' ? { text: copy.text, shared: copy.shared } : undefined
    } catch {
      return undefined
    }
  }
}
