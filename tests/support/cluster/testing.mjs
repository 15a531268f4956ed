// clusterTest(): one test with one cluster, cleared away whatever happens.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retryMissedLimits } from '../retry.mjs';
import { Cluster } from './cluster.mjs';

/** Times in tests are asserted at three times their bar, so that a busy machine fails nobody; the
 *  bar itself is measured by tests/bench/failover.mjs. */
export const SLACK = 3;

/** The time limits that the current attempt of a test has missed, by test context. */
const missedLimits = new WeakMap();

/** Runs attempt() to its end, and once more if it failed nothing but a limit of within(). */
export async function retryIfSlow(t, attempt) {
  await retryMissedLimits(t, async (isRetry) => {
    const missed = [];
    if (isRetry) missedLimits.delete(t);
    else missedLimits.set(t, missed);
    await attempt();
    return missed;
  });
}

/** run(cluster, t): the body. options: those of Cluster, and `started: false` to begin before any
 *  agent runs. */
export function clusterTest(name, options, run) {
  test(name, { timeout: options.timeout ?? 400000 },
    (t) => retryIfSlow(t, () => runOnce(options, run, t)));
}

async function runOnce(options, run, t) {
  const cluster = new Cluster(options);
  let failure = null;
  try {
    if (options.started === false) await cluster.prepare();
    else await cluster.start();
    await run(cluster, t);
    if (cluster.net.hasHadFault) assert.notEqual(cluster.net.dropped(), 0, 'the cut or loss dropped no packet');
  } catch (error) {
    failure = error;
    error.message += `\n${cluster.timeline.draw()}\n${cluster.report()}`;
  }
  const troubles = await cluster.stop({ keep: failure || process.env.GLBP_KEEP === '1' });
  const late = cluster.timeline.lateness(0);
  if (late > 50) t.diagnostic(`the machine was busy: pollers up to ${late} ms late`);
  if (failure) throw failure;
  assert.deepEqual(troubles, []);
}

/** ms within SLACK times the bar; prints the measured value. In the first attempt of retryIfSlow(),
 *  a miss is only recorded, so that the assertions after it still run. Returns false then: an
 *  assertion that holds only in time can be left to the second attempt, in which a miss throws. */
export function within(t, what, ms, bar) {
  t.diagnostic(`${what}: ${Math.round(ms)} ms (bar ${Math.round(bar)} ms)`);
  assert.ok(Number.isFinite(ms), `${what}: never happened`);
  if (ms <= bar * SLACK) return true;
  missLimit(t, `${what}: ${Math.round(ms)} ms, over ${SLACK} x ${Math.round(bar)} ms`);
  return false;
}

/**
 * Earns the test its retry, or fails it if it has had one.
 * @param {import('node:test').TestContext} t
 * @param {string} miss
 */
export function missLimit(t, miss) {
  assert.ok(missedLimits.has(t), miss);
  missedLimits.get(t).push(miss);
}
