// What the client does worse than its last release, on purpose. A release empties this list. README.md has an example.
import { gridStories } from './grids.mjs'

/** A site counts as busy for a minute after a probe has met a queue. */
const AFTER_QUEUE_MS = 60_000

/** All gateways were slow shortly before the request. */
function followsQueue({ setup, history, request }) {
  return !!setup.healthMs && !!request && history.hosts.every((host) => history.any(['overload'], request.from - AFTER_QUEUE_MS, request.from, host))
}

/** @type {import('./prices.mjs').AcceptedHarm[]} */
export const ACCEPTED_HARMS = [
  {
    harm: 'a read takes much longer',
    when: followsQueue,
    story: gridStories().find(({ name }) => name === 'latency/busy/hang-g2/shared'),
    source: 'client/src/gateways/queues.ts',
    reason: 'copies of its requests would use up the capacity that is left',
    page: 'docs/client.md',
    sentence: 'a read or a write with a key waits up to 2 s longer for its copy',
  },
]
