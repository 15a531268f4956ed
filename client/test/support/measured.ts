import type { Measured } from '../../src/gateways/load.js'
import { pool } from '../world.js'

/** A gateway that passes its probes, given the agent's average check, and the page's fastest, latest and average probe. */
export function measured(checkMs: number | null, fastestMs: number, probeMs: number, smoothed = probeMs): Measured {
  return {
    entry: { ...pool().gateways[0]!, latency: checkMs }, latency: { fastestMs, smoothed }, probeMs, outcome: 'ok', grade: 2,
    lateReply: undefined, unansweredSince: Infinity, hasFailed: false, isHostLost: false, isSpare: false,
  }
}

/** The same gateway while the pool shows it as down. */
export function down<T extends Measured>(gateway: T): T {
  return { ...gateway, entry: { ...gateway.entry, state: 'down', alive: false, weight: 0 } }
}
