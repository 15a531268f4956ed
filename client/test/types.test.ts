import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { API, ModuleKind, ModuleResolutionKind, ScriptTarget, type RawCompilerOptions } from 'typescript/sync'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { manual } from './readme.js'
import { checkTypes } from './support/compiler.js'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
let folder = ''

/** Compiles `files` as strict modules that have the package's own declarations. @returns what is wrong with them. */
function problems(files: Record<string, string>, more: RawCompilerOptions): string[] {
  const where = mkdtempSync(join(folder, 'project-'))
  writeFileSync(join(where, 'package.json'), '{"type": "module"}')
  const names = Object.entries(files).map(([name, text]) => {
    writeFileSync(join(where, name), text)
    return join(where, name)
  })
  return checkTypes(names, {
    target: ScriptTarget.ES2022, module: ModuleKind.NodeNext, moduleResolution: ModuleResolutionKind.NodeNext,
    strict: true, noEmit: true, types: ['node'], typeRoots: [join(ROOT, 'node_modules/@types')],
    ...more,
  })
    .filter(({ file }) => !file || file.startsWith(folder))
    .map(({ file, text }) => `${file?.slice(folder.length)}: ${text}`)
}

beforeAll(() => {
  // Within the package, so that vue, axios and vite are found; in it the package as npm would lay it down.
  mkdirSync(join(ROOT, 'build'), { recursive: true })
  folder = mkdtempSync(join(ROOT, 'build', 'types-'))
  const own = join(folder, 'node_modules/glbp-client')
  mkdirSync(own, { recursive: true })
  for (const name of ['package.json', 'virtual.d.ts']) cpSync(join(ROOT, name), join(own, name))
  using api = new API()
  const { options, fileNames } = api.parseConfigFile(join(ROOT, 'tsconfig.build.json'))
  const outDir = join(own, 'dist')
  const { emitSkipped } = api.createProgram(fileNames, { ...options, outDir, emitDeclarationOnly: true }).emit()
  expect(emitSkipped).toBe(false)
})
afterAll(() => rmSync(folder, { recursive: true }))

it('what README and recipes show compiles as it stands', () => {
  const files: Record<string, string> = {
    'vue.d.ts': "declare module '*.vue' {\n  import type { Component } from 'vue'\n  const component: Component\n  export default component\n}\n",
  }
  let unnamed = 0
  for (const [, code = ''] of manual().matchAll(/^```ts\b[^\n]*\n(.*?)^```$/gms))
    files[/^\/\/ ([\w.]+\.ts)$/m.exec(code)?.[1] ?? `unnamed-${++unnamed}.ts`] = `${code}\nexport {}\n`
  expect(Object.keys(files).length).toBeGreaterThan(8)
  expect(problems(files, { lib: ['lib.es2022.d.ts', 'lib.dom.d.ts', 'lib.dom.iterable.d.ts'], skipLibCheck: true })).toEqual([])
})

it('both languages show the same code, in as many sections and rows', () => {
  const [en, zh] = [manual(), manual('.zh')]
  const code = (text: string) => text.match(/^```ts\b[^\n]*\n.*?^```$/gms)
  const outline = (text: string) => text.match(/^(#+ |\||\d+\. )/gm)
  expect(code(zh)).toEqual(code(en))
  expect(outline(zh)).toEqual(outline(en))
})

it('a server\'s project without the DOM\'s types can use the core', () => {
  const code = `
    import { createGlbp, GlbpError, type Env, type Glbp, type GlbpInit } from 'glbp-client'
    const env: Partial<Env> = { fetch, warn: (text) => console.log(text), storage: () => undefined }
    const glbp = createGlbp({ agents: ['https://a/pool'], env })
    const init: GlbpInit = { method: 'POST', body: 'x', glbp: { retry: true } }
    const answer: Response = await glbp.fetch(new URL('https://a/x'), init)
    glbp.on('failover', ({ from }) => from.length + answer.status)
    // @ts-expect-error a number is no target
    void glbp.fetch(7)
    // @ts-expect-error its init is typed
    void glbp.fetch('/x', { method: 7 })
    // @ts-expect-error it needs no \`this\`, so that linters let it be handed on
    const self: ThisParameterType<Glbp['fetch']> = glbp
    export { GlbpError }
  `
  expect(problems({ 'index.ts': code }, { lib: ['lib.es2022.d.ts'], skipLibCheck: false })).toEqual([])
})

it('a browser\'s own things are what Env takes', () => {
  const code = `
    import type { Env } from 'glbp-client'
    export const env: Partial<Env> = {
      storage: () => localStorage, page: { document, window }, events: (url) => new EventSource(url),
      channel: (name) => new BroadcastChannel(name), locks: navigator.locks,
    }
  `
  expect(problems({ 'index.ts': code }, { lib: ['lib.es2022.d.ts', 'lib.dom.d.ts'], types: [], skipLibCheck: false })).toEqual([])
})

it('an app can name the type of a path function', () => {
  const code = `
    import type { Glbp, LivePath } from 'glbp-client'
    const path: LivePath = async () => '/live'
    export const connect = (glbp: Glbp) => glbp.socket(path)
  `
  expect(problems({ 'index.ts': code }, { lib: ['lib.es2022.d.ts'], skipLibCheck: true })).toEqual([])
})

/** Compiles `code` with `stream` and `socket` of the client, and again with those of the browser. */
function listenerProblems(code: string): string[] {
  return problems({
    'client.ts': `import type { GlbpSocket, GlbpStream } from 'glbp-client'\ndeclare const stream: GlbpStream, socket: GlbpSocket\n${code}`,
    'browser.ts': `export declare const stream: EventSource, socket: WebSocket\n${code}`,
  }, { lib: ['lib.es2022.d.ts', 'lib.dom.d.ts'], types: [], skipLibCheck: true })
}

it('listeners of messages compile as with EventSource and WebSocket', () => {
  expect(listenerProblems(`
    const typed = (event: MessageEvent<string>) => event.data.length
    socket.addEventListener('message', (event) => JSON.parse(event.data))
    socket.addEventListener('message', typed, { once: true })
    socket.removeEventListener('message', typed)
    stream.addEventListener('message', (event) => [JSON.parse(event.data), event.lastEventId.length, typed(event)])
    stream.addEventListener('price', (event) => JSON.parse(event.data))
    stream.addEventListener('price', typed)
    stream.removeEventListener('price', typed)
  `)).toEqual([])
})

it('listeners that cast their event, or take any event, compile too', () => {
  expect(listenerProblems(`
    declare const type: string, plain: EventListenerOrEventListenerObject
    socket.addEventListener('close', (event) => (event as CloseEvent).code + event.code)
    socket.addEventListener('error', (event) => (event as ErrorEvent).message)
    socket.addEventListener(type, (event) => (event as CloseEvent).code)
    socket.addEventListener('price', (event) => (event as CustomEvent).detail)
    stream.addEventListener('error', (event) => (event as CustomEvent).detail)
    stream.addEventListener('message', (event) => [(event as MessageEvent<string>).data, event.data as string])
    stream.addEventListener('price', (event) => (event as MessageEvent<string>).data)
    stream.addEventListener('message', plain)
    stream.removeEventListener('message', plain)
  `)).toEqual([])
})
