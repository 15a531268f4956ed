// clusterTest(): one test with one cluster, cleared away whatever happens.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './cluster.mjs';

/** Times in tests are asserted at three times their bar, so that a busy machine fails nobody; the
 *  bar itself is measured by tests/bench/failover.mjs. */
export const SLACK = 3;

/** A time was over SLACK times its bar, and nothing else was wrong. */
class TooSlow extends Error {
  missedTimeLimit = true;
}

/** run(cluster, t): the body. options: those of Cluster, and `started: false` to begin before any
 *  agent runs. A test that was only too slow runs once more: a busy machine is slow now and then, a
 *  slow agent always. */
export function clusterTest(name, options, run) {
  test(name, { timeout: options.timeout ?? 180000 }, async (t) => {
    try {
      await runOnce(options, run, t);
    } catch (error) {
      if (!(error instanceof TooSlow)) throw error;
      t.diagnostic(`retried: ${name}: ${error.message.split('\n')[0]}`);
      await runOnce(options, run, t);
    }
  });
}

async function runOnce(options, run, t) {
  const cluster = new Cluster(options);
  let failure = null;
  try {
    if (options.started === false) await cluster.prepare();
    else await cluster.start();
    await run(cluster, t);
  } catch (error) {
    failure = error;
    error.message += `\n${cluster.timeline.draw()}\n${cluster.report()}`;
  }
  const troubles = await cluster.stop({ keep: failure || process.env.GLBP_KEEP === '1' });
  const late = cluster.timeline.lateness(0);
  if (late > 50) t.diagnostic(`the machine was busy: pollers up to ${late} ms late`);
  if (!failure || failure instanceof TooSlow) assert.deepEqual(troubles, []);
  if (failure) throw failure;
}

/** ms within SLACK times the bar; prints the measured value. */
export function within(t, what, ms, bar) {
  t.diagnostic(`${what}: ${Math.round(ms)} ms (bar ${Math.round(bar)} ms)`);
  assert.ok(Number.isFinite(ms), `${what}: never happened`);
  if (ms > bar * SLACK)
    throw new TooSlow(`${what}: ${Math.round(ms)} ms, over ${SLACK} x ${Math.round(bar)} ms`);
}
