// UDP is closed from the first start, so each agent is alone, and lists only its own gateway.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions, type Pool } from '../../src/index.js'
import { Acceptor, stampOf } from '../../src/pool/accept.js'
import { pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const SEEDS = [1, 2, 3, 4]
const STATES = {
  active: { state: 'active', alive: true, weight: 100 },
  draining: { state: 'draining', alive: true, weight: 100 },
  down: { state: 'down', alive: false, weight: 0 },
} as const

/** The pool of agent k, whose term grows with k. */
function lone(k: number, state: keyof typeof STATES = 'active', version = state === 'active' ? 1 : 2): Pool {
  const gateways = pool().gateways.slice(k - 1, k).map((gateway) => ({ ...gateway, ...STATES[state] }))
  return pool({ term: k, avg: `bff-${k}`, version, members: 1, lone: true, degraded: state !== 'active', gateways })
}

describe('which pool is kept', () => {
  function after(...polls: Pool[][]): string {
    const acceptor = new Acceptor()
    for (const [index, served] of polls.entries()) acceptor.poll(served, index * 5000)
    return stampOf(acceptor.kept!)
  }
  const ALL_WELL = [lone(1), lone(2), lone(3)]

  it.each(['down', 'draining'] as const)('a lone pool whose gateway is %s gives way at once', (state) => {
    expect(after(ALL_WELL, [lone(1), lone(2), lone(3, state)])).toBe('2.bff-2.1')
    expect(after([lone(3, state)], [lone(1)])).toBe('1.bff-1.1')
  })

  it('a draining gateway is better than one that is down', () => {
    expect(after([lone(1, 'draining'), lone(3, 'down')])).toBe('1.bff-1.2')
  })

  it('a lone pool outlasts two missed polls, but not three, whatever the stamps of the others', () => {
    const others = [lone(1), lone(3, 'down')]
    expect(after([lone(2)], others, others)).toBe('2.bff-2.1')
    expect(after([lone(2)], others, others, others)).toBe('1.bff-1.1')
  })

  it.each(['down', 'draining'] as const)('a missed poll does not bring back a pool with a greater stamp whose gateway is %s', (state) => {
    const worse = [lone(3, state)]
    expect(after([lone(2)], worse)).toBe('2.bff-2.1')
    expect(after([lone(2)], worse, worse, worse)).toBe('3.bff-3.2')
  })

  it("a lone pool that no agent serves gives way at once to a cluster's newer pool, even a minority's", () => {
    expect(after([lone(2)], [pool({ majority: false })])).toBe(stampOf(pool()))
  })

  it('a cluster whose gateways are all down still outranks a lone agent', () => {
    const outage = pool({ term: 1, degraded: true, gateways: lone(1, 'down').gateways })
    expect(after(ALL_WELL, [outage, lone(3)], [outage, lone(3)])).toBe('1.bff-1.1')
  })

  it("a cluster's outage is not replaced by an older pool, nor by a minority's", () => {
    const outage = pool({ version: 5, degraded: true, gateways: lone(1, 'down').gateways })
    expect(after([outage], [outage, pool({ version: 4 }), pool({ version: 9, majority: false })])).toBe('1000.bff-1.5')
  })

  it("a leader that restarts alone does not make a stale agent's pool current", () => {
    expect(after([pool({ version: 5 })], [{ ...lone(1, 'down'), term: 2000 }, pool({ version: 4 })])).toBe('1000.bff-1.5')
  })
})

describe('a page', () => {
  async function open({ seed = 1, served = [lone(1), lone(2), lone(3)], ...options }: GlbpOptions & { seed?: number; served?: Pool[] } = {}) {
    const world = new World(seed)
    for (const k of [1, 2, 3]) {
      world.hosts.set(`http://a${k}`, () => ({ body: served[k - 1] }))
      world.hosts.set(`http://g${k}`, { body: `g${k}` })
    }
    const glbp = createGlbp(world.options({ sharedSessions: true, ...options }))
    glbp.start()
    await world.pass(100)
    /** The results of a GET each 0.5 s. */
    const ask = async (count: number, init?: RequestInit) => {
      const results = []
      for (let sent = 0; sent < count; sent++) {
        results.push(glbp.fetch('/api', init).then((response) => response.text(), () => 'failed'))
        await world.pass(500)
      }
      await world.pass(2000)
      return Promise.all(results.map((result) => Promise.race([result, Promise.resolve('waiting')])))
    }
    return { world, served, glbp, ask }
  }

  it('uses only the gateway of its pool while that works', async () => {
    const { glbp, ask } = await open()
    expect(new Set(await ask(30))).toEqual(new Set(['g3']))
    expect(glbp.gateways.map(String)).toEqual(['http://g3'])
  })

  it.each([['stops', 'down', false], ['hangs', 'stall', false], ['loses its host', 'stall', true]] as const)(
    'loses no GET if its BFF %s, after more than ten minutes', async (_, answer, isHostLost) => {
      const { world, served, glbp, ask } = await open()
      await world.pass(700_000)
      world.hosts.set('http://g3', answer)
      if (isHostLost) world.hosts.set('http://a3', 'stall')
      // The agent's checks take a second to fail.
      setTimeout(() => (served[2] = lone(3, 'down')), 1000)
      expect((await ask(40)).filter((result) => !['g1', 'g2'].includes(result))).toEqual([])
      expect(glbp.gateways.map(String)).toEqual(['http://g2'])
    })

  describe.each([['without', {}], ['with', { gateways: ['http://g1', 'http://g2', 'http://g3'] }]])('%s a static list', (_, options) => {
    it.each([['from the start', 'draining'], ['later', 'active']] as const)('does not fail over to a gateway that is drained %s', async (_, state) => {
      for (const seed of SEEDS) {
        const { world, served, ask } = await open({ ...options, seed, served: [lone(1), lone(2, state), lone(3)] })
        served[1] = lone(2, 'draining')
        await ask(12)
        world.hosts.set('http://g3', 'down')
        expect(new Set(await ask(10))).toEqual(new Set(['g1']))
      }
    })
  })

  it('does not fail over to a spare that its agent has since reported as down', async () => {
    for (const seed of SEEDS) {
      const { world, served, ask } = await open({ seed })
      served[1] = lone(2, 'down')
      await ask(12)
      world.hosts.set('http://g3', 'down')
      expect(new Set(await ask(10))).toEqual(new Set(['g1']))
    }
  })

  it('fails over to a drained gateway if no other is left', async () => {
    const { world, ask } = await open({ served: [lone(1, 'down'), lone(2, 'draining'), lone(3)] })
    for (const k of [1, 3]) world.hosts.set(`http://g${k}`, 'down')
    expect(new Set(await ask(10))).toEqual(new Set(['g2']))
  })

  describe('with a session', () => {
    const COOKIES = { credentials: 'include' } as const

    async function logIn(seed: number) {
      const page = await open({ seed, sharedSessions: false })
      expect(await page.ask(1, { ...COOKIES, method: 'POST' })).toEqual(['g3'])
      return page
    }

    it.each(SEEDS)('keeps it through a hang of 3 s, seed %i', async (seed) => {
      const { world, served, ask } = await logIn(seed)
      await world.pass(1500)
      world.inject('http://g3', 'stall')
      await world.pass(1000)
      served[2] = lone(3, 'down')
      await world.pass(2000)
      world.hosts.set('http://g3', { body: 'g3' })
      served[2] = lone(3, 'active', 3)
      expect(new Set(await ask(30, COOKIES))).toEqual(new Set(['g3']))
    })

    it('keeps it at a gateway whose agent has stopped', async () => {
      const { world, glbp, ask } = await logIn(1)
      world.hosts.set('http://a3', 'down')
      expect(new Set(await ask(80, COOKIES))).toEqual(new Set(['g3']))
      expect(glbp.gateways.map(String)).toEqual(['http://g2'])
    })

    it('moves it when the only host gets another URL, although the old one still works', async () => {
      const { world, served, ask } = await open({ sharedSessions: false, served: [lone(3), lone(3), lone(3)] })
      expect(await ask(1, { ...COOKIES, method: 'POST' })).toEqual(['g3'])
      served.fill({ ...lone(3, 'active', 2), gateways: [{ ...lone(3).gateways[0]!, url: 'http://g1' }] })
      await world.pass(7000)
      expect(await ask(1, COOKIES)).toEqual(['g1'])
    })

    it('finds it at a spare on the next page', async () => {
      const { world, served, glbp, ask } = await logIn(1)
      served[2] = lone(3, 'draining')
      await ask(14, COOKIES)
      served[2] = lone(3, 'active', 3)
      await ask(14, COOKIES)
      glbp.stop()
      const next = createGlbp(world.options({ sharedSessions: false }))
      next.start()
      const result = next.fetch('/api', COOKIES).then((response) => response.text())
      await world.pass(2000)
      expect(await result).toBe('g2')
    })

    it.each([['down', 18_000], ['draining', 7000]] as const)('moves it once if its gateway is %s for long, and never back', async (state, ms) => {
      const { world, served, ask } = await logIn(1)
      served[2] = lone(3, state)
      await world.pass(ms)
      expect(await ask(1, COOKIES)).toEqual(['g2'])
      served[2] = lone(3, 'active', 3)
      const soon = await ask(20, COOKIES)
      await world.pass(700_000)
      expect(new Set([...soon, ...(await ask(4, COOKIES))])).toEqual(new Set(['g2']))
    })
  })

  it("takes no gateway from a lone agent while it has a cluster's pool", async () => {
    const { world, served, ask } = await open()
    served[0] = served[1] = pool({ weights: [100, 100] })
    served[2] = { ...lone(3), term: 2000, gateways: [{ ...lone(3).gateways[0]!, url: 'http://stranger' }] }
    for (const k of [1, 2, 3]) world.hosts.set(`http://g${k}`, 'down')
    await ask(30)
    expect(world.count('http://stranger')).toBe(0)
  })
})
