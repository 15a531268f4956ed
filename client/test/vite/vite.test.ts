import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { build, createServer, resolveConfig, type InlineConfig } from 'vite'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { readConfig } from '../../src/vite/config.js'
import glbp from '../../src/vite/index.js'
import { configPath } from '../../src/vite/path.js'

const folders: string[] = []
afterEach(() => folders.splice(0).forEach((folder) => rmSync(folder, { recursive: true })))
function folder(config: string | Buffer): string {
  const made = mkdtempSync(join(tmpdir(), 'glbp-vite-'))
  folders.push(made)
  writeFileSync(join(made, 'gateway.json'), config)
  writeFileSync(join(made, 'main.js'), 'import { agents, gateways } from "virtual:glbp"\nexport { agents, gateways }\n')
  return made
}
const readFrontend = (config: string | Buffer) => readConfig(join(folder(config), 'gateway.json')).frontend
const GOOD = '{"frontend": {"agents": ["https://a1/pool/web"], "gateways": [{"url": "https://g1", "weight": 50}]}}'

describe('the path of a config', () => {
  it.each([
    ['C:\\ASR\\config\\gateway.json', '/app', 'C:\\ASR\\config\\gateway.json'],
    ['C:/ASR/config/../gateway.json', '/app', 'C:\\ASR\\gateway.json'],
    ['\\\\server\\share\\gateway.json', '/app', '\\\\server\\share\\gateway.json'],
    ['file:///C:/ASR/gateway.json', '/app', 'C:\\ASR\\gateway.json'],
    ['file:///etc/glbpd/gateway.json', '/app', '/etc/glbpd/gateway.json'],
    ['gateway.json', '/app', '/app/gateway.json'], ['..\\config\\gateway.json', '/app', '/config/gateway.json'],
    ['../gateway.json', 'C:\\app', 'C:\\gateway.json'], ['/etc/gateway.json', '/app', '/etc/gateway.json'],
  ])('%s from %s is %s', (path, root, where) => expect(configPath(path, root)).toBe(where))
  it('with a single backslash is told as that', () => {
    expect(() => configPath('C:\new\test', '/app')).toThrow(/twice.*C:\/ASR/)
  })
  it('that hangs on the folder in which somebody was on a drive is refused', () => {
    expect(() => configPath('C:new', '/app')).toThrow(/^C:new: which folder of C: .*C:\/ASR\/config/)
    expect(() => configPath('c:', 'C:\\app')).toThrow(/from the root/)
  })
})

describe('the config', () => {
  it('may hold the section alone', () => {
    expect(readFrontend(GOOD)).toEqual({
      agents: ['https://a1/pool/web'], gateways: [{ url: 'https://g1', weight: 50 }],
    })
  })
  it('may be a bare list of gateways', () => {
    expect(readFrontend('[{"url": "https://g1", "weight": 50}, "/"]'))
      .toEqual({ agents: [], gateways: [{ url: 'https://g1', weight: 50 }, '/'] })
    expect(() => readFrontend('[{"url": "g1"}]')).toThrow(/gateway\.json:1:10: .*gateways\[0\]\.url: "g1" is not a URL/)
  })
  it("may be a hand-written scheduler's list, whose alive: false reaches the client", () => {
    const list = [{ url: 'https://g1', weight: 10, alive: true, latency: 50 }, { url: 'https://g2', alive: false, latency: 0.5 }]
    for (const config of [list, { frontend: { gateways: list } }])
      expect(readFrontend(JSON.stringify(config)).gateways).toEqual([{ url: 'https://g1', weight: 10 }, { url: 'https://g2', alive: false }])
  })
  it('the example of the agent\'s tests is read', () => {
    const example = new URL('../../../tests/golden/config/03-only-frontend.json', import.meta.url)
    expect(readFrontend(readFileSync(example, 'utf8')).agents.length).toBeGreaterThan(0)
  })
  it.each([
    ['{\n"state_dir": "C:\\ASR\\config"}', /gateway\.json:2:14: .*twice/], ['{\n\n"state_dir": "C:\\new\\test"}', /gateway\.json:3:14: .*twice/],
    ['{"a": 1', /gateway\.json:1:8: close brace expected/], ['{}', /no "frontend": add .*agents/], ['null', /no "frontend"/],
    ['{"frontend": {}}', /name agents or gateways/], ['{"frontend": {"agents": "x"}}', /gateway\.json:1:25: frontend\.agents\[0\]: "x" is not a URL/],
    ['{"frontend": {"agents": [], "gateways": []}}', /name agents or gateways/],
    ['{"frontend": {"agents": ["ftp://a"]}}', /frontend\.agents\[0\]: .*neither HTTP/],
    ['{"frontend": {"agents": ["http://a?key=secret"]}}', /"http:..a\?…" contains a query/],
    ['{"frontend": {"gateways": [{"url": "http://g", "weight": -1}]}}', /frontend\.gateways\[0\]\.weight: -1 is not .*65535/],
    ['{"frontend": {"gateways": [{"url": "http://g", "wieght": 1}]}}', /gateways\[0\]\.wieght is unknown: use url, weight/],
    ['{"frontend": {"gateways": [{"weight": 1}]}}', /gateways\[0\]\.url is required/],
    ['{"frontend": {"agent": ["http://a"]}}', /gateway\.json:1:15: frontend\.agent is unknown: use agents, gateways/],
    ['{"frontend": []}', /frontend: .*not an object/], ['', /gateway\.json: the file is empty: write .*agents/], [' \n', /is empty/],
  ])('%j says what is wrong', (text, what) => expect(() => readFrontend(text)).toThrow(what))
})

describe("the config's encoding", () => {
  const withSite = (site: string) => `[\r\n  // 网关\r\n  {"url": "/", "labels": {"site": "${site}"}}\r\n]\r\n`
  const utf16 = (text: string) => Buffer.from(text, 'utf16le')

  it('may be UTF-8 with a byte order mark and CRLF', () => {
    expect(readFrontend(Buffer.from(`\uFEFF${withSite('北京')}`)).gateways).toEqual([{ url: '/', labels: { site: '北京' } }])
  })
  it.each([
    ['GBK', Buffer.from('[{"url": "/", "labels": {"site": "\xb1\xb1\xbe\xa9"}}]', 'latin1')],
    ['UTF-16LE with a byte order mark', utf16(`\uFEFF${withSite('北京')}`)],
    ['UTF-16BE with a byte order mark', utf16(`\uFEFF${withSite('北京')}`).swap16()],
    ['UTF-16LE without a byte order mark', utf16(withSite('北京'))],
    ['UTF-16LE that holds only ASCII', utf16(GOOD)],
    ['UTF-16BE that holds only ASCII', utf16(GOOD).swap16()],
  ])('%s gets the advice to save the file as UTF-8', (_, bytes) => {
    expect(() => readFrontend(bytes)).toThrow(/gateway\.json: is not UTF-8 text: save the file as UTF-8$/)
  })
})

describe("the agent's syntax", () => {
  const forms = JSON.parse(readFileSync(new URL('../../../tests/golden/config-forms.json', import.meta.url), 'utf8')) as
    { name: string; text: string; env?: Record<string, string>; same_as?: { frontend: object }; error?: string }[]
  afterEach(() => void vi.unstubAllEnvs())

  it.each(forms.filter(({ name }) => name.startsWith('frontend:')))('$name', ({ text, env = {}, same_as: clean, error }) => {
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
    if (error) return expect(() => readFrontend(text)).toThrow(`gateway.json:${error.split(' ')[0]} `)
    const { agents, gateways } = readFrontend(text)
    expect({ agents, gateways: gateways.map((url) => (typeof url === 'string' ? { url } : url)) })
      .toEqual({ agents: [], gateways: [], ...clean!.frontend })
  })
  it('needs only the variables in `frontend`, and names one that is unset', () => {
    vi.stubEnv('HOSTNAME', undefined)
    const read = (agents: string, more = {}) => readFrontend(JSON.stringify({ node: '${GLBP_UNSET}', frontend: { agents }, ...more })).agents
    expect(read('/${HOSTNAME}/$${A}')).toEqual([`/${hostname()}/\${A}`])
    expect(read('/${A}', { expand_env: false })).toEqual(['/${A}'])
    expect(() => read('/${GLBP_UNSET}')).toThrow(/GLBP_UNSET is not set/)
  })
  it('takes a number as a label, with the text that the file has', () => {
    const read = (label: string) => readFrontend(`[{"url": "/", "labels": {"v": ${label}}}]`).gateways
    expect(read('2')).toEqual([{ url: '/', labels: { v: '2' } }])
    expect(read('2.10')).toEqual([{ url: '/', labels: { v: '2.10' } }])
  })
})

describe('the plugin', () => {
  it('says which option is none', () => {
    expect(() => glbp({ confg: 'x' } as never)).toThrow(/glbp\.confg is unknown: use config/)
    expect(() => glbp({ config: 7 as never })).toThrow(/glbp\.config: 7 is not a string/)
  })
  it.each([['no file', 'none.json', /none\.json: there is no such file: name the gateway\.json/], ['a folder', '.', /that is a folder/]])(
    'says it when there is %s', async (_, config, text) => {
      const root = folder(GOOD)
      const options = { root, logLevel: 'silent', configFile: false, plugins: [glbp({ config })] } satisfies InlineConfig
      await expect(build({ ...options, build: { write: false, lib: { entry: join(root, 'main.js'), formats: ['es'] } } })).rejects.toThrow(text)
      await expect(createServer(options)).rejects.toThrow(text)
    })
  it.each(['type="module"', 'async type="module"', 'type="module" defer'])('prefetch names the lazy JS and CSS of <script %s>', async (attributes) => {
    const root = mkdtempSync(join(tmpdir(), 'glbp-prefetch-'))
    const files = { 'index.html': `<script ${attributes} src="/main.js"></script>`, 'main.js': 'window.about = () => import("./about.js")',
      'about.js': 'import "./about.css"; console.log(1)', 'about.css': 'p { color: red }' }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text)
    await build({ root, logLevel: 'silent', configFile: false, plugins: [glbp({ prefetch: true })] })
    const [, script] = /<script defer src="(.*?)"/.exec(readFileSync(join(root, 'dist/index.html'), 'utf8'))!
    expect(readFileSync(join(root, 'dist', script!), 'utf8')).toMatch(/\["about-[\w-]+\.js","about-[\w-]+\.css"\]/)
    rmSync(root, { recursive: true })
  })
  it('builds the section into the page', async () => {
    const root = folder(GOOD)
    const made = await build({
      root, logLevel: 'silent', configFile: false, plugins: [glbp()],
      build: { write: false, minify: false, lib: { entry: join(root, 'main.js'), formats: ['es'] } },
    })
    const text = JSON.stringify(made)
    expect(text).toContain('https://a1/pool/web')
    expect(text).toContain('https://g1')
  })
  it("proxies the pool and the events of known groups, and leaves the app's own /events alone", async () => {
    const agent = createHttpServer((_, response) => response.end('agent'))
    await once(agent.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => agent.close().closeAllConnections())
    const root = folder(JSON.stringify({
      groups: [{ name: ' Admin.v2' }, { name: '${GLBP_UNSET:-shop}' }, { name: '${GLBP_UNSET}' }, { id: 42 }],
      frontend: { agents: [`http://127.0.0.1:${(agent.address() as AddressInfo).port}/pool`, '/pool/web'] },
    }))
    writeFileSync(join(root, 'index.html'), 'app')
    const server = await createServer({
      root, logLevel: 'silent', configFile: false, plugins: [glbp()], server: { host: '127.0.0.1', port: 0, ws: false },
      optimizeDeps: { noDiscovery: true },
    })
    await server.listen()
    try {
      const get = async (path: string) => (await fetch(new URL(path, server.resolvedUrls!.local[0]))).text()
      for (const path of ['/pool', '/pool?wait=1s', '/pool/other', '/events/web', '/events/web?last=1', '/events/admin.v2', '/events/shop', '/events/default'])
        expect(await get(path), path).toBe('agent')
      for (const path of ['/events', '/events/', '/events?page=2', '/events/42', '/events/webinar', '/events/web/42', '/events/admin-v2', '/pools'])
        expect(await get(path), path).toMatch(/app$/)
    } finally {
      await server.close()
    }
  })
  it.each(['/pool/web', '/glbp/pool/web'])("needs no proxy for the agent %s at the page's origin", async (agent) => {
    const root = folder(JSON.stringify({ frontend: { agents: [agent] } }))
    const { server } = await resolveConfig({ root, logLevel: 'silent', configFile: false, plugins: [glbp()] }, 'serve')
    expect(server.proxy).toBeUndefined()
  })
  it('serves it and a proxy in development, and sees a change', async () => {
    const root = folder(GOOD)
    const server = await createServer({
      root, logLevel: 'silent', configFile: false, plugins: [glbp()], server: { middlewareMode: true, ws: false },
      optimizeDeps: { noDiscovery: true },
    })
    try {
      const [[path, proxy] = []] = Object.entries(server.config.server.proxy ?? {})
      expect(proxy).toMatchObject({ target: 'https://a1' })
      for (const url of ['/pool', '/pool/web?wait=30s', '/events/web']) expect(url).toMatch(new RegExp(path ?? ''))
      for (const url of ['/pools-page', '/my/pool', '/eventsource.js']) expect(url).not.toMatch(new RegExp(path ?? '.'))
      expect(await server.ssrLoadModule('virtual:glbp')).toMatchObject({ agents: ['https://a1/pool/web'] })
      writeFileSync(join(root, 'gateway.json'), GOOD.replace('a1', 'a2'))
      await expect.poll(async () => ((await server.ssrLoadModule('virtual:glbp')) as { agents: string[] }).agents[0],
        { timeout: 15_000, interval: 200 }).toBe('https://a2/pool/web')
      const target = () => (Object.values(server.config.server.proxy ?? {})[0] as { target: string }).target
      await expect.poll(target, { timeout: 15_000, interval: 200 }).toBe('https://a2')
      // What cannot be read changes nothing.
      writeFileSync(join(root, 'gateway.json'), '{')
      await new Promise((resolve) => setTimeout(resolve, 1000))
      expect(target()).toBe('https://a2')
      writeFileSync(join(root, 'gateway.json'), GOOD.replace('https://a1/pool', 'https://a3/glbp/pool'))
      await expect.poll(target, { timeout: 15_000, interval: 200 }).toBe('https://a3/glbp')
    } finally {
      await server.close()
    }
  })
})
