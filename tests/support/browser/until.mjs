import { now, sleep } from '../cluster/sh.mjs';

/** Polls `condition` until it is true. */
export async function until(what, condition, timeoutMs = 20000) {
  const end = now() + timeoutMs;
  while (!(await condition())) {
    if (now() > end) throw new Error(`${what}: not within ${timeoutMs} ms`);
    await sleep(50);
  }
}
