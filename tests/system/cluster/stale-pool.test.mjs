// The condition pool_stale: a path that drops large datagrams raises it, and other faults of the network do not.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { ip4 } from '../../support/cluster/net.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { until } from '../../support/wait.mjs';

const ROUTES = [codeBlock('mtu-subnet-route'), codeBlock('mtu-multicast-route')];
const PATH_MTU = 1100;
const LONGER_THAN_ITS_WAIT_MS = 13_000;

const stalePool = async (host) => (await host.status()).conditions.find(({ code }) => code === 'pool_stale');
const agree = (cluster, hosts) => cluster.until(now(), converged(hosts.map(({ name }) => name)), { timeout: 60_000, what: 'equal pools' });

function pings(from, to, command) {
  const [program, ...args] = from.argv([...command.split(' '), '-c', '1', '-W', '2', ip4(to.i)]);
  const { status, error } = spawnSync(program, args);
  assert.ifError(error);
  return status === 0;
}

function addLabels(config, i) {
  config.groups[0].labels = { region: `a-region-with-a-long-name-${i}` };
}

clusterTest('a site that outgrows the MTU of its path is told so, and the remedy works', { n: 8, started: false, period: 200, patch: addLabels }, async (cluster) => {
  const { net, hosts } = cluster;
  net.nft(`add rule bridge glt forward ip protocol != tcp ip length > ${PATH_MTU} counter name dropped drop`);
  const first = hosts.slice(0, 3);
  for (const host of first) host.startAgent();
  await agree(cluster, first);
  assert.equal(net.dropped(), 0);

  for (const host of hosts.slice(3)) host.startAgent();
  const follower = first.find((host) => host !== cluster.avg());
  const { remedy } = await until('the condition', () => stalePool(follower), 60_000);
  assert.match(remedy, /MTU/);
  const doctor = follower.ctl('doctor');
  assert.equal(doctor.status, 1);
  assert.match(doctor.stdout, /MTU/);
  assert.equal(await stalePool(cluster.avg()), undefined);

  const [ping] = /ping -s \d+/.exec(remedy);
  assert.equal(pings(follower, cluster.avg(), ping), false);
  const commands = ROUTES.join('\n').replaceAll('sudo ', '').replace('10.0.0.0', ip4(0));
  for (const { i } of hosts) net.run(net.namespace(i), ['sh', '-ec', commands]);
  assert.equal(pings(follower, cluster.avg(), ping), true);
  await agree(cluster, hosts);
  await until('the end of the condition', async () => (await Promise.all(hosts.map(stalePool))).every((found) => !found));
});

// These faults rarely begin while a table is on its way. The spec tests of rule R5 cover that moment.
const OTHER_FAULTS = {
  'a pause': { begin: (cluster, host) => host.kill('SIGSTOP'), end: (cluster, host) => host.kill('SIGCONT'), sign: /STALL/ },
  'a partition': { begin: ({ net }, host) => net.isolate(host.i, 'udp'), end: ({ net }) => net.heal() },
  '30 % loss': { begin: ({ net }) => net.loss(30), end: ({ net }) => net.heal() },
};

for (const [name, { begin, end, sign }] of Object.entries(OTHER_FAULTS)) {
  clusterTest(`${name} is not blamed on the MTU, although the pool keeps changing`, { n: 3, period: 200 }, async (cluster) => {
    const leader = cluster.avg();
    const [follower] = cluster.others(leader);
    begin(cluster, follower);
    for (let weight = 10, since = now(); now() - since < LONGER_THAN_ITS_WAIT_MS; weight++) {
      assert.equal(leader.ctl('weight', 'web', String(weight)).status, 0);
      await sleep(500);
    }
    end(cluster, follower);
    await agree(cluster, cluster.hosts);
    if (sign) assert.match(follower.agentLog(), sign);
    for (const host of cluster.hosts) assert.doesNotMatch(host.agentLog(), /MTU|out of date/);
  });
}
