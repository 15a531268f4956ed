import type { Plugin } from 'vue'
import { createGlbp, type Glbp, type GlbpOptions } from '../index.js'
import { isClient, pluginOf } from './plugin.js'

export { glbpKey, useGLBP } from './plugin.js'
export type { UseGlbp } from './types.js'

/**
 * `app.use(createGlbpPlugin({ agents: […] }))`; takes a client that exists already as well. In a browser it runs until the
 * app is unmounted; never on a server.
 */
export function createGlbpPlugin(options: GlbpOptions | Glbp): Plugin {
  return pluginOf(() => (isClient(options) ? options : createGlbp(options)))
}
