export { createGlbp } from './client.js'
export { GlbpError } from './error.js'
export type {
  Attempt, Env, Explanation, Gateway, Glbp, GlbpEvents, GlbpInit, GlbpOptions, Health, Labels, LoadBalancing, Pool, PoolGateway,
  Snapshot, Socket, StaticGateway, Status, Stream, Target,
} from './types.js'
