// The comparisons of compare.mjs. Each prints what it finds, and returns whether the new build passes.
import { compareOnce, lastingDifferences, playInBoth, shrink } from './differences.mjs'
import { accepts, faultOf } from './prices.mjs'

const NAMES_SHOWN = 12
const TRACES_SHOWN = 3

const namesOf = (stories) => stories.slice(0, NAMES_SHOWN).map(({ name, seed }) => name ?? seed).join(' ')
const linesOf = ({ log }) => log.map(({ at, text }) => `${String(at).padStart(7)} ms  ${text}`)
const commandFor = ({ names }, { seed, setup, steps }) =>
  ['node client/test/simulation/compare.mjs', ...names, `--story '${JSON.stringify({ seed, setup, steps })}'`].join(' ')
const limitOf = ({ timeout, axios }) => (axios?.timeout ? "axios's timeout" : timeout ? 'the option timeout' : 'no timeout')

/** For a refactoring: every line of every trace must be the same. */
export async function reportTraces(builds, stories, print) {
  const differing = []
  for (const story of stories) {
    const histories = await playInBoth(builds, story)
    const [before, after] = [linesOf(histories.before), linesOf(histories.after)]
    const index = [...before, 'ends'].findIndex((line, k) => line !== (after[k] ?? 'ends'))
    if (index < 0) continue
    differing.push(story)
    if (differing.length <= TRACES_SHOWN) print(`story ${namesOf([story])}\n  old ${before[index] ?? 'ends'}\n  new ${after[index] ?? 'ends'}`)
  }
  print(`${differing.length} of ${stories.length} traces differ${differing.length ? `: ${namesOf(differing)}` : ''}`)
  return differing.length === 0
}

/** Returns for each kind of harm the stories in which it is `worse`, worse but `accepted`, and `better`. */
async function groupByKind(builds, stories, isAccepted) {
  const kinds = new Map()
  for (const story of stories) {
    for (const difference of await lastingDifferences(builds, story)) {
      const { text, isWorse } = difference
      const title = `${text}, with ${limitOf(story.setup)}`
      if (!kinds.has(title)) kinds.set(title, { title, text, worse: new Set(), accepted: new Set(), better: new Set() })
      kinds.get(title)[!isWorse ? 'better' : isAccepted(difference) ? 'accepted' : 'worse'].add(story)
    }
  }
  return [...kinds.values()].sort((a, b) => b.worse.size - a.worse.size)
}

/** For a change of behaviour: lists what got worse, with one short story of each kind, and counts what got better. */
export async function reportHarms(builds, stories, acceptedHarms, print) {
  for (const entry of acceptedHarms) {
    const fault = await faultOf(builds, entry)
    if (!fault) continue
    print(`accepted-harms.mjs: the entry "${entry.harm}" is wrong, because ${fault}`)
    return false
  }
  const isAccepted = (difference) => acceptedHarms.some((entry) => accepts(entry, difference))
  const kinds = await groupByKind(builds, stories, isAccepted)
  if (kinds.length) print('worse accepted better')
  for (const { title, text, worse, accepted, better } of kinds) {
    print(`${String(worse.size).padStart(5)}${String(accepted.size).padStart(9)}${String(better.size).padStart(7)}  ${title}`)
    if (!worse.size) continue
    const [shortest] = [...worse].sort((a, b) => a.steps.length - b.steps.length)
    const story = await shrink(builds, shortest, (difference) => difference.isWorse && difference.text === text && !isAccepted(difference))
    print(`      stories ${namesOf([...worse])}\n      ${commandFor(builds, story)}`)
  }
  const harmed = new Set(kinds.flatMap(({ worse }) => [...worse]))
  print(`${harmed.size} of ${stories.length} stories are worse in the new build`)
  if (harmed.size) print('Fix each harm, or give its reason beside the code and add it to client/test/simulation/accepted-harms.mjs.')
  return harmed.size === 0
}

/** Prints one story in both builds, and every difference, even one that depends on luck. */
export async function reportStory(builds, story, print) {
  const { before, after, differences } = await compareOnce(builds, story)
  print(['old:', ...linesOf(before), 'new:', ...linesOf(after)].join('\n'))
  for (const { request, text, isWorse } of differences) print(`only in the ${isWorse ? 'new' : 'old'} build: ${text}${request ? ` (${request.name})` : ''}`)
  return !differences.some(({ isWorse }) => isWorse)
}
