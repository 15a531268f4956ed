// A write removes its URL from the browser's cache, but only under the name of the gateway that got it. This record says, for the URLs
// that were written last, at which gateways the cache is current. A read at any other must revalidate.
import { readItem, writeItem } from '../storage.js'
import type { Env, GlbpOptions } from '../types.js'

/**
 * Holds a list, the latest write first. An entry has the hash of a URL, the time of its write in Unix ms, and the hashes of the
 * gateways. All clients of an origin share it, as they share the cache.
 */
export const WRITTEN_KEY = 'glbp written'
const URLS_MAX = 50

/** Stands for the cache mode `no-cache`. */
export const REVALIDATE = { 'Cache-Control': 'max-age=0' }

export interface Browser {
  env: Pick<Env, 'storage' | 'wall'>
  options: Pick<GlbpOptions, 'storageKey'>
}

/** A URL may contain a secret, so only its hash is stored. */
export const hashOf = (url: string): number => [...url].reduce((hash, character) => Math.imul(hash ^ character.charCodeAt(0), 16_777_619), 1)

const keyOf = ({ options }: Browser): string | false => options.storageKey !== false && WRITTEN_KEY
const entriesOf = (browser: Browser): number[][] => readItem(browser.env, keyOf(browser))?.split(',').map((entry) => entry.split(' ').map(Number)) ?? []
const store = (browser: Browser, entries: number[][]): void => writeItem(browser.env, keyOf(browser), entries.map((entry) => entry.join(' ')).join())

/**
 * Call it when a write is sent, and again when it has ended.
 * @param status that of its response. The browser removes its cached response only after one below 400.
 */
export function noteWritten(browser: Browser, resource: string, gateway: string, status = 500): void {
  const [hash, own] = [hashOf(resource), hashOf(gateway)]
  const entries = entriesOf(browser)
  const isCurrent = status < 400 || (entries.find(([other]) => other === hash)?.includes(own, 2) ?? true)
  const entry = [hash, Math.round(browser.env.wall()), ...(isCurrent ? [own] : [])]
  store(browser, [entry, ...entries.filter(([other]) => other !== hash)].slice(0, URLS_MAX))
}

/**
 * Call it before a read is sent.
 * @returns undefined if the read may use the cache. Otherwise it must revalidate, and a GET passes its response's status to this function.
 */
export function revalidationAfterWrite(browser: Browser, resource: string, gateway: string): ((status: number) => void) | undefined {
  const [hash, own] = [hashOf(resource), hashOf(gateway)]
  const written = entriesOf(browser).find(([other]) => other === hash)
  if (!written || written.includes(own, 2)) return undefined
  return (status) => {
    const entries = entriesOf(browser)
    const entry = entries.find(([other, at]) => other === hash && at === written[1])
    // An error may leave the old response in the cache, and a further write may have outdated the new one.
    if (status !== 200 || !entry || entry.includes(own, 2)) return
    entry.push(own)
    store(browser, entries)
  }
}
