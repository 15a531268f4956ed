// Which gateway a request, a connection or the app gets, as a pure function. choice.ts gathers the facts, and records the decision.
import { staysAtGateway, type Kind } from '../rules/kind.js'

/** What outlier detection says about a gateway that is suspected of failing the request's route. */
export interface Suspicion<Gateway> {
  /** The best usable gateway at which the route has not failed. */
  control: Gateway | undefined
  /** Other gateways have served the route, so one more request to the suspect can decide its trial. */
  isRecheckDue: boolean
}

/** What is known when a gateway is chosen. A fact that is absent does not apply. */
export interface Facts<Gateway> {
  /** The usable gateway in the URL of a `keepalive` Request, if an unloading page could send its body nowhere else. */
  named?: Gateway | undefined
  isUnloading?: boolean
  /** A session that has begun. It has no gateway while that may be a withheld one. */
  session?: { gateway: Gateway | undefined } | undefined
  /** For the first attempt of a read: the page's origin, until the page's gateway has responded. */
  origin?: Gateway | undefined
  /** Where a new visitor's requests go until the session begins. Any of them may log in. */
  provisional?: Gateway | undefined
  /** For a first attempt: the gateway at which an earlier write of its URL is in flight. */
  preceding?: Gateway | undefined
  /** For a retry or a copy: a gateway that is known to work, or is due for a try. */
  proven?: Gateway | undefined
  /** For a first attempt: a gateway whose probe has passed late, and whose queue fits the attempt's time limit. */
  readmitted?: Gateway | undefined
  kind?: Kind
  isWrite?: boolean
  /** For the app's own sockets: a gateway that still replies, if no queue explains the silence of `ranked`. */
  replying?: Gateway | undefined
  /** The page's gateway, the one that its load balancing method has drawn, or for a retry the best that is untried. */
  ranked?: Gateway | undefined
  /** For a first attempt: the gateways that are suspected of failing its route. */
  suspects?: ReadonlyMap<Gateway, Suspicion<Gateway>> | undefined
}

export type Reason = 'named' | 'session' | 'origin' | 'provisional' | 'preceding' | 'proven' | 'readmitted' | 'replying' | 'ranked' | 'recheck' | 'diverted'

export interface Decision<Gateway> {
  /** Undefined if no gateway is known, or the session has none. */
  gateway: Gateway | undefined
  reason: Reason
}

/** Chooses a gateway. An earlier rule wins over a later one. */
export function choose<Gateway>(facts: Facts<Gateway>): Decision<Gateway> {
  const { named, isUnloading, session, origin, provisional, preceding, proven, readmitted, kind, isWrite, replying, ranked, suspects } = facts
  // Sending it elsewhere could lose it. A session's request takes that risk, unless the page is unloading already.
  if (named && (!session || isUnloading)) return { gateway: named, reason: 'named' }
  // No other gateway knows the user, so not even a suspicion moves a session.
  if (session) return { gateway: session.gateway, reason: 'session' }
  // Its connection is open. No pool describes it, so it gets only what can be sent again.
  if (origin && kind === 'read') return { gateway: origin, reason: 'origin' }

  /** Each of the following rules gives way to outlier detection, which compares a suspect with another gateway. */
  const unlessSuspected = (gateway: Gateway, reason: Reason): Decision<Gateway> => {
    const suspicion = suspects?.get(gateway)
    if (suspicion?.isRecheckDue) return { gateway, reason: 'recheck' }
    return suspicion?.control ? { gateway: suspicion.control, reason: 'diverted' } : { gateway, reason }
  }
  if (provisional) return unlessSuspected(provisional, 'provisional')
  // At any other gateway, it would have to wait for the end of that write.
  if (preceding) return unlessSuspected(preceding, 'preceding')
  if (proven) return unlessSuspected(proven, 'proven')
  // A readmitted gateway often looks silent. A write that can be repeated would then be copied or aborted, although it is being applied.
  if (readmitted && kind && (!isWrite || staysAtGateway(kind))) return unlessSuspected(readmitted, 'readmitted')
  if (replying) return unlessSuspected(replying, 'replying')
  return ranked ? unlessSuspected(ranked, 'ranked') : { gateway: undefined, reason: 'ranked' }
}
