// The option `prefetch`: each built page gets a script that loads its lazy chunks into the HTTP cache.
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import type { Rollup } from 'vite'

/** The attributes come in any order: Vite writes `async` first. */
const MODULE_SCRIPT = /<script(?=[^>]*\stype="module")[^>]*\ssrc="([^"]+)"[^>]*>/g

/**
 * The page's script. It is a file, because a Content-Security-Policy may forbid inline scripts. `crossOrigin` makes a link's
 * request equal to that of Vite's later import. Safari has no `prefetch`, and gets `preload`, which keeps the files for the open page.
 * Browsers may warn about each preloaded file that is not used at once, so the others do not get it.
 * A page whose client is disabled loads nothing in advance.
 * @param files relative to the script.
 */
const script = (files: string[]): string => `{
  const { src, nonce } = document.currentScript
  addEventListener('load', () => {
    if (navigator.connection && navigator.connection.saveData) return
    if (window[Symbol.for('glbp-client disabled')]) return
    for (const file of ${JSON.stringify(files)}) {
      const link = document.createElement('link')
      const kind = link.relList.supports('prefetch')
        ? { rel: 'prefetch' }
        : { rel: 'preload', as: file.endsWith('.css') ? 'style' : 'script', fetchPriority: 'low', nonce }
      document.head.append(Object.assign(link, kind, { crossOrigin: '', href: new URL(file, src).href }))
    }
  })
}
`

/** The JS and CSS files that `entry` imports, directly or not. */
function filesOf(entry: string, bundle: Rollup.OutputBundle): string[] {
  const files = new Set([entry])
  for (const name of files) {
    const chunk = bundle[name]
    if (chunk?.type !== 'chunk') continue
    for (const file of [...chunk.imports, ...chunk.dynamicImports, ...(chunk.viteMetadata?.importedCss ?? [])]) files.add(file)
  }
  return [...files].filter((name) => bundle[name])
}

/** A `generateBundle` hook, which runs after Vite has written the pages. */
export function addPrefetch(this: Rollup.PluginContext, _options: unknown, bundle: Rollup.OutputBundle): void {
  const outputs = Object.values(bundle)
  for (const page of outputs) {
    if (page.type !== 'asset' || !page.fileName.endsWith('.html')) continue
    const html = Buffer.from(page.source).toString()
    const tags = [...html.matchAll(MODULE_SCRIPT)].flatMap(([tag, url = '']) =>
      outputs.filter(({ fileName }) => url.endsWith(`/${fileName}`)).map(({ fileName }) => ({ tag, url, entry: fileName })))
    const lazy = new Set(tags.flatMap(({ entry }) => filesOf(entry, bundle)).filter((name) => !html.includes(name)))
    const [first] = tags
    if (!first || !lazy.size) continue
    const folder = posix.dirname(first.entry)
    const source = script([...lazy].map((name) => posix.relative(folder, name)))
    const name = `glbp-prefetch-${createHash('sha256').update(source).digest('hex').slice(0, 8)}.js`
    this.emitFile({ type: 'asset', fileName: posix.join(folder, name), source })
    const nonce = / nonce="[^"]*"/.exec(first.tag)?.[0] ?? ''
    page.source = html.replace(first.tag, (tag) => `<script defer src="${first.url.replace(/[^/]*$/, name)}"${nonce}></script>\n    ${tag}`)
  }
}
