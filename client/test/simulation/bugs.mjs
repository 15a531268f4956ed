// Plants one bug per rule in the client, and checks that the rule finds it within the stories of the quick tests.
import { check, RULES } from './check.mjs'
import { fixedStories, FIXED_STORIES } from './fixed-stories.mjs'
import { loadClient, seeds } from './load.mjs'
import { OUTCOME_STORIES, outcomeStories } from './outcomes/fixed-stories.mjs'
import * as PROMISES from './outcomes/promises.mjs'
import { outcomeStory } from './outcomes/stories.mjs'
import { randomStory } from './stories.mjs'
import { firstFailure, TESTED_BUGS } from './tested-bugs.mjs'

const BUGS = {
  settles: { file: 'request/exchange.ts', right: "this.#deadline.set(this.#limit('timeout')", wrong: 'this.#deadline.set(Infinity' },
  attempts: { file: 'request/policy.ts', right: "(kind === 'unsafe' && !isUnsent) || ", wrong: '' },
  // The header counts whichever request it names, so also the GET that has followed a redirect.
  appliedOnce: { file: 'request/unsent.ts', right: 'unsentValue(namedMethod,', wrong: 'unsentValue(method,' },
  lastResponse: { file: 'request/exchange.ts', right: 'this.#responded?.isUnsent', wrong: 'false' },
  crashHidden: { file: 'request/policy.ts', right: ' && !isUnsent)', wrong: ')' },
  stallAwaited: { file: 'request/policy.ts', right: 'stallMs: 75_000', wrong: 'stallMs: 15_000' },
  staysAtHang: { file: 'rules/kind.ts', right: "? 'idempotent' : 'unsafe'", wrong: "? 'repeatable' : 'unsafe'" },
  outcomeUnknown: { file: 'error.ts', right: 'details.outcomeUnknown ?? false', wrong: 'false' },
  calm: { file: 'request/policy.ts', right: 'poolWaitMs: 15_000', wrong: 'poolWaitMs: 15' },
  cookies: { file: 'request/credentials.ts', right: 'if (allowed) return', wrong: 'if (!allowed) return' },
  session: { file: 'options.ts', right: 'DEAD_AFTER_MS = 10_000', wrong: 'DEAD_AFTER_MS = 1000' },
  drainKnown: { file: 'pool/follow.ts', right: '* 1.125', wrong: '* 2' },
  // Undoes 33be2960: the response of a long poll is compared with the pool in use, which a poll may have brought first.
  drainPushed: {
    file: 'pool/push.ts',
    right: 'const pool = status === 200 && this.#news(value, agent)',
    wrong: `const inUse = this.#follower.kept
      const given = status === 200 && this.#news(value, agent)
      const pool = given && compareStamps(given, inUse) > 0 && given`,
  },
  connectionsLeave: { file: 'live/connection.ts', right: 'DRAIN_MS = 2000', wrong: 'DRAIN_MS = 60_000' },
  connectionsStay: { file: 'live/connection.ts', right: 'REFUSAL_MS = 30_000', wrong: 'REFUSAL_MS = 0' },
  drainRemembered: { file: 'pool/parse.ts', right: 'weight: () => weight', wrong: 'weight: () => weight || 100' },
  majority: { file: 'pool/follow.ts', right: '|| !pool.majority', wrong: '' },
  originLeft: { file: 'start/warm-start.ts', right: 'this.#core.env.now() < this.#until && ', wrong: '' },
  freshAfterWrite: { file: 'request/transmission.ts', right: "{ ...sent, cache: 'no-cache' }", wrong: 'sent' },
  recovery: { file: 'live/socket.ts', right: 'this.reconnect()', wrong: 'this.end()' },
  stop: { file: 'client.ts', right: 'this.prober.stop()', wrong: '' },
  expect: { file: 'choice/holders.ts', right: 'key === BROWSER_SESSION ? this.#item', wrong: 'false ? this.#item' },

  laterWriteStored: { file: 'rules/write-order.ts', right: 'other.gateway !== gateway || ', wrong: '' },
  appliedNotDenied: { file: 'rules/outcome.ts', right: 'hasKey ? REFUSALS_OF_A_REPEAT', wrong: 'true ? REFUSALS_OF_A_REPEAT' },
  orderedOnce: { file: 'axios/plain.ts', right: 'hasKey && keyHeader(', wrong: 'false && keyHeader(' },
  readSeesWrite: { file: 'rules/written.ts', right: 'isCurrent = status < 400 ||', wrong: 'isCurrent = true ||' },
  drainRespected: { file: 'choice/ranking.ts', right: 'return this.#avoidsDrain && ', wrong: 'return false && ' },
  allSettle: { file: 'rules/write-order.ts', right: 'this.#line.splice(place, 1)', wrong: '' },
}

const policyStories = [...seeds().map(randomStory), ...Object.keys(FIXED_STORIES).flatMap(fixedStories)]
const promiseStories = [...seeds().map(outcomeStory), ...Object.keys(OUTCOME_STORIES).flatMap(outcomeStories)]

async function firstViolation(rule) {
  const isPromise = rule in PROMISES
  const createGlbp = await loadClient({ source: process.env.SOURCE, bug: BUGS[rule], withEntries: isPromise })
  for (const story of isPromise ? promiseStories : policyStories) {
    const violation = (await check(createGlbp, story)).violations.find((one) => one.rule === rule)
    if (violation) return `${story.name ?? `seed ${story.seed}`}: ${violation.text}`
  }
  return undefined
}

for (const rule of process.argv.length > 2 ? process.argv.slice(2) : Object.keys({ ...RULES, ...PROMISES, ...TESTED_BUGS })) {
  const found = await (TESTED_BUGS[rule] ? firstFailure(TESTED_BUGS[rule]) : firstViolation(rule))
  console.log(found ? `${rule} finds its bug in ${found}` : `${rule} MISSES its bug`)
  if (!found) process.exitCode = 1
}
