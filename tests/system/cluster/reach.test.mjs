// How agents reach each other while the network, or the way they find each other, changes.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { converged, takeovers } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { until } from '../../support/wait.mjs';

const HOLD_MS = 1000;

/** From now on multicasts reach all hosts but these. A switch does so that snoops without a querier:
 *  it forgets one host after the other, each some minutes after that host joined. */
async function forget(net, hosts) {
  const rules = hosts.map((i) =>
    `add rule bridge glt loss oifname "port${i}" ip daddr 239.255.32.22 counter name dropped drop`);
  net.nft(['flush chain bridge glt loss', ...rules].join('\n'));
  const before = net.dropped();
  if (hosts.length > 0) await until('a dropped multicast', () => net.dropped() > before);
}

const logs = (cluster) => cluster.hosts.map((host) => host.agentLog()).join('\n');

clusterTest('multicast stops, for one host after the other', { n: 3 }, async (cluster, t) => {
  const { names, net } = cluster;
  const begun = now();
  for (const deaf of [[2], [2, 3], [1, 2, 3]]) {
    await forget(net, deaf);
    await sleep(4 * HOLD_MS);
    await cluster.until(now(), converged(names), { timeout: 5000, what: `${deaf} deaf` });
  }
  assert.deepEqual(takeovers(cluster.timeline, names, begun), []);
  assert.doesNotMatch(logs(cluster), /is lost|BADAUTH|BADPACKET/);

  const avg = cluster.avg();
  avg.crash();
  const others = cluster.others(avg).map(({ name }) => name);
  await cluster.until(now(), (world) => others.some((name) =>
    world.get(name).status.d?.groups[0].state === 'Active'), { timeout: 5000, what: 'a new AVG' });
  await cluster.revive(avg);

  await forget(net, []);
  await sleep(2 * HOLD_MS);
  const before = net.sent(1);
  await sleep(4 * HOLD_MS);
  const rate = (net.sent(1) - before) / 4;
  t.diagnostic(`${rate} datagrams a second after multicast came back`);
  assert.ok(rate < 6, 'no unicasts any more');
});

clusterTest('an agent that was restarted comes back where multicast is dead', { n: 2 }, async (cluster) => {
  const { names, net } = cluster;
  await forget(net, [1, 2]);
  await sleep(3 * HOLD_MS);
  for (const host of cluster.hosts) {
    host.kill('SIGTERM');
    await host.agent.exited;
    await sleep(2 * HOLD_MS);
    const at = now();
    host.startAgent();
    await cluster.until(at, converged(names), { timeout: 10000, what: `${host.name} is back` });
  }
});

clusterTest('a cluster moves from multicast to peers', {
  n: 3, patch: (config) => { config.transport.peers = [1, 2, 3].map(ip4); },
}, async (cluster) => {
  await sleep(3 * HOLD_MS);
  assert.doesNotMatch(logs(cluster), /BADAUTH|BADPACKET/);
  for (const host of cluster.hosts) {
    const { rejected } = (await host.status()).groups[0];
    assert.ok(!rejected?.replay, JSON.stringify(rejected));
  }
});

clusterTest('a name of peers gains an address, without keys', {
  n: 3, spare: 1, peers: ['agents.test'], started: false,
}, async (cluster, t) => {
  const [first, second, late] = cluster.hosts;
  const dns = cluster.tool(4, 'dns.mjs', [ip4(4)]);
  for (const host of cluster.hosts) host.resolveBy(ip4(4));
  await dns.ask({ names: { 'agents.test': [ip4(1), ip4(2)] } });
  first.startAgent();
  second.startAgent();
  await cluster.until(now(), converged([first.name, second.name]), { timeout: 10000, what: 'two' });
  await dns.ask({ names: { 'agents.test': [ip4(1), ip4(2), ip4(3)] } });
  const at = now();
  late.startAgent();
  const took = await cluster.until(at, converged(cluster.names), { timeout: 15000, what: 'three' });
  t.diagnostic(`converged after ${Math.round(took - at)} ms`);
});

// With a key: without one, the first agent would have to name the other as its peer.
clusterTest('the address of a member that left may be another cluster\'s', {
  n: 2, peers: [ip4(1)], patch(config) {
    const file = join(config.state_dir, '../key');
    writeFileSync(file, `${'5a'.repeat(32)}\n`, { mode: 0o600 });
    config.auth = { keys: [{ id: 1, file }] };
  },
}, async (cluster) => {
  const [first, second] = cluster.hosts;
  second.kill('SIGTERM');
  await second.agent.exited;
  second.rename('other');
  second.config.transport.peers = [ip4(2)];
  second.startAgent();
  await cluster.until(now(), (world) => world.get(second.name).status.d?.groups[0].state === 'Active',
    { timeout: 10000, stable: 3 * HOLD_MS, what: 'a cluster of its own' });
  assert.deepEqual((await second.status()).groups[0].members, [], 'nobody calls it');
  assert.deepEqual((await first.status()).groups[0].members.filter(({ alive }) => alive), []);
});
