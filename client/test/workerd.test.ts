// A runtime that forbids timers and requests while `start()` runs. tests/system/frameworks has the real workerd.
import { afterEach, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../src/index.js'
import { cluster, pool, World } from './world.js'

afterEach(() => void vi.useRealTimers())

async function startAtModuleLevel(options: GlbpOptions) {
  const world = new World()
  world.page = undefined
  cluster(world)
  const forbid = () => {
    throw new Error('Disallowed operation called within global scope')
  }
  const glbp = createGlbp({ ...options, env: world.env() })
  const forbidden = vi.spyOn(globalThis, 'setTimeout').mockImplementation(forbid)
  glbp.start()
  await new Promise((resolve) => setImmediate(resolve))
  forbidden.mockRestore()
  expect(world.calls).toEqual([])
  async function send() {
    const response = glbp.fetch('/me', { glbp: { key: 'alice' } })
    await world.pass(2000)
    return (await response).text()
  }
  return { world, glbp, send }
}

const agents = ['http://a1/pool/web']

it.each([{ gateways: ['http://g1', 'http://g2', 'http://g3'] }, { agents }])('a session fails over with %j', async (options) => {
  const { world, send } = await startAtModuleLevel(options)
  const first = await send()
  world.hosts.set(`http://${first}`, 'down')
  const second = await send()
  expect(second).not.toBe(first)
  expect(await send()).toBe(second)
})

it('requests keep the pool up to date, and nothing runs between them', async () => {
  const { world, glbp, send } = await startAtModuleLevel({ agents })
  await send()
  cluster(world, () => pool({ version: 2, weights: [100], urls: ['http://g4'] }), 4)
  await world.pass(10_000)
  expect(vi.getTimerCount()).toBe(0)
  await send()
  expect(glbp.gateways.join()).toBe('http://g4')
  // This poll brings no new pool.
  await world.pass(10_000)
  await send()
  await world.pass(10_000)
  expect(vi.getTimerCount()).toBe(0)
})

it('a request brings a repaired gateway back', async () => {
  const { world, glbp, send } = await startAtModuleLevel({ agents })
  const countAlive = () => glbp.gateways.filter(({ alive }) => alive).length
  world.hosts.set(`http://${await send()}`, 'down')
  await send()
  cluster(world)
  await world.pass(31_000)
  expect(countAlive()).toBe(2)
  await send()
  expect(countAlive()).toBe(3)
})
