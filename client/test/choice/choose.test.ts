// The order in which the rules choose a gateway. Each gateway here is named after the fact that offers it.
import { describe, expect, it } from 'vitest'
import { choose, type Facts, type Reason } from '../../src/choice/choose.js'

type Row = [what: string, facts: Facts<string>, gateway: string | undefined, reason: Reason]

const READ = { kind: 'read', isWrite: false } as const
const session = { gateway: 'session' }
const suspects = (suspect: string, control: string | undefined, isRecheckDue = false) => new Map([[suspect, { control, isRecheckDue }]])

function check(...[, facts, gateway, reason]: Row): void {
  expect(choose(Object.freeze(facts))).toEqual({ gateway, reason })
}

describe('the rules', () => {
  const ORDER = ['named', 'session', 'origin', 'provisional', 'proven', 'readmitted', 'replying', 'ranked'] as const

  it.each(ORDER.map((reason, index) => [reason, ORDER.slice(index)] as const))('let %s win over all later ones', (reason, present) => {
    const facts = Object.fromEntries(present.map((name) => [name, name === 'session' ? session : name]))
    check('', { ...facts, ...READ, isUnloading: true }, reason, reason)
  })

  it.each<Row>([
    ['find nothing without a gateway', {}, undefined, 'ranked'],
    ['keep a Request at its URL outside a session', { named: 'named', provisional: 'provisional' }, 'named', 'named'],
    ["send a session's Request to the session while the page stays open", { named: 'named', session }, 'session', 'session'],
    ['give no other gateway to a session whose own is withheld', { session: { gateway: undefined }, ranked: 'ranked' }, undefined, 'session'],
  ])('%s', check)
})

describe("the page's origin", () => {
  it.each([
    ['read', 'origin'], ['keyed', 'ranked'], ['repeatable', 'ranked'], ['idempotent', 'ranked'], ['unsafe', 'ranked'], ['once', 'ranked'],
  ] as const)('for the kind %s leads to %s', (kind, reason) => {
    check('', { kind, isWrite: kind !== 'read', origin: 'origin', ranked: 'ranked' }, reason, reason)
  })
})

describe('a readmitted gateway', () => {
  it.each([
    ['read', false, 'readmitted'],
    ['once', false, 'readmitted'],
    ['once', true, 'readmitted'],
    ['unsafe', true, 'readmitted'],
    ['keyed', true, 'ranked'],
    ['repeatable', true, 'ranked'],
    ['idempotent', true, 'ranked'],
  ] as const)('for the kind %s, with isWrite %s, leads to %s', (kind, isWrite, reason) => {
    check('', { kind, isWrite, readmitted: 'readmitted', ranked: 'ranked' }, reason, reason)
  })
})

describe('a suspicion', () => {
  it.each<Row>([
    ['diverts a request', { ranked: 'a', suspects: suspects('a', 'b') }, 'b', 'diverted'],
    ["diverts a new visitor's request", { provisional: 'a', suspects: suspects('a', 'b') }, 'b', 'diverted'],
    ['diverts a request from a readmitted gateway', { ...READ, readmitted: 'a', ranked: 'c', suspects: suspects('a', 'b') }, 'b', 'diverted'],
    ['lets a request through that can decide the trial', { ranked: 'a', suspects: suspects('a', 'b', true) }, 'a', 'recheck'],
    ['changes nothing if the route has failed everywhere', { ranked: 'a', suspects: suspects('a', undefined) }, 'a', 'ranked'],
    ['changes nothing if it is about another gateway', { ranked: 'a', suspects: suspects('c', 'b') }, 'a', 'ranked'],
    ["about the page's gateway keeps no read from the origin", { ...READ, origin: 'c', ranked: 'a', suspects: suspects('a', 'b', true) }, 'c', 'origin'],
    ['moves no session', { session, suspects: suspects('session', 'b') }, 'session', 'session'],
    ['moves no Request that is tied to its URL', { named: 'a', suspects: suspects('a', 'b') }, 'a', 'named'],
  ])('%s', check)
})
