// Joins, leaves, kills and reloads in a row; the survivors' memory and descriptors level
// off. Leaks are the sanitizer's to find when the agents of this run end.
import assert from 'node:assert/strict';
import { processUse } from '../../support/cluster/net.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { churn } from '../../support/experiments/churn.mjs';
import { until } from '../../support/wait.mjs';

const COUNT = Number(process.env.GLBP_CHURN ?? 150);

clusterTest(`${COUNT} joins, leaves, kills and reloads`, { n: 4, hello: 50, hold: 200, release: [2],
  timeout: 600000 }, async (cluster, t) => {
  const result = await churn(cluster, COUNT);
  t.diagnostic(JSON.stringify(result.done));
  for (const { name, early, late } of result.survivors) {
    t.diagnostic(`${name}: ${early.fds} -> ${late.fds} descriptors, ${early.rss_kb} -> `
      + `${late.rss_kb} kB`);
    // Probes, checks and the state file each take descriptors for a moment. A leak stays.
    await until(`the descriptors of ${name} to level off`, () => processUse(cluster.host(name).agent.pid).fds <= early.fds + 3, 3000);
  }
  // The address sanitizer keeps freed memory back, so only the release build's figures count.
  const { name, early, late } = result.survivors[1];
  assert.ok(late.rss_kb <= early.rss_kb * 1.05 + 1024, `${name}: memory grows`);
});
