// What the agents' checks and the page's probes show of the load. The tests choice/*-rule.test.ts check what follows from it.
import { describe, expect, it } from 'vitest'
import * as load from '../../src/gateways/load.js'
import { down, measured } from '../support/measured.js'

type Measured = load.Measured

const NOW = 100_000
const IDLE = measured(2, 60, 60)
const QUEUED = measured(800, 60, 1560)
const TIMED_OUT: Measured = { ...measured(800, 60, 2000, 1560), outcome: 'timeout', grade: 0, unansweredSince: NOW }
const REPLIED_LATE: Measured = { ...TIMED_OUT, lateReply: { at: NOW, ms: 3060 } }

/** The answers for a gateway, on a site whose other gateway has the fastest probe `otherMs`. */
function answersFor(gateway: Measured, otherMs = gateway.latency.fastestMs) {
  const gateways = [gateway, measured(2, otherMs, otherMs)]
  return {
    agentMeasuresDelay: load.agentMeasuresDelay(gateway),
    agentMeasuresSlowChecks: load.agentMeasuresSlowChecks(gateway),
    agentMeasuresQueue: load.agentMeasuresQueue(gateway, gateways),
    agentConfirmsTimeout: load.agentConfirmsTimeout(gateway),
    latestQueueMs: load.latestQueueMs(gateway),
    averageQueueMs: load.averageQueueMs(gateway),
    wholeQueueMs: load.wholeQueueMs(gateway, gateways),
    isInService: load.isInService(gateway),
    stillReplies: load.stillReplies(gateway, NOW),
  }
}

type Answers = ReturnType<typeof answersFor>
const NO_CHECKS = { agentMeasuresDelay: false, agentMeasuresSlowChecks: false, agentMeasuresQueue: false, averageQueueMs: 0 }
const CALM: Answers = { ...NO_CHECKS, agentConfirmsTimeout: false, latestQueueMs: 0, wholeQueueMs: 0, isInService: true, stillReplies: true }
const SLOW_CHECKS: Answers = { ...CALM, agentMeasuresDelay: true, agentMeasuresSlowChecks: true, agentMeasuresQueue: true }
const FULL: Answers = { ...SLOW_CHECKS, latestQueueMs: 1500, averageQueueMs: 740, wholeQueueMs: 1500 }
const LATE: Answers = { ...FULL, latestQueueMs: 1940, wholeQueueMs: 1940 }

const CASES: [name: string, gateway: Measured, expected: Answers, otherMs?: number][] = [
  ['is idle', IDLE, CALM],
  ['has checks that take as long as its fastest probe', measured(60, 60, 60), CALM],
  ['has checks of 199 ms', measured(199, 60, 60), { ...CALM, agentMeasuresDelay: true }],
  ['has checks of 200 ms', measured(200, 60, 60), SLOW_CHECKS],
  ['has a health route that always takes 300 ms', measured(300, 360, 360), { ...CALM, agentMeasuresSlowChecks: true }],
  ['has delayed a probe by 199 ms', measured(2, 60, 259), { ...CALM, wholeQueueMs: 199 }],
  ['has delayed a probe by 200 ms', measured(2, 60, 260), { ...CALM, latestQueueMs: 200, wholeQueueMs: 200 }],
  ['is further away than another', measured(2, 360, 360), { ...CALM, wholeQueueMs: 300 }, 60],
  ['has a queue', QUEUED, FULL],
  ['has had a queue at every probe', measured(800, 1560, 1560), { ...SLOW_CHECKS, agentMeasuresDelay: false, wholeQueueMs: 1500 }, 60],
  ['is down, and passes its probes', down(QUEUED), FULL],
  ['times out for this page only', TIMED_OUT, LATE],
  ['times out for its agent too', down(TIMED_OUT), { ...LATE, agentConfirmsTimeout: true }],
  ['has replied late', REPLIED_LATE, { ...LATE, wholeQueueMs: 3000 }],
  ['has not replied for almost 10 s', { ...TIMED_OUT, unansweredSince: NOW - 9999 }, LATE],
  ['has not replied for 10 s', { ...TIMED_OUT, unansweredSince: NOW - 10_000 }, { ...LATE, stillReplies: false }],
  ['has no latency in the pool', measured(null, 60, 1560), { ...FULL, ...NO_CHECKS }],
  ['refuses its probes', { ...QUEUED, outcome: 'refused', grade: 0 }, { ...FULL, stillReplies: false }],
  ['has failed', { ...QUEUED, hasFailed: true }, { ...FULL, latestQueueMs: 0, isInService: false, stillReplies: false }],
  ['has lost its host', { ...QUEUED, isHostLost: true }, { ...FULL, isInService: false, stillReplies: false }],
  ['has left the pool', { ...QUEUED, isSpare: true }, { ...FULL, isInService: false }],
]

describe('the evidence of a gateway that', () => {
  it.each(CASES)('%s', (_, gateway, expected, otherMs?: number) => {
    expect(answersFor(gateway, otherMs)).toEqual(expected)
  })
})

describe('the queue of most other gateways', () => {
  it.each<[string, Measured[], number | undefined]>([
    ['is the longest one that a probe has met', [QUEUED, measured(800, 60, 560), IDLE], 1500],
    ['leaves out a probe that no agent explains', [QUEUED, QUEUED, measured(2, 60, 1900)], 1500],
    ['leaves out gateways that are not in service', [QUEUED, { ...IDLE, hasFailed: true }], 1500],
    ['is unknown if half of them are idle', [QUEUED, IDLE], undefined],
    ['is unknown if only the pool shows it', [measured(800, 60, 259)], undefined],
    ['is unknown without another gateway', [], undefined],
  ])('%s', (_, others, expected) => {
    expect(load.queueOfMostOthersMs(TIMED_OUT, [TIMED_OUT, ...others])).toBe(expected)
  })
})

describe('once its probes and its agent show only a slight delay, a gateway that was down with a queue', () => {
  it.each([
    [9999, { hasTimedOut: true, wasTimeoutConfirmed: true, isSiteBusy: true }],
    [10_000, { hasTimedOut: false, wasTimeoutConfirmed: false, isSiteBusy: true }],
    [59_999, { hasTimedOut: false, wasTimeoutConfirmed: false, isSiteBusy: true }],
    [60_000, { hasTimedOut: false, wasTimeoutConfirmed: false, isSiteBusy: false }],
  ])('leaves this after %i ms: %o', (ms, expected) => {
    const recent = new load.RecentLoad()
    const gateway = down(REPLIED_LATE)
    recent.observe([gateway], NOW)
    recent.observe([Object.assign(gateway, measured(100, 60, 60))], NOW + ms)
    const { wasTimeoutConfirmed, isSiteBusy } = recent
    expect({ hasTimedOut: recent.hasTimedOut(gateway), wasTimeoutConfirmed, isSiteBusy }).toEqual(expected)
  })
})

describe('no timeout is confirmed by a gateway that', () => {
  it.each<[string, Measured]>([
    ['passes its checks', REPLIED_LATE],
    ['passes its probes', down(QUEUED)],
    ['has hung or crashed, and so sends no late reply', down(TIMED_OUT)],
    ['had no queue before it went down', down({ ...REPLIED_LATE, entry: IDLE.entry })],
    ['has lost its host', down({ ...REPLIED_LATE, isHostLost: true })],
    ['is drained or in maintenance', down({ ...REPLIED_LATE, entry: { ...IDLE.entry, latency: null } })],
  ])('%s', (_, gateway) => {
    const recent = new load.RecentLoad()
    recent.observe([gateway, QUEUED], NOW)
    expect(recent.wasTimeoutConfirmed).toBe(false)
  })
})
