// @vitest-environment happy-dom
// useGLBP() and getGateway() before there is a plugin or a pool.
import axios from 'axios'
import { createPinia, defineStore, storeToRefs } from 'pinia'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  computed, createApp, effectScope, h, nextTick, onMounted, ref, watch, watchEffect, watchPostEffect, watchSyncEffect,
  type App, type Component,
} from 'vue'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { createGlbpPlugin, useGLBP } from '../../src/vue/index.js'
import { cluster, pool, World } from '../world.js'

const GATEWAY = /^http:\/\/g[123]$/
const EMPTY: Component = { render: () => null }

let world: World
let apps: App[]
let scope: ReturnType<typeof effectScope>

beforeEach(() => {
  world = new World()
  cluster(world)
  apps = []
  scope = effectScope()
  vi.spyOn(console, 'warn').mockImplementation((text: string) => void world.warnings.push(text))
})

afterEach(async () => {
  vi.unstubAllGlobals()
  // This plugin takes the calls that a test has left unbound.
  mount()
  scope.stop()
  for (const app of apps) app.unmount()
  await vi.dynamicImportSettled()
  vi.restoreAllMocks()
  vi.useRealTimers()
})

function mount(root = EMPTY, options: Partial<GlbpOptions> = {}): HTMLElement {
  const element = document.createElement('div')
  const app = createApp(root).use(createGlbpPlugin(world.options({ storageKey: false, ...options })))
  apps.push(app)
  app.mount(element)
  return element
}

async function textOf(request: Promise<Response>): Promise<string> {
  await world.pass(100)
  return (await request).text()
}

/** An axios instance as it comes with a hand-written scheduler. Its responses are the baseURL that was used. */
function withInterceptor(baseUrl: () => string) {
  const http = axios.create({ adapter: async (config) => ({ data: config.baseURL, status: 200, statusText: '', headers: {}, config }) })
  http.interceptors.request.use((config) => Object.assign(config, { baseURL: baseUrl() }))
  return async () => (await http.get('/api/orders')).data as string
}

describe('useGLBP() at the top of a module', () => {
  it('gives members that work once the plugin is installed', async () => {
    const { getGateway, fetch, status, gatewayPool, activeGateway, aliveCount } = useGLBP()
    const read = () => [status.value, gatewayPool.value.length, aliveCount.value, activeGateway.value?.url]
    expect(read()).toEqual(['starting', 0, 0, undefined])
    mount()
    expect(await textOf(fetch('/api'))).toMatch(/^g[123]$/)
    expect(read()).toEqual(['ok', 3, 3, expect.stringMatching(GATEWAY)])
    expect(getGateway()).toBe(activeGateway.value)
    const keys = ['a', 'b', 'c', 'd', 'e', 'f']
    expect(keys.map(getGateway)).toEqual(keys.map(useGLBP().getGateway))
    expect(new Set(keys.map(getGateway)).size).toBeGreaterThan(1)
    expect(world.warnings).toEqual([])
  })

  it.each([
    ['agents', {}],
    ['gateways', { gateways: ['http://g1', 'http://g2', 'http://g3'] }],
  ])('updates watchers and templates that were set up before, with %s', async (_, options) => {
    const { getGateway, aliveCount } = useGLBP()
    const link = computed(() => `${getGateway()}/1.pdf`)
    const links: string[] = []
    scope.run(() => watch(link, (value) => links.push(value), { immediate: true }))
    const page = mount({ render: () => h('p', aliveCount.value) }, options)
    await world.pass(100)
    expect([page.textContent, links[0], links.at(-1), world.warnings]).toEqual(['3', '/1.pdf', `${getGateway()}/1.pdf`, []])
    const lost = getGateway().url
    world.hosts.set(lost, 'down')
    await world.pass(12_000)
    expect(page.textContent).toBe('2')
    expect(links.at(-1)).not.toContain(lost)
  })

  it('rejects a request before the plugin is installed, and sends nothing', async () => {
    const { fetch } = useGLBP()
    await expect(fetch('/api')).rejects.toThrow(/fetch\(\) was called before the plugin was installed: call app\.use/)
    mount()
    await world.pass(100)
    expect(world.calls.filter(({ path }) => path === '/api')).toEqual([])
    expect(await textOf(fetch('/api'))).toMatch(/^g/)
  })

  it('warns of a baseURL that is taken there, although the plugin follows at once', async () => {
    expect(useGLBP().getGateway().url).toBe('')
    mount(EMPTY, { gateways: ['http://g1'] })
    await world.pass(100)
    expect(world.warnings).toEqual([expect.stringMatching(/called before the plugin was installed.*glbpAdapter/)])
  })

  it('warns once if the plugin is never installed', async () => {
    const { getGateway } = useGLBP()
    const send = withInterceptor(() => getGateway().url)
    expect([await send(), await send()]).toEqual(['', ''])
    await world.pass(30000)
    expect(world.warnings).toEqual([expect.stringContaining('call app.use(')])
  })

  it('does not warn of a watcher if the plugin follows after some seconds', async () => {
    const { getGateway } = useGLBP()
    scope.run(() => watchEffect(() => void getGateway()))
    await world.pass(5000)
    mount()
    await world.pass(30000)
    expect(world.warnings).toEqual([])
  })

  it('stays with its plugin when another app starts, and when its own is unmounted', async () => {
    const { fetch, gatewayPool } = useGLBP()
    mount(EMPTY, { agents: [], gateways: ['http://g1'] })
    mount(EMPTY, { agents: [], gateways: ['http://g2'] })
    expect([await textOf(fetch('/api')), await textOf(useGLBP().fetch('/api'))]).toEqual(['g1', 'g2'])
    for (const app of apps.splice(0)) app.unmount()
    const later = useGLBP()
    mount(EMPTY, { agents: [], gateways: ['http://g3'] })
    expect([await textOf(fetch('/api')), await textOf(later.fetch('/api'))]).toEqual(['g1', 'g3'])
    expect(gatewayPool.value.join()).toBe('http://g1')
  })

  it('outlives the effect scope that called it first, and works in a store', async () => {
    const first = effectScope()
    const { aliveCount } = first.run(useGLBP)!
    expect(aliveCount.value).toBe(0)
    first.stop()
    const { status } = storeToRefs(defineStore('gateways', () => ({ status: useGLBP().status }))(createPinia()))
    expect(status.value).toBe('starting')
    mount()
    await world.pass(100)
    expect([aliveCount.value, status.value]).toEqual([3, 'ok'])
  })

  it('gives refs that cannot be written', () => {
    const { gatewayPool, status } = useGLBP()
    for (const one of [gatewayPool, status] as { value: unknown }[]) one.value = 'written'
    expect([gatewayPool.value, status.value]).toEqual([[], 'starting'])
  })

  it('gives a fetch that axios can take', async () => {
    const http = axios.create({ adapter: 'fetch', env: { fetch: useGLBP().fetch, Request: null as never } })
    mount()
    const request = http.get('/api')
    await world.pass(100)
    expect((await request).data).toMatch(/^g[123]$/)
  })

  it('gives a fetch that can replace the global one before the client is created', async () => {
    const { fetch: network, ...env } = world.env()
    vi.stubGlobal('fetch', network)
    vi.stubGlobal('fetch', useGLBP().fetch)
    world.hosts.set('http://other', { body: 'other' })
    mount(EMPTY, { env })
    expect(await textOf(fetch('/api'))).toMatch(/^g[123]$/)
    expect(await textOf(fetch('http://other/'))).toBe('other')
    expect(world.calls.filter(({ path }) => path === '/api')).toHaveLength(1)
    expect(world.warnings).toEqual([])
  })

  it('still throws in a component without the plugin', () => {
    const app = createApp({ setup: () => void useGLBP(), render: () => null })
    const errors: unknown[] = []
    app.config.errorHandler = (error) => errors.push(error)
    app.mount(document.createElement('div'))
    expect(errors.join()).toContain('useGLBP: no client: call app.use')
  })

  it("still throws on a server, and never gives the client of another request's app", () => {
    vi.stubGlobal('window', undefined)
    expect(useGLBP).toThrow(/no client/)
    createApp(EMPTY).use(createGlbpPlugin(world.options({ pool: pool() })))
    expect(useGLBP).toThrow(/no client/)
  })
})

describe('getGateway() before the first pool', () => {
  const WARNING = expect.stringMatching(/empty URL.*first pool.*glbpAdapter.*the option gateways/)
  const link = () => `${useGLBP().getGateway()}/1.pdf`

  it.each<[string, () => () => string]>([
    ['its url', () => () => useGLBP().getGateway().url],
    ['its text', () => () => `${useGLBP().getGateway()}`],
    ['a member from the top of the module', () => {
      const { getGateway } = useGLBP()
      return () => getGateway().url
    }],
    ['a computed value', () => {
      const url = computed(() => useGLBP().getGateway().url)
      return () => url.value
    }],
  ])('warns once if an interceptor takes %s', async (_, prepare) => {
    const get = withInterceptor(prepare())
    mount()
    expect(await Promise.all([get(), get()])).toEqual(['', ''])
    await world.pass(0)
    expect(await get()).toBe('')
    await world.pass(100)
    expect(await get()).toMatch(GATEWAY)
    expect(world.warnings).toEqual([WARNING])
  })

  it.each([[false, [WARNING]], [true, []]])('warns of an interceptor beside a template, unless a watcher calls again too: %s', async (hasWatcher, warnings) => {
    const get = withInterceptor(() => useGLBP().getGateway().url)
    mount({
      setup() {
        if (hasWatcher) watchEffect(link)
        onMounted(get)
        return link
      },
    })
    await world.pass(100)
    expect(world.warnings).toEqual(warnings)
  })

  it('warns if a hook builds a URL from it', async () => {
    mount({ setup: () => void onMounted(link), render: () => null })
    await world.pass(100)
    expect(world.warnings).toEqual([WARNING])
  })

  it.each([['a static list', { gateways: ['http://g1'] }], ['a pool', { pool: pool() }]])('does not warn of an interceptor that has %s', async (_, options) => {
    mount(EMPTY, options)
    expect(await withInterceptor(() => useGLBP().getGateway().url)()).toMatch(GATEWAY)
    await world.pass(100)
    expect(world.warnings).toEqual([])
  })

  it('does not warn of a template, a computed value in it, or a template that is gone at once', async () => {
    const Splash: Component = { render: link }
    const page = mount({
      setup() {
        const isLoading = ref(true)
        const href = computed(link)
        onMounted(() => (isLoading.value = false))
        return () => [link(), ' ', href.value, isLoading.value && h(Splash)]
      },
    })
    expect(page.textContent).toBe('/1.pdf /1.pdf/1.pdf')
    await world.pass(100)
    expect([page.textContent, world.warnings]).toEqual([`${link()} ${link()}`, []])
  })

  it('warns of a watcher whose component is gone before the pool arrives', async () => {
    const Redirect: Component = { setup: () => void watchEffect(link), render: () => null }
    mount({
      setup() {
        const isLoading = ref(true)
        onMounted(() => (isLoading.value = false))
        return () => isLoading.value && h(Redirect)
      },
    })
    await world.pass(100)
    expect(world.warnings).toEqual([WARNING])
  })

  const watchers: Record<string, (source: () => unknown) => unknown> = {
    watchEffect,
    watchPostEffect,
    watchSyncEffect,
    'watch': (source) => watch(source, () => undefined),
    'watch of a computed value': (source) => watch(computed(source), () => undefined),
  }
  describe.each(['in a component', 'in a module'])('%s', (place) => {
    it.each(Object.entries(watchers))('does not warn of %s, or make it run more often', async (_, start) => {
      const id = ref(1)
      const seen: string[] = []
      const setup = () => void start(() => seen.push(`${id.value} ${link()}`))
      mount(place === 'in a component' ? { setup, render: () => null } : EMPTY)
      if (place === 'in a module') scope.run(setup)
      await nextTick()
      id.value++
      await world.pass(0)
      id.value++
      await world.pass(100)
      expect([seen, world.warnings]).toEqual([['1 /1.pdf', '2 /1.pdf', '3 /1.pdf', `3 ${link()}`], []])
    })
  })

  it('does not warn on a server', async () => {
    vi.stubGlobal('window', undefined)
    const { getGateway } = createApp(EMPTY).use(createGlbpPlugin(world.options())).runWithContext(useGLBP)
    expect(getGateway().url).toBe('')
    await world.pass(100)
    expect(world.warnings).toEqual([])
  })
})

describe('two plugins', () => {
  const ours = () => world.warnings.filter((text) => !text.startsWith('[Vue warn]'))
  const client = (url: string) => createGlbp(world.options({ agents: [], gateways: [url] }))

  function install(...plugins: ReturnType<typeof createGlbpPlugin>[]): App {
    const app = createApp(EMPTY)
    for (const plugin of plugins) app.use(plugin)
    apps.push(app)
    app.mount(document.createElement('div'))
    return app
  }

  it('with different clients in one app cause a warning that says how to use two pools', () => {
    const app = install(createGlbpPlugin(client('http://g1')), createGlbpPlugin(client('http://g2')))
    expect(ours()).toEqual([expect.stringMatching(/two plugins with different clients.*install one plugin.*createGlbp\(/)])
    expect(app.runWithContext(useGLBP).getGateway().url).toBe('http://g2')
  })

  it('cause none with one client, or in two apps', () => {
    const shared = client('http://g1')
    install(createGlbpPlugin(shared), createGlbpPlugin(shared))
    install(createGlbpPlugin(client('http://g2')))
    expect(ours()).toEqual([])
  })
})
