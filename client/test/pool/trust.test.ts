// How far the client trusts its pool after each sequence of events.
import { describe, expect, it } from 'vitest'
import { PoolTrust, type TrustEvent } from '../../src/pool/trust.js'

/** An event, or a number of milliseconds that pass. */
type Step = TrustEvent | number
type Answers = Omit<PoolTrust, 'observe'>

const REPLACED: Step = { type: 'replaced' }
const STARTED: Step = { type: 'started-with-agents' }
const HIDDEN: Step = { type: 'stopped-following' }
const CONFIRMED: Step = { type: 'confirmed', followedUntil: 8000 }
const CONFIRMED_WHILE_HIDDEN: Step = { type: 'confirmed', followedUntil: -Infinity }
const RESTORED: Step[] = [REPLACED, { type: 'restored', mayBeForeign: false }]
const RESTORED_FOREIGN: Step[] = [REPLACED, { type: 'restored', mayBeForeign: true }]
const FOLLOWED: Step[] = [STARTED, REPLACED, CONFIRMED]
const DAY_MS = 86_400_000

const CURRENT: Answers = {
  countsAsEvidence: true,
  mayLackGateways: false,
  mayMoveBrowserSession: true,
  mayMoveKeyedSession: true,
  mayRerouteWaitingRequest: true,
  mayAskAboutStall: true,
  mayRuleOutHang: true,
  isChoiceProvisional: false,
  mayBeStored: true,
}
const OUTDATED: Answers = { ...CURRENT, countsAsEvidence: false, mayLackGateways: true, mayMoveBrowserSession: false, mayRuleOutHang: false }
const UNCONFIRMED: Answers = { ...CURRENT, mayLackGateways: true, mayRerouteWaitingRequest: false, mayAskAboutStall: false, mayRuleOutHang: false }
const UNCONFIRMED_AND_OLD: Answers = { ...UNCONFIRMED, countsAsEvidence: false, mayMoveBrowserSession: false }
const STORED: Answers = { ...UNCONFIRMED_AND_OLD, mayMoveKeyedSession: false, isChoiceProvisional: true }

const CASES: [name: string, steps: Step[], expected: Answers][] = [
  ['a static list never ages', [DAY_MS], UNCONFIRMED],
  ['a pool from the options never ages without agents', [REPLACED, HIDDEN, DAY_MS], UNCONFIRMED],
  ['with agents, it is current for a second after the start', [REPLACED, DAY_MS, STARTED, 999], UNCONFIRMED],
  ['with agents, it is old after that second', [REPLACED, STARTED, 1000], UNCONFIRMED_AND_OLD],
  ['hiding the page does not shorten that second', [REPLACED, STARTED, HIDDEN, 999], UNCONFIRMED],
  ['a second start does not renew it', [REPLACED, STARTED, 1000, HIDDEN, STARTED], UNCONFIRMED_AND_OLD],

  ['a stored pool is not trusted', RESTORED, STORED],
  ['a start does not change that', [...RESTORED, STARTED], STORED],
  ['an agent confirms a stored pool', [...RESTORED, STARTED, CONFIRMED], CURRENT],
  ['the pool that replaces a stored one is not a stored one', [...RESTORED, STARTED, REPLACED], UNCONFIRMED],
  ['a pool that may be foreign is not stored again', RESTORED_FOREIGN, { ...STORED, mayBeStored: false }],
  ['nor is the pool that its agents serve', [...RESTORED_FOREIGN, REPLACED, CONFIRMED], { ...CURRENT, mayBeStored: false }],

  ['a followed pool is current until the next one is overdue', [...FOLLOWED, 7999], CURRENT],
  ['a followed pool is outdated from then on', [...FOLLOWED, 8000], OUTDATED],
  ['replacing a current pool does not shorten its time', [...FOLLOWED, REPLACED, 7999], CURRENT],
  ['replacing a current pool does not extend its time', [...FOLLOWED, 7999, REPLACED, 1], OUTDATED],
  ['the pool that replaces an outdated one is current for a second', [...FOLLOWED, 8000, REPLACED, 999], CURRENT],
  ['the pool that replaces an outdated one is outdated after that second', [...FOLLOWED, 8000, REPLACED, 1000], OUTDATED],

  ['hiding the page outdates a followed pool at once', [...FOLLOWED, HIDDEN], OUTDATED],
  ['a new start does not make it current', [...FOLLOWED, HIDDEN, STARTED], OUTDATED],
  ['a poll of a hidden page counts for a second', [...FOLLOWED, HIDDEN, CONFIRMED_WHILE_HIDDEN, 999], CURRENT],
  ['a poll of a hidden page counts for no longer', [...FOLLOWED, HIDDEN, CONFIRMED_WHILE_HIDDEN, 1000], OUTDATED],
]

function trustAfter(steps: Step[]): PoolTrust {
  let now = 0
  const trust = new PoolTrust(() => now)
  for (const step of steps) {
    if (typeof step === 'number') now += step
    else trust.observe(step)
  }
  return trust
}

describe('the trust in a pool', () => {
  it.each(CASES)('%s', (_, steps, expected) => {
    const trust = trustAfter(steps)
    const questions = Object.keys(expected) as (keyof Answers)[]
    expect(Object.fromEntries(questions.map((question) => [question, trust[question]]))).toEqual(expected)
  })
})
