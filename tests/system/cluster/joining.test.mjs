// An agent that "cannot join" (peer_unproven): a firewall is reported, and restarts are not.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ip4 } from '../../support/cluster/net.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { until } from '../../support/wait.mjs';

const REPORTED_AFTER_MS = 3000; // of unproven datagrams, with no pause of 2 s
const DOWN_MS = 500;
const TWO_HOSTS = { n: 2, started: false };

/** Gives both hosts a key and so many groups, and starts the first one's agent. */
async function startFirst(cluster, groups = 1) {
  const file = join(cluster.dir, 'key');
  writeFileSync(file, randomBytes(32).toString('hex'), { mode: 0o600 });
  for (const { config } of cluster.hosts) {
    config.auth = { keys: [{ id: 1, file }] };
    if (groups === 2) config.groups.push({ ...config.groups[0], name: 'api', id: 11 });
  }
  const [first] = cluster.hosts;
  first.startAgent();
  await until('the first agent', async () => (await first.get('/status', { port: 8081 })).code === 200);
}

const reports = async (host) => (await host.status()).conditions.filter(({ code }) => code === 'peer_unproven');
const hasMember = async (host, { name }) =>
  (await host.status()).groups.every(({ members }) => members.some(({ node, alive }) => node === name && alive));
const unproven = async (host) => (await host.status()).counters.rejected.unproven;

/** Runs the agent of `host` until `condition` holds. Returns what `peer` reports while it is down. */
async function runOnce(host, peer, what, condition, signal = 'SIGTERM') {
  host.startAgent();
  await until(what, condition);
  host.kill(signal);
  await host.agent.exited;
  await sleep(DOWN_MS);
  return reports(peer);
}

clusterTest('an agent that restarts several times in a row is not said to be unable to join', TWO_HOSTS, async (cluster) => {
  const [peer, host] = cluster.hosts;
  await startFirst(cluster);
  let since = now();
  await until('a long series of processes that are unproven at first', async () => {
    const before = await unproven(peer);
    assert.deepEqual(await runOnce(host, peer, 'the agent to join', () => hasMember(peer, host)), []);
    // A process that hears its peer before it sends its first hello is proven at once.
    if (await unproven(peer) === before) since = now();
    return now() - since > 2 * REPORTED_AFTER_MS;
  }, 180_000);
});

for (const [groups, name] of [[1, 'one group'], [2, 'two groups']]) {
  clusterTest(`an agent behind a firewall cannot join until that opens: ${name}`, TWO_HOSTS, async (cluster) => {
    const [peer, host] = cluster.hosts;
    cluster.net.cut([[peer.i, host.i]]);
    await startFirst(cluster, groups);
    host.startAgent();
    const report = await until('the report', async () => (await reports(peer))[0]);
    assert.ok(report.text.includes(`the agent at ${ip4(host.i)} cannot join`), report.text);
    assert.match(report.remedy, /firewall accept UDP port 3222/);
    cluster.net.heal();
    await until('the agent to join', () => hasMember(peer, host));
    await until('the end of the report', async () => (await reports(peer)).length === 0);
  });
}

clusterTest('an agent that keeps restarting behind a firewall cannot join', TWO_HOSTS, async (cluster) => {
  const [peer, host] = cluster.hosts;
  await startFirst(cluster);
  await runOnce(host, peer, 'the agent to join', () => hasMember(peer, host));
  cluster.net.cut([[peer.i, host.i]]);
  // Each process is killed as soon as it is heard, so only their sum can cause the report. A slow exit would end the series.
  await until('the report', async () => {
    const before = await unproven(peer);
    return (await runOnce(host, peer, 'a hello', async () => await unproven(peer) > before, 'SIGKILL')).length > 0;
  }, 180_000);
});
