// @vitest-environment happy-dom
// The same requests through every entry and state of the client, with fetch and with axios. Each intended difference is named here.
import axios, { type AxiosError, type AxiosRequestConfig } from 'axios'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, isGlbpError, type Glbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { lazyPage, ORIGIN, type LazyPage } from '../support/lazy-page.js'
import { transport, WAYS } from '../support/lazy-ways.js'
import { pool, type Answer } from '../world.js'

let page: LazyPage
beforeEach(async () => {
  page = await lazyPage()
})

const POST = { method: 'POST', body: 'order' }
const HOSTS = [ORIGIN, 'http://g1', 'http://g2', 'http://g3', 'http://maps']
const ENTRIES = ['ordinary', 'lazy', 'lazy with a slow file', 'lazy with a missing file', 'disabled', 'lazy and disabled'] as const
type Entry = (typeof ENTRIES)[number]

function open(entry: Entry, options: GlbpOptions = {}): { glbp: Glbp; app: LazyPage } {
  const all = { ...options, enabled: !entry.includes('disabled') }
  if (entry.includes('missing')) page.files.state = 'missing'
  if (entry.includes('slow')) page.files.ms = 11_000
  if (entry.includes('lazy')) return { glbp: page.open(all), app: page }
  const glbp = createGlbp(page.options(all))
  glbp.start()
  onTestFinished(() => glbp.stop())
  return { glbp, app: { ...page, glbpAdapter } }
}

function answer(fault: Answer): void {
  for (const host of HOSTS) page.world.hosts.set(host, ({ path }) => (path.startsWith('/api') ? fault : {}))
}
const attempts = () => page.world.calls.filter(({ path, method }) => path.startsWith('/api') && method !== 'HEAD').map(({ init }) => init)
const keys = () => attempts().map(({ headers }) => new Headers(headers).get('Idempotency-Key'))

describe.each(ENTRIES)('%s', (entry) => {
  const isOff = entry.includes('disabled')

  describe.each(Object.entries(WAYS))('with %s', (_way, sendWith) => {
    function send(options: GlbpOptions, url: string, init: GlbpInit) {
      const { glbp, app } = open(entry, options)
      return page.settle(sendWith(glbp, app)(url, init))
    }

    it.each<[GlbpInit, string, boolean]>([
      [POST, '/api', true], [{ ...POST, keepalive: true }, '/api', true], [{ method: 'PATCH' }, `${ORIGIN}/api`, true],
      [{ method: 'PUT' }, '/api', false], [{ ...POST, glbp: { read: true } }, '/api', false], [POST, 'http://maps/api', false],
    ])('%j for %s has a key: %s', async (init, url, expected) => {
      answer({})
      await send({ idempotencyKey: true, apiPaths: ['/api'] }, url, init)
      expect(keys().map(Boolean)).toEqual([expected])
    })

    it.each<[GlbpInit, boolean]>([[POST, true], [{ method: 'DELETE' }, true], [{}, false], [{ ...POST, glbp: { read: true, retry: false } }, false]])(
      'the lost response of %j has outcomeUnknown: %s', async (init, expected) => {
        answer('down')
        const { error } = await send({}, '/api', init)
        expect(Boolean((error as { outcomeUnknown?: boolean }).outcomeUnknown)).toBe(expected)
      })

    it.each<[string, BodyInit, boolean]>([
      ['text', 'tea', true], ['a Blob', new Blob(['tea']), true], ['URLSearchParams', new URLSearchParams('a=1'), true], ['bytes', new Uint8Array(3), true],
      ['an upload', new Uint8Array(70_000), false],
    ])('the option timeout applies to a POST with %s', async (_, body, applies) => {
      answer('stall')
      const { ms } = await send({ timeout: 2000 }, '/api', { method: 'POST', body })
      // A difference: `timeout` has no effect while the client is off.
      expect(Math.round(ms / 100) * 100).toBe(applies && !isOff ? 2000 : Infinity)
    })
  })

  it("an order keeps its key when the app's loop sends its config again", async () => {
    const { glbp, app } = open(entry, { idempotencyKey: true })
    const http = axios.create({ adapter: app.glbpAdapter(glbp, { adapter: transport(fetch) }) })
    let config: AxiosRequestConfig = { url: '/api', method: 'post', params: { shop: 1 }, data: { item: 'tea' } }
    answer({ status: 500 })
    for (let tries = 0; tries < 3; tries++) {
      config = ((await page.settle(http(config))).error as AxiosError).config!
      await page.world.pass(2000)
    }
    expect([keys().length, new Set(keys()).size, keys()[0]]).toEqual([3, 1, expect.any(String)])
  })

  it("fetch keeps the app's own key and other headers", async () => {
    const { glbp } = open(entry, { idempotencyKey: true })
    await page.settle(glbp.fetch('/api', { ...POST, headers: [['idempotency-key', 'mine'], ['X-A', '1']] }))
    expect([keys(), new Headers(attempts()[0]!.headers).get('X-A')]).toEqual([['mine'], '1'])
  })

  it('isGlbpError recognizes the error of a write', async () => {
    answer('down')
    const { error } = await page.settle(open(entry).glbp.fetch('/api', POST))
    // A difference: a disabled client keeps the error of `fetch`, as with `nativeErrors`.
    expect([isGlbpError(error), (error as Error).name]).toEqual([true, isOff ? 'TypeError' : 'GlbpError'])
  })

  it.each<[string, GlbpOptions]>([['the option pool', { pool: pool() }], ['a stored pool', {}]])('the URL of a gateway in %s gets credentials', async (source, options) => {
    if (source === 'a stored pool') {
      open('ordinary')
      await page.world.pass(100)
    }
    await page.settle(open(entry, { ...options, apiPaths: ['/api'] }).glbp.fetch('http://g2/api'))
    // A difference: `credentials` has no effect while the client is off.
    expect(attempts().map(({ credentials }) => credentials)).toEqual([isOff ? undefined : 'include'])
  })
})

it.each(['disabled', 'lazy and disabled'] as const)('%s: an order for a gateway that only the agents know has its key', async (entry) => {
  await page.settle(open(entry, { idempotencyKey: true }).glbp.fetch('http://g2/api', POST))
  expect(keys()).toEqual([expect.any(String)])
})

it("the retry of axios's fetch adapter does not wait for itself behind the global fetch", async () => {
  const { glbp } = open('ordinary')
  await page.world.pass(10_000)
  page.world.hosts.set(glbp.pick().url, { status: 503 })
  globalThis.fetch = glbp.fetch
  const { value } = await page.settle(axios.put('/api', 'draft', { adapter: glbpAdapter(glbp), fetchOptions: {} }))
  expect([value?.status, attempts().length]).toEqual([200, 2])
})

describe('before the lazy client has arrived', () => {
  it('a save that hangs at the origin holds up the next save of its URL only for a while', async () => {
    page.world.hosts.set(ORIGIN, 'stall')
    vi.spyOn(document, 'visibilityState', 'get').mockReturnValueOnce('hidden')
    const { glbp } = open('lazy')
    void glbp.fetch('/api', { method: 'PUT', keepalive: true }).catch(() => undefined)
    await page.world.pass(20_000)
    const { value } = await page.settle(glbp.fetch('/api', { method: 'PUT' }), 90_000)
    expect([value?.status, page.sent()]).toEqual([200, ['PUT origin', 'PUT gateway']])
  })

  it.each(['lazy', 'lazy with a missing file'] as const)('%s: a first visit calls a gateway that only the agents know, with credentials', async (entry) => {
    const { value } = await page.settle(open(entry).glbp.fetch('http://g2/api'))
    expect([value?.status, attempts().map(({ credentials }) => credentials)]).toEqual([200, ['include']])
  })

  it("a third party's request through the global fetch gets no credentials, and does not wait", async () => {
    answer({})
    globalThis.fetch = open('lazy').glbp.fetch
    expect([(await page.settle(fetch('http://maps/api'))).ms, attempts()[0]!.credentials]).toEqual([2, undefined])
  })

  it('the option timeout applies to a small body in a Request', async () => {
    answer('stall')
    const result = open('lazy with a missing file', { timeout: 2000 }).glbp.fetch(new Request(`${ORIGIN}/api`, POST))
    expect((await page.settle(result)).error).toMatchObject({ code: 'ETIMEDOUT', outcomeUnknown: true })
  })

  describe.each(Object.entries(WAYS))('with %s', (_, sendWith) => {
    const drafts = () => attempts().map(({ body }) => body)

    it('a save that has left without the client is not overtaken by one through it', async () => {
      answer({})
      page.world.hosts.set(ORIGIN, { ms: 5000 })
      const send = sendWith(open('lazy with a missing file').glbp, page)
      const older = send('/api', { method: 'PUT', body: 'older' })
      await page.world.pass(1000)
      page.files.state = 'served'
      await page.world.pass(2000)
      const newer = send('/api', { method: 'PUT', body: 'newer' })
      await page.world.pass(1000)
      expect(drafts()).toEqual(['older'])
      expect((await page.settle(Promise.all([older, newer]))).value).toEqual([200, 200])
    })

    it('a keepalive save does not overtake one that waits for the client', async () => {
      const send = sendWith(open('lazy').glbp, page)
      await page.settle(Promise.all([send('/api', { method: 'PUT', body: 'older' }), send('/api', { method: 'PUT', body: 'newer', keepalive: true })]))
      expect(drafts()).toEqual(['older', 'newer'])
    })

    it("a hidden page's keepalive save takes the one that waits along", async () => {
      const send = sendWith(open('lazy').glbp, page)
      const older = send('/api', { method: 'PATCH', body: 'older' })
      vi.spyOn(document, 'hidden', 'get').mockReturnValue(true)
      const { value, ms } = await page.settle(Promise.all([older, send('/api', { method: 'PATCH', body: 'newer', keepalive: true })]))
      expect([value, ms, drafts()]).toEqual([[200, 200], 2, ['older', 'newer']])
    })

    it('a save whose short timeout ends its wait for the client takes the earlier one along', async () => {
      const send = sendWith(open('lazy with a slow file').glbp, page)
      await page.settle(Promise.all([send('/api', { method: 'PUT', body: 'older' }), send('/api', { method: 'PUT', body: 'newer', glbp: { timeout: 2000 } })]))
      expect(drafts()).toEqual(['older', 'newer'])
    })

    it('a burst of saves without the client takes no longer than one', async () => {
      const send = sendWith(open('lazy with a missing file').glbp, page)
      await page.world.pass(1000)
      answer({ ms: 100 })
      expect((await page.settle(Promise.all(['a', 'b', 'c'].map((body) => send('/api', { method: 'PUT', body }))))).ms).toBe(100)
    })
  })
})
