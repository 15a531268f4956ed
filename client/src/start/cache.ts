// A write at a gateway does not remove the origin's responses from the browser's cache. So a read at the origin must revalidate,
// unless its URL has been revalidated since the last write of any tab. Without a record, every read revalidates.
import { hashOf } from '../rules/written.js'
import { readItem, writeItem } from '../storage.js'
import type { GlbpOptions } from '../types.js'
import type { StartEnv } from './conditions.js'

/** Holds the time of the last write in Unix ms, and then hashes of URLs. All clients of an origin share it, as they share the cache. */
const KEY = 'glbp revalidated'
const URLS_MAX = 50
/** A BFF may apply a write this long after it was sent, even if its page has closed. */
const WRITE_MS = 75_000

type Options = Pick<GlbpOptions, 'storageKey'>

const load = (env: StartEnv): number[] => readItem(env, KEY)?.split(',').map(Number) ?? []

/** The note of a write is shorter than any list that it replaces, so a full storage never loses that one. */
const store = (env: StartEnv, { storageKey }: Options, record: number[]): void => writeItem(env, storageKey !== false && KEY, record.join())

/** Call it when a write is sent, and again when it has ended. */
export function noteWrite(env: StartEnv, options: Options): void {
  store(env, options, [Math.round(env.wall())])
}

/**
 * Call it before a read is sent to the origin.
 * @param url with its query.
 * @returns undefined if the read may use the cache. Otherwise it must revalidate, and pass its response's status to this function.
 */
export function revalidation(env: StartEnv, options: Options, url: string): ((status: number) => void) | undefined {
  const hash = hashOf(url)
  const sentAt = env.wall()
  if (options.storageKey !== false && load(env).includes(hash, 1)) return undefined
  return (status) => {
    const [wroteAt = 0, ...hashes] = load(env)
    // An error may leave the old response in the cache.
    if (status === 200 && sentAt - wroteAt > WRITE_MS) store(env, options, [wroteAt, hash, ...hashes].slice(0, URLS_MAX + 1))
  }
}
