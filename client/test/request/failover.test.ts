// The request table of docs/client.md, against real servers.
import type { GlbpInit } from '../../src/index.js'
import { siteTest, sleep, text, until, type Handler, type Site } from '../support/servers.js'

const POST = { method: 'POST' }
const KEYED = { method: 'POST', headers: { 'Idempotency-Key': '1' } }
const whoami: Handler = ({ response, gateway }) => response.end(gateway)

/** A client whose gateway has just frozen. */
async function frozen(site: Site, clockRate = 1) {
  const processes = await site.processes(2)
  const { agents, report } = await site.agent()
  const glbp = site.client({ agents, env: { now: () => clockRate * performance.now() } })
  await until(() => glbp.pool && glbp.gateways.every(({ latency, health }) => latency && health === 'healthy'))
  const home = await text(glbp.fetch('/login', { credentials: 'include' }))
  processes.get(home)!.kill('SIGSTOP')
  const send = (init: GlbpInit) => text(glbp.fetch('/api', init)).catch((error: unknown) => error)
  return { glbp, home, other: site.urls.find((url) => url !== home)!, send, report, resume: () => processes.get(home)!.kill('SIGCONT') }
}
const WAITING: GlbpInit[] = [{ method: 'PUT' }, { method: 'DELETE' }, { credentials: 'include' }, POST]

for (const confirmed of [false, true]) {
  siteTest(`dead ${confirmed ? 'as the agents confirm' : 'after 10 s'}: requests move, and a POST is rejected`, async (site, expect) => {
    // The slow clock turns 10 s into 50, so that a busy machine cannot blur the two cases.
    const { home, other, send, report } = await frozen(site, confirmed ? 0.2 : 1)
    const startedAt = performance.now()
    const results = Promise.all(WAITING.map(send))
    if (confirmed) report(home, { state: 'down', alive: false, weight: 0, agent_state: 'silent' })
    expect(await results).toMatchObject([other, other, other, { outcomeUnknown: true, message: expect.stringMatching(/outcome .* unknown/) }])
    expect(performance.now() - startedAt < (confirmed ? 45_000 : 9000)).toBe(confirmed)
  })
}

siteTest('unresponsive: reads and keyed writes are copied, and everything else waits', async (site, expect) => {
  const { home, other, send, resume } = await frozen(site)
  const waiting = Promise.all(WAITING.map(send))
  expect(await Promise.all([{}, KEYED, { ...POST, glbp: { read: true } }].map(send))).toEqual([other, other, other])
  resume()
  expect(await waiting).toEqual([home, home, home, home])
  expect(await text(fetch(`${other}/count`))).toBe('3')
})

siteTest('only a 2xx from the copy wins early', async (site, expect) => {
  let home = ''
  const stallAtHome = (status: number): Handler => async ({ response, gateway }) => {
    if (gateway === home) await until(() => site.calls.length > 1).then(() => sleep(200))
    response.writeHead(gateway === home ? 200 : status).end()
  }
  await site.gateways(3, stallAtHome(404), stallAtHome(200))
  const glbp = site.client()
  home = glbp.pick().url
  expect((await glbp.fetch('/api')).status).toBe(200)
  expect(site.calls).toHaveLength(2)
})

for (const [conflicts, outcome] of [[Infinity, { outcomeUnknown: true }], [2, { status: 201 }]] as const) {
  siteTest(`a keyed retry that meets ${conflicts} conflicts ends with ${JSON.stringify(outcome)}`, async (site, expect) => {
    await site.gateways(3, ({ response }) =>
      (site.calls.length === 1 ? response.destroy() : response.writeHead(site.calls.length - 1 > conflicts ? 201 : 409).end()))
    expect(await site.client().fetch('/api', KEYED).catch((error: unknown) => error)).toMatchObject(outcome)
    expect(site.calls.length).toBeLessThan(10)
  })
}

for (const status of [502, 503, 504]) {
  siteTest(`${status}: a second attempt, unless that could do harm; \`tries\` sets the number`, async (site, expect) => {
    await site.gateways(5, ({ response }) => response.writeHead(status).end())
    const ofPut = status === 504 ? 1 : 2
    for (const [init, options, attempts] of [[{}, {}, 2], [KEYED, {}, 2], [{ method: 'PUT' }, {}, ofPut], [POST, {}, 1], [{}, { tries: 4 }, 4]] as const) {
      expect((await site.client(options).fetch('/api', init)).status).toBe(status)
      expect(new Set(site.calls.splice(0).map(({ gateway }) => gateway)).size).toBe(attempts)
    }
  })
}

for (const init of [{}, { credentials: 'include' }] as const) {
  siteTest(`a request finds the last working gateway of 8: ${JSON.stringify(init)}`, async (site, expect) => {
    const lastOnly: Handler = (call) => (call.gateway === site.urls[7] ? whoami(call) : call.response.destroy())
    await site.gateways(8, lastOnly, lastOnly)
    for (let page = 0; page < 5; page++) expect(await text(site.client().fetch('/api', init))).toBe(site.urls[7])
  })
}

siteTest('failing: new requests avoid the gateway, and a write in flight finishes', async (site, expect) => {
  await site.gateways(2, (call) => site.calls.length > 1 && whoami(call),
    ({ response, gateway }) => response.writeHead(gateway === site.calls[0]?.gateway ? 503 : 200).end())
  const glbp = site.client()
  const write = text(glbp.fetch('/api', POST))
  await until(() => glbp.gateways.some(({ health }) => health === 'failing'))
  expect(await text(glbp.fetch('/api', POST))).not.toBe(site.calls[0]!.gateway)
  site.calls[0]!.response.end('finished')
  expect(await write).toBe('finished')
})
