// The file that holds the client. Bundlers name their chunk after it.
import { Client } from '../client.js'
import type { GlbpOptions } from '../types.js'

/**
 * @param originalFetch the global `fetch` from before the app could replace it with `glbp.fetch`. The client must find that one.
 * @param lateMs the time since the app has called `createGlbp`.
 */
export function createClient(options: GlbpOptions, originalFetch: typeof fetch, lateMs: number): Client {
  const current = globalThis.fetch
  Reflect.set(globalThis, 'fetch', originalFetch)
  try {
    const client = new Client(options)
    client.options.lateSince = client.env.now() - lateMs
    return client
  } finally {
    Reflect.set(globalThis, 'fetch', current)
  }
}
