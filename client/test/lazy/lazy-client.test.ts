// @vitest-environment happy-dom
// glbp-client/lazy: when it loads the client, and its members other than `fetch`.
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createApp, h } from 'vue'
import { noteTabWarm } from '../../src/start/conditions.js'
import { DOWNLOAD_MS, lazyPage, ORIGIN, type LazyPage } from '../support/lazy-page.js'

let page: LazyPage
beforeEach(async () => {
  page = await lazyPage()
})

describe('the download begins', () => {
  it('300 ms after the last read', async () => {
    page.world.hosts.set(ORIGIN, { ms: 500 })
    await page.settle(page.open().fetch('/api'))
    await page.world.pass(60_000)
    expect(page.files.tries).toEqual([800])
  })

  it('after 3 s on a page that is never quiet', async () => {
    await page.world.browse(page.open(), 5000, 100)
    expect(page.files.tries).toEqual([3000])
  })

  it("at once if the tab's previous page has left a connection to its gateway", () => {
    noteTabWarm({ page: { window }, wall: Date.now, storage: () => undefined }, Date.now())
    page.open()
    expect(page.files.tries).toEqual([0])
  })

  it('never with enabled: false', async () => {
    const glbp = page.open({ enabled: false })
    page.glbpAdapter(glbp)
    await page.settle(glbp.fetch('/api', { method: 'POST' }))
    expect([glbp.status, page.sent(), page.files.tries, vi.getTimerCount()]).toEqual(['ok', ['POST origin'], [], 0])
  })
})

describe('a missing file', () => {
  it('is tried again with growing pauses, and then no more', async () => {
    page.files.state = 'missing'
    page.open()
    await page.world.pass(86_400_000)
    const { tries } = page.files
    expect(tries.slice(1).map((at, k) => Math.round((at - tries[k]!) / 1000))).toEqual([2, 4, 8, 16, 32, 64, 128, 256, 512, 1024])
    expect(page.logs.warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('the client has not loaded'), expect.any(Error))
  })

  it('is used when it is back', async () => {
    page.files.state = 'missing'
    const glbp = page.open()
    await page.world.pass(1000)
    page.files.state = 'served'
    await page.world.pass(60_000)
    expect([glbp.status, glbp.gateways.length, page.files.tries.length]).toEqual(['ok', 3, 2])
  })
})

describe('the members', () => {
  it("show the page's origin until the client has arrived", async () => {
    const glbp = page.open()
    expect([glbp.status, glbp.pool, glbp.snapshot(), glbp.explain()]).toEqual(['starting', undefined, undefined, []])
    expect([glbp.pick('key'), glbp.active, ...glbp.gateways].map(String)).toEqual([ORIGIN, ORIGIN, ORIGIN])
    expect(glbp.gateways).toBe(glbp.gateways)
    await page.world.pass(10_000)
    expect([glbp.status, glbp.pool?.group, glbp.snapshot()?.pool.group]).toEqual(['ok', 'web', 'web'])
    expect(glbp.explain().length).toBeGreaterThanOrEqual(3)
    for (const gateway of [glbp.pick('key'), glbp.active, ...glbp.gateways]) expect(gateway?.url).toMatch(/^http:\/\/g\d$/)
  })

  it('listeners hear the client until they are removed', async () => {
    const glbp = page.open()
    const [kept, removedEarly, removedLate] = [vi.fn(), vi.fn(), vi.fn()]
    glbp.on('pool', kept)
    glbp.on('probe', removedEarly)()
    const remove = glbp.on('update', removedLate)
    await page.world.pass(300 + DOWNLOAD_MS)
    expect(removedLate).toHaveBeenCalled()
    remove()
    removedLate.mockClear()
    await page.world.pass(60_000)
    expect([kept, removedEarly, removedLate].map(({ mock }) => mock.calls.length)).toEqual([1, 0, 0])
  })

  it.each([['start', true], ['start stop', false], ['start start stop', true], ['stop start', true], ['', false]])('after "%s", the client runs: %s', async (calls, runs) => {
    const glbp = page.createGlbp(page.options())
    onTestFinished(() => glbp.stop())
    for (const call of calls.split(' ').filter(Boolean)) glbp[call as 'start' | 'stop']()
    await page.world.pass(10_000)
    expect(page.world.calls.length > 0).toBe(runs)
    glbp.stop()
    await page.world.pass(1000)
    expect(vi.getTimerCount()).toBe(0)
  })

  describe.each([['socket', 'sockets'], ['events', 'streams']] as const)('%s()', (kind, list) => {
    it("loads the client, and returns the client's connection", async () => {
      const { value, ms } = await page.settle<{ close(): void }>(page.open()[kind](() => '/live'))
      await page.world.pass(1000)
      expect([ms, page.world[list].length]).toEqual([DOWNLOAD_MS, 1])
      expect(value).not.toBe(page.world[list][0])
      value!.close()
    })

    it("returns the client's connection, which reconnects, if one download fails and the next works", async () => {
      page.files.state = 'missing'
      setTimeout(() => (page.files.state = 'served'), 100)
      const { value } = await page.settle<{ close(): void }>(page.open()[kind]('/live'))
      await page.world.pass(1000)
      const [first] = page.world[list]
      first!.tell('open')
      if (kind === 'socket') first!.tell('close', { code: 1006 })
      else first!.break(false)
      await page.world.pass(5000)
      expect(page.world[list].length).toBeGreaterThan(1)
      value!.close()
    })

    it.each(['missing', 'hanging'] as const)("returns the platform's at the origin if the file is %s, and a later one does not wait", async (state) => {
      page.files.state = state
      const glbp = page.open()
      const { value, ms } = await page.settle<{ url: string }>(glbp[kind]('/live'))
      expect([ms <= 10_000, value!.url.replace('ws', 'http')]).toEqual([true, `${ORIGIN}/live`])
      expect(value).toBe(page.world[list][0])
      expect((await page.settle<unknown>(glbp[kind]('/live'))).ms).toBe(0)
    })
  })
})

it.each(['options', 'a client'])("Vue's refs fill in when the client arrives, for a plugin with %s", async (given) => {
  const root = document.createElement('div')
  const app = createApp({
    setup() {
      const { status, aliveCount, getGateway } = page.useGLBP()
      return () => h('p', `${status.value} ${aliveCount.value} ${getGateway().url}`)
    },
  })
  app.use(page.createGlbpPlugin(given === 'options' ? page.options() : page.createGlbp(page.options()))).mount(root)
  await page.settle(page.useGLBP().fetch('/api'))
  expect([root.textContent, page.sent(), page.files.tries]).toEqual([`starting 1 ${ORIGIN}`, ['GET origin'], []])
  await page.world.pass(10_000)
  expect(root.textContent).toMatch(/^ok 3 http:\/\/g\d$/)
  app.unmount()
  await vi.dynamicImportSettled()
})

describe('a wrong option', () => {
  it.each([true, false])('throws in development, with enabled: %s', (enabled) => {
    expect(() => page.open({ enabled, tries: 0 })).toThrow('glbp: options.tries: 0 is not a whole number')
  })

  it('is logged once in production, where the app stays at its origin', async () => {
    vi.stubEnv('NODE_ENV', 'production')
    onTestFinished(() => void vi.unstubAllEnvs())
    const glbp = page.open({ tries: 0 })
    expect((await page.settle(glbp.fetch('/api', { method: 'POST' }))).value?.status).toBe(200)
    await page.world.pass(60_000)
    expect([page.logs.error.mock.calls.map(String), page.files.tries]).toEqual([[expect.stringContaining('TypeError: glbp: options.tries: 0')], [0]])
  })
})
