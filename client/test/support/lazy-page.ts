// A page that uses glbp-client/lazy, on the fake network of world.ts. The test decides when and whether the client's files arrive.
import { onTestFinished, vi } from 'vitest'
import * as axiosFile from '../../src/lazy/glbp-axios.js'
import * as coreFile from '../../src/lazy/glbp-core.js'
import type { GlbpOptions } from '../../src/types.js'
import { cluster, World } from '../world.js'

export const ORIGIN = 'http://page'
export const DOWNLOAD_MS = 400

export interface Files {
  state: 'served' | 'missing' | 'hanging'
  ms: number
  /** When the client's file was requested, in ms since the page began. */
  tries: number[]
}

/** Needs the environment happy-dom. The options are those of the setup page. */
export async function lazyPage() {
  const world = new World()
  const began = performance.now()
  const files: Files = { state: 'served', ms: DOWNLOAD_MS, tries: [] }
  cluster(world)
  world.hosts.set(ORIGIN, { body: 'origin' })
  const location = new URL(`${ORIGIN}/shop/cart`)
  const { fetch: send, page: _, ...env } = world.env()
  const platformFetch: typeof fetch = (input, init) => input instanceof Request
    ? send!(input.url, { method: input.method, ...init })
    : send!(new URL(input, location), init)
  vi.stubGlobal('location', location)
  vi.spyOn(document, 'baseURI', 'get').mockImplementation(() => location.href)
  vi.stubGlobal('fetch', platformFetch)
  sessionStorage.clear()
  const logs = { warn: vi.spyOn(console, 'warn').mockReturnValue(), error: vi.spyOn(console, 'error').mockReturnValue() }

  vi.resetModules()
  vi.doMock('../../src/lazy/preload-error.js', () => ({
    withoutPreloadError: (load: () => unknown) => new Promise((resolve, reject) => {
      const isCore = String(load).includes('glbp-core')
      if (isCore) files.tries.push(performance.now() - began)
      if (files.state === 'served') setTimeout(resolve, files.ms, isCore ? coreFile : axiosFile)
      if (files.state === 'missing') setTimeout(reject, 10, new TypeError('404'))
    }),
  }))
  const entries = { ...await import('../../src/lazy/index.js'), ...await import('../../src/lazy/axios.js'), ...await import('../../src/lazy/vue.js') }
  const options = (more: GlbpOptions = {}): GlbpOptions =>
    world.options({ gateways: ['/'], sharedSessions: true, credentials: 'include', env, ...more })
  onTestFinished(() => {
    vi.useRealTimers()
    vi.restoreAllMocks()
    vi.unstubAllGlobals()
  })

  return {
    ...entries, world, files, location, logs, options,
    /** A started client. */
    open(more?: GlbpOptions) {
      const glbp = entries.createGlbp(options(more))
      glbp.start()
      onTestFinished(() => glbp.stop())
      return glbp
    },
    /** The app's requests that have left, as `GET origin` or `POST gateway`. */
    sent: () => world.calls.filter(({ path, method }) => path.includes('/api') && method !== 'HEAD')
      .map(({ method, origin }) => `${method} ${origin === ORIGIN ? 'origin' : 'gateway'}`),
    /** Lets time pass until `promise` has settled. */
    async settle<T>(promise: Promise<T>, limitMs = 30_000) {
      const from = performance.now()
      let result: { value?: T; error?: unknown; ms: number } | undefined
      promise.then((value) => (result = { value, ms: performance.now() - from }), (error: unknown) => (result = { error, ms: performance.now() - from }))
      while (!result && performance.now() - from < limitMs) await world.pass(10)
      return result ?? { ms: Infinity }
    },
  }
}
export type LazyPage = Awaited<ReturnType<typeof lazyPage>>
