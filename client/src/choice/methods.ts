// The load balancing methods that choose anew for each request.
import type { Core } from '../core.js'
import { FLOOR_MS } from '../gateways/latency.js'
import type { Member } from '../gateways/member.js'
import type { Env } from '../types.js'

const SLOW_START_MS = 30_000
const SLOW_START_FROM = 0.1

/** One of the gateways that are equally fit for a request. */
export interface Candidate {
  member: Member
  /** The pool's weight, or the usual one of an overloaded gateway. */
  baseWeight: number
  /** Adjusted for latency and slow start. */
  weight: number
  /** The balance of smooth weighted round-robin. */
  credit: number
}

export type Method = (candidates: readonly Candidate[], env: Env) => Candidate | undefined

/** The part of its weight that a gateway gets after a failure. */
export function slowStart({ recoveredAt, ejectedUntil }: Member, now: number): number {
  const backForMs = Math.max(0, now - Math.max(recoveredAt, ejectedUntil))
  return Math.min(1, SLOW_START_FROM + ((1 - SLOW_START_FROM) * backForMs) / SLOW_START_MS)
}

/** weight × 100 / latency, with the latency of the moment. */
export function effectiveWeight({ latency }: Member, weight: number): number {
  return (weight * 100) / Math.max(latency.smoothed ?? 0, FLOOR_MS)
}

export const totalWeight = (candidates: readonly Candidate[]): number => candidates.reduce((sum, { weight }) => sum + weight, 0)

const capacity = ({ member, baseWeight }: Candidate): number => effectiveWeight(member, baseWeight) / (member.watchers.size + 1)
const better = (a?: Candidate, b?: Candidate): Candidate | undefined => (!a || (b && capacity(b) > capacity(a)) ? b : a)

export const weighted: Method = (candidates, env) => {
  let left = env.random() * totalWeight(candidates)
  return candidates.find(({ weight }) => (left -= weight) < 0) ?? candidates[0]
}

/** Smooth weighted round-robin, which interleaves the gateways: weights of 5 and 1 give a, a, a, b, a, a. */
const roundRobin: Method = (candidates) => {
  let next: Candidate | undefined
  for (const candidate of candidates) {
    candidate.credit += candidate.weight
    if (!next || candidate.credit > next.credit) next = candidate
  }
  if (next) next.credit -= totalWeight(candidates)
  return next
}

const best: Method = (candidates) => candidates.reduce(better, undefined)

const twoChoices: Method = (candidates, env) => {
  const count = candidates.length
  const first = Math.floor(env.random() * count)
  const second = (first + 1 + Math.floor(env.random() * (count - 1))) % count
  return better(candidates[first], candidates[second])
}

export const methodName = ({ options, pool }: Core): string | undefined => options.loadBalancing ?? pool?.load_balancing

/** Undefined if the client stays with one gateway. */
export function methodOf(core: Core): Method | undefined {
  switch (methodName(core)) {
    case 'round-robin':
      return roundRobin
    case 'best':
      return best
    case 'two-choices':
      return twoChoices
    default:
      return core.env.page ? undefined : weighted
  }
}
