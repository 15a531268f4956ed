import { expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../src/index.js'
import { cluster, fakePage, World, type Handler } from './world.js'

const DEV_SERVERS = ['http://localhost:5173', 'http://127.0.0.1:3000', 'https://shop.localhost:8443']
const OTHER_PAGES = ['https://www.example.com', 'https://localhost', 'capacitor://localhost', 'null']

/** As a browser sees a server that does not allow its origin. */
const forbidding: Handler = ({ init }) => (init.mode === 'no-cors' ? {} : 'down')

async function corsWarnings(origin: string, forbidden: string, more: Partial<GlbpOptions> = {}) {
  const world = new World()
  cluster(world)
  world.hosts.set(forbidden, forbidding)
  world.page = fakePage(origin).page
  const glbp = createGlbp(world.options(more))
  glbp.start()
  await vi.dynamicImportSettled()
  await world.pass(120_000)
  glbp.stop()
  return world.warnings.filter((text) => text.includes('CORS')).join('\n')
}

const withAgent = (origin: string, agent: string) => corsWarnings(origin, agent, { agents: [`${agent}/pool`], gateways: ['http://g1'] })

it.each(DEV_SERVERS)('%s is not told to open the pool of another machine', async (origin) => {
  const warning = await withAgent(origin, 'http://a2')
  expect(warning).toMatch(/cannot read its pool.*keeps a copy of the app away from production.*enabled: false/)
  expect(warning).not.toMatch(/add "|leave http\.cors out/)
  expect(await corsWarnings(origin, 'http://g2')).toMatch(/Access-Control-Allow-Origin.*Never allow this origin in production/)
})

it.each(OTHER_PAGES)('%s is told to list its origin, unless it is a copy', async (origin) => {
  expect(await withAgent(origin, 'http://a2')).toContain(`unless this is a copy of the app, as on staging, add "${origin}" to http.cors`)
  expect(await corsWarnings(origin, 'http://g2')).toMatch(/Access-Control-Allow-Origin(?!.*Never allow)/)
})

it('a development server is told to open an agent on its own machine', async () => {
  expect(await withAgent('http://localhost:5173', 'http://127.0.0.1:8080')).toContain('add "http://localhost:5173" to http.cors')
})

/** Resolves with the number of gateways that a page under a test runner finds, at an agent that allows this origin. */
async function gatewaysUnderNode(origin: string, allowed: string) {
  const world = new World()
  cluster(world)
  world.page = fakePage(origin).page
  const env = world.env()
  const fetchLikeNode: typeof fetch = async (url, init) => {
    const isAllowed = [new Headers(init?.headers).get('origin'), '*'].includes(allowed)
    const response = new Response(await (await env.fetch!(url, init)).text(), { headers: isAllowed ? { 'access-control-allow-origin': allowed } : {} })
    return Object.defineProperty(response, 'type', { value: 'basic' })
  }
  const glbp = createGlbp(world.options({ env: { ...env, fetch: fetchLikeNode } }))
  glbp.start()
  await vi.dynamicImportSettled()
  await world.pass(20_000)
  glbp.stop()
  return glbp.gateways.length
}

it("a test runner's page obeys the agent's origins, although Node does not", async () => {
  const page = 'http://localhost:3000'
  expect(await gatewaysUnderNode(page, 'https://shop.example.com')).toBe(0)
  for (const allowed of [page, '*']) expect(await gatewaysUnderNode(page, allowed)).toBeGreaterThan(0)
})
