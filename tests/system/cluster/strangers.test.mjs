// Datagrams that prove nothing change nothing but counters.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { ip4, processUse } from '../../support/cluster/net.mjs';
import { converged, moves, takeovers } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { claim, hello, lastHellos, open, seal } from '../../support/cluster/wire.mjs';
import { until } from '../../support/wait.mjs';

// Timers that a busy machine cannot break: a change is no noise then.
const CALM = { hello: 200, hold: 1500 };
const GROUP = '239.255.32.22';
const COUNT = 10000;
const KEY = randomBytes(32);
const STRANGER = 4;

const keyed = {
  n: 3, spare: 1, ...CALM,
  patch(config) {
    const file = join(config.state_dir, '../key');
    writeFileSync(file, `${KEY.toString('hex')}\n`, { mode: 0o600 });
    config.auth = { mode: 'enforce', keys: [{ id: 1, file }] };
  },
};

const startTap = (cluster, i = STRANGER) => cluster.tool(i, 'tap.mjs', [GROUP, ip4(i)]);

async function record(tap, ms) {
  await tap.ask({ record: true });
  await sleep(ms);
  await tap.ask({ record: false });
  const { datagrams } = await tap.ask({ dump: true });
  assert.ok(datagrams.length >= 10, `only ${datagrams.length} datagrams were heard`);
  return datagrams.map((text) => Buffer.from(text, 'base64'));
}

/** `list`, repeated up to COUNT. */
const fill = (list) => Array.from({ length: COUNT }, (_, k) => list[k % list.length]);

async function rejected(cluster) {
  const sums = new Map();
  for (const host of cluster.hosts.filter(({ agent }) => !agent.exit))
    for (const [reason, n] of Object.entries((await host.status()).counters.rejected))
      sums.set(reason, (sums.get(reason) ?? 0) + n);
  return sums;
}

/** Waits until every agent has rejected at least `count` datagrams for that reason. */
const untilRejected = ({ hosts }, reason, count) => Promise.all(hosts.map((host) =>
  until(`${host.name} to reject ${count} datagrams as ${reason}`, async () => (await host.status()).counters.rejected[reason] >= count)));

/** Sends them and proves that nothing happened: no change of state, pool, members or terms, fewer
 *  log lines than one per cause, node and 10 s, and (where told) that they were counted. */
async function harmless(cluster, t, tap, what, datagrams, { counted = true } = {}) {
  const { timeline, names } = cluster;
  const up = names.filter((name) => !cluster.host(name).agent.exit);
  const before = await rejected(cluster);
  const lines = up.map((name) => cluster.host(name).agentLog().split('\n').length);
  const snapshot = () => JSON.stringify(up.map((name) => {
    const { pool, status } = timeline.world().get(name);
    return [pool.body, pool.stale, status.d];
  }));
  const state = snapshot();
  const at = now();
  const { sent } = await tap.ask({ send: datagrams.map((d) => d.toString('base64')) });
  await sleep(2 * CALM.hello);
  const after = await rejected(cluster);
  const more = [...after].map(([reason, n]) => [reason, n - (before.get(reason) ?? 0)])
    .filter(([, n]) => n > 0);
  const refused = more.reduce((sum, [, n]) => sum + n, 0);
  t.diagnostic(`${what}: ${sent} sent, ${refused} counted (${more.map(([r, n]) => `${r} ${n}`)
    .join(', ')})`);
  assert.equal(snapshot(), state, `${what}: something changed`);
  assert.deepEqual(takeovers(timeline, up, at), [], what);
  assert.deepEqual(moves(timeline, up, at), [], what);
  up.forEach((name, k) => {
    const log = cluster.host(name).agentLog().split('\n').slice(lines[k] - 1)
      .filter((line) => line && !line.includes('cleared: no datagram was rejected'));
    assert.ok(log.length <= 2 * Math.max(1, more.length), `${what}: ${log.join('\n')}`);
  });
  // The kernel may drop some on the way in. The agent counts all that it gets.
  if (counted) assert.ok(refused >= 0.9 * sent, `${what}: only ${refused} of ${sent} counted`);
}

function flip(datagram, k) {
  const copy = Buffer.from(datagram);
  copy[Math.floor(k / 8) % copy.length] ^= 1 << (k % 8);
  return copy;
}

/** The payload with the number of another group (key 1 follows the kind, both one byte). */
function otherGroup(payload) {
  const copy = Buffer.from(payload);
  const at = copy.indexOf(Buffer.from([0x01, 0x0a]));
  copy[at + 1] = 11;
  return copy;
}

// After 30 s, a check's changed latency would give the pool a new version (rule R1).
const withoutLatency = { ...keyed, patch(config) {
  keyed.patch(config);
  config.groups[0].checks = [];
} };

clusterTest('datagrams that a stranger can make', withoutLatency, async (cluster, t) => {
  const tap = startTap(cluster);
  const heard = await record(tap, 1500);
  const payloads = heard.map((datagram) => open(datagram).payload);
  const forged = claim(lastHellos(heard));
  const wrong = randomBytes(32);
  const check = (what, list) => harmless(cluster, t, tap, what, fill(list));

  await check('without a key', [seal(forged), ...payloads.map((payload) => seal(payload))]);
  await check('with a wrong key', [seal(forged, { key: wrong }),
    ...payloads.map((payload) => seal(payload, { key: wrong }))]);
  await check('with an unknown key id', payloads.map((payload) =>
    seal(payload, { key: KEY, keyId: 7 })));
  await check('recorded and replayed', heard);
  await check('bit-flipped', Array.from({ length: COUNT }, (_, k) =>
    flip(heard[k % heard.length], Math.floor(k / heard.length) * 7)));
  await check('truncated', Array.from({ length: COUNT }, (_, k) => {
    const datagram = heard[k % heard.length];
    return datagram.subarray(0, 1 + (k % (datagram.length - 1)));
  }));
  await check('of another cluster label', payloads.map((payload) =>
    seal(payload, { key: KEY, cluster: 'other' })));
  await check('of another group', payloads.map((payload) =>
    seal(otherGroup(payload), { key: KEY })));
  await check('signed but malformed', Array.from({ length: 500 }, (_, k) => {
    const payload = payloads[k % payloads.length];
    return seal(payload.subarray(0, k % payload.length), { key: KEY });
  }));
  await check('noise', Array.from({ length: 500 }, (_, k) => randomBytes(k % 1400)));
});

clusterTest('a recording, its sender dead and the receivers restarted', keyed,
  async (cluster, t) => {
    const tap = startTap(cluster);
    const heard = await record(tap, 1500);
    const [dead, ...rest] = [cluster.avg(), ...cluster.others(cluster.avg())];
    const names = rest.map(({ name }) => name);
    dead.crash();
    for (const host of rest) {
      host.kill('SIGKILL');
      await host.agent.exited;
      host.startAgent();
    }
    await cluster.until(now(), (world) => names.every((name) =>
      world.get(name).status.d?.groups[0].alive.length === 1)
      && names.filter((name) => world.get(name).status.d.groups[0].state === 'Active').length
        === 1, { timeout: 10000, stable: 3000, what: 'the two that live' });
    await harmless(cluster, t, tap, 'replayed', fill(heard));
  });

clusterTest('a recording, all agents restarted', keyed, async (cluster, t) => {
  const tap = startTap(cluster);
  const heard = await record(tap, 1500);
  for (const host of cluster.hosts) {
    host.kill('SIGKILL');
    await host.agent.exited;
  }
  const at = now();
  cluster.hosts.forEach((host) => host.startAgent());
  await cluster.until(at, converged(cluster.names), { timeout: 10000, stable: 2000,
    what: 'all are back' });
  await harmless(cluster, t, tap, 'replayed', fill(heard));
});

clusterTest('without keys a stranger from elsewhere is not believed',
  { n: 2, spare: 1, ...CALM, peers: [ip4(1), ip4(2)] }, async (cluster, t) => {
    const tap = cluster.tool(3, 'tap.mjs', [GROUP, ip4(3)]);
    const forged = [claim([]), hello({})].map((payload) => seal(payload));
    // The first probes change the table once more after the cluster has converged.
    await until('the last table of the cold start', async () => {
      const [group] = (await cluster.host('bff-1').status()).groups;
      return group.gateways.every(({ probe }) => probe === 'ok')
        && cluster.timeline.world().get('bff-1').status.d?.groups[0].version === group.table_version;
    });
    const before = JSON.stringify(cluster.timeline.world().get('bff-1').status.d);
    for (const to of [ip4(1), ip4(2)])
      await tap.ask({ send: forged.map((d) => d.toString('base64')), to, rounds: 500 });
    await untilRejected(cluster, 'source', forged.length);
    await sleep(3 * CALM.hello);
    assert.equal(JSON.stringify(cluster.timeline.world().get('bff-1').status.d), before);
    t.diagnostic('1,000 datagrams from an address outside `peers`');
  });

clusterTest('with the key, a node that is on no list of peers becomes a member',
  { ...keyed, spare: 0, peers: [ip4(1), ip4(2)] }, async (cluster) => {
    assert.ok(converged(cluster.names)(cluster.timeline.world()));
  });

clusterTest('a flood of datagrams with a bad signature changes no role', { ...keyed, release: [3] },
  async (cluster, t) => {
    const { names, timeline } = cluster;
    const seconds = Number(process.env.GLBP_FLOOD_S ?? 5);
    const tap = startTap(cluster);
    const bad = Array.from({ length: 200 }, () => seal(hello({}), { key: randomBytes(32) })
      .toString('base64'));
    // The address sanitizer keeps freed memory back, so only the release build's figures count.
    const memoryKb = () => processUse(cluster.hosts[2].agent.pid).rss_kb;
    const before = memoryKb();
    const at = now();
    const { sent } = await tap.ask({ send: bad, rate: 20000, rounds: seconds * 100 });
    t.diagnostic(`${Math.round((sent * 1000) / (now() - at))} datagrams/s`);
    await untilRejected(cluster, 'bad_mac', bad.length); // the kernel may drop most of a flood
    assert.deepEqual(takeovers(timeline, names, at), []);
    assert.deepEqual(moves(timeline, names, at), []);
    for (const host of cluster.hosts) {
      const { groups: [{ members }] } = await host.status();
      const live = members.filter(({ alive }) => alive);
      assert.deepEqual(live.map(({ node }) => node).sort(), cluster.others(host).map(({ name }) => name));
      for (const { node, max_gap_ms } of live) {
        t.diagnostic(`${node} at ${host.name}: longest silence ${max_gap_ms} ms`);
        assert.ok(max_gap_ms < CALM.hold, `${node} at ${host.name}: ${max_gap_ms} ms`);
      }
    }
    const grown = memoryKb() - before;
    t.diagnostic(`memory grew by ${grown} kB`);
    assert.ok(grown < 4096, `${grown} kB more`);
  });
