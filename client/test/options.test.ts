import { afterEach, describe, expect, it, vi } from 'vitest'
import { reactive } from 'vue'
import { createGlbp, type GlbpOptions } from '../src/index.js'
import { createGlbpPlugin } from '../src/vue/index.js'
import { cluster, pool, World } from './world.js'

afterEach(() => void vi.useRealTimers())
const AGENTS = ['http://a1/pool/web']
const create = (options: unknown) => () => createGlbp({ agents: AGENTS, ...(options as GlbpOptions) })

describe('an option that cannot be meant', () => {
  it.each([
    [{ gatways: ['http://g1'] }, /options\.gatways is unknown: use agents, gateways, allow, .*env/], [{ retries: 3 }, /options\.retries/],
    [{ timeout: '5s' }, /timeout: "5s" is not a whole number from 1 to/],
    [{ timeout: NaN }, /NaN/], [{ timeout: 0 }, /timeout: 0/], [{ timeout: -1 }, /timeout/], [{ timeout: null }, /timeout: null/],
    [{ tryTimeout: '1000' }, /tryTimeout: "1000"/], [{ tryTimeout: 2 ** 31 }, /tryTimeout/], [{ tries: 1.5 }, /tries: 1.5/],
    [{ tries: 0 }, /tries: 0/], [{ tries: true }, /tries: true/],
    [{ agents: 'http://a1/pool' }, /options\.agents: "http:\/\/a1\/pool" is not a list/], [{ agents: null }, /agents: null is not/],
    [{ agents: ['a1/pool'] }, /"a1\/pool" is not a url: write https/], [{ agents: [7] }, /"7" is not a url/],
    [{ agents: ['http://u:secret@a1/pool'] }, /carries credentials/],
    [{ gateways: { url: 'http://g1' } }, /gateways: .* is not a list/], [{ gateways: [null] }, /gateways\[0\]: null is not an object/],
    [{ gateways: ['C:\\new\\test'] }, /test" is a path of Windows/],
    [{ gateways: ['http://g1', { weight: 5 }] }, /is not a url/], [{ allow: 'https://g1' }, /allow: "https:\/\/g1" is not a list/],
  ])('%j is thrown by createGlbp', (options, text) => {
    expect(create(options)).toThrow(TypeError)
    expect(create(options)).toThrow(text)
    expect(create(options)).not.toThrow(/secret/)
  })
  it.each([[undefined], [null], ['http://a1/pool'], [{}], [[]]])('%j in place of the options is thrown', (options) => {
    expect(() => createGlbp(options as never)).toThrow(/^glbp: /)
    expect(() => createGlbpPlugin(options as never).install!({ provide: () => undefined } as never)).toThrow(/^glbp: /)
  })
  it.each([
    [{ loadBalancing: 'roundrobin' }, 'options.loadBalancing: "roundrobin" is not one of weighted, round-robin, host-dependent'],
    [{ credentials: true }, 'options.credentials: true is not "include": write that, or leave the option out'],
    [{ credentials: 'omit' }, 'options.credentials: "omit" is not "include"'], [{ withCredentials: true }, 'sharedSessions, credentials'],
    [{ follow: 'stream' }, 'options.follow: "stream" is not one of poll, long-poll, events'],
    [{ probe: { intervalMs: '5s' } }, 'options.probe.intervalMs: "5s" is not a whole number from 100 to 86400000'],
    [{ probe: { intervalMs: 1 } }, 'options.probe.intervalMs: 1 is not a whole number from 100 to 86400000'],
    [{ probe: { intervalMs: Infinity } }, 'options.probe.intervalMs: Infinity is not'],
    [{ probe: { timeoutMs: NaN } }, 'options.probe.timeoutMs: NaN is not a whole number from 1 to 86400000'],
    [{ probe: { interval: 5000 } }, 'options.probe.interval is unknown: use path, intervalMs, timeoutMs, expect, method'],
    [{ probe: { expect: 200 } }, 'options.probe.expect: 200 is not a list'],
    [{ probe: { expect: [200, '204'] } }, 'options.probe.expect[1]: "204" is not a whole number from 100 to 599'],
    [{ probe: { method: 'POST' } }, 'options.probe.method: "POST" is not one of HEAD, GET, OPTIONS'],
    [{ probe: { path: 7 } }, 'options.probe.path: 7 is not a string'], [{ probe: 'fast' }, 'options.probe: "fast" is not an object'],
    [{ allow: ['g1.example.com'] }, 'options.allow[0]: "g1.example.com" is not https://host or https://*.host'],
    [{ allow: ['https://g1/path'] }, 'options.allow[0]'], [{ allow: ['*'] }, 'options.allow[0]'], [{ allow: [7] }, 'options.allow[0]: 7'],
    [{ tries: 101 }, 'options.tries: 101 is not a whole number from 1 to 100'], [{ idempotencyKey: 'yes' }, 'options.idempotencyKey: "yes" is not one of true, false'],
    [{ gateways: [{ url: 'http://g1', wieght: 5 }] }, 'options.gateways[0].wieght is unknown: use url, weight, labels'],
    [{ gateways: [{ url: 'http://g1', weight: 'x' }] }, 'options.gateways[0].weight: "x" is not a whole number from 0 to 65535'],
    [{ gateways: [{ url: 'http://g1', labels: 'fra' }] }, 'options.gateways[0].labels: "fra" is not an object'],
    [{ gateways: [{ url: 'http://g1', alive: 'no' }] }, 'options.gateways[0].alive: "no" is not one of true, false'],
    [{ prefer: 'fra' }, 'options.prefer: "fra" is not an object'], [{ prefer: { site: 7 } }, 'options.prefer.site: 7 is not a string'],
    [{ stayOn: { version: '2' } }, 'options.stayOn: [object Object] is not a string'],
  ])('%j is thrown at once too', (options, text) => {
    expect(create(options)).toThrow(TypeError)
    expect(create(options)).toThrow(text)
  })
})

describe('what may be meant', () => {
  it('is taken: each option, and undefined for left out', async () => {
    const world = new World()
    cluster(world)
    const glbp = createGlbp(world.options({
      gateways: ['http://g1', { url: 'http://g2', weight: 0, labels: { site: 'fra' } }], allow: ['http://*.example.com', 'http://g1', 'http://g2:3000/'],
      prefer: { site: 'fra' }, stayOn: 'version', loadBalancing: 'round-robin', idempotencyKey: true, follow: 'long-poll', tries: 1, tryTimeout: 1, timeout: 86_400_000, pool: undefined as never,
      probe: { path: '', intervalMs: 100, timeoutMs: 1, expect: [200, 204], method: 'GET' }, storageKey: false,
    }))
    glbp.start()
    await vi.dynamicImportSettled()
    await world.pass(1000)
    expect(world.warnings.filter((text) => text.includes('options'))).toEqual([])
    expect(world.calls.length).toBeGreaterThan(3)
    glbp.stop()
  })
  it('changes nothing later: the options are the client\'s own', () => {
    const options = new World().options({ gateways: ['http://g1'], tries: 2 })
    const glbp = createGlbp(options)
    options.tries = 'many' as never
    expect((glbp as never as { options: GlbpOptions }).options.tries).toBe(2)
  })
})

describe("a hand-written scheduler's list", () => {
  it.each([
    [true, [], []],
    [false, [], [expect.stringMatching(/^alive: false .* does not disable http:\/\/g2, because .* remove it from the list$/)]],
    [false, AGENTS, [expect.stringMatching(/does not disable http:\/\/g2, because .* glbpctl drain/)]],
  ])('counts only by its weights, with alive: %s and the agents %j', (alive, agents, warnings) => {
    const world = new World()
    const gateways = reactive([{ url: 'http://g1', weight: 30, alive: true, latency: 900.5 }, { url: 'http://g2', weight: 10, alive, latency: null }])
    expect(createGlbp(world.options({ agents, gateways })).explain())
      .toMatchObject([{ share: 0.75, alive: true, latency: null }, { share: 0.25, alive: true, latency: null }])
    expect(world.warnings).toEqual(warnings)
  })
})

describe('a first pool that is none', () => {
  it.each([
    ['a text', 'pool'], ['a number', 7], ['an empty object', {}], ['gateways of null', { gateways: [null] }],
    ['an empty pool', { ...pool(), gateways: [] }],
    ['one that says the wrong of everything', pool({ urls: ['javascript:1', 'x', 'ftp://g'] })],
  ])('is left aside, told once, and the pool is fetched: %s', async (_, first) => {
    const world = new World()
    cluster(world)
    const glbp = createGlbp(world.options({ pool: first as never }))
    expect(glbp.pool).toBeUndefined()
    glbp.start()
    await vi.dynamicImportSettled()
    await world.pass(500)
    expect(glbp.gateways).toHaveLength(3)
    expect(world.warnings).toEqual(['options.pool is not a pool: the agents are asked'])
    glbp.stop()
  })
  it.each([['no JSON', '{'], ['null', 'null'], ['an empty pool', JSON.stringify({ schema: 1, at: Date.now(), pool: {} })],
    ['another schema', JSON.stringify({ schema: 9, at: Date.now(), pool: pool() })], ['huge', `"${'x'.repeat(1e6)}"`]])(
    'so is what storage holds: %s', (_, text) => {
      const world = new World()
      world.kept.set('glbp http://a1/pool/web,http://a2/pool/web,http://a3/pool/web', text)
      expect(createGlbp(world.options({ gateways: ['http://g9'] })).gateways[0]!.url).toBe('http://g9')
      expect(world.warnings).toEqual([])
    })
})
