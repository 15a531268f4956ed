// The built package's lazy entries: what they add to an app that Vite builds, and how they behave on a server.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { ModuleKind } from 'typescript/sync'
import { build, type Rollup } from 'vite'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { checkTypes } from '../support/compiler.js'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
let app = ''

beforeAll(() => {
  // The app is inside this folder, so that it finds vue and axios.
  mkdirSync(join(ROOT, 'build'), { recursive: true })
  app = mkdtempSync(join(ROOT, 'build', 'lazy-'))
  const installed = join(app, 'node_modules/glbp-client')
  mkdirSync(installed, { recursive: true })
  cpSync(join(ROOT, 'package.json'), join(installed, 'package.json'))
  writeFileSync(join(app, 'package.json'), '{"type": "module"}')
  execFileSync(process.execPath, [join(ROOT, 'build.mjs'), installed])
  vi.stubEnv('NODE_ENV', 'production')
}, 300_000)
afterAll(() => rmSync(app, { recursive: true }))

describe('an app that Vite builds', () => {
  const PLAIN = "import axios from 'axios'; import { createApp } from 'vue'; const app = createApp({});"
  const CLIENT = `${PLAIN} import { createGlbp } from 'glbp-client/lazy'; const glbp = createGlbp({ gateways: ['/'], agents: ['/pool/web'], sharedSessions: true });`
  const AXIOS = "import { glbpAdapter } from 'glbp-client/lazy/axios'; axios.create({ adapter: glbpAdapter(glbp) }).get('/api');"
  const VUE = "import { createGlbpPlugin, useGLBP } from 'glbp-client/lazy/vue'; app.use(createGlbpPlugin(glbp)); useGLBP().fetch('/api');"

  async function bundle(code: string) {
    const input = join(app, 'main.js')
    writeFileSync(input, `${code} axios.get('/other'); app.mount('#app')`)
    const { output } = await build({ root: app, configFile: false, logLevel: 'silent', build: { write: false, rollupOptions: { input } } }) as Rollup.RollupOutput
    const chunks = output.filter((file) => file.type === 'chunk')
    const main = chunks.find(({ isEntry }) => isEntry)!
    const first = chunks.filter((chunk) => chunk === main || main.imports.includes(chunk.fileName))
    return { first, later: chunks.filter((chunk) => !first.includes(chunk)), bytes: first.reduce((sum, chunk) => sum + gzipSync(chunk.code).length, 0) }
  }

  // The limits include Vite's helper for `import()`, which an app with lazy routes has anyway.
  it.each([
    ['axios', AXIOS, 8650, ['glbp-axios', 'glbp-core']],
    ['the Vue plugin', VUE, 8900, ['glbp-core']],
    ['both', AXIOS + VUE, 10_200, ['glbp-axios', 'glbp-core']],
  ])('with %s, loads little more before its first data', async (_, code, limit, files) => {
    const plain = await bundle(PLAIN)
    const { first, later, bytes } = await bundle(CLIENT + code)
    expect(bytes - plain.bytes).toBeLessThan(limit)
    // Two copies of the code that intercepts vite:preloadError would let each other's events pass.
    expect(first.flatMap((chunk) => chunk.code.match(/window\.dispatchEvent=/g) ?? [])).toHaveLength(1)
    // A second try could not renew a file that one of these imports.
    expect(later.map(({ name }) => name).sort()).toEqual(files)
    expect(first.map(({ fileName }) => fileName)).toEqual(expect.arrayContaining(later.flatMap(({ imports }) => imports)))
  })
})

it('an app that imports only the lazy entries has all types', () => {
  const file = join(app, 'app.ts')
  writeFileSync(file, `
    import axios, { type AxiosError } from 'axios'
    import { createGlbp, GlbpError, type Glbp, type GlbpOptions, type Status } from 'glbp-client/lazy'
    import { glbpAdapter, type GlbpAdapterOptions } from 'glbp-client/lazy/axios'
    import { createGlbpPlugin, useGLBP, type UseGlbp } from 'glbp-client/lazy/vue'
    const glbp: Glbp = createGlbp({ gateways: ['/'] } satisfies GlbpOptions)
    axios.create({ adapter: glbpAdapter(glbp, {} satisfies GlbpAdapterOptions) }).post('/', {}, { glbp: { retry: true } })
      .catch((error: AxiosError) => error.outcomeUnknown ?? (error.cause instanceof GlbpError && error.cause.attempts))
    createGlbpPlugin(glbp)
    export const status: Status = (useGLBP() satisfies UseGlbp).status.value
    // @ts-expect-error: the options are typed
    createGlbp({ gateways: 1 })`)
  expect(checkTypes([file], { module: ModuleKind.NodeNext, strict: true, skipLibCheck: true, types: [] })).toEqual([])
})

describe('on a server', () => {
  /** Also shows that the process ends by itself. */
  function run(code: string): unknown {
    writeFileSync(join(app, 'server.js'), code)
    return JSON.parse(execFileSync(process.execPath, ['server.js'], { cwd: app, encoding: 'utf8', stdio: 'pipe', timeout: 100_000 }))
  }

  it('each entry exports what the ordinary one does, to import and to require', () => {
    const lists = run(`
      const require = (await import('node:module')).createRequire(import.meta.url)
      const names = async (entry) => [await import(entry), require(entry)].map((module) => Object.keys(module).sort())
      const all = (base) => Promise.all(['', '/axios', '/vue'].map((entry) => names(base + entry)))
      console.log(JSON.stringify([await all('glbp-client/lazy'), await all('glbp-client')]))`) as unknown[]
    expect(lists[0]).toEqual(lists[1])
  })

  it('requests fail over, and Vue renders what the page will show first', () => {
    expect(run(`
      import { once } from 'node:events'
      import { createServer } from 'node:http'
      import axios from 'axios'
      import { createSSRApp } from 'vue'
      import { renderToString } from 'vue/server-renderer'
      import { createGlbp, GlbpError } from 'glbp-client/lazy'
      import { glbpAdapter } from 'glbp-client/lazy/axios'
      import { createGlbpPlugin, useGLBP } from 'glbp-client/lazy/vue'
      const servers = [502, 200].map((status) => createServer((_, response) => response.writeHead(status).end('data')).listen(0, '127.0.0.1'))
      await Promise.all(servers.map((server) => once(server, 'listening')))
      const glbp = createGlbp({ gateways: servers.map((server) => 'http://127.0.0.1:' + server.address().port) })
      const { data } = await axios.create({ adapter: glbpAdapter(glbp) }).get('/api')
      const html = await renderToString(createSSRApp({ async setup() {
        const { fetch, status } = useGLBP()
        const response = await fetch('/api')
        return () => status.value + ' ' + response.status
      } }).use(createGlbpPlugin(glbp)))
      for (const server of servers) server.close().closeAllConnections()
      const isOwnError = await glbp.fetch('/api').catch((error) => error instanceof GlbpError)
      glbp.stop()
      console.log(JSON.stringify([data, html, glbp.gateways.length, isOwnError]))`)).toEqual(['data', 'starting 200', 2, true])
  })

  it('a wrong option is logged, and does not end the process', () => {
    expect(run(`
      import { createGlbp } from 'glbp-client/lazy'
      console.error = (error) => console.log(JSON.stringify(error.message))
      createGlbp({ agents: ['/pool/web'] })`)).toBe('glbp: options.agents[0]: "/pool/web" is not a url: write https://host')
  })
})
