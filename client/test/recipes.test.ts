// Runs what README and recipes show: each block that begins with a file's name.
import type { AxiosInstance } from 'axios'
import { Window } from 'happy-dom'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createSSRApp, h, nextTick, type Plugin } from 'vue'
import { renderToString } from 'vue/server-renderer'
import { createGlbp, type Gateway, type Glbp } from '../src/index.js'
import { createGlbpPlugin, useGLBP } from '../src/vue/index.js'
import { readme } from './readme.js'
import { cluster, fakePage, pool, World } from './world.js'

const { load, same } = readme()
const HOSTS = ['https://bff-1.shop.example.com', 'https://bff-2.shop.example.com', 'https://bff-3.shop.example.com']

/** Hosts of the README's names on a page of theirs. */
function setUp() {
  const world = new World()
  const served = pool({ weights: [100, 100, 100], urls: HOSTS })
  for (const host of HOSTS) world.hosts.set(host, ({ path }) => ({ body: path === '/pool/web' ? served : host }))
  const window = Object.assign(new EventTarget(), { location: { origin: 'https://bff-1.shop.example.com', protocol: 'https:' } })
  vi.stubGlobal('window', window)
  vi.stubGlobal('document', Object.assign(new EventTarget(), { visibilityState: 'visible' }))
  const send = world.env().fetch!
  vi.stubGlobal('fetch', (input: string | Request, init?: RequestInit) => (input instanceof Request ? send(input.url, input) : send(input, init)))
  return { world, served, window }
}
/** Lets others do what they do in tasks of their own. */
async function settle<T>(world: World, promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined)
  for (let k = 0; k < 20; k++) {
    await new Promise((resolve) => setImmediate(resolve))
    await world.pass(100)
  }
  return promise
}

afterEach(() => {
  vi.unstubAllGlobals()
  vi.useRealTimers()
})

describe('the recipes\'', () => {
  it("replacement of a scheduler keeps its list's weights, and shows which gateways are alive", async () => {
    const { world } = setUp()
    const { glbpPlugin } = await load<{ glbpPlugin: Plugin }>('after.ts')
    const { aliveGateways } = await same<{ aliveGateways: () => Gateway[] }>('alive.ts')
    createSSRApp({}).use(glbpPlugin)
    expect(aliveGateways().map(({ weight }) => weight)).toEqual([10, 10, 5])
    world.hosts.set(HOSTS[0]!, 'down')
    await world.pass(10_000)
    await vi.dynamicImportSettled()
    expect(aliveGateways().map(String)).toEqual(HOSTS.slice(1))
  })

  it('session logs in again where its gateway is gone', async () => {
    const { world, served } = setUp()
    const { request } = await load<{ request: (path: string, login: () => Promise<unknown>) => Promise<Response> }>('session.ts')
    const { glbp } = await same<{ glbp: Glbp }>('http.ts')
    const [first, ...others] = HOSTS as [string, ...string[]]
    const known = new Set([first])
    const answer = (host: string) => ({ path }: { path: string }) =>
      path === '/pool/web' ? { body: served } : path === '/health' || known.has(host) ? { body: host } : { status: 401 }
    for (const host of HOSTS) world.hosts.set(host, answer(host))
    glbp.start()
    await vi.dynamicImportSettled()
    await world.pass(1000)
    const login = vi.fn(async () => others.forEach((host) => known.add(host)))
    expect(await (await settle(world, request('/api', login))).text()).toBe(first)
    expect(world.calls.at(-1)!.init.credentials).toBe('include')
    expect(login).not.toHaveBeenCalled()
    world.hosts.set(first, 'down')
    expect(others).toContain(await (await settle(world, request('/api', login))).text())
    expect(login).toHaveBeenCalledTimes(1)
    glbp.stop()
  })
  it('page loads the new assets with its next route, once its version is gone', async () => {
    const { world, served } = setUp()
    const versions = (...names: string[]) => names.forEach((version, k) => (served.gateways[k]!.labels = { site: 'fra', version }))
    versions('1', '1', '1')
    const assign = vi.fn()
    vi.stubGlobal('location', { origin: 'https://bff-1.shop.example.com', assign })
    const { glbp, reloadIfOutdated } = await load<{ glbp: Glbp; reloadIfOutdated: (to: { fullPath: string }) => boolean }>('canary.ts')
    glbp.start()
    await vi.dynamicImportSettled()
    await world.pass(1000)
    expect(reloadIfOutdated({ fullPath: '/orders' })).toBe(true)
    versions('2', '2', '2')
    served.version++
    await world.pass(10_000)
    expect(reloadIfOutdated({ fullPath: '/orders' })).toBe(false)
    expect(assign.mock.calls).toEqual([['/orders']])
    glbp.stop()
  })
  it('settings come from the server of the page', async () => {
    const { world } = setUp()
    const { fromServer } = await load<{ fromServer: () => Promise<Glbp> }>('settings.ts')
    vi.stubGlobal('fetch', async () => new Response('{"gateways": ["https://bff-2.shop.example.com"]}'))
    expect((await settle(world, fromServer())).pick().url).toBe('https://bff-2.shop.example.com')
  })
  it('server hands its pool to the page, which begins with what was rendered', async () => {
    const { world, served, window } = setUp()
    const List = { setup: () => () => h('ul', useGLBP().gatewayPool.value.map(({ url, weight }) => h('li', `${url} ${weight}`))) }
    const server = await load<{ glbp: Glbp; script: () => string }>('server.ts')
    await vi.dynamicImportSettled()
    await world.pass(1000)
    vi.stubGlobal('window', undefined)
    const html = await renderToString(createSSRApp(List).use(createGlbpPlugin(server.glbp)))
    expect(html).toContain('https://bff-2.shop.example.com 100')
    server.glbp.stop()
    vi.stubGlobal('window', window)
    new Function('window', server.script().replace(/<\/?script>/g, ''))(window)
    expect(window).toMatchObject({ snapshot: { pool: { term: served.term }, at: Date.now() } })
    const page = await load<{ glbp: Glbp }>('page.ts')
    const browser = new Window()
    vi.stubGlobal('window', browser)
    for (const name of ['document', 'Element', 'SVGElement', 'MathMLElement', 'Node'] as const) vi.stubGlobal(name, browser[name as 'Node'])
    browser.document.body.innerHTML = `<div id="app">${html}</div>`
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
    const error = vi.spyOn(console, 'error').mockImplementation(() => undefined)
    const app = createSSRApp(List).use(createGlbpPlugin(page.glbp))
    app.mount('#app')
    await nextTick()
    expect(browser.document.querySelector('#app')!.innerHTML).toBe(html)
    expect([...warn.mock.calls, ...error.mock.calls].filter(([text]) => /ydration/.test(String(text)))).toEqual([])
    app.unmount()
    warn.mockRestore()
    error.mockRestore()
  })
  it('one domain has all gateways, and the page asks no other', async () => {
    const { world } = setUp()
    const { glbp } = await load<{ glbp: Glbp }>('domain.ts')
    await settle(world, glbp.fetch('/api'))
    expect(world.calls).toMatchObject([{ origin: 'https://bff-1.shop.example.com', path: expect.stringMatching(/^\/bff-[123]\/api$/) as string }])
  })
  it('fake answers without a network', async () => {
    const { world } = setUp()
    const { fake } = await load<{ fake: Glbp }>('fake.ts')
    expect(await (await settle(world, fake.fetch('/api'))).json()).toEqual({ host: 'fake' })
    expect(world.calls).toEqual([])
  })
  it('fake also answers the requests of the app\'s axios', async () => {
    const { world } = setUp()
    await load('fake.ts')
    const { http } = await same<{ http: AxiosInstance }>('http.ts')
    expect((await settle(world, http.get('/api/orders'))).data).toEqual({ host: 'fake' })
    expect((await settle(world, http.post('/api/orders', { item: 1 }))).data).toEqual({ host: 'fake' })
    expect(world.calls).toEqual([])
  })
  it('maintenance page is there while nothing answers', async () => {
    const { maintenance } = await load<{ maintenance: (glbp: Glbp, element: { hidden: boolean }) => void }>('maintenance.ts')
    const world = new World()
    cluster(world)
    const glbp = createGlbp(world.options())
    const element = { hidden: true }
    maintenance(glbp, element)
    glbp.start()
    await vi.dynamicImportSettled()
    await world.pass(1000)
    for (let k = 1; k <= 3; k++) world.hosts.set(`http://g${k}`, 'down')
    await world.pass(10_000)
    expect(element.hidden).toBe(false)
    cluster(world)
    await world.pass(10_000)
    expect(element.hidden).toBe(true)
    glbp.stop()
  })
  it('maintenance page is there while the browser is offline, also if that began earlier', async () => {
    const { maintenance } = await load<{ maintenance: (glbp: Glbp, element: { hidden: boolean }) => void }>('maintenance.ts')
    const world = new World()
    const { page, window } = fakePage('http://page')
    world.page = page
    cluster(world)
    const glbp = createGlbp(world.options())
    const [early, late] = [{ hidden: true }, { hidden: true }]
    maintenance(glbp, early)
    glbp.start()
    await world.pass(1000)
    expect(early.hidden).toBe(true)
    window.dispatchEvent(new Event('offline'))
    maintenance(glbp, late)
    expect([early.hidden, late.hidden]).toEqual([false, false])
    window.dispatchEvent(new Event('online'))
    await world.pass(1000)
    expect([early.hidden, late.hidden]).toEqual([true, true])
    glbp.stop()
  })
})
