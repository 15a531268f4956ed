// What a page does on a busy site. queues-rule.test.ts tests when that is.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpInit } from '../../src/index.js'
import { cluster, fakePage, pool, World, type Handler } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

/** Pages that have seen the site idle. */
async function setUp(count = 1) {
  const world = new World()
  const { page, show } = fakePage()
  if (count === 1) world.page = page
  const served = pool()
  cluster(world, () => served)
  const pages = Array.from({ length: count }, () => createGlbp(world.options({ sharedSessions: true, storageKey: false })))
  for (const client of pages) client.start()
  const glbp = pages[0]!
  await world.browse(glbp, 1000)
  const home = glbp.active!.url

  function publish(change: (gateway: (typeof served.gateways)[number]) => object) {
    for (const gateway of served.gateways) Object.assign(gateway, change(gateway))
    served.version++
  }

  /** Every gateway responds after 400 ms for a while. @param checkMs the latency that the pool then shows. */
  async function queueUp(checkMs: number) {
    publish(() => ({ latency: checkMs }))
    for (const { url } of served.gateways) world.hosts.set(url, { ms: 400 })
    await world.browse(glbp, 15_000)
  }

  return { world, glbp, pages, home, publish, queueUp, show }
}

describe('a request at a gateway that fails', () => {
  /** The time until its second attempt, on a site whose probes have met a queue. */
  async function secondAttemptMs(checkMs: number, fault: Handler, init: GlbpInit = {}) {
    const { world, glbp, queueUp } = await setUp()
    await queueUp(checkMs)
    world.hosts.set(glbp.active!.url, fault)
    glbp.fetch('/call', init).catch(() => undefined)
    await world.pass(8000)
    const [first, second] = world.calls.filter(({ path }) => path === '/call')
    vi.clearAllTimers()
    return second!.at - first!.at
  }
  const addedMs = async (checkMs: number, fault: Handler, init?: GlbpInit) => await secondAttemptMs(checkMs, fault, init) - await secondAttemptMs(2, fault, init)

  it.each([[120, 800], [1000, 2000]])('waits longer for its copy: with checks of %i ms, by %i ms', async (checkMs, ms) => {
    expect(await addedMs(checkMs, 'stall')).toBeCloseTo(ms, -1)
  })

  it('does not add that to the wait of a write with a key', async () => {
    expect(await addedMs(1000, 'stall', { method: 'POST', headers: { 'Idempotency-Key': '1' } })).toBe(2000 - 600)
  })

  it('leaves its copy two thirds of the time that a short timeout has left', async () => {
    const quietMs = await secondAttemptMs(2, 'stall')
    expect(await secondAttemptMs(1000, 'stall', { glbp: { timeout: 3000 } })).toBeCloseTo(quietMs + (3000 - quietMs) / 3, -1)
  })

  it('does not wait if the gateway refuses new connections', async () => {
    expect(await addedMs(1000, ({ path }) => (path === '/call' ? 'stall' : 'down'))).toBe(0)
  })

  it('is still copied if it has failed during that wait, and its retry meets a hang', async () => {
    const { world, glbp, queueUp } = await setUp()
    await queueUp(1000)
    const calls = () => world.calls.filter(({ path }) => path === '/call')
    for (const { url } of glbp.gateways) {
      world.hosts.set(url, ({ path }) => {
        const position = calls().findIndex(({ origin }) => origin === url)
        if (position === 0 && path === '/call') return { status: 502, ms: 3500 }
        return position === 0 || position === 1 ? 'stall' : { ms: 400 }
      })
    }
    const response = glbp.fetch('/call')
    await world.pass(10_000)
    expect(calls()).toHaveLength(3)
    expect((await response).status).toBe(200)
  })
})

describe('a queue at one gateway', () => {
  async function movedShare(checkMs: number) {
    const { world, pages, publish } = await setUp(60)
    const own = pages.filter(({ active }) => active!.url === 'http://g1')
    publish(({ url }) => ({ latency: url === 'http://g1' ? checkMs : 2 }))
    world.hosts.set('http://g1', { ms: 1500 })
    const moved = new Set()
    // Each page is counted at its first slow probe, since three would make the gateway slow.
    for (const page of own) {
      const off = page.on('probe', ({ url, latency }) => {
        if (url !== 'http://g1' || latency! < 100) return
        off()
        if (page.active!.url !== 'http://g1') moved.add(page)
      })
    }
    await world.pass(8000)
    return moved.size / own.length
  }

  it('moves a few of its pages', async () => {
    const share = await movedShare(500)
    expect(share).toBeGreaterThan(0.1)
    expect(share).toBeLessThan(0.4)
  })

  it('moves none if its agent does not measure it', async () => {
    expect(await movedShare(2)).toBe(0)
  })
})

describe('a page that has left its usual gateway', () => {
  it.each([[500, true], [2, false]])('returns at once after a drain only on a busy site: checks of %i ms', async (checkMs, returns) => {
    const { world, glbp, home, publish, queueUp } = await setUp()
    publish(({ url }) => ({ weight: url === home ? 0 : 100 }))
    await queueUp(checkMs)
    expect(glbp.active!.url).not.toBe(home)
    publish(() => ({ weight: 100 }))
    await world.browse(glbp, 6000)
    expect(glbp.active!.url === home).toBe(returns)
  })

  it('keeps its delay on a busy site if that gateway crashes at each request', async () => {
    const { world, glbp, queueUp } = await setUp()
    await queueUp(500)
    let [crashes, restartsAt] = [0, 0]
    world.hosts.set(glbp.active!.url, ({ path }) => {
      if (Date.now() < restartsAt) return 'down'
      if (path === '/health') return { ms: 400 }
      crashes++
      restartsAt = Date.now() + 3000
      return 'down'
    })
    await world.browse(glbp, 20_000)
    expect(crashes).toBe(1)
  })

  it.each([500, 503])('keeps its delay on a busy site if that gateway has failed its requests with %i', async (status) => {
    const { world, glbp, queueUp } = await setUp()
    await queueUp(500)
    const broken = glbp.active!.url
    world.hosts.set(broken, ({ path }) => (path === '/health' ? { ms: 450 } : { status }))
    await world.browse(glbp, 20_000)
    const failed = world.count(broken, /browse/)
    // By now, the first ejection has ended.
    await world.browse(glbp, 30_000)
    expect(world.count(broken, /browse/)).toBe(failed)
  })
})

it('stops taking a health route for a queue if it stays slow', async () => {
  const { world, glbp, queueUp } = await setUp()
  await queueUp(400)
  expect(glbp.explain()[0]!.latencyFactor).toBeLessThan(1)
  await world.browse(glbp, 300_000, 10_000)
  expect(glbp.explain()[0]!.latencyFactor).toBe(1)
})

it('does not trust the latencies of a pool that it no longer follows', async () => {
  const { world, glbp, queueUp, show } = await setUp()
  await queueUp(500)
  expect(glbp.explain()[0]!.latencyFactor).toBeLessThan(1)
  show('hidden')
  await world.pass(30_000)
  expect(glbp.explain()[0]!.latencyFactor).toBe(1)
})
