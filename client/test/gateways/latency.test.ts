import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type GlbpOptions } from '../../src/index.js'
import { seeded, siteTest, sleep, text, until, type Handler } from '../support/servers.js'
import { World } from '../world.js'

afterEach(() => void vi.useRealTimers())
const homes = (pages: Glbp[]) => pages.map((page) => page.pick().url)
const share = (urls: string[], url: string) => urls.filter((one) => one === url).length / urls.length

siteTest('real servers: a gateway that turns slow loses the POSTs of 60 pages, and regains them', async (site, expect) => {
  let slowMs = 20
  const respond: Handler = ({ response, gateway }) => sleep(gateway === site.urls[2] ? slowMs : 20).then(() => response.end(gateway))
  await site.gateways(3, respond, respond)
  const pages: Glbp[] = []
  for (let seed = 0; seed < 60; seed++) {
    pages.push(site.client({ probe: { timeoutMs: 20_000 }, env: { random: seeded(seed) } }))
    await sleep(20)
  }
  const slowShare = async () => {
    const responses = pages.map((page, k) => sleep(20 * k).then(() => text(page.fetch('/order', { method: 'POST' }))))
    return share(await Promise.all(responses), site.urls[2]!)
  }
  // The ports are random, and so is the share at the start. The next tests check shares and times exactly.
  const before = await slowShare()
  expect(before).toBeGreaterThan(0)
  // A busy machine adds hundreds of milliseconds to every round trip, and the share follows the ratio of the latencies.
  // This delay keeps that ratio large, and the pages' long timeout keeps a late probe from being discarded.
  slowMs = 4000
  await until(async () => (await slowShare()) <= before / 2 && pages.filter((page) => page.explain()[2]!.latencyFactor < 1).length > 30)
  slowMs = 20
  await until(async () => (await slowShare()) >= before * 0.8)
}, false)

describe('on a simulated clock', () => {
  function setUp(count: number, latencies: number[], options: GlbpOptions = {}, noise = 0) {
    const world = new World()
    const gateways = latencies.map((_, k) => `http://g${k + 1}`)
    gateways.forEach((url, k) => world.hosts.set(url, ({ path }) =>
      ({ ms: path === '/report' ? 3000 : Math.round(latencies[k]! * (1 + noise * (2 * world.random() - 1))) })))
    const pages = Array.from({ length: count }, () => createGlbp({ gateways, storageKey: false, env: world.env(), ...options }))
    for (const page of pages) page.start()
    const run = async (seconds: number, path = '/order') => {
      for (let k = 0; k < seconds; k += 5) {
        for (const page of pages) void page.fetch(path, { method: 'POST' })
        await world.pass(5000)
      }
    }
    return { world, pages, run }
  }

  it.each([3, 8])('one of %i gateways at 400 ms has at most 10 percent within 20 s, and its pages return within 20 s', async (count) => {
    const latencies = Array<number>(count).fill(20)
    const { pages, run } = setUp(60, latencies)
    await run(15)
    const before = homes(pages)
    expect(share(before, 'http://g3')).toBeGreaterThan(0.6 / count)
    latencies[2] = 400
    await run(20)
    expect(share(homes(pages), 'http://g3')).toBeLessThanOrEqual(0.3 / count)
    latencies[2] = 20
    await run(20)
    expect(homes(pages)).toEqual(before)
  })

  it.each([[[1, 8, 15]], [[80, 90, 100]]])('no page moves between gateways of %j ms with jitter', async (latencies) => {
    const { pages, run } = setUp(15, latencies, {}, 0.4)
    const before = homes(pages)
    for (let k = 0; k < 24; k++) {
      await run(5)
      expect(homes(pages)).toEqual(before)
    }
  })

  it('no page moves for slow responses, one slow probe, or a slower network', async () => {
    const latencies = [20, 20, 20, 20, 20]
    const { world, pages, run } = setUp(20, latencies)
    const before = homes(pages)
    await run(35, '/report')
    const probesBefore = world.count('http://g1', /health/)
    latencies[0] = 900
    await world.pass(1500)
    expect(world.count('http://g1', /health/)).toBeGreaterThan(probesBefore)
    latencies[0] = 20
    await run(5)
    expect(homes(pages)).toEqual(before)
    latencies.fill(150)
    for (let k = 0; k < 6; k++) {
      await run(5)
      expect(homes(pages)).toEqual(before)
    }
  })

  it('a page leaves a gateway where its requests fill all connections, so that probes time out', async () => {
    const { world, pages: [page], run } = setUp(1, [20, 20, 20])
    await run(10)
    const home = page!.pick().url
    world.hosts.set(home, ({ path }) => (path === '/health' ? 'stall' : { ms: 60_000 }))
    for (let k = 0; k < 6; k++) void page!.fetch('/order', { method: 'POST' })
    await run(20)
    expect(page!.pick().url).not.toBe(home)
    expect(world.warnings).toEqual([])
  })

  it('without routine probes, a client still gives a recovered gateway its share back', async () => {
    const latencies = [20, 20, 400]
    const { world, pages: [page] } = setUp(1, latencies, { loadBalancing: 'round-robin' })
    await world.browse(page!, 30_000)
    page!.stop()
    expect(page!.explain()[2]!.share).toBeLessThan(0.1)
    latencies[2] = 20
    await world.browse(page!, 20_000)
    expect(page!.explain()[2]!.share).toBeCloseTo(1 / 3)
  })

  it('sessions and keys do not move for latency', async () => {
    const { pages, run } = setUp(12, [20, 20, 400], { loadBalancing: 'host-dependent' })
    const before = homes(pages)
    await run(30)
    expect(homes(pages)).toEqual(before)
    expect(before).toContain('http://g3')
    const fresh = setUp(1, [20, 20, 20]).pages[0]!
    for (let key = 0; key < 30; key++) expect(pages[0]!.pick(`${key}`).url).toBe(fresh.pick(`${key}`).url)
  })

  it('explain() shows weight × 100 / latency, and the picks follow its shares', async () => {
    const { pages: [page], run } = setUp(1, [5, 40, 200], { loadBalancing: 'round-robin' })
    await run(30)
    expect(page!.explain()).toMatchObject([[500, 1], [250, 0.5], [50, 0.1]].map(([effectiveWeight, latencyFactor]) =>
      ({ effectiveWeight, latencyFactor, share: effectiveWeight! / 800, eligible: true, slowStart: 1, successRate: 1 })))
    const picks = homes(Array(800).fill(page))
    for (const gateway of page!.explain()) expect(share(picks, gateway.url)).toBeCloseTo(gateway.share, 2)
  })

  it.each([['best', ['http://g2']], ['two-choices', ['http://g1', 'http://g2']]] as const)('%s picks %j', async (loadBalancing, expected) => {
    const { pages: [page], run } = setUp(1, [60, 25, 150], { loadBalancing })
    await run(5)
    expect([...new Set(homes(Array(100).fill(page)))].sort()).toEqual(expected)
  })
})
