// Waiting for a condition.
import { now, sleep } from './cluster/sh.mjs';

const TIMEOUT_MS = 30_000;

/** Some tests time their waits, so a quick condition is polled often. A slow one, which may start a program, gets a longer pause. */
const pauseAfter = (attemptMs) => Math.min(Math.max(2 * attemptMs, 20), 100);

/** Repeats `attempt` until it resolves with `{ value }`. After the timeout, throws its last `{ error }`. */
async function poll(attempt, timeoutMs) {
  const end = now() + timeoutMs;
  for (;;) {
    const started = now();
    const outcome = await attempt();
    if ('value' in outcome) return outcome.value;
    if (now() > end) throw outcome.error;
    await sleep(pauseAfter(now() - started));
  }
}

/**
 * Waits until `condition` returns a truthy value, and resolves with that. An exception ends the wait.
 * `what` describes the condition. As a function, it can add what was last seen.
 */
export function until(what, condition, timeoutMs = TIMEOUT_MS) {
  return poll(async () => {
    const value = await condition();
    if (value) return { value };
    return { error: new Error(`timed out after ${timeoutMs} ms waiting for ${typeof what === 'function' ? what() : what}`) };
  }, timeoutMs);
}

/** Waits until `assertions` no longer throws, and resolves with its result. After the timeout, throws its last error. */
export async function eventually(assertions, timeoutMs = TIMEOUT_MS) {
  const result = await poll(async () => {
    try {
      return { value: await assertions() };
    } catch (error) {
      return { error };
    }
  }, timeoutMs);
  if (result === false) throw new TypeError('eventually() takes assertions; to wait for a boolean, use until()');
  return result;
}
