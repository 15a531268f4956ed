// Agents of two versions work together: glbpd-next sends things that glbpd does not know.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { GLBPD } from '../../support/cluster/cluster.mjs';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { converged, weighs, wrongs } from '../../support/cluster/predicates.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';

const NEXT = join(GLBPD, '../glbpd-next');

/** The AVG hears a host of the other version only over others. Its changes get through. */
async function changeOverOthers(cluster, avg) {
  const { names, net } = cluster;
  const host = cluster.others(avg).find(({ program }) => program !== avg.program);
  net.cut([[host.i, avg.i]]);
  await sleep(2 * HOLD_MS);
  for (const [weight, gets] of [['40', 40], ['auto', 100]]) {
    const at = now();
    assert.equal(host.ctl('weight', 'web', weight).status, 0);
    await cluster.until(at, weighs(names, host.name, gets), { timeout: 5000,
      what: `weight ${weight}` });
  }
  net.heal();
}

clusterTest('agents of two versions lead each other, and restart', { n: 4, period: 25,
  started: false }, async (cluster) => {
  const { names, timeline } = cluster;
  assert.ok(existsSync(NEXT), `${NEXT} is not there: build it`);
  for (const host of cluster.hosts) {
    host.program = host.i % 2 ? GLBPD : NEXT;
    host.config.groups[0].priority = 100 + host.i; // among equals, whoever is heard first stays the standby
  }
  const at = now();
  cluster.hosts.forEach((host) => host.startAgent());
  await cluster.until(at, converged(names), { timeout: 20000, stable: HOLD_MS, what: 'all four' });

  // Any host may lead first. After it, bff-4 and bff-3 take turns.
  const led = new Set();
  for (let run = 0; run < 3 && led.size < 2; run++) {
    const avg = cluster.avg();
    led.add(avg.program);
    await changeOverOthers(cluster, avg);
    const facts = cluster.hosts.map(({ url }) => ({ url, weight: 100, from: now(), to: Infinity }));
    avg.kill('SIGTERM');
    await avg.agent.exited;
    await cluster.revive(avg);
    assert.deepEqual(wrongs(timeline, names, facts), []);
  }
  assert.deepEqual([...led].sort(), [GLBPD, NEXT].sort(), 'each version led');
});
