// Deploys on several hosts at once take turns.
import assert from 'node:assert/strict';
import { outOfPools, weighs, wrongs } from '../../support/cluster/predicates.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { deploy, startPage } from '../../support/experiments/rolls.mjs';

/** Two groups, which prefer different leaders. */
function patch({ groups }, i) {
  Object.assign(groups[0], { refresh_ms: 500, priority: 100 + i });
  groups.push({ ...groups[0], name: 'api', id: 11, priority: 100 - i });
}

clusterTest('a drained gateway gets no traffic when the other one drains too', { n: 2, patch }, async (cluster) => {
  const { names, timeline, hosts: [last, first] } = cluster;
  assert.equal(first.ctl('drain', 'all', '--wait').status, 0);
  const from = now();
  const { status, stderr } = last.ctl('drain', 'all', '--wait=1');
  assert.equal(status, 1);
  assert.match(stderr, /no other gateway is in rotation/);
  await cluster.until(from, weighs(names, last.name, 100, 'draining'), { timeout: 10000, what: 'the second drain' });
  assert.deepEqual(wrongs(timeline, names, [{ url: first.url, weight: 0, from, to: now() }]), []);
});

clusterTest('a drained host that returns to the pool takes no traffic from the last one', { n: 2, patch(config, i) {
  patch(config, i);
  for (const group of config.groups) group.leave_on_terminate = true;
} }, async (cluster) => {
  const { names, timeline, hosts: [last, first] } = cluster;
  assert.equal(first.ctl('drain', 'all', '--wait').status, 0);
  await cluster.until(first.kill('SIGTERM'), outOfPools([last.name], first.name), { timeout: 10000, what: 'the shutdown' });
  await first.agent.exited;
  assert.equal(last.ctl('drain', 'all', '--wait=1').status, 1);
  const from = now();
  first.startAgent();
  await cluster.until(from, weighs(names, first.name, 0, 'draining'), { timeout: 10000, what: 'the return' });
  const { status, stderr } = last.ctl('drain', 'all', '--wait=2');
  assert.equal(status, 1);
  assert.match(stderr, /no other gateway is in rotation/);
  assert.deepEqual(wrongs(timeline, [last.name], [{ url: first.url, weight: 0, from, to: now() }]), []);
});

clusterTest('--wait names the agent that it cannot reach', { n: 2, patch }, async (cluster) => {
  const [host, other] = cluster.hosts;
  const from = now();
  cluster.net.partition([[host.i], [other.i]]);
  await cluster.until(from, weighs([host.name], other.name, 100, 'suspect'), { timeout: 10000, what: 'the cut' });
  const { status, stdout, stderr } = host.ctl('drain', 'all', '--wait');
  assert.equal(status, 0, stderr);
  assert.match(stderr, new RegExp(`cannot reach ${other.name};`));
  assert.doesNotMatch(stdout, /all agents/);
});

clusterTest('three hosts deploy at once, and no request fails', { n: 3, spare: 1, patch }, async (cluster) => {
  const page = startPage(cluster, 4, 'plain');
  await Promise.all(cluster.hosts.map((host) => deploy(host, 'all')));
  const { gateways } = await page.count();
  assert.deepEqual(page.failures, []);
  assert.equal(Object.keys(gateways).length, 3);
});
