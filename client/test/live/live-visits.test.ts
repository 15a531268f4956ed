// Ordinary visits of an app that has no reconnection of its own: a layout with a socket, and views whose widgets have one each.
import { afterEach, expect, it, vi } from 'vitest'
import type { GlbpSocket } from '../../src/index.js'
import { socketSite, type SocketSite } from '../support/sockets.js'
import { World } from '../world.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

/** A visit takes about 0.3 s. After a change to `duplicates.ts`, run this file with `VISITS=100`. */
const VISITS = Number(process.env.VISITS ?? 4)
const STEPS = 12

interface Shape {
  widgets: number
  pathOf(topic: string): string
  /** The next view opens its sockets before the last view closes its own, as in a transition. */
  overlaps?: boolean
}

const byQuery = (topic: string): string => `/live?topic=${topic}`

class Visit {
  /** How often an open socket was lost, and the topics of those that fired no `close` for it. */
  losses = 0
  readonly missed: string[] = []
  readonly #site: SocketSite
  readonly #shape: Shape
  readonly #sockets = new Map<GlbpSocket, { topic: string; closes: number }>()
  #view: GlbpSocket[] = []

  constructor(site: SocketSite, shape: Shape) {
    this.#site = site
    this.#shape = shape
  }

  async subscribe(topic: string): Promise<GlbpSocket> {
    const socket = await this.#site.glbp.socket(this.#shape.pathOf(topic))
    const record = { topic, closes: 0 }
    socket.onclose = () => record.closes++
    this.#sockets.set(socket, record)
    return socket
  }

  async navigate(view: string): Promise<void> {
    const old = this.#view
    const leave = () => old.forEach((socket) => socket.close())
    if (!this.#shape.overlaps) leave()
    this.#view = []
    for (let widget = 0; widget < this.#shape.widgets; widget++) this.#view.push(await this.subscribe(`${view}-${widget}`))
    if (this.#shape.overlaps) leave()
  }

  /** @param fault ends its connections before it returns. */
  suffer(fault: () => Promise<void> | void): Promise<void> | void {
    const open = [...this.#sockets].filter(([socket]) => socket.readyState === socket.OPEN).map(([socket, record]) => ({ socket, ...record }))
    const ended = fault()
    for (const { socket, topic, closes } of open) {
      if (socket.readyState === socket.OPEN) continue
      this.losses++
      if (this.#sockets.get(socket)!.closes === closes) this.missed.push(topic)
    }
    return ended
  }
}

it('the layout hears of an outage after two crashes, each of which was followed by a navigation', async () => {
  const site = await socketSite()
  const visit = new Visit(site, { widgets: 2, pathOf: byQuery })
  const layout = await visit.subscribe('layout')
  await visit.navigate('home')
  for (const view of ['orders', 'stock']) {
    await site.world.pass(20_000)
    await visit.suffer(() => site.outage(3000))
    await visit.navigate(view)
  }
  await site.world.pass(40_000)
  expect(layout.readyState).toBe(layout.OPEN)
  await visit.suffer(() => site.outage(15_000))
  expect(visit.missed).toEqual([])
})

/** Plays random faults. The user often navigates during a fault or soon after it, which is what looks like a reaction to `close`. */
async function play(seed: number, shape: Shape): Promise<Visit> {
  const site = await socketSite(seed)
  // The story has its own random numbers, so that it does not depend on how many the client draws.
  const chance = new World(-seed)
  const oneOf = <T>(values: T[]): T => values[Math.floor(chance.random() * values.length)]!
  const visit = new Visit(site, shape)
  const navigate = () => visit.navigate(oneOf(['home', 'orders', 'stock']))
  const faults = [
    () => site.outage(oneOf([2000, 8000]), site.open().slice(0, 1).map(({ gateway }) => gateway)),
    () => site.outage(oneOf([1000, 5000, 20_000])),
    () => site.open().forEach((socket) => socket.end(1006)),
  ]
  await visit.subscribe('layout')
  await navigate()
  for (let step = 0; step < STEPS; step++) {
    await site.world.pass(oneOf([6000, 20_000, 40_000]))
    for (let count = oneOf([0, 1, 1, 3]); count > 0; count--) setTimeout(() => void navigate(), chance.random() * 12_000)
    await visit.suffer(oneOf(faults))
  }
  site.glbp.stop()
  vi.clearAllTimers()
  return visit
}

// Known limit: a view that opens eight sockets just after a loss looks like eight duplicates. While the app keeps all of them, the
// sockets that seem to have caused them fire no `close`. Without that rule, each loss would double the sockets of an app with the habit.
it.each<[string, Shape]>([
  ['one widget', { widgets: 1, pathOf: byQuery }],
  ['two widgets', { widgets: 2, pathOf: byQuery }],
  ['five widgets', { widgets: 5, pathOf: byQuery }],
  ['three widgets and a transition', { widgets: 3, pathOf: byQuery, overlaps: true }],
  ['three widgets with their own paths', { widgets: 3, pathOf: (topic) => `/live/${topic}` }],
  ['two widgets with the same URL', { widgets: 2, pathOf: () => '/live' }],
])('no visit misses the loss of an open socket, if each view has %s', async (_, shape) => {
  const failedSeeds: number[] = []
  for (let seed = 1; seed <= VISITS; seed++) {
    const { losses, missed } = await play(seed, shape)
    expect(losses, `seed ${seed}`).toBeGreaterThan(STEPS / 2)
    if (missed.length) failedSeeds.push(seed)
  }
  expect(failedSeeds).toEqual([])
})
