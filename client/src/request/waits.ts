// What a request waits for before it is sent, as a pure function. docs/client.md gives the reasons.
import { POLICY } from './policy.js'

/**
 * The part of its timeout that a request may spend waiting for a probe or pool, or before its copy. It needs the rest itself: a probe on a new
 * connection takes three round trips, and the request up to four, plus the BFF's time.
 * With a timeout of 2 s, a quarter would be too little for a probe at round trips of 200 ms, and half too much for a healthy site at 300 ms.
 */
export const SHARE_OF_TIMEOUT = 1 / 3
/** The part if another gateway has passed a probe meanwhile. The silent one would probably lose the request, so a longer wait is worth it. */
const SHARE_IF_OUTRUN = 1 / 2

/** A request that has not been sent yet. Times are those of `Env.now`. */
export interface Situation {
  now: number
  calledAt: number
  /** Since when it has had a gateway. Undefined while none is known. */
  chosenAt: number | undefined
  /** When its timeout expires, or that of a write behind it, if that is sooner. */
  expiresAt: number
  /** The client follows the pool and probes the gateways. */
  isStarted: boolean
  keepalive: boolean
  /** It is a write, and an earlier one still waits. */
  isBehind: boolean
  /** How long it has to wait for another write of its URL. Infinity if that one has to end first. */
  turnMs: number
  /** Its gateway would be chosen from a missing or outdated pool or probe, and a new one has been requested. */
  needsEvidence: boolean
  /** It cannot be retried, and nothing shows yet that its gateway works. */
  needsProbe: boolean
  /** Another gateway has passed a probe since `chosenAt`. */
  isOutrun: boolean
}

export interface Wait {
  for: 'first pool' | 'earlier write' | 'turn' | 'probe' | 'evidence'
  until: number
}

/** @returns undefined if the request is to be sent now. */
export function nextWait(situation: Situation): Wait | undefined {
  const { now, calledAt, chosenAt, expiresAt, isStarted } = situation
  const wait = (what: Wait['for'], until: number): Wait | undefined => (isStarted && now < until ? { for: what, until } : undefined)
  if (chosenAt === undefined) return wait('first pool', calledAt + POLICY.poolWaitMs)
  const turn: Wait | undefined = situation.turnMs > 0 ? { for: 'turn', until: now + situation.turnMs } : undefined
  // The page may be gone before any other wait ends.
  if (situation.keepalive) return turn
  // This wait needs no limit, because the first write in the queue limits its own wait by the earliest timeout of them all.
  if (situation.isBehind) return { for: 'earlier write', until: Infinity }
  if (turn) return turn
  const affordableMs = (expiresAt - chosenAt) * (situation.isOutrun ? SHARE_IF_OUTRUN : SHARE_OF_TIMEOUT)
  if (situation.needsProbe) return wait('probe', chosenAt + Math.min(POLICY.probeWaitMs, affordableMs))
  if (situation.needsEvidence) return wait('evidence', chosenAt + Math.min(POLICY.evidenceWaitMs, affordableMs))
  return undefined
}
