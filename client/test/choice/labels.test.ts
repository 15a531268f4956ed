import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type Glbp, type GlbpEvents, type GlbpOptions, type Pool } from '../../src/index.js'
import { cluster, pool, World } from '../world.js'

let glbp: Glbp | undefined
afterEach(() => {
  glbp?.stop()
  vi.useRealTimers()
})
const sites = (...names: string[]) => names.map((site) => ({ site }))
const versions = (...names: string[]) => names.map((version) => ({ version }))
const FRA = pool({ weights: [100, 100, 100, 100], labels: sites('fra', 'ams', 'fra', 'ams') })

/** Where 100 pages send their first request. */
function firsts(from: Pool, more: Partial<GlbpOptions>): string[] {
  const pages = Array.from({ length: 100 }, (_, seed) => createGlbp({ ...new World(seed).options(), pool: from, storageKey: false, ...more }))
  return [...new Set(pages.map((page) => page.pick().url))].sort()
}

/** A client that has started, and agents that serve what `use` was given last. */
async function begin(first: Pool, more: Partial<GlbpOptions> = {}, world = new World()) {
  let served = first
  cluster(world, () => served, 4)
  glbp = createGlbp(world.options(more))
  const moved: GlbpEvents['moved'][] = []
  glbp.on('moved', (event) => moved.push(event))
  glbp.start()
  await vi.dynamicImportSettled()
  await world.pass(100)
  const use = async (next: Pool) => {
    served = next
    await world.pass(6500)
  }
  const ask = async () => {
    const answer = glbp!.fetch('/api').then((response) => response.text())
    await world.pass(2000)
    return answer
  }
  return { world, moved, use, ask }
}

describe('prefer', () => {
  it('sends pages to the near gateways, in proportion to their weight', () => {
    expect(firsts(FRA, {})).toEqual(['http://g1', 'http://g2', 'http://g3', 'http://g4'])
    expect(firsts(FRA, { prefer: { site: 'fra' } })).toEqual(['http://g1', 'http://g3'])
    for (const loadBalancing of ['round-robin', 'host-dependent'] as const)
      expect(firsts(FRA, { prefer: { site: 'fra' }, loadBalancing })).toEqual(['http://g1', 'http://g3'])
  })
  it('takes the others where no near one has weight, or none is near', () => {
    const drained = pool({ weights: [0, 100, 0, 100], labels: sites('fra', 'ams', 'fra', 'ams') })
    expect(firsts(drained, { prefer: { site: 'fra' } })).toEqual(['http://g2', 'http://g4'])
    expect(firsts(pool(), { prefer: { site: 'fra' } })).toHaveLength(3)
  })
  it('lets the first of several labels count most', () => {
    const labels = [{ region: 'eu', site: 'ams' }, { region: 'us', site: 'fra' }, { region: 'eu', site: 'fra' }]
    const prefer = { region: 'eu', site: 'fra' }
    const weights = (...shares: number[]) => firsts(pool({ weights: shares, labels }), { prefer })
    expect([weights(1, 1, 1), weights(1, 1, 0), weights(0, 1, 0)]).toEqual([['http://g3'], ['http://g1'], ['http://g2']])
  })
  it('works for a static list', () => {
    const gateways = [{ url: 'http://g1' }, { url: 'http://g2', labels: { site: 'fra' } }]
    for (let seed = 0; seed < 20; seed++)
      expect(createGlbp({ gateways, prefer: { site: 'fra' }, env: new World(seed).env(), storageKey: false }).pick()).toMatchObject(gateways[1]!)
  })
  it('goes to a far gateway when the near ones fail, and comes back within five minutes', async () => {
    const { world, ask } = await begin(pool({ labels: sites('ams', 'fra', 'fra') }), { prefer: { site: 'fra' } })
    expect(await ask()).toMatch(/g2|g3/)
    for (const url of ['http://g2', 'http://g3']) world.hosts.set(url, 'down')
    expect(await ask()).toBe('g1')
    for (const k of [2, 3]) world.hosts.set(`http://g${k}`, { body: `g${k}` })
    await world.pass(10_000)
    await ask()
    await world.pass(300_000)
    expect(await ask()).toMatch(/g2|g3/)
  })
  it('does not stay with a far gateway that was chosen before the agents had told the labels', async () => {
    for (let seed = 0; seed < 5; seed++) {
      const gateways = ['http://g1', 'http://g2', 'http://g3']
      const world = new World(seed)
      glbp = createGlbp(world.options({ gateways, prefer: { site: 'fra' } }))
      cluster(world, () => pool({ labels: sites('ams', 'ams', 'fra') }))
      glbp.pick()
      glbp.start()
      await vi.dynamicImportSettled()
      await world.pass(100)
      expect(glbp.pick().url).toBe('http://g3')
      glbp.stop()
    }
  })
})

describe('stayOn', () => {
  const deploy = (version: number, weights: number[], ...names: string[]) => pool({ version, weights, labels: versions(...names) })
  const stayOn = 'version'

  it('keeps a page on its version while a gateway of it has weight, then moves it once, and tells it', async () => {
    for (let seed = 0; seed < 8; seed++) {
      const { moved, use, ask } = await begin(deploy(1, [1, 1, 100], '1', '1', '2'), { stayOn, prefer: { version: '1' } }, new World(seed))
      expect(await ask()).toMatch(/g1|g2/)
      await use(deploy(2, [100, 1, 100], '2', '1', '2'))
      expect(await ask()).toBe('g2')
      expect(moved).toEqual([])
      await use(deploy(3, [100, 0, 100], '2', '1', '2'))
      expect(await ask()).toMatch(/g1|g3/)
      expect(moved).toEqual([{ from: '1', to: '2' }])
      // It does not go back.
      await use(deploy(4, [1, 100, 1], '2', '1', '2'))
      expect(await ask()).toMatch(/g1|g3/)
      expect(moved).toHaveLength(1)
      glbp!.stop()
    }
  })
  it('loses no request where the only gateway of the version fails, and returns as soon as it is back', async () => {
    const { world, ask, moved } = await begin(deploy(1, [1, 100, 100], '1', '2', '2'), { stayOn, prefer: { version: '1' } })
    expect(await ask()).toBe('g1')
    let failures = 1
    world.hosts.set('http://g1', ({ path }) => (path === '/api' && failures-- > 0 ? 'down' : { body: 'g1' }))
    expect(await ask()).toMatch(/g2|g3/)
    expect(await ask()).toBe('g1')
    expect(moved).toEqual([])
    world.hosts.set('http://g1', 'down')
    await ask()
    await world.pass(10_000)
    expect(moved).toEqual([{ from: '1', to: '2' }])
  })
  it('asks no other version beside a gateway that is unresponsive', async () => {
    const slow = { body: 'g1', ms: 1500 }
    const late = async (...names: string[]) => {
      const { world, ask } = await begin(deploy(1, [100, 100], ...names), { stayOn, prefer: { version: '1' } }, new World(4))
      world.hosts.set(glbp!.pick().url, slow)
      await ask()
      return world.calls.filter(({ path }) => path === '/api').length
    }
    expect([await late('1', '2'), await late('1', '1')]).toEqual([1, 2])
  })
  it('begins with what the agents say now, not with the pool of the last visit', async () => {
    const world = new World()
    await begin(deploy(1, [1, 1, 1], '1', '1', '1'), { stayOn }, world)
    glbp!.stop()
    const { moved, use } = await begin(deploy(2, [1, 1, 1], '2', '2', '2'), { stayOn }, world)
    expect(moved).toEqual([])
    await use(deploy(3, [1, 1, 1], '3', '3', '3'))
    expect(moved).toEqual([{ from: '2', to: '3' }])
  })
  it('moves nobody while nothing serves', async () => {
    const { moved, use } = await begin(deploy(1, [1, 1], '1', '2'), { stayOn, prefer: { version: '1' } })
    await use(deploy(2, [0, 0], '1', '2'))
    expect(moved).toEqual([])
    await use(deploy(3, [1, 1], '1', '2'))
    expect(glbp!.pick().labels).toEqual({ version: '1' })
  })
  it('works for a static list: the gateway that dies takes its version with it', async () => {
    const gateways = [1, 2].map((k) => ({ url: `http://g${k}`, labels: { version: `${k}` } }))
    const { world, moved } = await begin(pool(), { agents: [], gateways, stayOn, prefer: { version: '1' } })
    expect(glbp!.pick().url).toBe('http://g1')
    world.hosts.set('http://g1', 'down')
    await world.pass(10_000)
    expect(moved).toEqual([{ from: '1', to: '2' }])
  })
})

describe('a label that no gateway has', () => {
  const unlabelled = ['http://g1', 'http://g2']
  const labelled = unlabelled.map((url) => ({ url, labels: { site: 'fra' } }))

  it.each<[Partial<GlbpOptions>, string]>([
    [{ prefer: { id: 'bff-2' } }, 'prefer names the label "id"'],
    [{ prefer: { site: 'fra', Zone: 'a', rack: '1' } }, 'prefer names the label "Zone" and "rack"'],
    [{ stayOn: 'verison' }, 'stayOn names the label "verison"'],
    [{ prefer: { constructor: 'x' } as never }, 'prefer names the label "constructor"'],
  ])('causes one warning for %j', async (options, text) => {
    const { world, use } = await begin(FRA, options)
    await use({ ...FRA, version: 2 })
    expect(world.warnings).toEqual([
      `the option ${text}, which no gateway has, so it is ignored. Use one of their labels (site), or add it to "labels" in their gateway.json`])
  })
  it('causes one for each option, in a pool without labels too', async () => {
    const { world } = await begin(pool(), { prefer: { site: 'fra' }, stayOn: 'version' })
    expect(world.warnings).toEqual([expect.stringMatching(/prefer .*"site".* Add it to "labels"/), expect.stringMatching(/stayOn .*"version"/)])
  })
  it('causes one when the agents confirm the pool that the page began with', async () => {
    expect((await begin(FRA, { pool: FRA, stayOn: 'version' })).world.warnings).toHaveLength(1)
  })
  it('causes one for a static list without agents', async () => {
    const { world } = await begin(pool(), { agents: [], gateways: labelled, prefer: { stie: 'fra' } })
    expect(world.warnings).toEqual([expect.stringMatching(/"stie".*\(site\).*in the option gateways$/)])
  })
  it.each<[string, Pool, Partial<GlbpOptions>]>([
    ['only the value is missing', FRA, { prefer: { site: 'lon' }, stayOn: 'site' }],
    ['one drained gateway has it', pool({ weights: [100, 0], labels: [undefined, { site: 'fra' }] }), { prefer: { site: 'fra' } }],
    ['only the static list lacks it', FRA, { gateways: unlabelled, prefer: { site: 'fra' } }],
    ['only the first pool of the page lacks it', { ...FRA, version: 2 }, { pool: pool(), stayOn: 'site' }],
    ['its value is undefined', FRA, { prefer: { zone: undefined as never } }],
    ['the pool is empty', pool({ weights: [] }), { prefer: { site: 'fra' } }],
    ['the static list has it', pool(), { agents: [], gateways: labelled, prefer: { site: 'fra' } }],
    ['there is one local backend', pool(), { agents: [], gateways: ['http://g1'], prefer: { site: 'fra' } }],
  ])('causes none if %s', async (_, served, options) => {
    const { world, use } = await begin(served, options)
    await use(served)
    expect(world.warnings.filter((text) => text.includes('label'))).toEqual([])
  })
})
