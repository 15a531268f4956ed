// What the client does worse than its last release, on purpose. A release empties this list. README.md has an example.
import { gridStories } from './grids.mjs'

/**
 * In these stories, both builds are back at the same gateway when it fails, and both wait for the budget before they probe it. The moment
 * of the fault decides which waits longer. Over twenty moments of the hang, 11 POSTs fail without readmission, and 12 with it.
 * @type {(harm: string, step: string) => import('./prices.mjs').AcceptedHarm}
 */
const justAfterOverload = (harm, step) => ({
  harm,
  when: ({ setup, steps }) => setup.sharedSessions && !!setup.healthMs && steps.includes('overload g2 4000') && steps.includes('restore g2'),
  story: gridStories().find(({ name }) => name === `latency/just-after-overload/${step}/shared`),
  source: 'client/src/gateways/readmission.ts',
  reason: 'just after an overload, it notices some faults later and others sooner',
})

/** @type {import('./prices.mjs').AcceptedHarm[]} */
export const ACCEPTED_HARMS = [
  justAfterOverload('a POST fails at a gateway that was already down', 'hang-g2'),
  justAfterOverload('a read takes much longer', 'hang-g2'),
  justAfterOverload('a POST takes much longer', 'overload-g2-5000'),
]
