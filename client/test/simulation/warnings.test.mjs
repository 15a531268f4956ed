// The client's warnings state a cause only if they have evidence for it, and still name each real mistake.
import { describe, expect, it } from 'vitest'
import { Random } from './clock.mjs'
import { loadClient } from './load.mjs'
import { createWorld, takeStep } from './world.mjs'

const createGlbp = await loadClient({ source: process.env.SOURCE })

const SEEDS = Array.from({ length: 25 }, (_, index) => index + 1)
const HOSTS = ['g0', 'g1', 'g2']
const CAUSE = /CORS|Access-Control|proxy|cannot be read|option|ever responded/
const WRONG_AGENT = 'https://typo.test:8443/pool/web'

/** One tab that sends a request every `gapMs` or so. `blocks` tells whether the browser hides the response to a URL. */
function visit(seed, { blocks = () => false, gapMs = 200, ...setup } = {}) {
  const warnings = []
  const withMistakes = ({ env, ...options }) => createGlbp({
    ...options,
    env: {
      ...env,
      warn: (text) => warnings.push(text),
      async fetch(url, init) {
        if (url === WRONG_AGENT) throw new TypeError('Failed to fetch')
        const response = await env.fetch(url, init)
        if (init.mode !== 'no-cors' && blocks(url)) throw new TypeError('Failed to fetch')
        return response
      },
    },
  })
  const world = createWorld(withMistakes, { seed, setup: { sharedSessions: true, ...setup } })
  const random = new Random(seed, 'visit')
  async function steps(...all) {
    for (const step of all) await takeStep(world, step)
  }
  /** Lasts between `ms` and twice that, so that each seed ends a fault at another moment. */
  async function browse(ms) {
    const end = world.clock.now + ms + random.below(ms)
    while (world.clock.now < end) await steps('get A', `wait ${Math.min(1 + random.below(2 * gapMs), end - world.clock.now)}`)
  }
  /** Unlike the step `power-off`, this leaves no majority. */
  function stopAll(state) {
    for (const host of world.cluster.hosts) {
      world.cluster.setGateway(host, state)
      world.cluster.setAgent(host, state)
    }
    if (state === 'refusing') world.network.reset(() => true)
  }
  return { warnings, steps, browse, stopAll, requests: world.history.requests, restoreAll: () => steps(...HOSTS.map((host) => `restore ${host}`)) }
}

const allReturn = (state) => async ({ browse, stopAll, restoreAll }) => {
  stopAll(state)
  await browse(3000)
  await restoreAll()
}

const reloadWhile = (state) => async ({ steps, browse, stopAll, restoreAll }) => {
  stopAll(state)
  await steps('reload A')
  await browse(8000)
  await restoreAll()
}

const OUTAGES = {
  'all hosts refuse, and return': allReturn('refusing'),
  'all hosts lose power, and return': allReturn('off'),
  'a reload while all hosts refuse': reloadWhile('refusing'),
  'a reload while all hosts are off': reloadWhile('off'),
  async 'the browser goes offline, and returns'({ steps, browse }) {
    await steps('offline')
    await browse(2000)
    await steps('online')
  },
  async 'a reload while the browser is offline'({ steps, browse }) {
    await steps('offline', 'reload A')
    await browse(6000)
    await steps('online')
  },
  async 'a rolling restart without a proxy'({ steps, browse }) {
    for (const host of [...HOSTS, ...HOSTS]) {
      await steps(`refuse ${host}`)
      await browse(200)
      await steps(`restore ${host}`)
      await browse(1500)
    }
  },
}

describe.each([200, 1000])('with a request every %i ms, no cause is stated for', { timeout: 0 }, (gapMs) => {
  it.each(Object.keys(OUTAGES))('%s', async (name) => {
    const blamed = []
    let noticed = 0
    for (const seed of SEEDS) {
      const page = visit(seed, { gapMs })
      await page.steps('open A')
      await page.browse(2000)
      await OUTAGES[name](page)
      await page.browse(3000)
      await page.steps('wait 10000', 'get A', 'wait 1000')
      expect(page.requests.at(-1).status, `seed ${seed} recovers`).toBe(200)
      if (page.requests.some(({ error, attempts }) => error || attempts.some(({ result }) => result !== 200))) noticed++
      blamed.push(...page.warnings.filter((text) => CAUSE.test(text)).map((text) => `seed ${seed}: ${text}`))
    }
    expect(noticed, 'the seeds in which the fault hit a request').toBeGreaterThan(SEEDS.length / 3)
    expect(blamed).toEqual([])
  })
})

const API = { blocks: (url) => url.includes('/api/') }
const API_WARNING = /CORS blocked it: this request needs "Access-Control-Allow-Origin: https:..cdn.test"/

const MISTAKES = {
  'CORS on the API': [API, API_WARNING],
  'CORS on /health': [{ cors: 'not-probes' }, /\/health cannot be read.*CORS.*Access-Control-Allow-Origin/],
  "CORS on one gateway's /health": [{ blocks: (url) => url === 'https://g1.test/health' }, /g1.test fails its probes: .* lacks the CORS header/],
  'CORS on the agents': [{ blocks: (url) => url.includes(':8443/') }, /cannot read its pool.*http\.cors/],
  'a wrong option agents': [{ options: { agents: [WRONG_AGENT] } }, /option agents.*typo\.test/],
  'a wrong option agents beside a static list': [{ staticList: true, options: { agents: [WRONG_AGENT] } }, /option agents.*typo\.test/],
}

describe.each(Object.keys(MISTAKES))('%s is named', { timeout: 0 }, (name) => {
  const [setup, warning] = MISTAKES[name]

  it('in a healthy system', async () => {
    for (const seed of SEEDS) {
      const page = visit(seed, { ...setup, gapMs: 500 })
      await page.steps('open A')
      await page.browse(20_000)
      expect(page.warnings.join('\n'), `seed ${seed}`).toMatch(warning)
    }
  })

  it('after the outage in which the page was opened', async () => {
    for (const seed of SEEDS) {
      const page = visit(seed, { ...setup, gapMs: 1000 })
      page.stopAll('refusing')
      await page.steps('open A')
      await page.browse(5000)
      await page.restoreAll()
      await page.browse(70_000)
      expect(page.warnings.join('\n'), `seed ${seed}`).toMatch(warning)
    }
  })
})

it('CORS on the API is named after a single POST', { timeout: 0 }, async () => {
  for (const seed of SEEDS) {
    const page = visit(seed, API)
    await page.steps('open A', 'post A', 'wait 1000')
    expect(page.warnings.join('\n'), `seed ${seed}`).toMatch(API_WARNING)
  }
})

it('CORS on the API is named while another gateway stays down', { timeout: 0 }, async () => {
  for (const seed of SEEDS) {
    const page = visit(seed, { ...API, gapMs: 1000 })
    await page.steps('open A', 'wait 500', 'refuse g0')
    await page.browse(20_000)
    expect(page.warnings.join('\n'), `seed ${seed}`).toMatch(API_WARNING)
  }
})
