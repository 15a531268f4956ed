// The ways in which a page can load the client. Each tab runs its own copy of the entry, with the tab's globals, and uses only its exports.
import axios from 'axios'

/** A round trip and 48 kB at 1.6 Mbit/s. */
const DOWNLOAD_MS = 400
const MISSING = new TypeError('404')

/** `file` describes the files that the lazy entry loads. A download takes `ms`, and they are missing for the page's first `missingMs`. */
export const ENTRIES = {
  'ordinary': {},
  'lazy': { file: {} },
  'lazy-slow': { file: { ms: 4000 } },
  'lazy-overdue': { file: { ms: 12_000 } },
  'lazy-retried': { file: { missingMs: 1000 } },
  'lazy-missing': { file: { missingMs: Infinity } },
  'disabled': { options: { enabled: false } },
  'lazy-disabled': { file: {}, options: { enabled: false } },
}

/** The globals that the entries must not take from Node. */
export const GLOBALS = [
  'globalThis', 'window', 'document', 'location', 'navigator', 'localStorage', 'fetch', 'performance', 'Date', 'setTimeout', 'clearTimeout', 'console',
  'require', 'importInTab',
]

/** Completes the tab's window, from the `env` of browser.mjs. */
export function globalsOf({ page: { window, document }, fetch, now, wall, after, storage, warn }) {
  const location = new URL(window.location.origin)
  // The lazy entry survives any error of its file, so a story would pass without ever running the client.
  const log = (...parts) => {
    const error = parts.find((part) => part instanceof Error && part !== MISSING)
    if (error) throw error
    warn(parts[0])
  }
  Object.defineProperty(document, 'hidden', { get: () => document.visibilityState === 'hidden' })
  return Object.assign(window, {
    globalThis: window, window, location, document: Object.assign(document, { cookie: '' }), localStorage: storage(),
    fetch: (url, init) => fetch(new URL(url, location).href, { ...init, signal: init?.signal ?? new AbortController().signal }),
    performance: { now }, Date: { now: wall, parse: Date.parse }, console: { warn: log, error: log },
    setTimeout: (run, ms = 0) => after(Math.max(0, ms), run), clearTimeout: (cancel) => cancel?.(),
  })
}

/**
 * Loads an entry in a tab, and returns its `createGlbp` and `glbpAdapter`.
 * @param bundles the result of `loadEntries` in load.mjs.
 * @param onArrival is called when a later file has arrived.
 */
export function runEntry(bundles, env, { file, options }, onArrival) {
  const globals = { ...globalsOf(env), require: () => axios }
  globals.importInTab = (name) => new Promise((resolve, reject) => {
    const isMissing = env.now() < (file.missingMs ?? 0)
    const end = () => {
      if (isMissing) return reject(MISSING)
      onArrival?.()
      resolve(bundles.files[name](globals))
    }
    if (file.ms !== Infinity) env.after(file.ms ?? DOWNLOAD_MS, end)
  })
  const { createGlbp, glbpAdapter } = (file ? bundles.lazy : bundles.ordinary)(globals)
  // The client treats an app's own `fetch` and `storage` differently, so `env` has only what the globals lack.
  const { random, channel, locks, socket, events } = env
  return { glbpAdapter, createGlbp: (given) => createGlbp({ ...given, ...options, env: { random, channel, locks, socket, events } }) }
}
