// The stored pools of clients without agents, several of which can share an origin.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions, type Pool } from '../../src/index.js'
import { cluster, pool, World } from '../world.js'

const DAY_MS = 86_400_000
const poolOf = (url: string, more: Partial<Pool> = {}) => pool({ weights: [100], urls: [url], ...more })
const snapshotOf = (url: string) => ({ pool: poolOf(url), at: Date.now() })

let world: World

beforeEach(() => {
  world = new World()
  cluster(world, () => poolOf('http://g3', { version: 2, agents: ['http://a1/pool/web'] }))
})

afterEach(() => void vi.useRealTimers())

/** Opens a page, sends a POST, and closes the page. @returns the name of the gateway that has served it. */
async function visit(options: GlbpOptions): Promise<string> {
  const glbp = createGlbp({ sharedSessions: true, ...options, env: world.env() })
  glbp.start()
  await world.pass(1000)
  const response = glbp.fetch('/orders', { method: 'POST' })
  await world.pass(3000)
  glbp.stop()
  return (await response).text()
}

describe.each<{ options: GlbpOptions; oldKey: string }>([
  { options: {}, oldKey: 'glbp ' },
  { options: { storageKey: 'shop' }, oldKey: 'shop' },
  { options: { allow: ['http://g1', 'http://g2', 'http://g3', 'http://a1'] }, oldKey: 'glbp  http://g1 http://g2 http://g3 http://a1' },
])('with the options $options', ({ options, oldKey }) => {
  const second = { ...options, gateways: ['http://g2'] }
  const storeAsUpTo016 = (stored: Pool) => world.kept.set(oldKey, JSON.stringify({ schema: 1, at: Date.now(), pool: stored, latency: {} }))

  it.each([[['http://g1']], [[]]])('a client does not use the snapshot of one whose gateways are %j', async (gateways) => {
    expect(await visit({ ...options, gateways, snapshot: snapshotOf('http://g1') })).toBe('g1')
    expect(await visit(second)).toBe('g2')
  })

  it('a page without a snapshot uses the newer pool of the previous page, in any order of their gateways', async () => {
    await visit({ ...options, gateways: ['http://g1', 'http://g2'], snapshot: snapshotOf('http://g3') })
    expect(await visit({ ...options, gateways: ['http://g2', 'http://g1'] })).toBe('g3')
  })

  it("an earlier release's record is used until the client has its own", async () => {
    storeAsUpTo016(poolOf('http://g1'))
    expect(await visit(second)).toBe('g1')
    await visit({ ...second, snapshot: snapshotOf('http://g3') })
    expect(await visit(second)).toBe('g3')
  })

  it.each([
    { agents: [], meanwhile: 'g1' },
    { agents: ['http://a1/pool/web'], meanwhile: 'g3' },
  ])('that record expires despite daily visits, if it names the agents $agents', async ({ agents, meanwhile }) => {
    storeAsUpTo016(poolOf('http://g1', { agents }))
    for (let day = 0; day < 7; day++) {
      expect(await visit(second)).toBe(meanwhile)
      vi.setSystemTime(Date.now() + DAY_MS)
    }
    expect(await visit(second)).toBe('g2')
  })
})

it('a client with agents keeps its stored pool when its gateways change', async () => {
  await visit(world.options({ gateways: ['http://g1'] }))
  expect(createGlbp(world.options({ gateways: ['http://g2'] })).pick().url).toBe('http://g3')
})
