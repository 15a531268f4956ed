// Clusters that mix the current build with the last release, built from the Git history.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GLBPD } from '../../support/cluster/cluster.mjs';
import { oneAvg, outOfPools, servedBy, shares, weighs, wrongs } from '../../support/cluster/predicates.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { buildRelease, lacks, LAST_RELEASE } from '../../support/releases.mjs';

const MALFORMED = ['magic', 'bad_mac', 'truncated', 'trailing', 'type', 'range', 'order', 'missing', 'count'];

const until = (cluster, what, predicate) => cluster.until(now(), predicate, { timeout: 30000, stable: 300, what });

/** One leader, a standby and the same traffic everywhere. The JSON differs between versions. */
const agreed = (names) => (world) => oneAvg(names)(world) && servedBy(names, names)(world)
  && names.every((name) => world.get(name).pool.json.standby !== '' && !world.get(name).pool.stale)
  && new Set(names.map((name) => shares(world.get(name).pool.json))).size === 1;

function writeKey(cluster) {
  const file = join(cluster.dir, 'key');
  writeFileSync(file, randomBytes(32).toString('hex'), { mode: 0o600 });
  return file;
}

async function start(cluster, programs) {
  const auth = { keys: [{ id: 1, file: writeKey(cluster) }] };
  for (const host of cluster.hosts) {
    host.config.auth = auth;
    host.config.groups[0].priority = 200 - host.i;
    host.config.groups[0].preempt = { enabled: true, delay_ms: 0 };
    host.program = programs[host.i - 1];
    host.startAgent();
  }
  await until(cluster, 'the cold start', (world) => agreed(cluster.names)(world) && cluster.avg() === cluster.hosts[0]);
}

async function failOver(cluster, leader, follower) {
  await start(cluster, [leader, follower, leader]);
  const [first, second] = cluster.hosts;
  for (const [command, weight] of [['weight web 40', 40], ['drain web', 0], ['undrain web', 40]]) {
    assert.equal(second.ctl(...command.split(' ')).status, 0);
    await until(cluster, command, weighs(cluster.names, second.name, weight));
  }
  const rest = cluster.names.slice(1);
  first.crash();
  await until(cluster, 'the failover', (world) => agreed(rest)(world) && outOfPools(rest, first.name)(world)
    && cluster.avg() === second);
  for (const host of cluster.others(first)) {
    const { rejected } = (await host.status()).counters;
    assert.deepEqual(MALFORMED.filter((reason) => rejected[reason] !== 0), []);
  }
}

async function restartWith(cluster, program) {
  for (const host of cluster.hosts) {
    host.kill('SIGTERM');
    assert.equal((await host.agent.exited).code, 0);
    host.program = program;
    host.startAgent();
    await until(cluster, `the restart of ${host.name}`, agreed(cluster.names));
    assert.doesNotMatch(host.agentLog(), /%GLBP-4-STATE:/);
  }
}

async function upgradeAndRollBack(cluster, old) {
  await start(cluster, [old, old, old]);
  const from = now();
  await restartWith(cluster, GLBPD);
  await restartWith(cluster, old);
  const facts = cluster.hosts.map(({ url }) => ({ url, weight: 100, from, to: now() }));
  assert.deepEqual(wrongs(cluster.timeline, cluster.names, facts), []);
}

/** The leader drains last, so that it has nobody to hand over to. */
async function drainAll(cluster, programs) {
  const { names, hosts: [leader, second, third] } = cluster;
  leader.config.groups[0].refresh_ms = third.config.groups[0].refresh_ms = 500;
  await start(cluster, programs);
  const { status, stderr } = third.ctl('drain', 'web', '--wait');
  assert.deepEqual([status, stderr], [0, '']);
  second.ctl('drain', 'web');
  await until(cluster, 'the second drain', weighs(names, second.name, 0, 'draining'));
  leader.ctl('drain', 'web');
  await until(cluster, 'the last drain', (world) => cluster.hosts.every((host) =>
    weighs(names, host.name, host === leader ? 100 : 0, 'draining')(world)));
  await leader.fault({ status: 503 });
  await until(cluster, 'the fallback', (world) => weighs(names, second.name, 100)(world)
    && weighs(names, third.name, 0)(world));
}

const CASES = {
  'it follows the order of drains': (cluster, old) => drainAll(cluster, [GLBPD, old, old]),
  'drains keep their order while it leads': (cluster, old) => drainAll(cluster, [old, GLBPD, GLBPD]),
  'it leads, and the current build takes over': (cluster, old) => failOver(cluster, old, GLBPD),
  'it takes over from the current build': (cluster, old) => failOver(cluster, GLBPD, old),
  'a rolling upgrade and rollback keep every gateway in rotation': upgradeAndRollBack,
};

const skip = lacks(LAST_RELEASE);
if (skip) {
  test(`a cluster mixed with ${LAST_RELEASE}`, { skip });
} else {
  for (const [name, run] of Object.entries(CASES))
    clusterTest(`${LAST_RELEASE}: ${name}`, { n: 3, started: false }, async (cluster) => run(cluster, await buildRelease(LAST_RELEASE)));
}
