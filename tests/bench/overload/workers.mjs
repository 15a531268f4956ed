// The workers of a BFF such as gunicorn or PHP-FPM. Each serves one request at a time, and they share one queue.
import { now, sleep } from '../../support/cluster/sh.mjs';

/** @typedef {{ ms: number, onStart?: () => void, onEnd: () => void }} Job */

/**
 * @param {number} count
 * @returns {(job: Job) => void} queues a job
 */
export function createWorkers(count) {
  const queue = [];
  let idle = count;

  async function work() {
    idle--;
    let doneAt = 0;
    for (let job; (job = queue.shift());) {
      // A late timer does not delay the next job's end, or the capacity would depend on the machine's load.
      doneAt = Math.max(doneAt, job.queuedAt) + job.ms;
      job.onStart?.();
      if (doneAt > now()) await sleep(doneAt - now());
      job.onEnd();
    }
    idle++;
  }

  return (job) => {
    queue.push({ ...job, queuedAt: now() });
    if (idle > 0) void work();
  };
}
