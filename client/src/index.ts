import { Client } from './client.js'
import { createDisabled } from './disabled/client.js'
import { checkUnusedOptions } from './disabled/options.js'
import type { Glbp, GlbpOptions } from './types.js'

export { GlbpError, isGlbpError } from './error.js'
export type {
  Attempt, Env, Explanation, Gateway, Glbp, GlbpEvents, GlbpInit, GlbpOptions, GlbpSocket, GlbpStream, Health, Labels, LivePath,
  LoadBalancing, Pool, PoolGateway, Snapshot, Socket, StaticGateway, Status, Stream, Target,
} from './types.js'

/**
 * Creates a client. It follows the pool from `start` on; `pick` and `fetch` work at once with the gateways that are known.
 * @throws TypeError that names the invalid option.
 */
export function createGlbp(options: GlbpOptions): Glbp {
  if (options?.enabled !== false) return new Client(options)
  checkUnusedOptions(options)
  return createDisabled(options)
}
