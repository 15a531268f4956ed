// Random stories. The same seed always gives the same one.
import { Random } from './clock.mjs'
import { SITE } from './cluster.mjs'

const TABS = ['A', 'A', 'B', 'B', 'C']
/** Around the client's own times: a round trip, a late probe, a probe's timeout, a poll, a dead gateway, a back-off. */
const PAUSES_MS = [0, 0, 30, 30, 100, 300, 1000, 1000, 2500, 6000, 12_000, 30_000]
const ACTIONS = [...Array(5).fill('request'), 'reload', 'hide', 'show', 'switch', 'switch', 'socket', 'events', 'close', 'stop']
const LATE_MS = [300, 1500, 4000, 9000]
const FAULTS = ['refuse', 'hang', 'power-off', 'drop', 'hang-agent', 'cut-off', 'offline', 'dropout', 'late']

function randomSetup(random) {
  const hosts = random.pick([2, 3, 3, 3, 4])
  return {
    hosts,
    joiner: random.pick([undefined, undefined, `g${hosts - 1}`]),
    origin: random.pick(['cdn', 'cdn', 'g0']),
    follow: random.pick(['poll', 'long-poll', 'events']),
    staticList: random.pick([false, true]),
    sharedSessions: random.pick([false, false, true]),
    timeout: random.pick([undefined, undefined, 8000]),
  }
}

function request(random, tab) {
  const method = random.pick(['get', 'get', 'put', 'post', 'post'])
  const odds = { cookies: 0.7, slow: 0.15, ...(method === 'post' && { key: 0.3, keepalive: 0.15 }) }
  return [method, tab, ...Object.keys(odds).filter((flag) => random.next() < odds[flag])].join(' ')
}

/** `open` is the set of open tabs, which the steps change. */
function userSteps(random, open) {
  const tab = random.pick(TABS)
  // Apps often send a request as soon as they are loaded or shown.
  const firstRequest = random.next() < 0.6 ? [request(random, tab)] : []
  if (!open.has(tab)) {
    open.add(tab)
    return [`open ${tab}`, ...firstRequest]
  }
  const action = random.pick(ACTIONS)
  if (action === 'request') return [request(random, tab)]
  if (action === 'reload' || action === 'show') return [`${action} ${tab}`, ...firstRequest]
  if (action === 'switch') return [...[...open].filter((other) => other !== tab).map((other) => `hide ${other}`), `show ${tab}`, ...firstRequest]
  if (action === 'close' || action === 'stop') open.delete(tab)
  return [`${action} ${tab}`]
}

/** Returns a step, and the one that undoes it, if any. */
function clusterSteps(random, kind, host) {
  if (kind === 'drain') return [`drain ${host}`, `undrain ${host}`]
  if (kind === 'join') return ['join']
  if (kind === 'drop') return [`drop ${host}`]
  if (kind === 'late') return [`late ${random.pick([host, 'agents', 'network'])} ${random.pick(LATE_MS)}`]
  if (kind === 'offline' || kind === 'dropout') return [kind, 'online']
  return [`${kind} ${host}`, `restore ${host}`]
}

/** A quarter of the stories have the setup of docs/https.md, in which the page's origin is a spare. */
function siteSetup(random) {
  return random.next() < 0.25 ? { origin: SITE, sharedSessions: random.next() < 0.75 } : {}
}

export function randomStory(seed) {
  const random = new Random(seed, 'story')
  const gateways = new Random(seed, 'gateways')
  const setup = { ...randomSetup(random), proxy: gateways.next() < 0.5, ...siteSetup(new Random(seed, 'site')) }
  // A fault excuses much, so each story has only some kinds of them, and a few stories have none.
  const kinds = ['drain', ...(setup.joiner ? ['join'] : []), ...FAULTS.filter(() => random.next() < 0.25)]
  if (gateways.next() < 0.15) kinds.push('refuse-live')
  const steps = []
  const open = new Set()
  const undoing = []
  for (let count = 20 + random.below(40); count > 0; count--) {
    const draw = random.next()
    if (draw < 0.25) {
      const [step, ...undo] = clusterSteps(random, random.pick(kinds), `g${random.below(setup.hosts)}`)
      steps.push(step)
      undoing.push(...undo)
    } else if (draw < 0.45) {
      steps.push(...undoing.splice(random.below(undoing.length), 1))
    } else {
      steps.push(...userSteps(random, open))
    }
    const pauseMs = random.below(random.pick(PAUSES_MS))
    if (pauseMs) steps.push(`wait ${pauseMs}`)
  }
  return { seed, setup, steps: steps.map((step) => (step.startsWith('post') && gateways.next() < 0.2 ? `${step} redirect` : step)) }
}
