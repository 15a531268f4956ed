// Whether a write may have been applied, although the app sees no success.

/** How an attempt has ended. */
export interface Result {
  /** Undefined without a response, and while the attempt is in flight. */
  readonly status?: number | undefined
  /** No BFF has seen it. */
  readonly isUnsent?: boolean
}

/** What a write gets if it has been applied before: the record is gone, exists already, or has another version. */
const REFUSALS_OF_A_REPEAT = [404, 409, 410, 412]

/** A status from 300 to 499 is the BFF's own verdict. A 500 is none, since the BFF may have failed after it has applied the write. */
export const mayBeApplied = ({ status = 0, isUnsent }: Result): boolean => !isUnsent && (status < 300 || status >= 500)

/** The value of `outcomeUnknown` for a request that has failed after these attempts. */
export const isOutcomeUnknown = (isWrite: boolean, attempts: readonly Result[]): boolean => isWrite && attempts.some(mayBeApplied)

/**
 * Whether a write's response may refuse it only because one of its other attempts has been applied. Any 4xx can, as when the old password
 * is no longer right. With an idempotency key, the app can safely repeat the write, so it gets a 401 and can refresh its token.
 */
export function mayRefuseOwnWrite(status: number, hasKey: boolean, others: readonly Result[]): boolean {
  const isRefusal = hasKey ? REFUSALS_OF_A_REPEAT.includes(status) : status >= 400 && status < 500
  return isRefusal && others.some(mayBeApplied)
}
