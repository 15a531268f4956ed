// The control of a story: the same user and the same faults, on a site with one host and without glbpd.
import { SITE } from '../cluster.mjs'

/** In place of an entry of entries.mjs: the app calls the browser's own `fetch`, or axios's own adapter. */
export const PLAIN = 'plain'

export const withoutGlbp = ({ setup, steps, ...story }) => ({
  ...story,
  setup: { ...setup, entry: PLAIN, origin: SITE },
  steps: steps.filter((step) => !step.startsWith('deploy ')),
})
