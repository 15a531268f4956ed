// Signed clusters that mix the current build with real releases, built from git history.
// The releases are divided among mixed-*.test.mjs, so that they run in parallel.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GLBPD } from '../../support/cluster/cluster.mjs';
import { oneAvg, outOfPools, servedBy, shares, weighs, wrongs } from '../../support/cluster/predicates.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { buildRelease, lacks } from '../../support/releases.mjs';

const MALFORMED = ['magic', 'bad_mac', 'truncated', 'trailing', 'type', 'range', 'order', 'missing', 'count'];

const until = (cluster, what, predicate) => cluster.until(now(), predicate, { timeout: 30000, stable: 300, what });

/** One leader, a standby and the same traffic everywhere. The JSON differs between versions. */
const agreed = (names) => (world) => oneAvg(names)(world) && servedBy(names, names)(world)
  && names.every((name) => world.get(name).pool.json.standby !== '' && !world.get(name).pool.stale)
  && new Set(names.map((name) => shares(world.get(name).pool.json))).size === 1;

async function start(cluster, programs) {
  const file = join(cluster.dir, 'key');
  writeFileSync(file, randomBytes(32).toString('hex'), { mode: 0o600 });
  for (const host of cluster.hosts) {
    host.config.auth = { keys: [{ id: 1, file }] };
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

async function upgradeAndRollBack(cluster, old) {
  await start(cluster, [old, old, old]);
  const from = now();
  for (const program of [GLBPD, old]) {
    for (const host of cluster.hosts) {
      host.kill('SIGTERM');
      assert.equal((await host.agent.exited).code, 0);
      host.program = program;
      host.startAgent();
      await until(cluster, `the restart of ${host.name}`, agreed(cluster.names));
      assert.doesNotMatch(host.agentLog(), /%GLBP-4-STATE:/);
    }
  }
  const facts = cluster.hosts.map(({ url }) => ({ url, weight: 100, from, to: now() }));
  assert.deepEqual(wrongs(cluster.timeline, cluster.names, facts), []);
}

/** The old agent serves the weights of rules that it does not know. */
async function applyNewRules(cluster, old) {
  const { names, hosts: [leader, current, outdated] } = cluster;
  Object.assign(leader.config.groups[0], { panic_threshold: 100, slow_start_ms: 3600000 });
  await start(cluster, [GLBPD, GLBPD, old]);
  await current.fault({ status: 503 });
  await until(cluster, 'panic mode', weighs(names, current.name, 100, 'suspect'));
  await outdated.fault({ status: 503 });
  await until(cluster, 'no panic weight from the old agent', weighs(names, outdated.name, 0, 'down'));
  await outdated.fault({ status: 0 });
  await until(cluster, 'slow start', weighs(names, outdated.name, 10));
}

async function evictUnderOldLeader(cluster, old) {
  const [leader, current, gone] = cluster.hosts;
  await start(cluster, [old, GLBPD, GLBPD]);
  gone.kill('SIGTERM');
  await until(cluster, 'the shutdown', weighs([leader.name, current.name], gone.name, 100, 'suspect'));
  const { status, stderr } = current.ctl('evict', gone.name);
  assert.equal(status, 1);
  assert.match(stderr, /older than 0\.2\.0/);
}

/** Both versions know eviction, so either may request it from the other. */
async function evictAcrossVersions(cluster, leading, following) {
  const [leader, follower, gone] = cluster.hosts;
  const rest = [leader.name, follower.name];
  await start(cluster, [leading, following, following]);
  gone.kill('SIGTERM');
  await until(cluster, 'the shutdown', weighs(rest, gone.name, 100, 'suspect'));
  const { status, stderr } = follower.ctl('evict', gone.name);
  assert.equal(status, 0, stderr);
  await until(cluster, 'the eviction', outOfPools(rest, gone.name));
}

/** The leader drains last, so that it has nobody to hand over to. */
async function drainAll(cluster, programs, weightOfOthers) {
  const { names, hosts: [leader, second, third] } = cluster;
  leader.config.groups[0].refresh_ms = third.config.groups[0].refresh_ms = 500;
  await start(cluster, programs);
  const { status, stderr } = third.ctl('drain', 'web', '--wait');
  assert.deepEqual([status, stderr], [0, '']);
  second.ctl('drain', 'web');
  await until(cluster, 'the second drain', weighs(names, second.name, 0, 'draining'));
  leader.ctl('drain', 'web');
  await until(cluster, 'the last drain', (world) => cluster.hosts.every((host) =>
    weighs(names, host.name, host === leader ? 100 : weightOfOthers, 'draining')(world)));
  await leader.fault({ status: 503 });
  await until(cluster, 'the fallback', (world) => weighs(names, second.name, 100)(world)
    && weighs(names, third.name, weightOfOthers)(world));
}

const EVERY_RELEASE = {
  'it follows the order of drains': (cluster, old) => drainAll(cluster, [GLBPD, old, old], 0),
  'it leads, and the current build takes over': (cluster, old) => failOver(cluster, old, GLBPD),
  'it takes over from the current build': (cluster, old) => failOver(cluster, GLBPD, old),
  'a rolling upgrade and rollback keep every gateway in rotation': upgradeAndRollBack,
};
const BEFORE_DRAIN_ORDER = {
  ...EVERY_RELEASE,
  'drains work, without an order, while it leads': (cluster, old) => drainAll(cluster, [old, GLBPD, GLBPD], 100),
};
const WITH_DRAIN_ORDER = {
  ...EVERY_RELEASE,
  'drains keep their order while it leads': (cluster, old) => drainAll(cluster, [old, GLBPD, GLBPD], 0),
};
/** The cases of releases that need others than WITH_DRAIN_ORDER. */
const EARLY_CASES = {
  '97ecadd': {
    ...BEFORE_DRAIN_ORDER,
    'it follows panic mode and slow start': applyNewRules,
    'evict fails clearly while it leads': evictUnderOldLeader,
  },
  '0.2.0': {
    ...BEFORE_DRAIN_ORDER,
    'evict works while it leads': (cluster, old) => evictAcrossVersions(cluster, old, GLBPD),
    'evict works while it follows': (cluster, old) => evictAcrossVersions(cluster, GLBPD, old),
  },
};

function skipReason(release) {
  if (release === '97ecadd' && spawnSync('pkg-config', ['--atleast-version=1', 'libmicrohttpd']).status === 0)
    return `${release} needs libmicrohttpd 0.9.x`;
  return lacks(release);
}

/** Adds the tests of a release, given by its name in tests/releases.txt. */
export function testMixedWith(release) {
  const skip = skipReason(release);
  if (skip) {
    test(`a cluster mixed with ${release}`, { skip });
    return;
  }
  for (const [name, run] of Object.entries(EARLY_CASES[release] ?? WITH_DRAIN_ORDER))
    clusterTest(`${release}: ${name}`, { n: 3, started: false }, async (cluster) => run(cluster, await buildRelease(release)));
}
