// Elections after a cold start, a crash, a cut, a goodbye, a pause and a restart.
import assert from 'node:assert/strict';
import { HANDOVER_MS, HELLO_MS, HOLD_MS } from '../../support/cluster/config.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { actives, converged } from '../../support/cluster/predicates.mjs';
import { now } from '../../support/cluster/sh.mjs';
import {
  coldStart, crashAvg, cutAvg, pauseAvg, restartAvg, stopAvg,
} from '../../support/experiments/failover.mjs';

const LOST_MS = 1200;
const OUT_MS = 1300;

const ranked = (config, i) => { config.groups[0].priority = 100 + i; };

for (const n of [1, 3, 5]) {
  clusterTest(`a cold start of ${n}`, { n, started: false }, async (cluster, t) => {
    const { avg_ms, pools_ms } = await coldStart(cluster);
    within(t, 'one AVG', avg_ms, 1000);
    within(t, 'equal pools with every gateway', pools_ms, 1000);
  });
}

for (const [what, lose] of [['crashes', crashAvg], ['is cut off without a word', cutAvg]]) {
  clusterTest(`the host of the AVG ${what}`, { n: 3 }, async (cluster, t) => {
    for (let run = 0; run < 2; run++) {
      const { avg_ms, pool_ms } = await lose(cluster);
      within(t, 'new AVG', avg_ms, LOST_MS);
      within(t, 'its gateway is out of every pool', pool_ms, OUT_MS);
    }
  });
}

clusterTest('SIGTERM of the AVG', { n: 3, period: 10 }, async (cluster, t) => {
  for (let run = 0; run < 3; run++) {
    const { avg_ms, code, failures } = await stopAvg(cluster);
    within(t, 'new AVG', avg_ms, HANDOVER_MS);
    assert.match((await cluster.avg().json('/status')).groups[0].cause, /shut down/);
    assert.equal(code, 0);
    assert.deepEqual(failures, []);
  }
});

// With the default timers, a process that is 200 ms late would put a pause on the other side of the hold time.
const STRETCHED = { hello: 3 * HELLO_MS, hold: 3 * HOLD_MS };

clusterTest('preempt off, a pause of half a hold changes nothing', { n: 3, ...STRETCHED },
  async (cluster) => {
    const result = await pauseAvg(cluster, 0.5 * cluster.hold);
    assert.equal(result.avg, result.old);
    assert.deepEqual(result.takeovers, []);
    assert.deepEqual(result.moves, []);
  });

for (const [factor, timers] of [[1.2, STRETCHED], [3, {}]]) {
  clusterTest(`preempt off, a pause of ${factor} hold gives the role away`,
    { n: 3, patch: ranked, ...timers }, async (cluster, t) => {
      const result = await pauseAvg(cluster, factor * cluster.hold);
      assert.notEqual(result.avg, result.old);
      assert.equal(result.takeovers.length, 1, JSON.stringify(result.takeovers));
      assert.equal(result.returned, false, 'the old AVG took the role back');
      assert.equal(result.servedOldAsFresh, false, 'an old pool was served as fresh');
      assert.deepEqual(result.moves, [], 'its BFF served all the time');
      // It solicits a hello when it wakes up (rules L5 and L6), so no timer has to expire.
      within(t, 'one AVG after the pause', result.back_ms, HANDOVER_MS);
    });
}

clusterTest('preempt off, the AVG that is started again does not take the role back',
  { n: 3, patch: ranked }, async (cluster) => {
    const result = await restartAvg(cluster);
    assert.notEqual(result.avg, result.old);
    assert.deepEqual(result.takeovers, []);
  });

clusterTest('preempt on, the higher priority takes the role back, once',
  { n: 3, patch(config, i) {
    ranked(config, i);
    config.groups[0].preempt = { enabled: true, delay_ms: 300 };
  } }, async (cluster) => {
    // The first one that started leads until the better one is ready and has waited its delay.
    const begun = (world) => actives(world, cluster.names).join() === 'bff-3';
    await cluster.until(now(), (world) => begun(world) && converged(cluster.names)(world),
      { timeout: 10000, stable: HOLD_MS, what: 'the highest priority' });
    const result = await restartAvg(cluster);
    assert.equal(result.avg, 'bff-3');
    assert.equal(result.old, 'bff-3');
    assert.equal(result.takeovers.length, 1, JSON.stringify(result.takeovers));
  });
