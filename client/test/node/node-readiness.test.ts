// The timing of glbp-client/node's health route, on a fake clock.
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { shareReadiness } from '../../src/node/readiness.js'

beforeEach(() => {
  vi.useFakeTimers()
  vi.spyOn(console, 'error').mockImplementation(() => undefined)
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

const never = () => new Promise(() => undefined)
const after = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** Requests the route every `everyMs`, and resolves with each result and its delay, which is rounded to 10 ms. */
async function probe(ready: () => unknown, count: number, everyMs: number) {
  const isReady = shareReadiness(ready)
  const results: Array<[boolean, number] | undefined> = Array.from({ length: count })
  for (const index of results.keys()) {
    const startedAt = performance.now()
    void isReady().then((passes) => { results[index] = [passes, Math.round((performance.now() - startedAt) / 10) * 10] })
    await vi.advanceTimersByTimeAsync(everyMs)
  }
  await vi.advanceTimersByTimeAsync(60_000)
  return results
}

const times = <T>(count: number, value: T) => Array.from({ length: count }, () => value)

test.each([
  ['returns nothing', () => undefined, true],
  ['resolves with rows', () => Promise.resolve([]), true],
  ['returns false', () => false, false],
  ['resolves with false', () => Promise.resolve(false), false],
  ['rejects', () => Promise.reject(new Error('refused')), false],
  ['throws', () => { throw new Error('refused') }, false],
])('a ready() that %s', async (_name, ready, passes) => {
  expect(await probe(ready, 1, 0)).toEqual([[passes, 0]])
})

test('requests share a run for 200 ms, so an agent that repeats a failed check gets a new one', async () => {
  const ready = vi.fn().mockReturnValueOnce(false)
  expect((await probe(ready, 100, 50)).map((result) => result?.[0])).toEqual([...times(4, false), ...times(96, true)])
  expect(ready).toHaveBeenCalledTimes(25)
})

test('a silent database fails every request within 2 s', async () => {
  expect(await probe(never, 100, 200)).toEqual(times(100, [false, 1900]))
})

test.each([2000, 5000, 10_000])('it still does when the driver gives up each query after %i ms', async (ms) => {
  expect(await probe(() => after(ms).then(() => Promise.reject(new Error('timeout'))), 100, 200)).toEqual(times(100, [false, 1900]))
})

test.each([200, 1000, 10_000])('a database that needs 1.8 s passes every request, with one each %i ms', async (everyMs) => {
  expect(await probe(() => after(1800), 20, everyMs)).toEqual(times(20, [true, 1800]))
})

test('a slower database passes late, once its first query has ended', async () => {
  expect((await probe(() => after(5000), 40, 200)).slice(16)).toEqual(times(24, [true, 5000]))
})

test('if such a database falls silent, every waiting request ends within 2 s', async () => {
  const silentAt = performance.now() + 8000
  const results = await probe(() => (performance.now() + 5000 > silentAt ? never() : after(5000)), 40, 200)
  const endsAt = results.map((result, index) => index * 200 + (result?.[1] ?? Infinity))
  expect(Math.max(...endsAt)).toBe(9900)
  expect(results.slice(16).map((result) => result?.[0])).toEqual(times(24, false))
})

test('one query that never ends passes if a later one does', async () => {
  expect(await probe(vi.fn().mockImplementationOnce(never), 2, 200)).toEqual([[true, 1900], [true, 0]])
})

test('only a change is logged, and no timer remains', async () => {
  const errors = ['', 'refused', 'refused', 'no such table', 'no such table', '', ''].map((message) => message && new Error(message))
  const remaining = [...errors]
  await probe(() => {
    const error = remaining.shift()
    if (error) throw error
  }, errors.length, 200)
  expect(vi.mocked(console.error).mock.calls)
    .toEqual([['glbpGateway: ready() fails:', errors[1]], ['glbpGateway: ready() fails:', errors[3]], ['glbpGateway: ready() passes again']])
  expect(vi.getTimerCount()).toBe(0)
})
