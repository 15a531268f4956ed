// When the pool counts as overloaded, and which gateways that includes.
import { describe, expect, it } from 'vitest'
import { RecentLoad, type Measured } from '../../src/gateways/load.js'
import { Overload } from '../../src/choice/overload.js'
import { down, measured } from '../support/measured.js'

const withEntry = (signs: Measured, entry: Partial<Measured['entry']>): Measured => ({ ...signs, entry: { ...signs.entry, ...entry } })

const FAST = measured(2, 60, 60)
const BUSY = withEntry(FAST, { latency: 200 })
const LATE: Measured = { ...BUSY, outcome: 'timeout', grade: 0 }
const QUEUED = down(LATE)
const HUNG = withEntry(QUEUED, { latency: 2 })
const DRAINED = withEntry(LATE, { state: 'draining', weight: 0 })

/** Returns a function that takes the time and the signs of the gateways, and gives the weights of the overloaded ones. */
function watch(count = 3) {
  const load = new RecentLoad()
  const overload = new Overload(load)
  const gateways = Array.from({ length: count }, () => ({ ...FAST }))
  return (now: number, ...signs: Measured[]) => {
    load.observe(gateways.map((gateway, index) => Object.assign(gateway, signs[index])), now)
    overload.update(gateways, now)
    return gateways.map((gateway) => overload.includes(gateway) && overload.weightOf(gateway))
  }
}

const NONE = [false, false, false]
const ALL = [100, 100, 100]

describe('an overload', () => {
  it('begins when all gateways have a queue, two time out, and one of those is down', () => {
    expect(watch()(0, QUEUED, LATE, BUSY)).toEqual(ALL)
  })

  it.each<[string, ...Measured[]]>([
    ['one gateway has room', QUEUED, QUEUED, withEntry(FAST, { latency: 199 })],
    ['a latency is unknown', QUEUED, QUEUED, withEntry(FAST, { latency: null })],
    ['two gateways hang', HUNG, HUNG, BUSY],
    ['the health route is slow, and one gateway hangs', QUEUED, BUSY, BUSY],
    ["the health route is slow, and so is the user's link", LATE, LATE, LATE],
    ['the health route is slow, and two gateways are in maintenance', down(BUSY), down(BUSY), BUSY],
  ])('does not begin if %s', (_, ...signs) => {
    expect(watch()(0, ...signs)).toEqual(NONE)
  })

  it.each<[string, Measured]>([
    ['hung before it had a queue', HUNG],
    ['does not even reply late', { ...QUEUED, unansweredSince: 1 }],
    ['gives errors', { ...QUEUED, outcome: 'error' }],
    ['refuses connections', { ...QUEUED, outcome: 'refused' }],
    ['is dead', { ...QUEUED, hasFailed: true }],
    ['has lost its host', { ...QUEUED, isHostLost: true }],
    ['is in maintenance', down(BUSY)],
    ['is drained', DRAINED],
  ])('leaves out a gateway that %s', (_, signs) => {
    const look = watch()
    look(0, QUEUED, LATE, BUSY)
    look(10_000, FAST, QUEUED, LATE)
    expect(look(10_001, signs, QUEUED, LATE)).toEqual([false, 100, 100])
  })

  it('does not begin while one of four gateways has room', () => {
    expect(watch(4)(0, QUEUED, QUEUED, QUEUED, FAST)).not.toContain(100)
    expect(watch(4)(0, QUEUED, QUEUED, QUEUED, BUSY)).toEqual([...ALL, 100])
  })

  it('begins for a page that has never had a fast probe', () => {
    const isNew = (signs: Measured) => ({ ...signs, latency: { fastestMs: Infinity, smoothed: null } })
    expect(watch()(0, ...[QUEUED, LATE, LATE].map(isNew))).toEqual(ALL)
  })

  it("does not begin if maintenance follows a slow moment of the user's link", () => {
    const look = watch()
    look(0, LATE, LATE, LATE)
    expect(look(1000, down(BUSY), BUSY, BUSY)).toEqual(NONE)
  })

  it('remembers the weights and the drain that the state down hides', () => {
    const look = watch()
    look(0, DRAINED, withEntry(FAST, { weight: 30 }), FAST)
    expect(look(1, QUEUED, QUEUED, QUEUED)).toEqual([false, 30, 100])
  })

  it('gives equal weights to gateways that it has only seen down', () => {
    expect(watch()(0, QUEUED, QUEUED, QUEUED)).toEqual([1, 1, 1])
  })

  it('goes on for 30 s after a lost host has returned', () => {
    const look = watch()
    look(0, { ...HUNG, isHostLost: true }, QUEUED, LATE)
    expect(look(29_999, FAST, QUEUED, QUEUED)).toEqual([false, 100, 100])
    expect(look(30_000, FAST, QUEUED, QUEUED)).toEqual(NONE)
  })

  it('ends 10 s after the timeouts of all but one gateway, whatever the latencies', () => {
    const look = watch()
    look(0, QUEUED, LATE, BUSY)
    expect(look(9999, QUEUED, BUSY, BUSY)).toEqual(ALL)
    expect(look(10_000, QUEUED, BUSY, BUSY)).toEqual(NONE)
  })
})
