// In a browser, some requests go by axios's fetch adapter in place of XMLHttpRequest. The app must get the same text.
import type { AxiosRequestConfig } from 'axios'
import { afterEach, expect, it, vi } from 'vitest'
import { transmit, type Transport } from '../../src/axios/transport.js'

afterEach(() => vi.unstubAllGlobals())

const CART = '购物车'
const IN_GBK = Uint8Array.of(0xb9, 0xba, 0xce, 0xef, 0xb3, 0xb5)
const IN_UTF_8 = new TextEncoder().encode(CART)

/** Resolves with the body that a read gets when it revalidates the cache. */
async function read(body: BodyInit | null, type: string, { status = 200, adapter, ...config }: AxiosRequestConfig & { status?: number } = {}) {
  vi.stubGlobal('XMLHttpRequest', class {})
  vi.stubGlobal('fetch', () => Promise.resolve(new Response(body, { status, headers: { 'Content-Type': type } })))
  const transport: Transport = { adapter, fetch: undefined }
  const validateStatus = (code: number) => code < 400
  const { response } = await transmit({ url: 'http://g1/api', method: 'get', validateStatus, fetchOptions: { cache: 'no-cache' }, ...config }, transport, () => undefined)
  return response?.data as unknown
}

it.each(['text/plain; charset=GBK', 'application/json;charset="gb2312"; v=1'])('%s is decoded in its charset', async (type) => {
  for (const config of [{}, { responseType: 'json' }, { responseType: 'text' }, { status: 422 }] as const) expect(await read(IN_GBK, type, config)).toBe(CART)
})

it.each(['text/plain', 'text/plain; charset=utf-8', 'text/plain; charset=utf8mb4'])('%s is UTF-8', async (type) => {
  expect(await read(IN_UTF_8, type)).toBe(CART)
})

it('an empty body, bytes, and an app that has chosen the fetch adapter stay as they are', async () => {
  const type = 'text/plain; charset=GBK'
  expect(await read(null, type, { status: 204 })).toBe('')
  expect(await read(IN_GBK, type, { responseType: 'arraybuffer' })).toEqual(IN_GBK.buffer)
  expect(await read(IN_GBK, type, { adapter: 'fetch' })).toBe(new TextDecoder().decode(IN_GBK))
})
