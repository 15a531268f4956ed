import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, vi } from 'vitest'

/** Vitest's root; in a test with a document, `import.meta.url` is none of a file. */
const ROOT = process.cwd()

/** The README and the recipes, in one language. */
export const manual = (language = '') => ['README', 'recipes'].map((name) => readFileSync(join(ROOT, `${name}${language}.md`), 'utf8')).join('')

/** What the manual shows as files: lays them down, and loads one of them anew. */
export function readme(more: Record<string, string> = {}) {
  let folder = ''
  beforeAll(() => {
    mkdirSync(join(ROOT, 'build'), { recursive: true })
    folder = mkdtempSync(join(ROOT, 'build', 'readme-'))
    const shown = [...manual().matchAll(/^```ts\b[^\n]*\n\/\/ ([\w.]+\.ts)\n(.*?)^```$/gms)].map(([, name, code]) => [name!, code!] as const)
    // The test has no compiler for Vue's files.
    for (const [name, code] of [...shown, ...Object.entries(more)]) writeFileSync(join(folder, name), code.replace(/\.vue'/g, '.js\''))
  })
  afterAll(() => rmSync(folder, { recursive: true }))
  return {
    async load<T>(name: string): Promise<T> {
      vi.resetModules()
      return (await import(/* @vite-ignore */ join(folder, name))) as T
    },
    /** The file as another one has loaded it. */
    same: async <T>(name: string): Promise<T> => (await import(/* @vite-ignore */ join(folder, name))) as T,
  }
}
