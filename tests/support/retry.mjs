// The only retry that a test gets. A busy machine is slow now and then, but slow code is always slow.

/**
 * Runs the attempt, and once more if it missed a time limit. An exception is never retried.
 * @param {{ name: string, diagnostic: (line: string) => void }} t reports the retry, like a context of node:test
 * @param {(isRetry: boolean) => Promise<string[]>} attempt resolves to the limits that it missed
 * @returns {Promise<string[]>} the limits that the last attempt missed
 */
export async function retryMissedLimits(t, attempt) {
  const missed = await attempt(false);
  if (missed.length === 0) return missed;
  t.diagnostic(`retried: ${t.name}: ${missed.join('; ')}`);
  return attempt(true);
}
