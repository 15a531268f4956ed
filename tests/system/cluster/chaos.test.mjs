// Half a minute of chaos: faults of all kinds from one seed, judged as tests/system/cluster/chaos judges them.
import assert from 'node:assert/strict';
import { clusterTest, missLimit } from '../../support/cluster/testing.mjs';
import { chaos, options, summary } from '../../support/experiments/chaos.mjs';

const seed = Number(process.env.GLBP_SEED ?? 1);
const minutes = 0.5;
const nodes = 4;
const clients = 6;

clusterTest(`chaos, seed ${seed}: half a minute of faults, four nodes, six frontends`,
  { ...options(nodes, seed), timeout: 300000 }, async (cluster, t) => {
    const lines = [];
    const print = (line) => lines.push(line);
    const result = await chaos(cluster, { minutes, clients, seed, print });
    for (const line of summary(result)) t.diagnostic(line);
    assert.deepEqual(result.violations, [], lines.join('\n'));
    assert.ok(result.clients.calls > 50, 'the frontends did not call');
    if (result.lost.untold + result.unjudgedCalms > 0)
      missLimit(t, `a change without a fault was not judged, because the machine stalled for ${result.late_ms} ms`);
  });
