// A visitor returns to a large site. The hosts of the old pool may be gone, and so may those of the option `agents`.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp } from '../../src/index.js'
import { takeTurns } from '../../src/pool/turns.js'
import { fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1)
/** The client asks the next agent after this time. */
const HEDGE_MS = 150
const STEP_MS = 50

const hosts = (name: string, count: number): string[] => Array.from({ length: count }, (_, index) => `http://${name}${index + 1}`)
const agentOf = (host: string): string => `${host}/pool/web`

/** A browser that has visited a site whose pool lists `listed`, and whose app names `configured` as its agents. */
async function visited(seed: number, configured: string[], listed: string[]) {
  vi.clearAllTimers()
  const world = new World(seed)
  const tab = fakePage()
  world.page = tab.page
  let version = 0

  /** From now on, the `running` hosts serve a pool of `members`, and all other hosts are silent. */
  function serve(running: string[], members: string[]): void {
    const body = pool({ version: ++version, weights: members.map(() => 100), urls: members, agents: members.map(agentOf) })
    for (const host of world.hosts.keys()) world.hosts.set(host, 'stall')
    for (const host of running) world.hosts.set(host, ({ path }) => (path === '/pool/web' ? { body } : {}))
  }

  function load(): Glbp {
    const glbp = createGlbp(world.options({ agents: configured.map(agentOf) }))
    glbp.start()
    return glbp
  }

  /** @returns the time until `isDone`, rounded up to a step. */
  async function timeUntil(isDone: () => boolean): Promise<number> {
    let ms = 0
    for (; !isDone() && ms < 20_000; ms += STEP_MS) await world.pass(STEP_MS)
    return ms
  }

  const timeUntilPool = (glbp: Glbp): Promise<number> => timeUntil(() => glbp.pool?.version === version)
  const polled = (): string[] => world.calls.filter(({ path }) => path === '/pool/web').map(({ origin }) => origin)

  serve([...configured, ...listed], listed)
  const first = load()
  await timeUntilPool(first)
  expect(first.pool?.agents).toHaveLength(listed.length)
  return { world, tab, first, serve, load, timeUntil, timeUntilPool, polled }
}

describe('all 24 hosts were replaced, and the configured agents lead to the new ones', () => {
  const configured = hosts('name', 3)

  async function firstCallMs(seed: number, size: number): Promise<number> {
    const { first, serve, load, timeUntil } = await visited(seed, configured, hosts('old', size))
    first.stop()
    serve([...configured, ...hosts('new', size)], hosts('new', size))
    let url: string | undefined
    const glbp = load()
    void glbp.fetch('/api').then(() => (url = glbp.active?.url))
    const ms = await timeUntil(() => url !== undefined)
    expect(url).toMatch(/new/)
    return ms
  }

  it('the first call takes no longer than with three hosts', async () => {
    const small: number[] = []
    const large: number[] = []
    for (const seed of SEEDS) {
      small.push(await firstCallMs(seed, 3))
      large.push(await firstCallMs(seed, 24))
    }
    expect(Math.max(...large)).toBeLessThanOrEqual(Math.max(...small))
  })

  it.each(['a new page', 'a tab that was hidden'])('%s waits for only one silent agent', async (page) => {
    for (const seed of SEEDS) {
      const { world, tab, first, serve, load, timeUntilPool } = await visited(seed, configured, hosts('old', 24))
      first.stop()
      // This page starts with the stored pool, so it usually polls an agent that only the pool lists.
      const second = load()
      await world.pass(STEP_MS)
      tab.show('hidden')
      await world.pass(60_000)
      if (page === 'a new page') second.stop()
      serve([...configured, ...hosts('new', 24)], hosts('new', 24))
      tab.show('visible')
      expect(await timeUntilPool(page === 'a new page' ? load() : second)).toBeLessThanOrEqual(HEDGE_MS + STEP_MS)
    }
  })
})

describe('the hosts of the stored pool still run', () => {
  const listed = hosts('host', 24)

  it.each([3, 24])('%i silent configured agents delay the pool by less than a second', async (count) => {
    for (const seed of SEEDS) {
      const { first, serve, load, timeUntilPool } = await visited(seed, hosts('gone', count), listed)
      first.stop()
      serve(listed, listed)
      expect(await timeUntilPool(load())).toBeLessThan(1000)
    }
  })

  it('returning visitors ask one agent each, and few of them ask a configured one', async () => {
    const configured = listed.slice(0, 3)
    const asked: string[] = []
    for (const seed of SEEDS) {
      const { world, first, load, polled } = await visited(seed, configured, listed)
      first.stop()
      world.calls.length = 0
      load()
      await world.pass(1000)
      asked.push(...polled())
    }
    expect(asked).toHaveLength(SEEDS.length)
    expect(asked.filter((host) => configured.includes(host)).length).toBeLessThan(SEEDS.length / 3)
  })

  it('open pages whose agent stops do not gather at the configured agents', async () => {
    const configured = listed.slice(0, 3)
    const successors: string[] = []
    for (const seed of SEEDS) {
      const { world, first, serve, load, timeUntilPool, polled } = await visited(seed, configured, listed)
      first.stop()
      const glbp = load()
      await world.pass(STEP_MS)
      const stopped = polled().at(-1)
      serve(listed.filter((host) => host !== stopped), listed)
      await timeUntilPool(glbp)
      expect(polled().at(-1)).not.toBe(stopped)
      successors.push(polled().at(-1)!)
    }
    expect(successors.filter((host) => configured.includes(host)).length).toBeLessThan(SEEDS.length / 3)
  })
})

describe('the order of the agents, of which those in capitals are configured', () => {
  it.each([
    ['', ''],
    ['BAC', 'BAC'],
    ['bac', 'bac'],
    ['abcdBA', 'aBbAcd'],
    ['CBAab', 'CaBbA'],
    ['aCBAb', 'aCbBA'],
    ['Aabc', 'Aabc'],
  ])('"%s" becomes "%s"', (before, after) => {
    expect(takeTurns([...before], ['A', 'B', 'C']).join('')).toBe(after)
  })
})
