// Looking at the client changes nothing: a story has the same trace whether or not somebody reads its getters and calls explain().
import { expect, it } from 'vitest'
import { loadBuild } from './builds.mjs'
import { gridStories } from './grids.mjs'
import { reportTraces } from './reports.mjs'
import { wideStory } from './wide-stories.mjs'

/** It shares no rhythm with the client's timers. */
const LOOK_MS = 331
const EVENTS = ['pool', 'probe', 'change', 'failover', 'update']

const plain = await loadBuild(process.env.SOURCE)

/** Reads each getter of the object, and down to `depth` those of its parts. */
function readGetters(object, depth) {
  if (typeof object !== 'object' || !object) return
  for (const [name, { get }] of Object.entries(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(object) ?? {}))) if (get) void object[name]
  if (depth > 0) for (const part of Object.values(object)) readGetters(part, depth - 1)
}

let looks = 0

function createObserved(options) {
  const glbp = plain(options)
  const look = () => {
    looks++
    readGetters(glbp, 2)
    JSON.stringify([glbp.explain(), glbp.snapshot(), glbp.gateways, glbp.active])
  }
  const keepLooking = () => {
    look()
    options.env.after(LOOK_MS, keepLooking)
  }
  for (const type of EVENTS) glbp.on(type, look)
  keepLooking()
  return glbp
}

it.each([
  // The last four differ if a look updates the ranking.
  ['random stories', [1, 2, 3, 4, 40, 48, 80, 104].map(wideStory)],
  ['overloads', gridStories().filter(({ steps }) => steps.includes('overload g0 4000') && steps.includes('hang g2'))],
])('an observer changes no trace of %s', async (_, stories) => {
  const builds = { before: plain, after: Object.assign(createObserved, { adapterIn: plain.adapterIn }) }
  const lines = []
  looks = 0
  await reportTraces(builds, stories, (line) => lines.push(line))
  expect(lines).toEqual([`0 of ${stories.length} traces differ`])
  expect(looks).toBeGreaterThan(1000)
})
