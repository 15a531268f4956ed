// Plays a story in two builds, and finds the harms that only one of them does.
import { harmsOf } from './harms.mjs'
import { play } from './world.mjs'

/**
 * @typedef {import('./harms.mjs').Harm & { isWorse: boolean, setup: object, steps: string[], history: object }} Difference
 * `isWorse` if the new build does the harm. `history` is that of the new build.
 */

/** A difference counts if it recurs in all but one of this many replays with other luck, and is never reversed. */
const REPLAYS = 6
/** The last requests of a story get this long to settle. */
const SETTLING_MS = 15_000

/** @returns the history in the old build, and that in the new one. */
export async function playInBoth({ before, after }, story, options) {
  // A story never waits for anything real, so the process gets its turn here.
  await new Promise(setImmediate)
  try {
    return { before: await play(before, story, options), after: await play(after, story, options) }
  } catch (cause) {
    throw new Error(`this story throws: ${JSON.stringify(story)}`, { cause })
  }
}

/** Plays the story once, and leaves its faults in place at the end. Returns both histories, and the differences. */
export async function compareOnce(builds, story) {
  const { before, after } = await playInBoth(builds, { ...story, steps: [...story.steps, `wait ${SETTLING_MS}`] }, { withEnding: false, fixedDraw: true })
  const differences = (harms, isWorse) => harms.map((harm) => ({ ...harm, isWorse, setup: after.setup, steps: story.steps, history: after }))
  return { before, after, differences: [...differences(harmsOf(after, before), true), ...differences(harmsOf(before, after), false)] }
}

/**
 * @param {(difference: Difference) => boolean} isWanted
 * @returns {Promise<Difference[]>} the wanted differences that do not depend on luck.
 */
export async function lastingDifferences(builds, story, isWanted = () => true) {
  let candidates = (await compareOnce(builds, story)).differences.filter(isWanted).map((difference) => ({ difference, misses: 0 }))
  for (let luck = 1; luck <= REPLAYS && candidates.length; luck++) {
    const { differences } = await compareOnce(builds, { ...story, luck })
    candidates = candidates.filter((candidate) => {
      const again = differences.find(({ key }) => key === candidate.difference.key)
      return again ? again.isWorse === candidate.difference.isWorse : ++candidate.misses <= 1
    })
  }
  return candidates.map(({ difference }) => difference)
}

/** Removes steps and settings for as long as the story still has a wanted difference. */
export async function shrink(builds, story, isWanted) {
  const attempt = async (change) => {
    const smaller = { ...story, ...change }
    if ((await lastingDifferences(builds, smaller, isWanted)).length) story = smaller
  }
  for (const size of [16, 4, 1]) {
    for (let start = story.steps.length - size; start >= 0; start -= size) await attempt({ steps: story.steps.toSpliced(start, size) })
  }
  for (const name of Object.keys(story.setup).filter((name) => story.setup[name] !== undefined)) {
    await attempt({ setup: Object.fromEntries(Object.entries(story.setup).filter(([other]) => other !== name)) })
  }
  return { seed: story.seed, setup: story.setup, steps: story.steps }
}
