// An entry must accept no more than its sentence states. compare.mjs checks that it accepts its own story.
import { expect, it } from 'vitest'
import { ACCEPTED_HARMS } from './accepted-harms.mjs'
import { History } from './history.mjs'

/** Whether the harm is accepted for the last of the requests. */
function isAccepted(harm, { requests, spans = [], ...story }) {
  const history = Object.assign(new History(), { requests, spans })
  return ACCEPTED_HARMS.some((entry) => entry.harm === harm && entry.when({ ...story, history, request: requests.at(-1) }))
}

it.each([
  ['just after a failure and its fault', true, { tab: 'A', status: 504 }, 12_000],
  ['long after the fault', false, { tab: 'A', status: 504 }, 60_000],
  ['without a failed request', false, { tab: 'A', status: 200 }, 12_000],
  ["after another tab's failure", false, { tab: 'B', status: 504 }, 12_000],
])('a false degraded %s is accepted: %s', (_, expected, earlier, from) => {
  expect(isAccepted('the status is degraded while a request succeeds', {
    setup: { timeout: 3000 },
    steps: ['overload g0 5000'],
    spans: [{ kind: 'overload', from: 0, to: 10_000 }],
    requests: [{ ...earlier, from: 1000, to: 4000 }, { tab: 'A', status: 200, from, to: from + 10 }],
  })).toBe(expected)
})

it.each([[[true], true], [[false], false], [[true, false], false]])('overtaking writes whose wantsCookies are %j is accepted: %s', (overtaken, expected) => {
  const post = (wantsCookies, firstTurn) => ({ tab: 'A', method: 'POST', wantsCookies, attempts: [{ firstTurn }] })
  expect(isAccepted('a write leaves before an earlier one', {
    setup: { origin: 'g0' },
    steps: ['power-off g0'],
    requests: [...overtaken.map((wantsCookies) => post(wantsCookies, 2)), post(false, 1)],
  })).toBe(expected)
})
