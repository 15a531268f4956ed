// Random stories for promises.mjs. The same seed always gives the same one.
import { Random } from '../clock.mjs'
import { SITE } from '../cluster.mjs'
import { ENTRIES } from '../entries.mjs'

const ENTRY_NAMES = [...Object.keys(ENTRIES), ...Array(4).fill('ordinary'), 'lazy', 'lazy']
const DOCUMENTS = ['draft', 'draft', 'draft', 'cart']
/** Between two keystrokes, between two actions, and the length of a fault. */
const TYPING_MS = [0, 30, 300, 1000, 2500]
const PAUSES_MS = [0, 100, 1000, 3000, 8000]
const FAULTS_MS = [500, 3000, 6000, 6000, 15_000, 30_000]
const REFUSALS = [400, 401, 403, 404, 409, 412, 422, 429]
const FLAG_ODDS = { lost: 0.1, 'bad-gateway': 0.05, slow: 0.1, invalid: 0.04, keepalive: 0.05, abort: 0.03 }

const times = (count, make) => Array.from({ length: count }, make).flat()

function randomSetup(random) {
  const entry = random.pick(ENTRY_NAMES)
  const origin = random.pick([SITE, SITE, SITE, 'g0', entry === 'ordinary' ? 'cdn' : SITE])
  return {
    hosts: random.pick([2, 3, 3, 3, 4]), entry, origin,
    sharedSessions: origin === SITE || random.next() < 0.6,
    idempotencyKey: random.next() < 0.5,
    follow: random.pick(['poll', 'poll', 'long-poll', 'events']),
    proxy: random.next() < 0.6,
    roundTripMs: random.pick([40, 40, 150]),
    http: 2,
    timeout: random.pick([undefined, undefined, 10_000]),
    axios: random.pick([undefined, undefined, {}, { timeout: 10_000 }]),
  }
}

class Author {
  #random
  #setup

  constructor(random, setup) {
    this.#random = random
    this.#setup = setup
  }

  #wait(choices) {
    const mostMs = this.#random.pick(choices)
    return mostMs ? [`wait ${Math.ceil(mostMs / 2) + this.#random.below(mostMs / 2)}`] : []
  }

  #flags(odds) {
    return Object.keys(odds).filter((flag) => this.#random.next() < odds[flag])
  }

  #host() {
    return this.#random.pick(['used', 'used', `g${this.#random.below(this.#setup.hosts)}`])
  }

  #save(tab, document, ...more) {
    const method = this.#random.pick([[], [], [], [], ['patch'], ['patch'], ['delete'], ['post']])
    return ['save', tab, document, ...method, ...this.#flags({ ...FLAG_ODDS, retry: 0.04 }), ...more].join(' ')
  }

  /** What the user does in a tab, for a few seconds. */
  activity() {
    const random = this.#random
    const tab = random.pick(['A', 'A', 'A', 'B'])
    const document = random.pick(DOCUMENTS)
    const autosave = () => times(2 + random.below(3), () => [this.#save(tab, document), ...this.#wait(TYPING_MS)])
    const read = () => [['read', tab, document, ...this.#flags({ slow: 0.2 })].join(' ')]
    const saveAndLeave = () => [...autosave(), `hide ${tab}`, this.#save(tab, document, 'keepalive')]
    const readOwnWrite = () => [...read(), ...this.#wait(TYPING_MS), this.#save(tab, document), `await ${tab} 3000`, ...read()]
    const order = () => [['order', tab, ...this.#flags({ ...FLAG_ODDS, lost: 0.3, keepalive: 0.15 })].join(' ')]
    const changePassword = () => [this.#save(tab, 'password', random.pick(['lost', 'bad-gateway', 'slow']), `repeat-${random.pick(REFUSALS)}`)]
    const page = random.pick([...Array(8).fill(`open ${tab}`), `reload ${tab}`, `reload ${tab}`, `hide ${tab}`, `show ${tab}`, `show ${tab}`])
    return [page, ...random.pick([autosave, autosave, autosave, saveAndLeave, read, read, readOwnWrite, readOwnWrite, order, order, changePassword])()]
  }

  /** Returns the steps that begin some trouble, and those that end it. */
  #trouble() {
    const random = this.#random
    const host = this.#host()
    const hosts = Array.from({ length: this.#setup.hosts }, (_, index) => `g${index}`)
    const inAll = (verb) => hosts.map((name) => `${verb} ${name}`)
    const atHost = (...verbs) => [verbs.map((verb) => `${verb} ${host}`), inAll('restore')]
    const stall = [['dropout'], ['online']]
    return random.pick([
      atHost('hang'), atHost('hang'), atHost('power-off'), atHost('power-off'), atHost('refuse'), atHost('hang', 'hang-agent'), atHost('cut-off'),
      stall, stall, [['offline'], ['online']], [['queue 2500'], ['online']], [[`late ${random.pick([host, 'agents', 'network'])} 4000`], []],
      [[`drain ${host}`, ...this.#wait([8000, 16_000])], inAll('undrain')],
      [[`drain ${host}`, ...this.#wait([8000, 16_000])], inAll('undrain')],
    ])
  }

  /** Trouble begins before or amid the user's work, and mostly ends again. */
  episode() {
    const random = this.#random
    const [begin, end] = this.#trouble()
    const work = this.activity()
    work.splice(random.below(work.length + 1), 0, ...begin)
    const more = times(random.below(3), () => [...this.#wait(PAUSES_MS), ...this.activity()])
    return [...work, ...more, ...this.#wait(FAULTS_MS), ...(random.next() < 0.85 ? end : []), ...this.#wait(PAUSES_MS), ...this.activity()]
  }

  /** A deploy has stopped, and left its host drained. Then the user's own link stalls, while the user keeps working. */
  stallAfterDeploy() {
    const work = () => times(1 + this.#random.below(2), () => [...this.activity(), ...this.#wait(TYPING_MS)])
    return [`drain ${this.#host()}`, ...this.#wait([16_000, 40_000]), 'dropout', ...work(), ...this.#wait([3000, 6000]), ...work(), 'online', ...work()]
  }

  /** What happens between two episodes. */
  interlude() {
    const random = this.#random
    const draw = random.next()
    if (draw < 0.15) return [`drain ${this.#host()}`, 'wait 9000']
    if (draw < 0.25 && this.#setup.origin !== 'cdn') return [`deploy ${random.pick(ENTRY_NAMES)}`, 'reload A']
    // The user leaves, at times for long enough that the pool is old.
    if (draw < 0.35) return ['close B', random.pick(['hide A', 'close A']), `wait ${random.pick([70_000, 200_000, 660_000])}`, 'open A', 'show A']
    return this.#wait(PAUSES_MS)
  }
}

export function outcomeStory(seed) {
  const random = new Random(seed, 'outcomes')
  const setup = randomSetup(random)
  const author = new Author(random, setup)
  const start = random.next() < 0.7 ? ['open A', 'read A draft', 'wait 2000', 'read A draft', 'read A cart', 'wait 500'] : []
  const chapter = () => (random.next() < 0.1 ? author.stallAfterDeploy() : [...author.interlude(), ...author.episode()])
  return { seed, setup, steps: [...start, ...times(1 + random.below(3), chapter)] }
}
