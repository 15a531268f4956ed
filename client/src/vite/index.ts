import type { Plugin } from 'vite'
import { parseFrontend, readFrontend, type Frontend } from './config.js'
import { configPath } from './path.js'

export { configPath, parseFrontend, type Frontend }

const MODULE = 'virtual:glbp'
const RESOLVED = `\0${MODULE}`

const PROXIED = '^/(pool|events)(/|\\?|$)'

export interface GlbpPluginOptions {
  /** The gateway.json; from Vite's root, `file:`, or a path of Windows. Default `gateway.json`. */
  config?: string
}

function checkOptions(options: unknown): void {
  if (typeof options !== 'object' || !options) throw new TypeError("glbp: the options are not an object: write glbp({ config: '...' })")
  for (const [name, value] of Object.entries(options)) {
    if (name !== 'config') throw new TypeError(`glbp.${name} is unknown: use config`)
    if (value !== undefined && typeof value !== 'string') throw new TypeError(`glbp.config: ${String(value)} is not a string`)
  }
}

/** `import { agents, gateways } from 'virtual:glbp'`: the section `frontend` of a gateway.json. */
export default function glbp(options: GlbpPluginOptions = {}): Plugin {
  checkOptions(options)
  const { config = 'gateway.json' } = options
  let file = ''
  return {
    name: 'glbp',
    config({ root = process.cwd() }, { command }) {
      file = configPath(config, root)
      const [agent] = command === 'serve' ? readFrontend(file).agents : []
      // In development the page may ask its own origin for the pool and its events, but for nothing else.
      const target = agent?.replace(/\/pool(\/[^/]*)?\/*$/, '')
      return target ? { server: { proxy: { [PROXIED]: { target, changeOrigin: true } } } } : {}
    },
    // The proxy stands in the server's config: as with Vite's own files, a change of this one starts the server anew.
    configResolved: ({ configFileDependencies }) => void configFileDependencies.push(file.replaceAll('\\', '/')),
    resolveId: (id) => (id === MODULE ? RESOLVED : undefined),
    load(id) {
      if (id !== RESOLVED) return undefined
      this.addWatchFile(file)
      const { agents, gateways } = readFrontend(file)
      return `export const agents = ${JSON.stringify(agents)}\nexport const gateways = ${JSON.stringify(gateways)}\n`
    },
  }
}
