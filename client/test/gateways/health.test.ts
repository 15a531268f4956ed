// The state machine of a gateway's health, and the evidence behind it.
import { describe, expect, it } from 'vitest'
import { Evidence, isFailureUnconfirmed, observe, type GatewayEvent, type Outcome } from '../../src/gateways/evidence.js'
import { step, type Facts } from '../../src/gateways/health.js'
import type { Health } from '../../src/index.js'

const NOW = 100_000
const WALL = 1_700_000_000_000
const FACTS: Facts = { now: NOW, deadAfter: 10_000, isOffline: false, bestOtherGrade: 2, isAbsent: false, isLossCertain: false }
const STATES: Health[] = ['healthy', 'unresponsive', 'failing', 'dead']

type Given = Partial<Evidence & Facts>

const ago = (ms: number) => NOW - ms
const evidence = (given: Given): Evidence => ({ ...new Evidence(), ...given })
const stepFrom = (given: Given, event: GatewayEvent) => step(evidence(given), event, { ...FACTS, ...given })
const probed = (outcome: Outcome, more: { status?: number } = {}): GatewayEvent => ({ type: 'probed', outcome, ms: 50, wall: WALL, ...more })
const late = (outcome: Outcome, duringUpload = false): GatewayEvent => ({ type: 'probe-ended-late', outcome, ms: 3000, duringUpload })
const silent = (ms: number): GatewayEvent => ({ type: 'found-silent', since: ago(ms) })
const rejecting: GatewayEvent = { type: 'found-rejecting' }
const gone: Given = { outcome: 'refused', outcomeSince: ago(10_000), heardAt: ago(10_000), isAbsent: true }

describe('health', () => {
  // The last column has the next state for each of STATES, or a dash if no row fires.
  it.each<[string, GatewayEvent, Given, string]>([
    ['a short silence', silent(9999), {}, 'unresponsive unresponsive unresponsive unresponsive'],
    ['a silence of deadAfter', silent(10_000), {}, 'dead dead dead dead'],
    ['a silence that began earlier', silent(0), { silentSince: ago(10_000) }, 'dead dead dead dead'],
    ['a silence at a lost host', silent(0), { isLossCertain: true }, 'dead dead dead dead'],
    ['a pool that shows the host as lost', { type: 'pool-changed' }, { isLossCertain: true }, '- dead - -'],
    ['a pool that is not trusted with that', { type: 'pool-changed' }, { isAbsent: true }, '- - - -'],
    ['long refusals at an absent gateway', rejecting, gone, 'dead dead dead dead'],
    ['long refusals at one in the pool', rejecting, { ...gone, isAbsent: false }, 'failing failing failing failing'],
    ['short refusals', rejecting, { ...gone, outcomeSince: ago(9999) }, 'failing failing failing failing'],
    ['refusals while requests finish', rejecting, { ...gone, heardAt: ago(9999) }, 'failing failing failing failing'],
    ['long errors', rejecting, { ...gone, outcome: 'error' }, 'failing failing failing failing'],
    ['a good probe', probed('ok'), {}, 'healthy healthy healthy healthy'],
    ['a 404 everywhere', probed('unexpected'), { bestOtherGrade: 1 }, 'healthy healthy healthy healthy'],
    ['a 404 only here', probed('unexpected'), {}, '- failing - failing'],
    ['an error everywhere', probed('error'), { bestOtherGrade: 0 }, '- failing - failing'],
    ['a refusal without a control', probed('refused'), {}, '- - - -'],
    ['a timeout without a control', probed('timeout'), {}, '- - - -'],
    ['a late reply', late('ok'), {}, '- - - -'],
    ['a failed request', { type: 'request-failed' }, {}, '- - - -'],
    ['a message', { type: 'heard' }, {}, '- healthy - healthy'],
    ['a reset', { type: 'reset' }, {}, 'healthy healthy healthy healthy'],
    ['a silence while offline', silent(10_000), { isOffline: true }, '- - - -'],
    ['refusals while offline', rejecting, { isOffline: true }, '- - - -'],
    ['a good probe while offline', probed('ok'), { isOffline: true }, 'healthy healthy healthy healthy'],
  ])('after %s', (_, event, given, expected) => {
    expect(STATES.map((health) => stepFrom({ ...given, health }, event).changes.health ?? '-').join(' ')).toBe(expected)
  })

  it('only a gateway that had failed counts as recovered', () => {
    expect(STATES.map((health) => stepFrom({ health }, probed('ok')).changes.recoveredAt)).toEqual([undefined, undefined, NOW, NOW])
  })

  it('the time of a silence counts only in the silent states', () => {
    const events = [silent(0), probed('error'), probed('ok')]
    expect(events.map((event) => stepFrom({ health: 'unresponsive', silentSince: 1 }, event).changes.silentSince)).toEqual([1, Infinity, Infinity])
  })

  it.each<[GatewayEvent, Given, boolean]>([
    [probed('timeout'), {}, true],
    [{ type: 'suspected' }, {}, true],
    [{ type: 'suspicion-checked' }, {}, true],
    [{ type: 'heard' }, {}, false],
    [{ type: 'heard' }, { health: 'dead' }, true],
    [rejecting, { health: 'failing' }, true],
    [rejecting, { isOffline: true }, false],
  ])('%j with %j is published: %s', (event, given, expected) => {
    expect(stepFrom(given, event).publishes).toBe(expected)
  })
})

describe('evidence', () => {
  const failingFor = (ms: number): Given => ({ health: 'failing', failures: 2, failingSince: ago(ms) })
  const failedRequest = { ok: false, at: NOW }

  it.each<[string, GatewayEvent, Given, Partial<Evidence>]>([
    ['any probe', probed('ok'), {}, { outcome: 'ok', outcomeSince: NOW, probedAt: NOW, lastProbe: WALL, probeMs: 50 }],
    ['a good probe', probed('ok'), { failures: 3, unansweredSince: 1 }, { failures: 0, heardAt: NOW, repliedAt: NOW, timelyAt: NOW, unansweredSince: Infinity }],
    ['the same outcome again', probed('opaque'), { outcome: 'opaque', outcomeSince: 1, failures: 1 }, { outcomeSince: 1, failures: 2, successRate: 1 }],
    ['an error', probed('error'), { repliedAt: 1, unansweredSince: 2 }, { heardAt: NOW, repliedAt: -Infinity, unansweredSince: Infinity, successRate: 0.85 }],
    ['a refusal', probed('refused'), { heardAt: 1, repliedAt: 1, unansweredSince: 2 }, { heardAt: 1, repliedAt: -Infinity, unansweredSince: Infinity }],
    ['a first timeout', probed('timeout'), { repliedAt: ago(50) }, { unansweredSince: NOW, repliedAt: ago(50) }],
    ['a further timeout', probed('timeout'), { unansweredSince: 1 }, { unansweredSince: 1 }],
    ['a timeout despite a message', probed('timeout'), { heardAt: ago(49) }, { unansweredSince: Infinity }],
    ['a timeout despite a late reply', probed('timeout'), { repliedAt: ago(49) }, { unansweredSince: Infinity }],
    ['299 ms of refusals', probed('refused'), failingFor(299), { failureLasts: false }],
    ['300 ms of refusals', probed('refused'), failingFor(300), { failureLasts: true }],
    ['300 ms of 502', probed('error', { status: 502 }), failingFor(300), { failureLasts: true }],
    ['1999 ms of 503', probed('error', { status: 503 }), failingFor(1999), { failureLasts: false }],
    ['2000 ms of 503', probed('error', { status: 503 }), failingFor(2000), { failureLasts: true }],
    ['refusals without a verdict', probed('refused'), { ...failingFor(2000), health: 'healthy' }, { failureLasts: false }],
    ['the first response of a probe', { type: 'probe-continues' }, {}, { heardAt: NOW }],
    ['a queued probe', { type: 'probe-queued' }, {}, { probedAt: NOW, failures: 0 }],
    ['a late reply', late('ok'), { unansweredSince: 1 }, { repliedAt: NOW, unansweredSince: Infinity, timelyAt: -Infinity }],
    ['a late reply in an upload', late('ok', true), {}, { timelyAt: NOW }],
    ['a late error', late('error', true), { repliedAt: 1 }, { repliedAt: -Infinity, timelyAt: -Infinity }],
    ['a new queue', { type: 'queue-found', since: NOW }, {}, { queued: { since: NOW, until: NOW + 5000 } }],
    ['an old queue', { type: 'queue-found', since: ago(8000) }, {}, { queued: { since: ago(8000), until: NOW + 8000 } }],
    ['the end of a queue', { type: 'queue-ended' }, { queued: { since: 1, until: 2 } }, { queued: undefined }],
    ['an excused silence', { type: 'silence-excused' }, { silentSince: 1 }, { silentSince: Infinity }],
    ['a message', { type: 'heard' }, { unansweredSince: 1 }, { heardAt: NOW, unansweredSince: Infinity }],
    ['a served request', { type: 'request-served' }, { corsBlocked: true }, { lastRequest: { ok: true, at: NOW }, corsBlocked: false }],
    ['a failed request', { type: 'request-failed' }, {}, { lastRequest: failedRequest }],
    ['a counted success', { type: 'request-counted', ok: true }, { successRate: 0 }, { successRate: 0.15 }],
    ['a suspicion', { type: 'suspected' }, {}, { suspected: true }],
    ['its readable probe', { type: 'suspicion-checked' }, { suspected: true, outcome: 'ok', lastRequest: failedRequest }, { suspected: false, corsBlocked: false }],
    ['its opaque probe', { type: 'suspicion-checked' }, { outcome: 'opaque', lastRequest: failedRequest }, { corsBlocked: true }],
    ['a reset', { type: 'reset' }, { outcome: 'timeout', failures: 2, unansweredSince: 1 }, { outcome: undefined, failures: 0, unansweredSince: Infinity }],
  ])('after %s', (_, event, given, expected) => {
    const before = Object.freeze(evidence(given))
    expect({ ...before, ...observe(before, event, NOW) }).toMatchObject(expected)
  })

  it.each<[Given, boolean]>([
    [{}, false],
    [{ failureLasts: false }, true],
    [{ failureLasts: false, health: 'dead' }, false],
    [{ probedAt: ago(1001) }, true],
    [{ probedAt: ago(1001), outcome: 'timeout' }, false],
  ])('a failure with %j needs another probe: %s', (given, expected) => {
    const confirmed: Given = { health: 'failing', outcome: 'refused', failureLasts: true, probedAt: ago(1000) }
    expect(isFailureUnconfirmed(evidence({ ...confirmed, ...given }), NOW)).toBe(expected)
  })
})
