// @vitest-environment happy-dom
// What glbp-client/lazy sends without the client: an app relies on the same errors, time limits and sessions as with it.
import axios from 'axios'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createGlbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { DOWNLOAD_MS, lazyPage, ORIGIN, type LazyPage } from '../support/lazy-page.js'
import { transport, WAYS } from '../support/lazy-ways.js'
import { pool } from '../world.js'

let page: LazyPage
beforeEach(async () => {
  page = await lazyPage()
})

const POST = { method: 'POST', body: 'order' }
const KEEPALIVE = { ...POST, keepalive: true }
const warmTab = () => sessionStorage.setItem('glbp warm', String(Date.now()))

describe.each(Object.entries(WAYS))('%s', (way, sendWith) => {
  const open = (options?: GlbpOptions) => sendWith(page.open(options), page)
  const revalidates = ({ cache, headers }: RequestInit) => cache === 'no-cache' || new Headers(headers).has('Cache-Control')

  describe('while the file is missing', () => {
    beforeEach(() => void (page.files.state = 'missing'))

    it.each<[GlbpInit, boolean]>([[POST, true], [KEEPALIVE, true], [{}, false], [{ ...POST, glbp: { read: true } }, false]])(
      'a network error of %j has outcomeUnknown: %s', async (init, expected) => {
        page.world.hosts.set(ORIGIN, 'down')
        const { error } = await page.settle(open()('/api', init))
        expect([Boolean((error as { outcomeUnknown?: boolean }).outcomeUnknown), page.sent().length]).toEqual([expected, 1])
        expect(error).toMatchObject({ code: 'ERR_NETWORK', name: way === 'fetch' ? 'GlbpError' : 'AxiosError' })
      })

    it.each<[string, () => void, GlbpOptions, GlbpInit]>([
      ['in a warm tab', warmTab, {}, {}],
      ['with a short time limit', () => undefined, { timeout: 2000 }, {}],
      ['with a key', () => undefined, {}, { glbp: { key: 'a' } }],
      ['with keepalive', () => undefined, {}, { keepalive: true }],
    ])("a read %s does not come from the origin's cache after a write at a gateway", async (_, prepare, options, init) => {
      const earlier = createGlbp(page.options({ pool: pool() }))
      await page.settle(earlier.fetch('/api', POST))
      earlier.stop()
      page.world.calls.length = 0
      prepare()
      await page.settle(open(options)('/api', init))
      expect([page.sent(), revalidates(page.world.calls[0]!.init)]).toEqual([['GET origin'], true])
    })

    it('a write, and a read outside apiPaths, leave unchanged', async () => {
      const send = open({ apiPaths: ['/api'] })
      await page.settle(Promise.all([send('/api', POST), send('/texts.json')]))
      expect(page.world.calls.map(({ init }) => revalidates(init))).toEqual([false, false])
    })

    it.each<[string, () => void, GlbpInit]>([['a write', () => undefined, POST], ['a read in a warm tab', warmTab, {}]])(
      '%s that fails tries the file again, so that the next request fails over', async (_, prepare, init) => {
        prepare()
        const send = open({ pool: pool() })
        await page.world.pass(3_600_000)
        page.files.state = 'served'
        page.world.hosts.set(ORIGIN, { status: 502 })
        expect([(await page.settle(send('/api', init))).value, (await page.settle(send('/api', init))).value]).toEqual([502, 200])
      })
  })

  describe("while the origin's host hangs, and the file with it", () => {
    beforeEach(() => {
      page.files.state = 'hanging'
      page.world.hosts.set(ORIGIN, 'stall')
    })

    it.each<[GlbpOptions, GlbpInit, number]>([
      [{ timeout: 6000 }, {}, 6000], [{ timeout: 2000 }, {}, 2000], [{ timeout: 6000 }, POST, 6000], [{ timeout: 6000 }, KEEPALIVE, 6000],
      [{ timeout: 6000 }, { glbp: { timeout: 8000 } }, 8000], [{}, { ...POST, glbp: { timeout: 3000 } }, 3000],
    ])('a request with %j and %j times out after %i ms', async (options, init, limitMs) => {
      const { error, ms } = await page.settle(open(options)('/api', init))
      expect([Math.round(ms / 10) * 10, page.sent().length]).toEqual([limitMs, 1])
      const { code, outcomeUnknown = false } = error as { code: string; outcomeUnknown?: boolean }
      expect([code, outcomeUnknown]).toEqual([way === 'fetch' ? 'ETIMEDOUT' : 'ECONNABORTED', init.method === 'POST'])
    })

    it.each<[string, GlbpInit]>([
      ['an upload', { method: 'POST', body: 'x'.repeat(70_000) }], ['a request without a time limit', { glbp: { timeout: Infinity } }],
    ])('%s is exempt from the option timeout', async (_, init) => {
      expect((await page.settle(open({ timeout: 6000 })('/api', init))).ms).toBe(Infinity)
    })

    it('an abort keeps its own error', async () => {
      const controller = new AbortController()
      setTimeout(() => controller.abort(), 100)
      const { error } = await page.settle(open({ timeout: 6000 })('/api', { ...KEEPALIVE, signal: controller.signal }))
      expect((error as Error).name).toBe(way === 'fetch' ? 'AbortError' : 'CanceledError')
    })
  })

  describe.each<[string, GlbpOptions]>([
    ['a session that only one gateway knows', { sharedSessions: false, pool: pool() }], ['a page on a CDN', { gateways: ['http://g1'] }],
  ])('a keepalive write for %s', (_, options) => {
    it('goes to a gateway', async () => {
      expect([(await page.settle(open(options)('/api', KEEPALIVE))).value, page.sent()]).toEqual([200, ['POST gateway']])
    })

    it.each([0, 100])('leaves once, when the page is hidden after %i ms', async (afterMs) => {
      const hide = () => {
        vi.spyOn(document, 'hidden', 'get').mockReturnValue(true)
        document.dispatchEvent(new Event('visibilitychange'))
      }
      if (afterMs) setTimeout(hide, afterMs)
      else hide()
      expect(await page.settle(open(options)('/api', KEEPALIVE))).toEqual({ value: 200, ms: afterMs + 2 })
      await page.world.pass(5000)
      expect(page.sent()).toEqual(['POST origin'])
    })
  })

  it.each([{}, POST])("a third party's request with %j leaves at once and unchanged", async (init) => {
    page.world.hosts.set('http://maps', {})
    expect([await page.settle(open({ apiPaths: ['/api'] })('http://maps/api', init)), page.files.tries]).toEqual([{ value: 200, ms: 2 }, []])
    expect(revalidates(page.world.calls[0]!.init)).toBe(false)
  })

  it('a request for another origin in the option gateways waits for the client, and fails over', async () => {
    page.world.hosts.set('http://g1', 'down')
    expect((await page.settle(open({ gateways: ['/', { url: 'http://G1:80' }, 'http://g2'] })('http://g1/api'))).value).toBe(200)
  })
})

it('with nativeErrors, the error is that of fetch', async () => {
  page.world.hosts.set(ORIGIN, 'down')
  const { error } = await page.settle(page.open({ nativeErrors: true }).fetch('/api?token=secret', KEEPALIVE))
  expect(error).toMatchObject({ name: 'TypeError', outcomeUnknown: true, attempts: [{ url: '/api' }] })
})

it("a request's own time limit replaces that of axios", async () => {
  page.world.hosts.set(ORIGIN, ({ path }) => ({ ms: path === '/api' ? 8000 : 2 }))
  const http = axios.create({ timeout: 5000, adapter: page.glbpAdapter(page.open(), { adapter: transport(fetch) }) })
  expect(await page.settle(http.get('/api', { glbp: { timeout: 60_000 } }))).toMatchObject({ value: { status: 200 }, ms: 8000 })
})

it("a write of fetch does not wait for the adapter's file, and stays ahead of later ones", async () => {
  const glbp = page.open({ pool: pool() })
  const first = glbp.fetch('/api/1', POST)
  await page.world.pass(100)
  page.glbpAdapter(glbp)
  await page.world.pass(DOWNLOAD_MS - 50)
  await page.settle(Promise.all([first, glbp.fetch('/api/2', POST)]))
  expect(page.sent()).toEqual(['POST gateway', 'POST gateway'])
  expect(page.world.calls.filter(({ method }) => method === 'POST').map(({ path }) => path)).toEqual(['/api/1', '/api/2'])
})

it.each([['missing', 310], ['hanging', 10_300]] as const)('an app that waits for the end of `starting` goes on if the file is %s', async (state, ms) => {
  page.files.state = state
  const glbp = page.open()
  const removed = vi.fn()
  glbp.on('update', removed)()
  const status = new Promise((resolve) => onTestFinished(glbp.on('update', () => resolve(glbp.status))))
  expect([await page.settle(status), removed.mock.calls]).toEqual([{ value: 'ok', ms }, []])
})
