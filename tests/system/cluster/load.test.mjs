// Failover while the new AVG is busy with HTTP, and connections that end badly.
import assert from 'node:assert/strict';
import { HELLO_MS, HOLD_MS } from '../../support/cluster/config.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { loadedCrash } from '../../support/experiments/load.mjs';
import { processUse } from '../../support/cluster/net.mjs';
import { eventually } from '../../support/wait.mjs';

const limits = (config) => { config.http.limits = { per_address: 4000 }; };

clusterTest('the AVG dies under two saturating clients and 2,000 idle connections',
  { n: 3, patch: limits }, async (cluster, t) => {
    const result = await loadedCrash(cluster);
    t.diagnostic(`${result.rate} requests/s, ${result.open} idle connections`);
    assert.ok(result.open >= 1990, `only ${result.open} idle connections`);
    assert.equal(result.failed, 0, 'requests failed');
    assert.equal(result.empty, 0, 'an empty pool was served');
    within(t, 'new AVG', result.avg_ms, 1200);
    within(t, 'its gateway is out of every pool', result.pool_ms, 1300);
    assert.equal(result.gaps.length, 6, 'each of the three hosts hears both others');
    for (const { pair, ms } of result.gaps) within(t, `max_gap_ms ${pair}`, ms,
      HOLD_MS - HELLO_MS);
  });

clusterTest('clients that reset their connections cost nothing', { n: 1 },
  async (cluster) => {
    const [host] = cluster.hosts;
    const before = processUse(host.agent.pid).fds;
    const tool = cluster.tool(1, 'load.mjs', ['127.0.0.1', 8080]);
    const accepted = async () => Number(/^glbp_http_accepted_total (\d+)/m.exec((await host.get('/metrics', { port: 8081 })).body)[1]);
    const acceptedBefore = await accepted();
    await tool.ask({ reset: 2000 });
    await eventually(async () => assert.ok(await accepted() > acceptedBefore + 1000, 'most connections did not reach the agent'));
    await eventually(() => {
      const { fds } = processUse(host.agent.pid);
      assert.ok(fds <= before + 2, `${before} descriptors before, ${fds} after`);
    }, 3000);
    assert.equal((await host.get('/pool')).code, 200);
  });
