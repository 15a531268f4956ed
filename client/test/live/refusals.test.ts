// A gateway passes its probes, but does not keep live connections.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp } from '../../src/index.js'
import { cluster, fakePage, pool, World, type FakeStream } from '../world.js'

const STEP_MS = 100

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

function refuse(connection: FakeStream) {
  connection.close()
  connection.tell(connection.url.startsWith('ws') ? 'close' : 'error', { code: 1006 })
}

const accept = (connection: FakeStream) => connection.tell('open')

function acceptAndClose(connection: FakeStream) {
  accept(connection)
  refuse(connection)
}

describe.each(['socket', 'events'] as const)('%s(), while g1 is drained', (kind) => {
  async function begin(weights = [0, 100]) {
    const world = new World()
    const { page, show } = fakePage()
    world.page = page
    cluster(world, () => pool({ weights }))
    const glbp = createGlbp(world.options({ sharedSessions: true }))
    glbp.start()
    await world.pass(STEP_MS)
    const live = await glbp[kind]('/live')
    const connections = kind === 'socket' ? world.sockets : world.streams

    /** Lets time pass while g2 treats new connections in this way. Returns for which share of it a connection was open. */
    async function pass(ms: number, atG2: (connection: FakeStream) => void) {
      let openMs = 0
      for (let passed = 0; passed < ms; passed += STEP_MS) {
        for (const connection of connections.filter(({ readyState }) => !readyState)) (connection.url.includes('g2') ? atG2 : accept)(connection)
        await world.pass(STEP_MS)
        if (live.readyState === live.OPEN) openMs += STEP_MS
      }
      return openMs / ms
    }
    return { world, live, show, pass }
  }

  it.each([['refuses connections', refuse], ['closes them at once', acceptAndClose]])('stays open if g2 %s', async (_, atG2) => {
    const { pass } = await begin()
    const fault = vi.fn(atG2)
    expect(await pass(300_000, fault)).toBeGreaterThan(0.9)
    expect(fault).toHaveBeenCalled()
  })

  it.each(['visible', 'hidden'])('leaves g1 within 32 s once g2 accepts connections, in a %s tab', async (state) => {
    const { live, show, pass } = await begin()
    await pass(3000, refuse)
    show(state)
    await pass(20_000, accept)
    expect(live.url).toContain('g1')
    await pass(12_000, accept)
    expect(live.url).toContain('g2')
  })

  it('tries g2 again without that wait if g1 goes down', async () => {
    const { world, live, pass } = await begin()
    await pass(3000, refuse)
    expect(live.url).toContain('g1')
    world.hosts.set('http://g1', 'stall')
    await pass(15_000, accept)
    expect([live.url.includes('g2'), live.readyState]).toEqual([true, live.OPEN])
  })

  it('ends at a third gateway that accepts it', async () => {
    const { live, pass } = await begin([0, 100, 1])
    await pass(5000, refuse)
    expect([live.url.includes('g3'), live.readyState]).toEqual([true, live.OPEN])
  })
})
