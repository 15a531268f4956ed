// The file that holds the client. Bundlers name their chunk after it.
import { Client } from '../client.js'
import type { GlbpOptions } from '../types.js'

/** @param originalFetch the global `fetch` from before the app could replace it with `glbp.fetch`. The client must find that one. */
export function createClient(options: GlbpOptions, originalFetch: typeof fetch): Client {
  const current = globalThis.fetch
  Reflect.set(globalThis, 'fetch', originalFetch)
  try {
    return new Client(options)
  } finally {
    Reflect.set(globalThis, 'fetch', current)
  }
}
