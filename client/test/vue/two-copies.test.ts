// @vitest-environment happy-dom
// Two copies of the package on one page, as pnpm installs them for packages with different peers.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createApp, inject, type App, type Plugin } from 'vue'
import { cluster, fakePage, pool, World } from '../world.js'

async function newCopy() {
  vi.resetModules()
  return { ...await import('../../src/index.js'), ...await import('../../src/vue/index.js') }
}
type Copy = Awaited<ReturnType<typeof newCopy>>

let world: World
let apps: App[]
let first: Copy
let second: Copy

beforeEach(async () => {
  first = await newCopy()
  second = await newCopy()
  expect(first.useGLBP).not.toBe(second.useGLBP)
  world = new World()
  cluster(world)
  apps = []
})

afterEach(async () => {
  for (const app of apps) app.unmount()
  await vi.dynamicImportSettled()
  vi.doUnmock('vue')
  vi.unstubAllGlobals()
  vi.restoreAllMocks()
  vi.useRealTimers()
})

const pluginFor = (copy: Copy, gateway: string) => copy.createGlbpPlugin(world.options({ agents: [], gateways: [`http://${gateway}`] }))
const gatewayOf = (use: ReturnType<Copy['useGLBP']>) => use.gatewayPool.value.map(({ url }) => new URL(url).host).join()

function mount(plugins: Plugin[], setup: () => unknown = () => undefined) {
  const app = createApp({ setup: () => (setup(), () => null) })
  for (const plugin of plugins) app.use(plugin)
  app.mount(document.createElement('div'))
  apps.push(app)
}

it("a component finds its app's plugin, although that is the other copy's", () => {
  const found: unknown[] = []
  mount([pluginFor(first, 'g1')], () => found.push(gatewayOf(second.useGLBP()), gatewayOf(inject(second.glbpKey)!.use)))
  expect(found).toEqual(['g1', 'g1'])
})

it('so does a component on a server', () => {
  vi.stubGlobal('window', undefined)
  const app = createApp({}).use(pluginFor(first, 'g1'))
  expect(gatewayOf(app.runWithContext(second.useGLBP))).toBe('g1')
  expect(second.useGLBP).toThrow('no client')
})

it.each(['before', 'after'])("a call at the top of a module, %s app.use(), gets the other copy's plugin", async (when) => {
  const warn = vi.spyOn(console, 'warn')
  const early = when === 'before' ? second.useGLBP() : undefined
  mount([pluginFor(first, 'g1')])
  const use = early ?? second.useGLBP()
  const response = use.fetch('/api')
  expect(`${use.getGateway()}`).toBe('http://g1')
  await world.pass(20_000)
  expect([await (await response).text(), warn.mock.calls]).toEqual(['g1', []])
})

it('that call follows when the latest app is unmounted', () => {
  mount([pluginFor(first, 'g1')])
  mount([pluginFor(first, 'g2')])
  const use = second.useGLBP()
  const before = gatewayOf(use)
  apps.pop()!.unmount()
  expect([before, gatewayOf(use)]).toEqual(['g2', 'g1'])
})

it('two apps with a copy each keep their own clients outside components', () => {
  const ofFirst = first.useGLBP()
  mount([pluginFor(first, 'g1')])
  const ofSecond = second.useGLBP()
  mount([pluginFor(second, 'g2')])
  expect([ofFirst, first.useGLBP(), ofSecond, second.useGLBP()].map(gatewayOf)).toEqual(['g1', 'g1', 'g2', 'g2'])
})

it('in one app with a plugin of each copy, each copy finds its own', () => {
  vi.spyOn(console, 'warn').mockImplementation(() => undefined)
  const found: string[] = []
  mount([pluginFor(first, 'g1'), pluginFor(second, 'g2')], () => found.push(gatewayOf(first.useGLBP()), gatewayOf(second.useGLBP())))
  expect(found).toEqual(['g1', 'g2'])
})

it("an app with a Vue of its own does not send to another app's gateways", async () => {
  vi.doMock('vue', async (original) => ({ ...await original<object>(), inject: () => undefined }))
  const separate = await newCopy()
  mount([pluginFor(first, 'g1')])
  await expect(separate.useGLBP().fetch('/api')).rejects.toThrow('before the plugin was installed')
})

it("a client that is the global fetch does not reroute the requests of the other copy's client", async () => {
  const { fetch, ...env } = world.env()
  vi.stubGlobal('fetch', fetch)
  vi.stubGlobal('fetch', first.createGlbp({ pool: pool({ weights: [100, 0] }), sharedSessions: true, env }).fetch)
  const response = second.createGlbp({ gateways: ['http://g2'], env }).fetch('/api')
  await world.pass(100)
  expect(await (await response).text()).toBe('g2')
})

describe.each<[string, (send: typeof fetch) => typeof fetch]>([
  ['directly', (send) => send],
  ['inside a wrapper', (send) => (input, init) => send(input, init)],
])('if both copies replace the global fetch, %s', (_, wrap) => {
  it.each<[string, (path: string) => RequestInfo | URL]>([
    ['a path', (path) => path],
    ['an absolute URL', (path) => `http://page${path}`],
    ['a URL object', (path) => new URL(path, 'http://page')],
    ['a Request', (path) => new Request(`http://page${path}`)],
  ])('%s is sent once, to the gateway of the client whose apiPaths include it', async (_form, targetOf) => {
    const sent: string[] = []
    vi.stubGlobal('fetch', (input: RequestInfo | URL) => {
      sent.push(new URL(input instanceof Request ? input.url : input, 'http://page').href)
      return Promise.resolve(new Response())
    })
    const options = { sharedSessions: true, storageKey: false, env: { page: fakePage().page } } as const
    vi.stubGlobal('fetch', wrap(first.createGlbp({ ...options, gateways: ['http://g1'], apiPaths: ['/shop'] }).fetch))
    vi.stubGlobal('fetch', wrap(second.createGlbp({ ...options, gateways: ['http://g2'], apiPaths: ['/chat'] }).fetch))

    // The app's signal must not come to mark a request as a client's own.
    const { signal } = new AbortController()
    for (const path of ['/shop', '/logo.svg', '/chat', '/shop']) await fetch(targetOf(path), { signal })
    expect(sent.filter((url) => !url.endsWith('/health'))).toEqual(['http://g1/shop', 'http://page/logo.svg', 'http://g2/chat', 'http://g1/shop'])
  })
})
