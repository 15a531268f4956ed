// What the built package adds to a page, compared with axios: bundled, minified and compressed the same way.
import { fileURLToPath } from 'node:url'
import { brotliCompressSync } from 'node:zlib'
import axios from 'axios'
import { buildSync } from 'esbuild'

/**
 * @param {string[]} modules
 * @param {string[]} external
 * @returns {number} bytes after brotli
 */
function size(modules, external) {
  const { outputFiles } = buildSync({
    stdin: {
      contents: modules.map((name) => `export * from '${name}'`).join('\n'),
      resolveDir: fileURLToPath(new URL('..', import.meta.url)),
    },
    external,
    bundle: true,
    minify: true,
    format: 'esm',
    write: false,
  })
  return brotliCompressSync(outputFiles[0].contents).length
}

const peer = size(['axios'], [])
const core = size(['glbp-client'], [])
const all = size(['glbp-client', 'glbp-client/vue', 'glbp-client/axios'], ['vue', 'axios', '@vue/devtools-api'])
const rows = { [`axios ${axios.VERSION}`]: peer, 'glbp-client': core, 'with its Vue and axios entries': all }
console.log('| bundle | size | ratio |\n| --- | ---: | ---: |')
for (const [name, bytes] of Object.entries(rows))
  console.log(`| ${name} | ${(bytes / 1000).toFixed(1)} kB | ${(bytes / peer).toFixed(2)} |`)
