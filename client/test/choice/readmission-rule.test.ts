// When a late reply readmits a gateway. readmission.test.ts tests what a page then does.
import { describe, expect, it } from 'vitest'
import { Evidence, observe, type GatewayEvent } from '../../src/gateways/evidence.js'
import { readmittedQueueMs, type Applicant, type Facts } from '../../src/choice/readmission.js'
import { measured } from '../support/measured.js'

const NOW = 100_000
const FASTEST_MS = 60
const ago = (ms: number) => NOW - ms

/** The agent's average check, and the page's latest and fastest probe. */
const gateway = (checkMs: number | null, probeMs: number, fastestMs = FASTEST_MS): Applicant => ({
  ...measured(checkMs, fastestMs, probeMs), latency: { fastestMs, smoothed: probeMs, lateResponseMs: 1000 },
  suspected: false, pausedUntil: -Infinity, heardAt: -Infinity, silentSince: Infinity,
})
const late = (queueMs: number, checkMs: number | null = 800, fastestMs = FASTEST_MS): Applicant =>
  ({ ...gateway(checkMs, 2000, fastestMs), outcome: 'timeout', lateReply: { at: NOW, ms: fastestMs + queueMs } })

const LATE = late(3000)
const QUEUED = gateway(800, 1560)
const IDLE = gateway(2, 60)

const queueOf = (own: Applicant, others: Applicant[], facts: Partial<Facts> = {}) =>
  readmittedQueueMs(own, { now: NOW, deadAfter: 10_000, gateways: [own, ...others], usedAt: undefined, ...facts })

describe('a gateway with a late reply', () => {
  it.each<[string, Applicant[], boolean]>([
    ['all others have a similar queue', [QUEUED, QUEUED], true],
    ['the only other one has', [QUEUED], true],
    ['the others are late too', [late(3000), late(3000)], true],
    ['most others have a queue, and one a similar one', [QUEUED, gateway(800, 60), IDLE], true],
    ['the idle ones have failed, are lost or have left', [QUEUED, { ...IDLE, hasFailed: true }, { ...IDLE, isHostLost: true }, { ...IDLE, isSpare: true }], true],
    ['its queue is just below twice the longest other one plus 1 s', [gateway(800, 1061)], true],
    ['its queue is that long', [gateway(800, 1060)], false],
    ['it is the only gateway', [], false],
    ['the others are idle', [IDLE, IDLE], false],
    ['half of the others are idle', [late(3000), IDLE], false],
    ['one more is slow, beside several idle ones', [late(3000), IDLE, IDLE, IDLE], false],
    ['only the pool still shows their queues', [gateway(800, 60), gateway(800, 60)], false],
    ["only the user's link delays their probes", [late(3000, 2), late(3000, 2)], false],
    ['the others with a queue are lost', [{ ...QUEUED, isHostLost: true }, { ...QUEUED, isHostLost: true }, IDLE], false],
  ])('if %s', (_, others, isReadmitted) => {
    expect(queueOf(LATE, others)).toBe(isReadmitted ? 3000 : undefined)
  })

  it('has its whole queue counted, even if it has never passed a probe of this page in time', () => {
    const unmeasured = { ...LATE, latency: { ...LATE.latency, fastestMs: Infinity } }
    expect([queueOf(unmeasured, [QUEUED]), queueOf(unmeasured, [gateway(800, 560)])]).toEqual([3000, undefined])
  })

  it('is not readmitted beside idle gateways whose health route is always slow, even if the page has not probed them', () => {
    const slow = late(3000, 800, 360)
    expect(queueOf(slow, [{ ...slow }, gateway(300, 360, 360), gateway(300, 0, Infinity)])).toBeUndefined()
  })

  it.each<[string, Partial<Applicant>, Partial<Facts>, boolean]>([
    ['the reply is almost 5 s old', {}, { now: NOW + 4999 }, true],
    ['the reply is 5 s old', {}, { now: NOW + 5000 }, false],
    ['a request has just left for it', {}, { usedAt: ago(999) }, true],
    ['that request is late', {}, { usedAt: ago(1000) }, false],
    ['it has responded since', { heardAt: ago(999) }, { usedAt: ago(4000) }, true],
    ['a request would get through just before it becomes dead', { silentSince: ago(6939) }, {}, true],
    ['it would become dead first', { silentSince: ago(6940) }, {}, false],
    ['it has no late reply', { lateReply: undefined }, {}, false],
    ['its agent measures no queue', { entry: IDLE.entry }, {}, false],
    ['it is drained or in maintenance, and so has no latency', { entry: gateway(null, 0).entry }, {}, false],
    ['its host is lost', { isHostLost: true }, {}, false],
    ['it has left the pool', { isSpare: true }, {}, false],
    ['it has failed', { hasFailed: true }, {}, false],
    ['it has refused a newer probe', { outcome: 'refused' }, {}, false],
    ['a request has just failed there', { suspected: true }, {}, false],
    ['it has asked for a pause', { pausedUntil: NOW + 1 }, {}, false],
  ])('on a full site, if %s', (_, own, facts, isReadmitted) => {
    expect(queueOf({ ...LATE, ...own }, [QUEUED, QUEUED], facts)).toBe(isReadmitted ? 3000 : undefined)
  })
})

describe('a late reply', () => {
  const REPLY = { at: ago(1000), ms: 3000 }
  const replyAfter = (event: GatewayEvent) => ({ lateReply: REPLY, ...observe({ ...new Evidence(), lateReply: REPLY }, event, NOW) }).lateReply

  it.each<[string, GatewayEvent, Evidence['lateReply']]>([
    ['a newer one', { type: 'probe-ended-late', outcome: 'ok', ms: 2500, duringUpload: false }, { at: NOW, ms: 2500 }],
    ['one during an upload', { type: 'probe-ended-late', outcome: 'ok', ms: 2500, duringUpload: true }, undefined],
    ['a late error', { type: 'probe-ended-late', outcome: 'error', ms: 2500, duringUpload: false }, undefined],
    ['a late response that CORS hides', { type: 'probe-ended-late', outcome: 'opaque', ms: 2500, duringUpload: false }, undefined],
    ['the timeout of an older probe', { type: 'probed', outcome: 'timeout', ms: 1001, wall: 0 }, REPLY],
    ['the timeout of a newer probe', { type: 'probed', outcome: 'timeout', ms: 1000, wall: 0 }, undefined],
    ['a refusal of an older probe', { type: 'probed', outcome: 'refused', ms: 1001, wall: 0 }, undefined],
    ['the silence of an older probe', { type: 'found-silent', since: ago(1001) }, REPLY],
    ['the silence of a newer probe', { type: 'found-silent', since: ago(1000) }, undefined],
    ['a reset', { type: 'reset' }, undefined],
  ])('after %s', (_, event, expected) => {
    expect(replyAfter(event)).toEqual(expected)
  })
})
