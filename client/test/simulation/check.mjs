// Plays a story against the rules, and shrinks one that breaks a rule.
import { withoutGlbp } from './outcomes/control.mjs'
import * as PROMISES from './outcomes/promises.mjs'
import * as lifetime from './rules/lifetime.mjs'
import * as live from './rules/live.mjs'
import * as pool from './rules/pool.mjs'
import * as requests from './rules/requests.mjs'
import * as sessions from './rules/sessions.mjs'
import { freshAfterWrite, originLeft } from './rules/start.mjs'
import * as writes from './rules/writes.mjs'
import { play } from './world.mjs'

/** Each rule reads a history, and yields a sentence for each violation. */
export const RULES = { ...requests, ...writes, ...sessions, ...pool, ...live, ...lifetime, originLeft, freshAfterWrite, expect: (history) => history.surprises }

const violationsOf = (rules, history) => Object.entries(rules).flatMap(([rule, find]) => [...find(history)].slice(0, 1).map((text) => ({ rule, text })))

/** Returns the log, and the first violation of each rule: `{ rule, text }`. A story with `setup.entry` has the rules of outcomes/ instead. */
export async function check(createGlbp, story) {
  // A story never waits for anything real, so the process gets its turn here.
  await new Promise(setImmediate)
  const history = await play(createGlbp, story)
  if (!story.setup?.entry) return { log: history.log, violations: violationsOf(RULES, history) }
  const control = await play(createGlbp, withoutGlbp(story))
  const unfair = violationsOf(PROMISES, control).map(({ rule, text }) => ({ rule: 'control', text: `plain fetch at one host breaks ${rule} too: ${text}` }))
  return { log: history.log, violations: [...violationsOf(PROMISES, history), ...unfair.slice(0, 1)] }
}

/** Removes steps and settings for as long as the story still breaks the rule. Returns that story and its violation. */
export async function shrink(createGlbp, story, violation) {
  const attempt = async (change) => {
    const { violations } = await check(createGlbp, { ...story, ...change })
    const same = violations.find(({ rule }) => rule === violation.rule)
    if (same) [story, violation] = [{ ...story, ...change }, same]
    return !!same
  }
  for (const size of [32, 16, 8, 4, 2, 1, 1]) {
    for (let start = story.steps.length - size; start >= 0; start -= size) await attempt({ steps: story.steps.toSpliced(start, size) })
  }
  // An entry without the client needs an origin that serves the API, and the site's own name needs shared sessions.
  const needed = story.setup.entry ? ['hosts', 'entry', 'origin', 'sharedSessions'] : ['hosts']
  for (const name of Object.keys(story.setup).filter((name) => !needed.includes(name))) {
    await attempt({ setup: Object.fromEntries(Object.entries(story.setup).filter(([other]) => other !== name)) })
  }
  return { story, violation }
}

export function describeFailure({ story: { seed, setup, steps }, violation: { rule, text } }) {
  return `seed ${seed} breaks the rule ${rule}: ${text}\n  node client/test/simulation/run.mjs '${JSON.stringify({ seed, setup, steps })}'`
}
