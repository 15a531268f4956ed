// Many users, each with a browser of their own, whose requests fill the queues of the BFFs.
import { App } from '../app.mjs'
import { Browser } from '../browser.mjs'
import { Random } from '../clock.mjs'
import { createWorld, takeStep } from '../world.mjs'
import { CALM_MS, outcomeOf, recoveryMs, speedOf } from './outcome.mjs'

/**
 * The site of the tutorial, with the BFFs and the clients of tests/bench/overload.mjs. `serviceMs` is the average time for which a
 * request occupies a worker, and `serviceSpread` is the σ of its lognormal spread.
 */
const SITE = { proxy: true, sharedSessions: true, roundTripMs: 60, timeout: 10_000, healthMs: 2, serviceMs: 110, serviceSpread: 0, warmUpMs: 15_000 }
/** `visitMs` is the average time after which a user leaves, and a new one comes. */
export const USERS = { pages: 96, visitMs: 120_000, live: false, randomArrivals: false }
const POST_SHARE = 0.3
/** No request exceeds the timeout by itself. */
const SERVICE_MAX_MS = 8000
const RECOVERY_LIMIT_MS = 90_000
const LOOK_MS = 5000

class Crowd {
  #world
  #random
  #work
  #visits = []

  /** @param load the share of the whole site's capacity that the users ask for. They do not wait for their responses. */
  constructor(world, load) {
    const { clock, seed, setup } = (this.#world = world)
    this.#random = new Random(seed, 'crowd')
    this.#work = new Random(seed, 'work')
    this.load = load
    for (let place = 0; place < setup.pages; place++) clock.after(this.#random.below(LOOK_MS), () => this.#arrive(place))
    clock.after(LOOK_MS, () => this.#request())
  }

  #randomGap(averageMs) {
    return -averageMs * Math.log(1 - this.#random.next())
  }

  #arrive(place) {
    const { clock, history, setup } = this.#world
    const page = new App({ ...this.#world, browser: new Browser() }, `P${history.tabs.length}`)
    if (setup.live) void page.connect('socket')
    this.#visits[place] = page
    clock.after(this.#randomGap(setup.visitMs), () => {
      void page.stop()
      this.#arrive(place)
    })
  }

  #request() {
    const { clock, cluster, setup } = this.#world
    const speed = cluster.hosts.reduce((sum, { gateway }) => sum + gateway.queue.speed, 0)
    this.#random.pick(this.#visits).send(this.#random.next() < POST_SHARE ? 'POST' : 'GET', ['cookies'], this.#serviceMs())

    // Even gaps vary little, so that every seed brings about the same amount of work.
    const gapMs = setup.serviceMs / (setup.workers * speed * this.load)
    clock.after(setup.randomArrivals ? this.#randomGap(gapMs) : (0.5 + this.#random.next()) * gapMs, () => this.#request())
  }

  #serviceMs() {
    const { serviceMs, serviceSpread } = this.#world.setup
    // The Box-Muller transform gives a normal distribution.
    const normal = Math.sqrt(-2 * Math.log(1 - this.#work.next())) * Math.cos(2 * Math.PI * this.#work.next())
    return Math.min(serviceMs * Math.exp(serviceSpread * normal - serviceSpread ** 2 / 2), SERVICE_MAX_MS)
  }
}

/**
 * Plays a scene of scenes.mjs, and goes on until the site is well, unless its load is steady.
 * @param watch gets the world before the first step.
 */
export async function playCrowd(createGlbp, { load, setup, steps, isSteady }, seed, watch) {
  // A scene never waits for anything real, so the process gets its turn here.
  await new Promise(setImmediate)
  const world = createWorld(createGlbp, { seed, setup: { ...SITE, ...USERS, ...setup } }, true)
  const { clock, history } = world
  const crowd = new Crowd(world, load)
  watch?.(world)
  await clock.pass(world.setup.warmUpMs)

  const startedAt = clock.now
  for (const step of steps) {
    const [verb, share] = step.split(' ')
    if (verb === 'load') crowd.load = Number(share)
    else await takeStep(world, step)
  }

  const endedAt = clock.now
  const isWell = () => recoveryMs(history, endedAt, clock.now) < Infinity
  // The requests in flight end by their timeout.
  await clock.pass(world.setup.timeout)
  while (!isSteady && !isWell() && clock.now < endedAt + RECOVERY_LIMIT_MS + CALM_MS) await clock.pass(LOOK_MS)
  return { ...outcomeOf(history, endedAt, clock.now), ...speedOf(history, startedAt, endedAt) }
}
