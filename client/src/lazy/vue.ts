// glbp-client/lazy/vue: the Vue plugin, without the client's code.
import type { Plugin } from 'vue'
import type { Glbp, GlbpOptions } from '../types.js'
import { isClient, pluginOf } from '../vue/plugin.js'
import type { LazyClient } from './client.js'
import { createGlbp } from './index.js'

export { glbpKey, useGLBP } from '../vue/plugin.js'
export type { UseGlbp } from '../vue/types.js'

/** Like `createGlbpPlugin` of `glbp-client/vue`. From options, it creates a client of `glbp-client/lazy`. */
export function createGlbpPlugin(options: GlbpOptions | Glbp): Plugin {
  return pluginOf(() => {
    const glbp = isClient(options) ? options : createGlbp(options)
    // A server renders what the page will show before its client has arrived. Otherwise, the hydration would find differences.
    return (typeof window === 'undefined' && (glbp as Partial<LazyClient>).initial) || glbp
  })
}
