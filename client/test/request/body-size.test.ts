// The size of a body decides whether it is an upload, and for how long it may delay probes.
import { describe, expect, it } from 'vitest'
import { sizeOf } from '../../src/rules/body.js'

const sentBytes = async (body: unknown): Promise<number> => (await new Response(body as BodyInit).arrayBuffer()).byteLength

describe('sizeOf', () => {
  it.each<[string, unknown]>([
    ['an empty string', ''],
    ['a string of several scripts', 'a é 字 😀'],
    ['a string that looks like an object', '[object Object]'],
    ['URLSearchParams', new URLSearchParams({ text: 'a & 字', more: '' })],
    ['a Blob', new Blob(['字字'])],
    ['a File', new File(['abc'], 'name.txt', { type: 'text/plain' })],
    ['an ArrayBuffer', new ArrayBuffer(9)],
    ['a Buffer', Buffer.from('abc')],
    ['a Float64Array', new Float64Array(3)],
    ['a DataView', new DataView(new ArrayBuffer(9), 2, 5)],
    ['a number', 12_345],
    ['an array', ['abc', 'def']],
    ['an object with toString', { size: 1, toString: () => 'abcdef' }],
  ])('of %s is what fetch sends', async (_, body) => {
    expect(sizeOf(body)).toBe(await sentBytes(body))
  })

  it.each([[1, 100_000], [1000, 1]])('of a form with %i fields of %i bytes is at least that, and less than twice as much', async (fields, bytes) => {
    const form = new FormData()
    for (let count = 0; count < fields; count++) form.append('id', 'x'.repeat(bytes))
    const ratio = sizeOf(form) / await sentBytes(form)
    expect(ratio).toBeGreaterThan(0.99)
    expect(ratio).toBeLessThan(2)
  })

  it('of a stream is unknown', () => {
    expect(sizeOf(new ReadableStream())).toBe(Infinity)
  })
})
