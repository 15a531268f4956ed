// What a copy, a retry or a reconnection carries over from the first attempt.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

/** A page at g1, whose alternative is g2. It has no EventSource, so its streams use `fetch`. */
async function begin() {
  const world = new World()
  world.page = fakePage().page
  cluster(world, () => pool({ weights: [10_000, 1] }))
  const { events: _, ...env } = world.env()
  const glbp = createGlbp(world.options({ sharedSessions: true, env }))
  glbp.start()
  await world.pass(100)
  void glbp.fetch('/first')
  await world.pass(100)
  expect(glbp.active?.url).toBe('http://g1')
  return { world, glbp }
}

it('every attempt sends all values of a repeated field, in their order', async () => {
  const { world, glbp } = await begin()
  const fields = [['colour', 'red'], ['size', 'M'], ['colour', 'blue']] as const
  const body = new FormData()
  for (const [name, value] of fields) body.append(name, value)
  world.hosts.set('http://g1', 'down')
  void glbp.fetch('/cart', { method: 'PUT', body })
  await world.pass(1000)
  expect(world.calls.filter(({ path }) => path === '/cart').map(({ init }) => [...(init.body as FormData)])).toEqual([fields, fields])
})

it('a write whose copy was called off is copied when its gateway falls silent again', async () => {
  const { world, glbp } = await begin()
  const sentTo = () => world.calls.filter(({ path }) => path === '/order').map(({ origin }) => origin)
  const health = () => glbp.gateways[0]?.health
  // The probe is late, but gets its response before the copy is due.
  world.hosts.set('http://g1', ({ path }) => (path === '/health' ? { ms: 500 } : 'stall'))
  void glbp.fetch('/order', { method: 'POST', headers: { 'Idempotency-Key': '7' } })
  for (let passed = 0; passed < 3000 && health() === 'healthy'; passed += 10) await world.pass(10)
  expect(health()).toBe('unresponsive')
  world.hosts.set('http://g1', ({ path }) => (path === '/health' ? {} : 'stall'))
  await world.pass(3000)
  expect([health(), sentTo()]).toEqual(['healthy', ['http://g1']])

  world.hosts.set('http://g1', 'stall')
  await world.pass(5000)
  expect(sentTo()).toEqual(['http://g1', 'http://g2'])
})

it.each([['a heartbeat', ':\n\n'], ['an event without an ID', 'data: b\n\n']])('a resumed stream keeps its last event ID after %s', async (_, text) => {
  const { world, glbp } = await begin()
  const bodies = ['id: 7\ndata: a\n\n', text]
  for (const url of ['http://g1', 'http://g2']) {
    world.hosts.set(url, ({ path }) => (path !== '/feed' ? {} : bodies.length ? { body: bodies.shift(), headers: { 'Content-Type': 'text/event-stream' } } : 'stall'))
  }
  await glbp.events('/feed')
  await world.pass(10_000)
  const resumedFrom = world.calls.filter(({ path }) => path === '/feed').map(({ init }) => new Headers(init.headers).get('Last-Event-ID'))
  expect(resumedFrom).toEqual([null, '7', '7'])
})

it('a write with a key gets the 503 of its first attempt, if its retry is delivered and times out', async () => {
  const { world, glbp } = await begin()
  world.hosts.set('http://g1', { status: 503, body: 'busy' })
  world.hosts.set('http://g2', ({ path }) => (path === '/order' ? 'stall' : {}))
  const pending = glbp.fetch('/order', { method: 'POST', headers: { 'Idempotency-Key': '1' }, glbp: { timeout: 3000 } })
  await world.pass(3000)
  expect(world.count('http://g2', /order/)).toBe(1)
  const response = await pending
  expect([response.status, await response.text()]).toEqual([503, 'busy'])
})
