// The browser's session where localStorage is full, turned off or cleared.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../../src/index.js'
import { cluster, fakePage, World } from '../world.js'

// In Node, the client treats a getter `localStorage` as Node's own, and does not call it.
beforeEach(() => void vi.stubGlobal('navigator', { userAgent: 'Mozilla/5.0' }))
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
  Reflect.deleteProperty(globalThis, 'localStorage')
})

class Store {
  readonly items = new Map<string, string>()
  isFull = false

  getItem(key: string) {
    return this.items.get(key) ?? null
  }

  setItem(key: string, text: string) {
    if (this.isFull) throw new DOMException('The quota has been exceeded.', 'QuotaExceededError')
    this.items.set(key, text)
  }
}

const full = () => Object.assign(new Store(), { isFull: true })
const forbidden = () => {
  throw new DOMException('Access is denied.', 'SecurityError')
}
const BROKEN: [string, () => Store | null][] = [['full', full], ['null', () => null], ['forbidden', forbidden]]
const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']

function begin() {
  const world = new World()
  cluster(world)
  /** Loads a page, sends two requests with cookies, and leaves. @returns the gateway that served them. */
  async function load(local: () => unknown, session: () => unknown, options: Partial<GlbpOptions> = {}, origin?: string) {
    const { page, window } = fakePage(origin)
    Object.defineProperty(window, 'sessionStorage', { get: session })
    Object.defineProperty(globalThis, 'localStorage', { get: local, configurable: true })
    const env = { ...world.env(), page }
    delete env.storage
    Object.assign(env, options.env)
    const glbp = createGlbp(world.options({ sharedSessions: false, ...options, env }))
    glbp.start()
    const responses = [1, 2].map(() => glbp.fetch('/me', { credentials: 'include' }))
    await world.pass(5000)
    glbp.stop()
    return (await responses[1]!).text()
  }
  return { world, load }
}

async function distinct(count: number, run: () => Promise<string>) {
  const results = new Set<string>()
  for (let k = 0; k < count; k++) results.add(await run())
  return [...results]
}

describe.each(BROKEN)('if localStorage is %s', (_, local) => {
  it.each<[string, Partial<GlbpOptions>]>([
    ['agents', {}], ['a static list', { agents: [], gateways: GATEWAYS }], ['both', { gateways: GATEWAYS }], ['host-dependent', { loadBalancing: 'host-dependent' }],
  ])('a tab keeps its gateway across reloads, with %s', async (_, options) => {
    const { world, load } = begin()
    const tab = new Store()
    expect(await distinct(8, () => load(local, () => tab, options))).toHaveLength(1)
    expect(world.warnings).toEqual([])
  })

  it.each(BROKEN)('and sessionStorage is %s, a page warns once', async (_, session) => {
    const { world, load } = begin()
    await load(local, session)
    expect(world.warnings).toEqual([expect.stringMatching(/log the user out.*setDomStorageEnabled\(true\)/)])
  })
})

it('a tab keeps its gateway if the app clears localStorage as it starts', async () => {
  const { load } = begin()
  const [local, tab] = [new Store(), new Store()]
  expect(await distinct(8, () => {
    local.items.clear()
    return load(() => local, () => tab)
  })).toHaveLength(1)
})

it('a session that has moved does not return to the gateway that a full localStorage still names', async () => {
  const { world, load } = begin()
  const [local, tab] = [new Store(), new Store()]
  const reload = () => load(() => local, () => tab)
  const first = await reload()
  local.isFull = true
  world.hosts.set(`http://${first}`, 'down')
  const successor = await reload()
  cluster(world)
  expect([successor === first, await reload()]).toEqual([false, successor])
})

it("a tab follows another tab's move, not its own copy", async () => {
  const { world, load } = begin()
  const [local, tab, other] = [new Store(), new Store(), new Store()]
  const first = await load(() => local, () => tab)
  world.hosts.set(`http://${first}`, 'down')
  const successor = await load(() => local, () => other)
  cluster(world)
  expect([successor === first, await load(() => local, () => tab)]).toEqual([false, successor])
})

it('new tabs share the gateway once localStorage has room again', async () => {
  const { load } = begin()
  const [local, tab] = [full(), new Store()]
  const gateway = await load(() => local, () => tab)
  local.isFull = false
  await load(() => local, () => tab)
  expect([...local.items].filter(([key]) => key.endsWith('holder')).map(([, url]) => url)).toEqual([`http://${gateway}`])
  expect(await load(() => local, full)).toBe(gateway)
})

it.each(['{', 'null', '7', '{"text":7}'])('%s in sessionStorage is ignored', async (text) => {
  const { load } = begin()
  const local = new Store()
  const tab = { getItem: () => text, setItem: () => undefined }
  expect(await distinct(4, () => load(() => local, () => tab))).toHaveLength(1)
})

it.each<[string, Partial<GlbpOptions>, string?]>([
  ['with shared sessions', { sharedSessions: true }],
  ['with shared sessions and host-dependent', { sharedSessions: true, loadBalancing: 'host-dependent' }],
  ['on a server', { env: { page: undefined } }],
  ['in a worker', { env: { page: { window: fakePage().window } } }],
  ['with one gateway', { agents: [], gateways: ['http://g1'] }],
  ["at the page's origin", { gateways: GATEWAYS }, 'http://g2'],
])('missing storage causes no warning %s', async (_, options, origin) => {
  const { world, load } = begin()
  expect(await load(() => null, () => null, options, origin)).toMatch(/^g/)
  expect(world.warnings).toEqual([])
})

it('a missing sessionStorage alone causes no warning', async () => {
  const { world, load } = begin()
  const local = new Store()
  await load(() => local, () => null)
  expect(world.warnings).toEqual([])
})

it.each<[string, Partial<GlbpOptions>]>([
  ['storageKey is false', { storageKey: false }], ['env.storage returns undefined', { env: { storage: () => undefined } }],
  ['the app has its own env.storage', { env: { storage: () => new Store() } }], ['sessions are shared', { sharedSessions: true }],
])('sessionStorage stays empty, without a warning, if %s', async (_, options) => {
  const { world, load } = begin()
  const tab = new Store()
  await load(full, () => tab, options)
  expect([tab.items.size, world.warnings]).toEqual([0, []])
})
