// glbp-client/lazy in the simulation. The real entry gets a tab's `env` as its globals, and its files come from a fake download.
import { fileURLToPath } from 'node:url'
import { runInThisContext } from 'node:vm'
import axios from 'axios'
import { build } from 'esbuild'

/** A round trip and 48 kB at 1.6 Mbit/s. */
const DOWNLOAD_MS = 400

const { outputFiles: [{ text }] } = await build({
  stdin: { contents: "export * from './index.js'; export * from './axios.js'", resolveDir: fileURLToPath(new URL('../../src/lazy', import.meta.url)) },
  bundle: true, write: false, format: 'iife', globalName: 'entry', target: 'es2022', define: { 'process.env.NODE_ENV': '"production"' },
  external: ['axios', './glbp-core.js', './glbp-axios.js'], supported: { 'dynamic-import': true },
})
const entryWith = runInThisContext(`(({ load, require, globalThis, location, fetch, setTimeout, clearTimeout, performance, console }) => {
  ${text.replaceAll('import("./', 'load("./')}; return entry })`)

/** As `createClient` in glbp-core.ts, which cannot take another build of the client. */
function late(client, lateMs) {
  client.options.lateSince = client.env.now() - lateMs
  return client
}

/** One tab's copy of the entry. */
function entryIn(eager, env, file) {
  const location = new URL(env.page.window.location.origin)
  const absolute = (url) => new URL(url, location).href
  const fetch = (url, init) => env.fetch(absolute(url), { signal: new AbortController().signal, ...init })
  const modules = {
    './glbp-core.js': { createClient: (options, _fetch, lateMs) => late(eager({ ...options, env }), lateMs) },
    './glbp-axios.js': { adapterWithHandover: eager.adapterIn(env), setDefaultAdapter: () => undefined },
  }
  const load = (name) => new Promise((resolve, reject) => {
    const isMissing = env.now() < (file.missingMs ?? 0)
    if (file.ms !== Infinity) env.after(file.ms ?? DOWNLOAD_MS, () => (isMissing ? reject(new TypeError('404')) : resolve(modules[name])))
  })
  const { createGlbp, glbpAdapter } = entryWith({
    load, location, fetch, globalThis: { location, fetch }, require: () => axios, performance: env, console: { warn: env.warn, error: env.warn },
    setTimeout: (run, ms) => env.after(Math.max(0, ms), run), clearTimeout: (cancel) => cancel?.(),
  })
  // The simulation's transport needs a URL and a signal.
  const forPaths = (adapter) => (config) => adapter({ signal: new AbortController().signal, ...config, url: absolute(config.url) })
  return { createGlbp, glbpAdapter: (glbp, { adapter }) => glbpAdapter(glbp, { adapter: forPaths(adapter) }) }
}

/**
 * Turns the result of `loadClient` into the same for the lazy entry.
 * @param file `ms`: the time of a download, which may be Infinity. `missingMs`: for this long after the page's start, the server has no file.
 */
export function lazyClient(eager, file = {}) {
  const entries = new WeakMap()
  function createGlbp({ env, ...options }) {
    entries.set(env.page, entryIn(eager, env, file))
    return entries.get(env.page).createGlbp({ ...options, env: { page: env.page, wall: env.wall } })
  }
  return Object.assign(createGlbp, { adapterIn: ({ page }) => entries.get(page).glbpAdapter })
}
