import { currentPage } from '../env.js'
import { checkOptions, NO_GATEWAYS, resolveOptions } from '../options.js'
import type { GlbpOptions } from '../types.js'

/** For options from which no client is made now. @throws TypeError for those that a client would reject. */
export function checkUnusedOptions(options: GlbpOptions): void {
  checkOptions(options)
  const { agents, staticList } = resolveOptions(options, { page: currentPage(), ...options.env })
  if (!agents.length && !staticList.length && !options.pool && !options.snapshot) throw new TypeError(NO_GATEWAYS)
}
