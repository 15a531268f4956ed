// What the user ends up with: the promises of outcomes/promises.mjs, for every entry.
import { describe, expect, it } from 'vitest'
import { commitOf, lacks } from '../../../tests/support/releases.mjs'
import { loadBuild } from './builds.mjs'
import { check, describeFailure, shrink } from './check.mjs'
import { SITE } from './cluster.mjs'
import { ENTRIES } from './entries.mjs'
import { loadClient, seeds } from './load.mjs'
import { withoutGlbp } from './outcomes/control.mjs'
import { OUTCOME_STORIES, outcomeStories } from './outcomes/fixed-stories.mjs'
import * as PROMISES from './outcomes/promises.mjs'
import { outcomeStory } from './outcomes/stories.mjs'
import { play } from './world.mjs'

/** The last release that broke all five promises. */
const BROKEN_RELEASE = '0.21.0'
const SETUP = { entry: 'ordinary', origin: SITE, sharedSessions: true, idempotencyKey: true, proxy: true, http: 2 }

const createGlbp = await loadClient({ source: process.env.SOURCE, withEntries: true })
const rulesBrokenBy = async (build, story) => (await check(build, story)).violations.map(({ rule }) => rule)

async function expectPromisesToHold(story) {
  const { violations: [violation] } = await check(createGlbp, story)
  if (violation) expect.fail(describeFailure(await shrink(createGlbp, story, violation)))
}

// Only simulated time passes, and the clock ends a story that loops.
describe('the promises', { timeout: 0 }, () => {
  it.each(Object.keys(OUTCOME_STORIES))('%s', async (name) => {
    for (const story of outcomeStories(name)) await expectPromisesToHold(story)
  })

  it('hold in random stories', async () => {
    for (const seed of seeds()) await expectPromisesToHold(outcomeStory(seed))
  })
})

describe.each([['fetch', undefined], ['axios', {}]])('a healthy site with %s', { timeout: 0 }, (_, axios) => {
  const work = ['read A cart', 'await A', 'save A cart', 'save A cart patch', 'order A', 'await A', 'read A cart', 'await A', 'read A cart', 'await A']
  const resultsOf = ({ requests }) => requests.map(({ method, status, version }) => ({ method, status, version }))

  it.each(Object.keys(ENTRIES))('gives the entry %s the results of the control', async (entry) => {
    const story = { seed: 1, setup: { ...SETUP, entry, axios }, steps: ['open A', ...work, 'wait 20000', ...work] }
    const [history, control] = [await play(createGlbp, story), await play(createGlbp, withoutGlbp(story))]
    expect(resultsOf(history)).toEqual(resultsOf(control))
    expect(history.applied).toHaveLength(6)
    // A client that never got going would keep the promises too.
    expect(history.applied.at(-1).attempt.isAtSite).toBe(/disabled|missing/.test(entry))
    expect(control.ownRequests).toBe(0)
    expect(control.requests.filter(({ attempts }) => !attempts.length).length, 'reads from the cache').toBeGreaterThan(0)
  })
})

describe('the checks', { timeout: 0 }, () => {
  it(`fail for ${BROKEN_RELEASE}, each in its fixed stories`, async ({ skip }) => {
    const reason = lacks(BROKEN_RELEASE)
    if (reason) skip(reason)
    const release = await loadBuild(commitOf(BROKEN_RELEASE), { withEntries: true })
    const broken = Object.entries(OUTCOME_STORIES).filter(([, { breaks }]) => breaks)
    for (const [name, { breaks }] of broken) expect(await rulesBrokenBy(release, outcomeStories(name)[0]), name).toContain(breaks)
    expect(new Set(broken.map(([, { breaks }]) => breaks))).toEqual(new Set(Object.keys(PROMISES).filter((name) => name !== 'allSettle')))
  })

  it('fail for a request that never settles', async () => {
    const story = { seed: 1, setup: SETUP, steps: ['hang g0', 'open A', 'save A draft', 'wait 60000'] }
    expect([...PROMISES.allSettle(await play(createGlbp, withoutGlbp(story), { withEnding: false }))]).toEqual(['PUT 0 of A never settles'])
  })

  it('report a story in which they demand more than plain fetch gives', async () => {
    const burst = (http) => ({ seed: 1, setup: { ...SETUP, http }, steps: ['open A', ...Array(20).fill('save A draft')] })
    expect(await rulesBrokenBy(createGlbp, burst(1))).toContain('control')
    expect(await rulesBrokenBy(createGlbp, burst(2))).toEqual([])
  })
})
