// What a request waits for before it is sent. slow-link.test.ts has the same rules in a whole client.
import { describe, expect, it } from 'vitest'
import { nextWait, type Situation, type Wait } from '../../src/request/waits.js'

const READY: Situation = {
  now: 0, calledAt: 0, chosenAt: 0, expiresAt: Infinity,
  isStarted: true, keepalive: false, isBehind: false, turnMs: 0, needsEvidence: false, needsProbe: false, isOutrun: false,
}

describe('nextWait', () => {
  it.each<[Partial<Situation>, Wait['for'], number]>([
    [{ chosenAt: undefined }, 'first pool', 15_000],
    [{ chosenAt: undefined, keepalive: true, expiresAt: 2000 }, 'first pool', 15_000],
    [{ needsEvidence: true }, 'evidence', 1000],
    [{ needsEvidence: true, expiresAt: 1500 }, 'evidence', 500],
    [{ needsProbe: true }, 'probe', 2500],
    [{ needsProbe: true, needsEvidence: true }, 'probe', 2500],
    [{ needsProbe: true, expiresAt: 3000 }, 'probe', 1000],
    [{ needsProbe: true, expiresAt: 3000, isOutrun: true }, 'probe', 1500],
    [{ needsProbe: true, isOutrun: true }, 'probe', 2500],
    [{ needsProbe: true, now: 900, chosenAt: 900 }, 'probe', 3400],
    [{ needsProbe: true, now: 900, chosenAt: 900, expiresAt: 3000 }, 'probe', 1600],
  ])('with %o, a request waits for the %s until %i ms', (facts, what, until) => {
    expect(nextWait({ ...READY, ...facts })).toEqual({ for: what, until })
    expect(nextWait({ ...READY, ...facts, now: until })).toBeUndefined()
    expect(nextWait({ ...READY, ...facts, isStarted: false })).toBeUndefined()
  })

  it.each<Partial<Situation>>([{}, { needsProbe: true }, { now: 9000, expiresAt: 10_000 }, { isStarted: false }])(
    'with %o, no timer lets a write pass an earlier one', (facts) => {
      expect(nextWait({ ...READY, ...facts, isBehind: true })).toEqual({ for: 'earlier write', until: Infinity })
    })

  it.each<Partial<Situation>>([{}, { keepalive: true }, { needsProbe: true }, { isStarted: false }])('with %o, a write waits for its turn', (facts) => {
    expect(nextWait({ ...READY, ...facts, now: 100, turnMs: 50 })).toEqual({ for: 'turn', until: 150 })
  })

  it.each<Partial<Situation>>([{}, { isOutrun: true }, { keepalive: true, isBehind: true, needsProbe: true, needsEvidence: true }])(
    'with %o, a request leaves at once', (facts) => {
      expect(nextWait({ ...READY, ...facts })).toBeUndefined()
    })
})
