// Runs a range of seeds and reports every failure, or replays one story. README.md has examples.
import { check, describeFailure, shrink } from './check.mjs'
import { loadClient, seeds } from './load.mjs'
import { outcomeStory } from './outcomes/stories.mjs'
import { randomStory } from './stories.mjs'

/** Shrinking takes as long as a hundred seeds, so further failures of a rule only get a line. */
const SHRUNK_PER_RULE = 3
const PROGRESS_EVERY = 250

async function replay(createGlbp, story) {
  const { log, violations } = await check(createGlbp, story)
  for (const { at, text } of log) console.log(`${String(at).padStart(7)} ms  ${text}`)
  for (const { rule, text } of violations) console.log(`breaks the rule ${rule}: ${text}`)
  return violations.length === 0
}

async function search(createGlbp, storyOf, range) {
  const failures = {}
  for (const seed of range) {
    const story = storyOf(seed)
    const { violations } = await check(createGlbp, story).catch((cause) => {
      throw new Error(`seed ${seed} throws`, { cause })
    })
    for (const violation of violations) {
      const count = (failures[violation.rule] ??= []).push(seed)
      if (count <= SHRUNK_PER_RULE) console.log(describeFailure(await shrink(createGlbp, story, violation)))
      else console.log(`seed ${seed} breaks the rule ${violation.rule}: ${violation.text}`)
    }
    if (seed % PROGRESS_EVERY === 0) console.log(`reached seed ${seed}`)
  }
  console.log(`${new Set(Object.values(failures).flat()).size} of ${range.length} seeds failed`)
  for (const [rule, failed] of Object.entries(failures)) console.log(`  ${rule}: ${failed.join(' ')}`)
  return Object.keys(failures).length === 0
}

const createGlbp = await loadClient({ source: process.env.SOURCE, withEntries: true })
const [argument = 'policy'] = process.argv.slice(2)
const storyOf = { policy: randomStory, outcomes: outcomeStory }[argument]
const passed = storyOf ? await search(createGlbp, storyOf, seeds()) : await replay(createGlbp, JSON.parse(argument))
process.exitCode = passed ? 0 : 1
