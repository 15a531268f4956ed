// Tests the comparison itself. Most builds here are the working tree's client inside a wrapper that adds one fault.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { loadBuild, ROOT } from './builds.mjs'
import { compareOnce, lastingDifferences } from './differences.mjs'
import { reportHarms, reportTraces } from './reports.mjs'
import { wideStory } from './wide-stories.mjs'

const current = await loadBuild()

const storyOf = (steps, setup = {}) => ({ seed: 1, setup, steps: ['open A', 'wait 1000', 'get A cookies', 'wait 1000', ...steps] })
const pause = (env, ms) => new Promise((resolve) => env.after(ms, resolve))
const buildsWith = (after, before = current) => ({ names: [], before, after })
const withOptions = (change) => (options) => current({ ...options, ...change })
const withEnv = (change) => Object.assign((options) => current({ ...options, env: { ...options.env, ...change(options.env) } }), { adapterIn: current.adapterIn })

/** `replace` returns the properties in which the client differs. */
const withProperties = (replace) => (options) => {
  const glbp = current(options)
  const replaced = replace(glbp, options.env)
  const read = (name) => (typeof glbp[name] === 'function' ? glbp[name].bind(glbp) : glbp[name])
  return new Proxy({}, { get: (_, name) => replaced[name] ?? read(name) })
}

const delaying = (ms, isDelayed = () => true) => withProperties((glbp, env) => ({
  fetch: async (url, init) => {
    if (isDelayed(init, env)) await pause(env, ms)
    return glbp.fetch(url, init)
  },
}))

const sendingTwice = withProperties((glbp) => ({ fetch: (url, init) => Promise.race([glbp.fetch(url, init), glbp.fetch(url, init)]) }))

const withoutOutcomeUnknown = withProperties((glbp) => ({
  fetch: (url, init) => glbp.fetch(url, init).catch((error) => Promise.reject(Object.assign(error, { outcomeUnknown: false }))),
}))

/** Fires an event twice when the client starts. */
const announcing = (type, value) => withProperties((glbp) => ({
  on: (name, listener) => {
    if (name === type) [value, value].forEach(listener)
    return glbp.on(name, listener)
  },
}))

async function worseIn(builds, story) {
  return (await lastingDifferences(builds, story)).filter(({ isWorse }) => isWorse).map(({ text }) => text)
}

async function run(report, ...parameters) {
  const lines = []
  const passed = await report(...parameters, (line) => lines.push(line))
  return { passed, output: lines.join('\n') }
}

const ALL_REFUSE = ['refuse g0', 'refuse g1', 'refuse g2', 'wait 3000']
const THREE_READS = Array(3).fill(['get A', 'wait 5000']).flat()

describe('the comparison', { timeout: 0 }, () => {
  it.each([
    ['a read fails at a gateway that was already down', withOptions({ tries: 1 }), ['refuse used', 'get A']],
    ['a POST fails at a running gateway', withOptions({ timeout: 2000 }), ['post A slow']],
    ['a write that can be retried takes much longer', delaying(2000), ['put A']],
    ['a read takes much longer', delaying(1e9), ['get A']],
    ['a read takes much longer to fail', delaying(5000), [...ALL_REFUSE, 'get A']],
    ['a POST is applied twice', sendingTwice, ['post A']],
    ['a PUT is in flight at two gateways', sendingTwice, ['put A']],
    ['requests are retried much more often', sendingTwice, THREE_READS],
    ['a write that was applied rejects without outcomeUnknown', withoutOutcomeUnknown, ['post A slow', 'wait 500', 'refuse used']],
    ['a request is sent without its cookies', withEnv(({ fetch }) => ({ fetch: (url, init) => fetch(url, { ...init, credentials: 'omit' }) })), []],
    ['a request is first sent to a drained gateway', withOptions({ agents: [], gateways: ['https://g0.test'] }), ['drain g0', 'wait 10000', 'get A']],
    ['a write leaves before an earlier one', delaying(10, ({ method }) => method === 'POST'), ['post A', 'put A']],
    ['the status is ok while requests keep failing', withProperties(() => ({ status: 'ok' })), [...ALL_REFUSE, ...THREE_READS]],
    ['the status is degraded while a request succeeds', withProperties(() => ({ status: 'degraded' })), []],
    ['a session moves more often', withOptions({ deadAfter: 1000 }), ['hang used', 'get A cookies', 'wait 6000', 'restore g0', 'restore g1', 'restore g2']],
    ['the event recovered fires more often', announcing('recovered'), []],
    ['a gateway that never failed is reported as down', announcing('change', { url: 'https://g0.test', health: 'dead' }), []],
    ['live connections are down much longer', withOptions({ deadAfter: 60_000 }), ['socket A', 'wait 1000', 'power-off used', 'get A cookies', 'wait 60000']],
    ['the client probes or polls much more often', withOptions({ probe: { intervalMs: 500 } }), THREE_READS],
  ])('finds that %s', async (harm, faulty, steps) => {
    expect(await worseIn(buildsWith(faulty), storyOf(steps))).toContain(harm)
    expect(await worseIn(buildsWith(current, faulty), storyOf(steps))).not.toContain(harm)
  })

  it('prints the same short story in every run', async () => {
    const compare = () => run(reportHarms, buildsWith(sendingTwice), [storyOf(['post A', 'hide A'], { proxy: true })], [])
    const { passed, output } = await compare()
    expect(passed).toBe(false)
    expect(output).toContain(`compare.mjs --story '{"seed":1,"setup":{},"steps":["open A","post A"]}'`)
    expect((await compare()).output).toBe(output)
  })

  it('passes a build that is only better', async () => {
    const { passed, output } = await run(reportHarms, buildsWith(current, delaying(2000)), [storyOf([])], [])
    expect(passed).toBe(true)
    expect(output).toMatch(/0 +0 +1 +a read takes much longer/)
  })

  describe('with other random numbers', () => {
    const redrawn = buildsWith(withEnv(({ random }) => ({ random: () => [random(), random()][1] })))
    const stories = [4, 8, 12, 16, 20].map(wideStory)

    it('finds no harm', async () => {
      expect(await run(reportHarms, redrawn, stories, [])).toEqual({ passed: true, output: '0 of 5 stories are worse in the new build' })
    })

    it('finds other traces', async () => {
      expect(await run(reportTraces, redrawn, stories)).toEqual({ passed: false, output: expect.stringContaining('5 of 5 traces differ') })
    })
  })

  it('finds the same traces in two copies of a build', async () => {
    expect(await run(reportTraces, buildsWith(await loadBuild()), [1, 2, 3, 4].map(wideStory))).toEqual({ passed: true, output: '0 of 4 traces differ' })
  })

  it('lists no harm that depends on luck', async () => {
    const unlucky = buildsWith(delaying(2000, (_, env) => env.random() < 0.3))
    const story = storyOf(Array(10).fill('get A'))
    expect((await compareOnce(unlucky, story)).differences).not.toEqual([])
    expect(await worseIn(unlucky, story)).toEqual([])
  })
})

describe('the list of accepted harms', { timeout: 0 }, () => {
  const slowPosts = buildsWith(delaying(2000, ({ method }) => method === 'POST'))
  const story = storyOf(['post A'], { proxy: true })
  const read = (path) => readFileSync(join(ROOT, path), 'utf8')
  const source = 'client/src/request/policy.ts'
  // The phrase runs over two lines of a comment.
  const reason = /^ \* (.+)\n \* (.+)/m.exec(read(source)).slice(1).join(' ')
  const entry = { harm: 'a POST takes much longer', when: ({ setup }) => setup.proxy, story, source, reason }
  const inManual = { page: 'docs/client.md', sentence: /^\w[^.\n]+\./m.exec(read('docs/client.md'))[0] }

  it.each([
    ['only a reason beside the code', entry],
    ['a sentence in the manual too', { ...entry, ...inManual }],
  ])('accepts a harm that has %s', async (_, accepted) => {
    expect(await run(reportHarms, slowPosts, [story], [accepted])).toEqual({ passed: true, output: expect.stringMatching(/0 +1 +0 +a POST takes much longer/) })
  })

  it('accepts neither that harm in other conditions, nor another harm', async () => {
    expect((await run(reportHarms, slowPosts, [storyOf(['post A'])], [entry])).passed).toBe(false)
    expect((await run(reportHarms, slowPosts, [storyOf(['post A key'], { proxy: true })], [entry])).passed).toBe(false)
  })

  it.each([
    ['it lacks source and reason', { ...inManual, source: undefined, reason: undefined }],
    ['it lacks when and reason', { when: undefined, reason: '' }],
    [`${source} does not contain "POSTs are slow."`, { ...inManual, reason: 'POSTs are slow.' }],
    ['docs/client.md is no source file of the client', { source: inManual.page, reason: inManual.sentence }],
    ['client/src/gone.ts is no source file of the client', { source: 'client/src/gone.ts' }],
    ['it lacks sentence', { page: inManual.page }],
    ['it lacks page', { sentence: inManual.sentence }],
    ['docs/client.md does not contain "POSTs are slow."', { ...inManual, sentence: 'POSTs are slow.' }],
    ['docs/internals/protocol.md is no page of the manual', { ...inManual, page: 'docs/internals/protocol.md' }],
    ['client/CHANGELOG.md is no page of the manual', { ...inManual, page: 'client/CHANGELOG.md' }],
    ['it accepts nothing in its own story', { story: storyOf([], { proxy: true }) }],
  ])('fails with: %s', async (message, change) => {
    expect(await run(reportHarms, slowPosts, [story], [{ ...entry, ...change }])).toEqual({ passed: false, output: expect.stringContaining(message) })
  })
})
