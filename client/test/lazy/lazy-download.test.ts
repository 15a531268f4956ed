// A failed import, as Vite and browsers report it. tests/system/browser has the real ones.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { download } from '../../src/lazy/download.js'

// Unlike a browser, happy-dom calls `window.dispatchEvent` again for each phase of an event, so the client would delay it for ever.
vi.stubGlobal('window', new EventTarget())
vi.stubGlobal('location', new URL('http://page'))

const reload = vi.fn()
// The app's listener comes first, as in an inline script.
window.addEventListener('vite:preloadError', (event) => void reload((event as Event & { payload: Error }).payload.message))

beforeEach(() => {
  reload.mockClear()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  vi.spyOn(console, 'warn').mockReturnValue()
  return () => void vi.useRealTimers()
})

/** Fails as an import does that Vite has wrapped. */
async function failInVite(message: string, ms: number): Promise<never> {
  await new Promise((done) => setTimeout(done, ms))
  const payload = new TypeError(message)
  window.dispatchEvent(Object.assign(new Event('vite:preloadError', { cancelable: true }), { payload }))
  throw payload
}

it("an app gets vite:preloadError for its own files, and never for the client's", async () => {
  const load = vi.fn(() => failInVite('client', 100))
  void download(load, String).start()
  void download(() => failInVite('adapter', 200), String).start()
  for (const ms of [50, 1000]) failInVite(`route after ${ms} ms`, ms).catch(() => undefined)
  await vi.advanceTimersByTimeAsync(10_000)
  expect(load).toHaveBeenCalledTimes(3)
  expect(reload.mock.calls).toEqual([['route after 50 ms'], ['route after 1000 ms']])
})

it('other events are dispatched at once during a download', () => {
  void download(() => new Promise(() => undefined), String).start()
  window.addEventListener('other', (event) => event.preventDefault(), { once: true })
  expect(window.dispatchEvent(new Event('other', { cancelable: true }))).toBe(false)
})

it.each(['Failed to fetch', 'error loading'])('after "%s dynamically imported module", the next try has a new URL', async (words) => {
  mkdirSync('build', { recursive: true })
  const folder = resolve(mkdtempSync('build/download-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const url = join(folder, 'chunk.js')
  writeFileSync(url, 'export const name = "chunk"')
  const load = vi.fn((): Promise<{ name: string }> => Promise.reject(new TypeError(`${words} dynamically imported module: ${url}`)))
  const file = download(load, ({ name }) => name)
  await file.start()
  await file.start()
  expect(file.value).toBe('chunk')
})

it("the next try repeats the bundler's own import first, since webpack's chunk is no use without webpack", async () => {
  const url = 'data:text/javascript,export%20const%20ids=[7]//'
  const load = vi.fn(() => Promise.resolve({ name: 'client' })).mockRejectedValueOnce(new TypeError(`Failed to fetch dynamically imported module: ${url}`))
  const file = download(load, ({ name }) => name)
  await file.start()
  await file.start()
  expect(file.value).toBe('client')
})
