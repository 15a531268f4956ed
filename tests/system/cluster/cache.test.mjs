// 50,000 pages read the pool through a cache.
import assert from 'node:assert/strict';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { CACHED, readCached } from '../../support/experiments/cache.mjs';

const READS = 50000;

clusterTest('50,000 pages read through nginx while the agents hang and stop', CACHED, async (cluster, t) => {
  const result = await readCached(cluster, READS, 12);
  t.diagnostic(JSON.stringify(result));
  assert.equal(result.reads, READS);
  assert.equal(result.failed, 0, 'reads failed');
  assert.equal(result.wrong, 0, 'answers had the CORS headers of another origin');
  assert.ok(result.asked > 0 && result.asked <= 40, `${result.asked} requests to the agents`);
  within(t, 'the slowest read', result.slowest_ms, 1000);
  within(t, 'Date + Age is wrong by', result.off_ms, 200);
  assert.ok(result.renewed_ms > 500, 'the cache held on to an old GLBP-Confirmed');
  within(t, 'the oldest pool while an agent answered', result.live_age_ms, 3000);
  assert.ok(result.last_age_ms >= result.alone_ms - 1500, 'the age stood still without an agent');
});
