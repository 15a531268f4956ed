// Stories for every combination of a few values. Some harms need one ratio of two times, which random stories hit too rarely.
import { SITE } from './cluster.mjs'
import { ROUND_TRIPS_MS, TIMEOUTS_MS } from './wide-stories.mjs'

const HOSTS = ['g0', 'g1', 'g2']
const LAST_VISIT = ['open A', 'wait 3000', 'get A', 'wait 4000', 'close A']

/** One story for each combination of the values. `make` returns its setup and its steps. */
function grid(title, values, make) {
  const combinations = Object.entries(values).reduce(
    (partial, [name, choices]) => partial.flatMap((combination) => choices.map((choice) => ({ ...combination, [name]: choice }))), [{}])
  return combinations.map((combination) => {
    const { setup, steps } = make(combination)
    const name = [title, ...Object.values(combination).map((value) => value ?? 'none')].join('/').replaceAll(' ', '-')
    return { name, seed: 1, setup: { http: 2, ...setup }, steps }
  })
}

const timeLimit = (api, timeout) => (api === 'axios' ? { axios: { timeout } } : { timeout })
const repeat = (count, steps) => Array(count).fill(steps).flat()

/** The first write of a return visit. Mostly, the gateway of the last visit has failed meanwhile. */
const returnVisits = () => grid('return', {
  step: ['power-off', 'hang', 'refuse', 'restore'],
  roundTripMs: [...new Set(ROUND_TRIPS_MS)],
  api: ['fetch', 'axios'],
  timeout: [...new Set(TIMEOUTS_MS)],
}, ({ step, roundTripMs, api, timeout }) => ({
  setup: { roundTripMs, ...timeLimit(api, timeout) },
  steps: [...LAST_VISIT, `${step} used`, 'wait 600000', 'open A', 'post A'],
}))

/** A return visit begins with several writes, in a healthy system. */
const firstWrites = () => grid('order', {
  roundTripMs: [...new Set(ROUND_TRIPS_MS)],
  api: ['fetch', 'axios'],
  timeout: [undefined, 2000, 5000],
}, ({ roundTripMs, api, timeout }) => ({
  setup: { roundTripMs, ...timeLimit(api, timeout) },
  steps: [...LAST_VISIT, 'wait 600000', 'open A', 'post A', 'put A', 'post A key'],
}))

/** A page of the setup in docs/https.md starts while its origin's BFF has trouble. */
const starts = () => grid('start', {
  step: ['hang g0', 'refuse g0', 'drain g0', 'api-status g0 503', 'restore g0'],
  awayMs: [120_000, 700_000],
  roundTripMs: [40, 150],
  api: ['fetch', 'axios'],
  timeout: [undefined, 2000, 5000],
}, ({ step, awayMs, roundTripMs, api, timeout }) => ({
  setup: { origin: SITE, sharedSessions: true, proxy: true, roundTripMs, ...timeLimit(api, timeout) },
  steps: [...LAST_VISIT, step, `wait ${awayMs}`, 'open A', 'get A cookies', 'post A cookies', 'wait 1000', 'get A cookies'],
}))

/** A gateway fails while it works on a request, and returns before or after each of the client's limits. */
const interruptions = () => grid('interrupt', {
  step: ['power-off', 'hang', 'refuse'],
  request: ['get A', 'get A cookies', 'put A', 'post A', 'post A key'],
  api: ['fetch', 'axios'],
  faultMs: [1200, 7000, 40_000],
}, ({ step, request, api, faultMs }) => ({
  setup: { proxy: true, ...timeLimit(api) },
  steps: ['open A', 'wait 1000', 'post A cookies', 'wait 2000', `${request} slow`, 'wait 500', `${step} used`, `wait ${faultMs}`,
    ...HOSTS.map((host) => `restore ${host}`), 'wait 2000', 'get A cookies'],
}))

/** The user keeps working through half a minute of trouble at the gateway in use, or at all of them. */
const outages = () => grid('outage', {
  step: ['hang HOST', 'refuse HOST', 'overload HOST 5000', 'api-status HOST 500', 'api-status HOST 503', 'probe-status HOST 503'],
  scope: ['one', 'all'],
  api: ['fetch', 'axios'],
  sessions: ['shared', 'separate'],
}, ({ step, scope, api, sessions }) => {
  const work = ['get A cookies', 'wait 2000', 'post A cookies', 'wait 2000']
  const trouble = (scope === 'all' ? HOSTS : ['used']).map((host) => step.replace('HOST', host))
  return {
    setup: { sharedSessions: sessions === 'shared', ...timeLimit(api, 3000) },
    steps: ['open A', 'socket A', ...work, ...trouble, ...repeat(8, work), ...HOSTS.map((host) => `restore ${host}`), ...repeat(2, work)],
  }
})

const WORK = ['get A cookies', 'wait 1000', 'post A cookies', 'wait 1000']
const onAll = (step) => HOSTS.map((host) => step.replace('HOST', host))
const OVERLOAD = [...onAll('overload HOST 1500'), ...repeat(2, WORK), ...onAll('overload HOST 4000'), ...repeat(6, WORK)]

/** What has happened before a fault, and how long the health route takes. The pool has real latencies in these stories. */
const PRELUDES = {
  'slow route': { healthMs: 300, steps: [] },
  'slow route and bad link': { healthMs: 300, steps: ['queue 2500', ...repeat(4, WORK), 'online', ...repeat(2, WORK)] },
  'slow route and hang': { healthMs: 300, steps: ['hang g0', ...repeat(3, WORK)] },
  busy: { healthMs: 2, steps: [...onAll('overload HOST 400'), ...repeat(20, WORK)] },
  'during overload': { healthMs: 2, steps: OVERLOAD },
  'uneven overload': { healthMs: 2, steps: [...OVERLOAD, 'overload g0 1500', ...repeat(3, WORK)] },
  'just after overload': { healthMs: 2, steps: [...OVERLOAD, ...onAll('restore HOST'), ...repeat(3, WORK)] },
  'after overload': { healthMs: 2, steps: [...OVERLOAD, ...onAll('restore HOST'), ...repeat(10, WORK)] },
}

/** A gateway fails while the pool shows high latencies, which the client could mistake for an overload. The page's usual one is g2. */
const highLatencies = (sessions, hosts) => grid('latency', {
  prelude: Object.keys(PRELUDES),
  step: ['hang HOST', 'refuse HOST', 'power-off HOST', 'drain HOST', 'maintain HOST', 'overload HOST 5000']
    .flatMap((step) => hosts.map((host) => step.replace('HOST', host))),
  sessions: [sessions],
}, ({ prelude, step }) => ({
  setup: { proxy: true, sharedSessions: sessions === 'shared', timeout: 10_000, healthMs: PRELUDES[prelude].healthMs },
  steps: ['open A', 'socket A', ...repeat(3, WORK), ...PRELUDES[prelude].steps, step, ...repeat(10, WORK)],
}))

export const gridStories = () => [
  ...returnVisits(), ...firstWrites(), ...starts(), ...interruptions(), ...outages(),
  // With shared sessions, a page can be at any gateway when the fault begins.
  ...highLatencies('shared', HOSTS), ...highLatencies('separate', ['g2']),
]
