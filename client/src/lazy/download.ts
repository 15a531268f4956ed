import { withoutPreloadError } from './preload-error.js'

/** The pause after the first failure. It doubles with each further one, so the last timer ends after about half an hour. */
const RETRY_MS = 2000
const TIMERS = 10

/** A file that is imported when it is needed. */
export interface Download<T = unknown> {
  /** Undefined until the file has arrived. */
  value?: T
  /** Resolves when it has arrived, which may be never. */
  arrival: Promise<void>
  /** Begins a try, unless one is running or has succeeded. Resolves when that try has ended, with or without the file. */
  start(): Promise<void>
}

/** @param use makes the value. If it throws, as for a wrong option, no further try follows. */
export function download<Module, T>(load: () => Promise<Module>, use: (module: Module) => T): Download<T> {
  let onArrival: () => void
  let running: Promise<void> | undefined
  let timer: ReturnType<typeof setTimeout> | undefined
  let failures = 0

  function onLoad(module: Module): void {
    file.value = use(module)
    onArrival()
  }

  function onFailure(error: unknown): void {
    running = undefined
    if (!failures) console.warn('glbp: the client has not loaded, so nothing fails over', error)
    // A server's file does not come back, and a timer would keep Node running.
    if (failures < TIMERS && globalThis.location) timer = setTimeout(() => void file.start(), RETRY_MS * 2 ** failures)
    failures++
  }

  /**
   * The bundler's own import comes first, because only the bundler can use a chunk of webpack's `output.module`.
   * Firefox and older versions of Chromium never request a URL again whose import has failed, so a later try goes on with a new URL.
   * Only the error shows which URL the bundler has given the file. A script element, which needs no error text, never loads the file in
   * some builds. Safari and SystemJS name no URL, and never download the file again. Such a tab works as it does without the client.
   */
  const importFile = (): Promise<Module> => withoutPreloadError(load).catch((error: unknown) => {
    const url = /imported module: ([^\s?]+)/.exec(String(error))?.[1]
    if (!failures || !url) throw error
    return withoutPreloadError(() => import(/* @vite-ignore */ /* webpackIgnore: true */ `${url}?try=${failures}`) as Promise<Module>)
  })

  const file: Download<T> = {
    arrival: new Promise((resolve) => (onArrival = resolve)),
    start() {
      clearTimeout(timer)
      return (running ??= importFile().then(onLoad, onFailure).catch(console.error))
    },
  }
  return file
}
