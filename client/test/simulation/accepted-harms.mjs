// What the client does worse than its last release, on purpose. A release empties this list. README.md has an example.
import { earlierInTab, hasFailed, overtakenBy } from './harms/measures.mjs'

const SOME_SECONDS_MS = 10_000

const timeoutOf = ({ timeout, axios }) => axios?.timeout ?? timeout ?? Infinity
const followsFailure = (request, history) => earlierInTab(request, history).some((other) => hasFailed(other) && other.to <= request.from)
/** A dropout holds a request back, so the fault may end while the request is in flight. */
const followsFault = ({ from, to }, history) => history.during(['overload', 'dropout'], from - SOME_SECONDS_MS, to).some((fault) => fault.to <= to)

/** @type {import('./prices.mjs').AcceptedHarm[]} */
export const ACCEPTED_HARMS = [
  {
    harm: 'the status is degraded while a request succeeds',
    when: ({ setup, request, history }) => timeoutOf(setup) < Infinity && followsFailure(request, history) && followsFault(request, history),
    story: {
      seed: 1,
      setup: { hosts: 2, axios: { timeout: 3000 } },
      steps: ['open A', 'wait 1000', 'overload g0 5000', 'overload g1 5000', 'get A', 'wait 9000', 'restore g0', 'restore g1', 'get A'],
    },
    page: 'docs/client.md',
    sentence: 'The page is then `degraded` until a request succeeds or a probe is answered in time, which can be some seconds after the fault has ended.',
  },
  {
    harm: 'a POST fails at a running gateway',
    when: ({ setup }) => timeoutOf(setup) < 6 * setup.roundTripMs,
    story: {
      seed: 1,
      setup: { roundTripMs: 350, http: 2, timeout: 2000 },
      steps: ['open A', 'wait 3000', 'close A', 'wait 600000', 'open A', 'post A cookies'],
    },
    page: 'docs/client.md',
    sentence: 'Under six round trips, the wait can also make requests time out at a healthy one',
  },
  {
    harm: 'a request is first sent to a drained gateway',
    when: ({ steps, request }) => request.method === 'POST' && steps.includes('dropout') && steps.includes(`hide ${request.tab.name}`),
    story: {
      seed: 112,
      setup: { hosts: 2, origin: 'g0', sharedSessions: true },
      steps: ['open B', 'wait 13031', 'hide B', 'wait 30470', 'drain g1', 'wait 10608', 'post B cookies', 'dropout'],
    },
    page: 'docs/client.md',
    sentence: 'If nothing has arrived by then, the write can go to a gateway that has since been drained or has died.',
  },
  {
    harm: 'a write leaves before an earlier one',
    when: ({ setup, steps, request, history }) => !request.wantsCookies && steps.includes(`power-off ${setup.origin}`)
      && overtakenBy(request, history).every(({ wantsCookies }) => wantsCookies),
    story: {
      seed: 244,
      setup: { origin: 'g0', follow: 'events', timeout: 1000, roundTripMs: 300 },
      steps: ['power-off g0', 'open A', 'wait 1268', 'get A cookies', 'post A cookies slow redirect', 'wait 5843', 'stop A', 'open A', 'post A cookies', 'post A redirect'],
    },
    page: 'docs/client.md',
    sentence: 'and writes without cookies can leave meanwhile',
  },
]
