// What the client does worse than its last release, on purpose. A release empties this list. README.md has an example.
import { isWarmStart } from './rules/start.mjs'

/**
 * A user returns after ten minutes to an app without `gateways`, and the timeout has no room for the request to the agent.
 * @type {(harm: string, step: string) => import('./prices.mjs').AcceptedHarm}
 */
const afterWaitForPool = (harm, step) => ({
  harm,
  when: ({ setup, steps, request: { tab, from, attempts } }) =>
    !setup.staticList && steps.includes('wait 600000') && (setup.timeout ?? setup.axios?.timeout) < 10 * setup.roundTripMs
    && tab.pools.some(({ at }) => at > from && at <= attempts[0].from),
  story: { seed: 1, setup: { http: 2, roundTripMs: 300, timeout: 2000 }, steps: ['open A', 'wait 3000', 'close A', 'wait 600000', 'open A', step] },
  source: 'client/src/pool/quarantine.ts',
  reason: "A returning user's request waits for the pool meanwhile",
  page: 'docs/client.md',
  sentence: 'That wait counts towards a timeout',
})

/** @type {import('./prices.mjs').AcceptedHarm[]} */
export const ACCEPTED_HARMS = [
  {
    harm: 'a write that can be retried takes much longer',
    when: ({ request: { method, hasKey, from, to, attempts }, history }) =>
      method === 'PUT' && !hasKey && attempts.length > 0 && history.any(['hang'], from, to, attempts[0].host),
    story: { seed: 1, setup: {}, steps: ['open A', 'wait 1000', 'put A slow', 'hang used', 'wait 40000'] },
    source: 'client/src/request/policy.ts',
    reason: 'because the hung BFF could apply it after a newer one',
    page: 'docs/client.md',
    sentence: 'A PUT or DELETE waits in the same way',
  },
  {
    harm: 'a request is first sent to a drained gateway',
    when: ({ request: { attempts: [first] } }) => isWarmStart(first),
    story: { seed: 1, setup: { origin: 'www', sharedSessions: true }, steps: ['open A', 'wait 3000', 'close A', 'drain g0', 'open A', 'get A cookies'] },
    source: 'client/src/start/warm-start.ts',
    reason: "these reads ignore weights and drains, as the page's HTML does",
    page: 'docs/client.md',
    sentence: 'These reads ignore weights and drains',
  },
  {
    // No pool lists the site's own name, so no agent confirms its hang.
    harm: 'a write that can be retried fails at a gateway that was already down',
    when: ({ request: { method, hasKey, attempts: [first] } }) => method === 'PUT' && !hasKey && first.isAtSite && first.gatewayState === 'hanging',
    story: { seed: 262, setup: { origin: 'www' }, steps: ['open A', 'put A cookies', 'hang used', 'put A cookies'] },
    source: 'client/src/request/policy.ts',
    reason: 'because the hung BFF could apply it after a newer one',
    page: 'docs/client.md',
    sentence: 'A PUT or DELETE waits in the same way',
  },
  afterWaitForPool('a POST fails at a running gateway', 'post A'),
  afterWaitForPool('a write that can be retried fails at a running gateway', 'put A'),
]
