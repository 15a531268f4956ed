// A gateway that refuses connections may be shutting down gracefully, so its requests get time to finish.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions, type PoolGateway } from '../../src/index.js'
import { cluster, fakePage, pool, World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

type Report = (gateways: PoolGateway[], own: PoolGateway) => void

const DOWN: Partial<PoolGateway> = { state: 'down', alive: false, weight: 0 }
const hostIsLost: Report = (_, own) => void Object.assign(own, DOWN, { agent_state: 'silent' })
const hasLeftPool: Report = (gateways, own) => void gateways.splice(gateways.indexOf(own), 1)
const onlyBffIsDown: Report = (_, own) => void Object.assign(own, DOWN)
const nothing: Report = () => undefined

/** A page sends a PUT, which is never copied. Its gateway then refuses every new connection, and the agents `report` that. */
async function refuseDuringRequest(report: Report, { options = {}, responseMs = 0 }: { options?: GlbpOptions; responseMs?: number } = {}) {
  const world = new World()
  const served = pool()
  world.page = fakePage().page
  cluster(world, () => served)
  const glbp = createGlbp(world.options({ sharedSessions: true, ...options }))
  glbp.start()
  await world.pass(100)
  void glbp.fetch('/first')
  await world.pass(100)
  const home = glbp.active!.url

  world.hosts.set(home, ({ path }) => (path === '/cart' ? 'stall' : path === '/export' ? { ms: responseMs } : 'down'))
  const state = { cart: 'waiting', export: 'waiting' }
  const put = (name: keyof typeof state) => glbp.fetch(`/${name}`, { method: 'PUT' }).then(
    async (response) => (state[name] = (await response.text()) ? 'retried' : 'served at home'),
    () => (state[name] = 'rejected'))
  void put('cart')
  if (responseMs) void put('export')
  await world.pass(1)
  report(served.gateways, served.gateways.find(({ url }) => url === home)!)
  served.version++
  const startedAt = Date.now()

  /** Lets time pass until `ms` after the start of the refusals. */
  const stateAt = async (ms: number) => {
    await world.pass(startedAt + ms - Date.now())
    return { ...state, health: glbp.gateways.find(({ url }) => url === home)?.health }
  }
  return { world, home, stateAt }
}

describe('a gateway that refuses connections', () => {
  it('is dead after 10 s if its host is lost', async () => {
    const { stateAt } = await refuseDuringRequest(hostIsLost)
    expect(await stateAt(9900)).toMatchObject({ health: 'failing', cart: 'waiting' })
    expect(await stateAt(13_000)).toMatchObject({ health: 'dead', cart: 'retried' })
  })

  it('loses its requests after 10 s if it has left the pool', async () => {
    const { stateAt } = await refuseDuringRequest(hasLeftPool)
    expect(await stateAt(9900)).toMatchObject({ cart: 'waiting' })
    expect(await stateAt(13_000)).toMatchObject({ cart: 'retried' })
  })

  it.each([['shows only its BFF as down', onlyBffIsDown], ['shows it as healthy', nothing]])('keeps its requests while the pool %s', async (_, report) => {
    const { stateAt } = await refuseDuringRequest(report, { responseMs: 60_000 })
    expect(await stateAt(59_000)).toEqual({ health: 'failing', cart: 'waiting', export: 'waiting' })
    expect(await stateAt(61_000)).toMatchObject({ export: 'served at home' })
  })

  it('gets another 10 s with each response', async () => {
    const { stateAt } = await refuseDuringRequest(hostIsLost, { responseMs: 8000 })
    expect(await stateAt(17_900)).toEqual({ health: 'failing', cart: 'waiting', export: 'served at home' })
    expect(await stateAt(21_000)).toMatchObject({ health: 'dead', cart: 'retried' })
  })

  it('gets 10 s from its first refusal, however long it has responded with errors before', async () => {
    const { world, home, stateAt } = await refuseDuringRequest(hostIsLost)
    world.hosts.set(home, ({ init }) => (init.mode === 'no-cors' ? {} : 'down'))
    expect(await stateAt(30_000)).toMatchObject({ health: 'failing', cart: 'waiting' })
    world.hosts.set(home, 'down')
    expect(await stateAt(39_900)).toMatchObject({ health: 'failing', cart: 'waiting' })
    expect(await stateAt(45_000)).toMatchObject({ health: 'dead', cart: 'retried' })
  })

  it('is dead after the time of the option deadAfter', async () => {
    const { stateAt } = await refuseDuringRequest(hostIsLost, { options: { deadAfter: 30_000 } })
    expect(await stateAt(29_900)).toMatchObject({ health: 'failing', cart: 'waiting' })
    expect(await stateAt(33_000)).toMatchObject({ health: 'dead', cart: 'retried' })
  })
})
