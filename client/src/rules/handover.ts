import type { Turn } from './write-order.js'

/** What `glbp-client/lazy` says about a request that began before the client had arrived. */
export interface Handover<T = Response> {
  /** The time since the app's call. It counts against the request's time limit. */
  ageMs: number
  /** Its place among the writes of its URL, which it has had since the call. */
  turn: Turn | undefined
  /**
   * Set for a read that has left for the page's origin. That is the request's first attempt, which may have ended already.
   * @param signal aborts the attempt.
   * @param url the attempt's URL, as the client records it.
   */
  adopt: ((signal: AbortSignal, url: string) => Promise<T>) | undefined
}
