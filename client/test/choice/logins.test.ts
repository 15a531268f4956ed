// Which requests stay at their gateway while its BFF hangs for 4 s. Another gateway might not know their login.
import axios from 'axios'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type GlbpInit, type GlbpOptions } from '../../src/index.js'
import { request, TRANSPORTS, visit, type Transport, type Visit } from '../support/visitor.js'

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const TOKEN = { headers: { Authorization: 'Bearer 7' } }

/** Sends a request before the hang, and one during it. @returns how many gateways have got them. */
async function gatewaysUsed(transport: Transport, options: GlbpOptions, send: (site: Visit) => Promise<unknown>): Promise<number> {
  const site = await visit(transport, options)
  const { world, sentTo } = site
  await Promise.all([send(site), world.pass(100)])
  const wakesAt = Date.now() + 4000
  world.hosts.set(String(sentTo()[0]), ({ path }) => (path === '/live' ? 'stall' : { ms: Math.max(2, wakesAt - Date.now()) }))
  await Promise.all([send(site), world.pass(5000)])
  return new Set(sentTo()).size
}

describe.each(TRANSPORTS)('with %s', (transport) => {
  const used = (options: GlbpOptions, init: GlbpInit): Promise<number> => gatewaysUsed(transport, options, ({ send }) => send(init, 0))

  it.each<[GlbpOptions, GlbpInit]>([
    [{ sharedSessions: false }, TOKEN],
    [{ credentials: 'include', loadBalancing: 'weighted' }, {}],
    [{ credentials: 'include', loadBalancing: 'round-robin' }, {}],
  ])('%j keeps %j at its gateway', async (options, init) => {
    expect(await used(options, init)).toBe(1)
  })

  it.each<[GlbpOptions, GlbpInit]>([
    [{}, TOKEN],
    [{ sharedSessions: true }, TOKEN],
    [{ sharedSessions: false }, {}],
    [{ credentials: 'include', loadBalancing: 'weighted', sharedSessions: true }, {}],
  ])('%j still lets %j move', async (options, init) => {
    expect(await used(options, init)).toBe(2)
  })
})

it.each(TRANSPORTS)('with %s, a new token comes from the gateway that will receive it, although the page has moved', async (transport) => {
  const { world, glbp, home, send, sentTo } = await visit(transport, { sharedSessions: false })
  await send(TOKEN)
  world.hosts.set(home, 'stall')
  await send({}, 4000)
  world.hosts.set(home, {})
  await world.pass(3000)
  world.calls.length = 0
  for (const init of [{}, { method: 'POST' }, TOKEN]) await send(init, 100)
  glbp.stop()
  const reloaded = createGlbp(world.options({ sharedSessions: false }))
  reloaded.start()
  await Promise.all([request(reloaded, transport, { method: 'POST' }), world.pass(100)])
  expect(sentTo().map((url) => url === home)).toEqual([false, true, true, true])
})

it("axios's option auth counts as an Authorization header", async () => {
  const auth = { username: 'alice', password: 'secret' }
  expect(await gatewaysUsed('axios', { sharedSessions: false }, ({ glbp }) => axios('/api', { auth, adapter: glbpAdapter(glbp) }))).toBe(1)
})

it('an app that sets loadBalancing is asked to decide on sharedSessions', async () => {
  const { world, send } = await visit('fetch', { credentials: 'include', loadBalancing: 'weighted' })
  await send()
  expect(world.warnings).toEqual([expect.stringContaining('Set the option sharedSessions')])
})
