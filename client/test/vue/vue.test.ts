/// <reference types="vite/client" />
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createPinia, defineStore } from 'pinia'
import { createSSRApp, watch, watchEffect } from 'vue'
import { createMemoryHistory, createRouter } from 'vue-router'
import { createGlbp } from '../../src/index.js'
import { createGlbpPlugin, useGLBP, type UseGlbp } from '../../src/vue/index.js'
import { cluster, pool, World } from '../world.js'

afterEach(() => {
  vi.unstubAllGlobals()
  vi.useRealTimers()
})

function setUp() {
  const world = new World()
  cluster(world)
  const glbp = createGlbp(world.options({ pool: pool() }))
  const app = createSSRApp({})
  app.use(createGlbpPlugin(glbp))
  return { world, glbp, app, use: () => app.runWithContext(useGLBP) }
}

describe('useGLBP', () => {
  it('gives what is known, and renews it', async () => {
    vi.stubGlobal('window', new EventTarget())
    const { world, app, use } = setUp()
    const { gatewayPool, aliveCount, activeGateway, status } = use()
    expect([gatewayPool.value.length, aliveCount.value, status.value]).toEqual([3, 3, 'ok'])
    let changes = 0
    watch(gatewayPool, () => changes++, { flush: 'sync' })
    world.hosts.set('http://g2', { status: 503 })
    await world.pass(12_000)
    expect(aliveCount.value).toBe(2)
    expect(changes).toBeGreaterThan(3)
    expect(activeGateway.value!.alive).toBe(true)
    app.unmount()
  })
  it('counts a drained gateway as alive', () => {
    const app = createSSRApp({}).use(createGlbpPlugin(new World().options({ pool: pool({ weights: [100, 0] }) })))
    expect(app.runWithContext(useGLBP).aliveCount.value).toBe(2)
  })
  it('getGateway() is the page\'s gateway, and its url as a text', () => {
    const { getGateway, activeGateway } = setUp().use()
    expect(getGateway()).toEqual(activeGateway.value)
    expect(`${getGateway()}/api`).toMatch(/^http:\/\/g[123]\/api$/)
  })
  it('getGateway() gives a template a link at once, and renews it when its gateway is lost', async () => {
    vi.stubGlobal('window', new EventTarget())
    const world = new World()
    cluster(world)
    const app = createSSRApp({})
    app.use(createGlbpPlugin(world.options()))
    const { getGateway } = app.runWithContext(useGLBP)
    const links: string[] = []
    const end = watchEffect(() => links.push(`${getGateway()}/1.pdf`), { flush: 'sync' })
    expect(links).toEqual(['/1.pdf'])
    await vi.dynamicImportSettled()
    await world.pass(20_000)
    expect(links).toEqual(['/1.pdf', expect.stringMatching(/^http:\/\/g[123]\/1\.pdf$/)])
    world.hosts.set(links[1]!.slice(0, 9), 'down')
    await world.pass(75_000)
    expect(links.at(-1)).toMatch(/^http:\/\/g[123]\/1\.pdf$/)
    expect(links.at(-1)).not.toBe(links[1])
    end()
    app.unmount()
  })
  it.each(['pre', 'post', 'sync'] as const)('a %s effect that reads activeGateway and calls getGateway() lets the page become idle', async (flush) => {
    vi.stubGlobal('window', new EventTarget())
    const { world, app, use } = setUp()
    const { activeGateway, getGateway } = use()
    const effect = vi.fn(() => [activeGateway.value, getGateway()])
    const end = watchEffect(effect, { flush })
    onTestFinished(() => {
      end()
      app.unmount()
    })
    const probesIn = async (ms: number) => {
      world.calls.length = 0
      await world.pass(ms)
      return world.calls.filter(({ path }) => path === '/health').length
    }
    await world.pass(60_000)
    expect(await probesIn(120_000)).toBeLessThan(10)
    expect(effect.mock.calls.length).toBeGreaterThan(3)

    // An interceptor's call still wakes it.
    getGateway()
    expect(await probesIn(20_000)).toBeGreaterThan(8)
  })
  it('runs one probe loop for the whole app, until that is unmounted', async () => {
    vi.stubGlobal('window', new EventTarget())
    const { world, app, use } = setUp()
    for (let k = 0; k < 50; k++) use()
    await world.pass(20_000)
    expect(world.count('http://g1', /health/)).toBeGreaterThan(2)
    expect(world.count('http://g1', /health/)).toBeLessThan(7)
    app.unmount()
    expect(vi.getTimerCount()).toBe(0)
  })
  it('works in router guards, stores, and in plain modules such as an interceptor', async () => {
    vi.stubGlobal('window', new EventTarget())
    const { world, app, use } = setUp()
    const router = createRouter({ history: createMemoryHistory(), routes: [{ path: '/:all(.*)', component: {} }] })
    const pinia = createPinia()
    app.use(router).use(pinia)
    const seen: UseGlbp[] = []
    router.beforeEach(() => void seen.push(useGLBP()))
    const useStore = defineStore('orders', () => {
      seen.push(useGLBP())
      return {}
    })
    const gone = router.push('/orders')
    await vi.waitFor(() => gone)
    useStore(pinia)
    seen.push(useGLBP())
    expect(seen).toEqual([use(), use(), use()])
    const answer = seen[0]!.fetch('/api')
    await world.pass(100)
    expect((await answer).status).toBe(200)
    app.unmount()
  })
  it('works outside of all apps while one of them runs, and each one ends once', async () => {
    vi.stubGlobal('window', new EventTarget())
    const { world, glbp, app, use } = setUp()
    const other = createSSRApp({})
    other.use(createGlbpPlugin(glbp))
    other.unmount()
    other.unmount()
    expect(useGLBP()).toBe(use())
    await world.pass(20_000)
    expect(world.count('http://g1', /health/)).toBeGreaterThan(2)
    app.unmount()
    expect(useGLBP()).not.toBe(use())
    expect(useGLBP().gatewayPool.value).toEqual([])
    expect(vi.getTimerCount()).toBe(0)
  })
  it('asks nothing on a server', async () => {
    const { world, use } = setUp()
    expect(use().getGateway().url).toMatch(/^http/)
    await world.pass(20_000)
    expect(world.calls).toHaveLength(0)
  })
  it('without the plugin says what to do', () => {
    const app = createSSRApp({})
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
    expect(() => app.runWithContext(useGLBP)).toThrow(/app\.use\(createGlbpPlugin/)
    warn.mockRestore()
  })
  it('of a client that a server has for all its requests leaves nothing behind of each', () => {
    const { glbp } = setUp()
    const on = vi.spyOn(glbp, 'on')
    const pools = Array.from({ length: 100 }, () => {
      const app = createSSRApp({})
      app.use(createGlbpPlugin(glbp))
      return app.runWithContext(useGLBP).gatewayPool
    })
    expect(on).not.toHaveBeenCalled()
    expect(new Set(pools).size).toBe(1)
  })
  it('its refs cannot be written', () => {
    const { gatewayPool, status } = setUp().use()
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
    for (const ref of [gatewayPool, status] as { value: unknown }[]) ref.value = []
    expect([gatewayPool.value.length, status.value]).toEqual([3, 'ok'])
    warn.mockRestore()
  })
  it('several apps have each their own', () => {
    expect(setUp().use().gatewayPool).not.toBe(setUp().use().gatewayPool)
  })
})

it('is bundled for development without @vue/devtools-api', async () => {
  const entryPoints = [fileURLToPath(new URL('../../src/vue/index.ts', import.meta.url))]
  const alias = { '@vue/devtools-api': './not-installed.js' }
  const { errors } = await build({ entryPoints, alias, external: ['vue'], bundle: true, write: false, format: 'esm', logLevel: 'silent' })
  expect(errors).toEqual([])
})

it('importing any of it touches no global', async () => {
  // These look for a document themselves.
  await Promise.all([import('vue'), import('axios'), import('@vue/devtools-api')])
  vi.resetModules()
  const touched: string[] = []
  for (const name of ['window', 'document', 'localStorage', 'fetch', 'navigator', 'BroadcastChannel', 'EventSource', 'location'])
    vi.stubGlobal(name, new Proxy(() => undefined, { get: (_, key) => touched.push(`${name}.${String(key)}`) }))
  const files = import.meta.glob('../../src/**/*.ts')
  expect(Object.keys(files).length).toBeGreaterThan(20)
  for (const load of Object.values(files)) await load()
  expect(touched).toEqual([])
})
