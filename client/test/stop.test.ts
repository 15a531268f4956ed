// After stop(), no request or timer of the client keeps a process alive.
import { build } from 'esbuild'
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../src/index.js'
import { siteTest } from './support/servers.js'
import { cluster, pool, World } from './world.js'

const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']
const AGENTS = ['http://a1', 'http://a2', 'http://a3']
const path = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url))

describe('under a fake clock', () => {
  afterEach(() => {
    vi.clearAllTimers()
    vi.useRealTimers()
  })

  function setUp(options: GlbpOptions = {}) {
    const world = new World()
    world.page = undefined
    cluster(world)
    const glbp = createGlbp(world.options(options))
    const leftAfterStop = async () => {
      glbp.stop()
      await world.pass(0)
      return { requests: world.open, timers: vi.getTimerCount() }
    }
    return { world, glbp, leftAfterStop }
  }
  const NOTHING = { requests: 0, timers: 0 }

  it.each(['never started', 'stopped before'])('stop() ends the probes of a client that was %s', async (history) => {
    const { world, glbp, leftAfterStop } = setUp({ agents: [], gateways: GATEWAYS, loadBalancing: 'round-robin' })
    if (history === 'stopped before') {
      glbp.start()
      glbp.stop()
    }
    world.hosts.set('http://g1', 'stall')
    const responses = Promise.all(GATEWAYS.map(() => glbp.fetch('/api')))
    await world.pass(3000)
    await responses
    expect(world.open).toBeGreaterThan(0)
    expect(await leftAfterStop()).toEqual(NOTHING)
  })

  it('a call too many does not count against the next start(), and one too few stops nothing', async () => {
    const { world, glbp, leftAfterStop } = setUp()
    glbp.stop()
    glbp.start()
    glbp.start()
    glbp.stop()
    await world.pass(100)
    expect(glbp.pool).toBeDefined()
    expect(await leftAfterStop()).toEqual(NOTHING)
  })

  it('stop() rejects a request that waits for the first pool', async () => {
    const { world, glbp, leftAfterStop } = setUp()
    for (const url of AGENTS) world.hosts.set(url, 'stall')
    glbp.start()
    const outcome = glbp.fetch('/api').catch((error: Error) => error.message)
    await world.pass(1000)
    expect(await leftAfterStop()).toEqual(NOTHING)
    expect(await outcome).toContain('there is no pool yet')
  })

  it.each([['at once', 'served'], ['later', 'there is no pool yet']])('if start() follows %s, the outcome of that request is: %s', async (when, expected) => {
    const { world, glbp } = setUp()
    glbp.start()
    const outcome = glbp.fetch('/api').then(() => 'served', (error: Error) => error.message)
    glbp.stop()
    if (when === 'later') await world.pass(0)
    glbp.start()
    await world.pass(1000)
    glbp.stop()
    expect([await outcome, world.warnings]).toEqual([expected, []])
  })

  it('stop() ends the probe of a spare that has expired meanwhile', async () => {
    const { world, glbp, leftAfterStop } = setUp()
    glbp.start()
    await world.pass(100)
    cluster(world, () => pool({ version: 2, weights: [100, 100] }))
    await world.pass(7000)
    world.hosts.set('http://g3', 'stall')
    const probes = world.count('http://g3')
    while (world.count('http://g3') === probes) await world.browse(glbp, 1000)
    vi.setSystemTime(Date.now() + 600_000)
    await world.browse(glbp, 3000)
    expect(await leftAfterStop()).toEqual(NOTHING)
  })

  describe.each<GlbpOptions>([{}, { follow: 'long-poll' }])('with %j', (options) => {
    it.each([
      ['all gateways are silent', (world: World) => GATEWAYS.forEach((url) => world.hosts.set(url, 'stall'))],
      ['all agents are silent', (world: World) => AGENTS.forEach((url) => world.hosts.set(url, 'stall'))],
      ['a lone agent responds late, and the others never', (world: World) => {
        for (const url of AGENTS) world.hosts.set(url, url === 'http://a1' ? { body: pool({ lone: true }), ms: 3000 } : 'stall')
      }],
    ])('nothing is left at any moment while %s', async (_, breakSite) => {
      for (let ms = 100; ms < 16_000; ms += 1300) {
        const { world, glbp, leftAfterStop } = setUp(options)
        breakSite(world)
        glbp.start()
        await world.pass(ms)
        expect(await leftAfterStop(), `after ${ms} ms`).toEqual(NOTHING)
      }
    })
  })
})

describe('a Node script that has failed over from a hung BFF', () => {
  const folder = mkdtempSync(join(tmpdir(), 'glbp-stop-'))
  const bundle = join(folder, 'client.mjs')
  beforeAll(() => build({ entryPoints: [path('../src/index.ts')], bundle: true, format: 'esm', outfile: bundle }))
  afterAll(() => rmSync(folder, { recursive: true }))

  for (const mode of ['started', 'never started']) {
    siteTest(`exits after stop() of a client that was ${mode}`, async (site, expect) => {
      const hung = await site.listen(() => undefined)
      await site.gateways(1, ({ response, gateway }) => response.end(gateway))
      const { stdout } = await promisify(execFile)(process.execPath, [path('support/script.mjs'), bundle, mode, hung.url, ...site.urls])
      expect(JSON.parse(stdout)).toEqual({ gateway: site.urls[0], timers: 0 })
    })
  }
})
