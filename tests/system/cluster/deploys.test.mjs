// Agents and gateways are restarted and replaced. A gateway that serves has its weight at every
// look, whatever becomes of its agent.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterTest, SLACK, within } from '../../support/cluster/testing.mjs';
import { converged, weighs, wrongs } from '../../support/cluster/predicates.mjs';
import { isBuilt, roll, startPage } from '../../support/experiments/rolls.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';

const HOLD_MS = 1000;
const APART_MS = 5000;
const KEPT_MS = 500; // the state file is written ten times a second
const period = 25;

const served = (host, weight = 100) => ({ url: host.url, weight, from: now(), to: Infinity });

async function restart(host, signal) {
  host.kill(signal);
  await host.agent.exited;
  const at = now();
  host.startAgent();
  return at;
}

for (const signal of ['SIGTERM', 'SIGKILL'])
  clusterTest(`agents restarted in turn by ${signal}: every gateway has its weight at every look`,
    { n: 3, period }, async (cluster) => {
      const { names, timeline } = cluster;
      await sleep(KEPT_MS);
      const facts = cluster.hosts.map((host) => served(host));
      for (const host of cluster.hosts) {
        const at = await restart(host, signal);
        await sleep(APART_MS);
        const answers = timeline.asked(host.name, 'pool', at).filter(({ code }) => code !== 0);
        assert.deepEqual(answers.filter(({ code }) => code !== 200), [], 'it had no pool');
      }
      assert.deepEqual(wrongs(timeline, names, facts), []);
      assert.ok(converged(names)(timeline.world()));
    });

/** What must hold of every pool while gateways are replaced. */
function assertSound({ timeline, names }, from, facts) {
  assert.deepEqual(wrongs(timeline, names, facts), []);
  const twice = (world) => names.some((name) => {
    const urls = world.get(name).pool.json?.gateways.map(({ url }) => url) ?? [];
    return new Set(urls).size < urls.length;
  });
  assert.ok(timeline.longest(from, now(), twice) <= HOLD_MS + 2000, 'a url stands twice');
  const minority = names.flatMap((name) => timeline.pools(name, from))
    .filter(({ seen }) => !seen.json.majority);
  assert.deepEqual(minority.map(({ seen }) => seen.body), []);
}

/** Starts agent and BFF of that host under a new name, and waits until every pool has it. */
async function enter(cluster, t, host, node) {
  host.rename(node);
  await host.startBff();
  const at = now();
  host.startAgent();
  const looking = cluster.hosts.filter(({ agent }) => agent && !agent.exit)
    .map(({ name }) => name);
  const seen = await cluster.until(at, weighs(looking, node, 100, 'active'),
    { timeout: 20000, what: `${node} in every pool` });
  within(t, `${node} has its weight`, seen - at, 2000); // its process has to start, too
  return served(host);
}

async function leave(host) {
  host.kill('SIGTERM');
  host.bff.kill('SIGKILL');
  await Promise.all([host.agent.exited, host.bff.exited]);
  return now();
}

clusterTest('ten gateways replaced one by one by others at their addresses', { n: 10, period: 50, timeout: 400000 },
  async (cluster, t) => {
    const begin = now();
    const facts = new Map(cluster.hosts.map((host) => [host, served(host)]));
    const past = [];
    for (const host of cluster.hosts) {
      facts.get(host).to = now();
      past.push(facts.get(host));
      await leave(host);
      facts.set(host, await enter(cluster, t, host, `next-${host.i}`));
    }
    await sleep(HOLD_MS + 2000);
    assertSound(cluster, begin, [...past, ...facts.values()]);
  });

clusterTest('ten gateways replaced one by one by others at new addresses', { n: 10, spare: 10,
  period: 50, timeout: 400000 }, async (cluster, t) => {
  const begin = now();
  const facts = new Map(cluster.hosts.map((host) => [host, served(host)]));
  for (const old of [...cluster.hosts]) {
    const host = await cluster.addHost();
    facts.set(host, await enter(cluster, t, host, `next-${host.i}`));
    facts.get(old).to = now();
    const left = await leave(old);
    facts.set(`${old.name} gone`, { url: old.url, weight: 0, from: left + HOLD_MS + 2000,
      to: Infinity });
    // Its poller would go on connecting in vain, at the expense of the agents.
    await cluster.until(left, (world) => Object.values(world.get(old.name)).every(({ code }) => code === 0),
      { timeout: 20000, what: `no response from ${old.name}` });
    old.poller.kill('SIGKILL');
  }
  await sleep(HOLD_MS + 3000);
  assertSound(cluster, begin, [...facts.values()]);
});

clusterTest('a container of three is killed and replaced at its address by another, five times',
  { n: 3, period }, async (cluster, t) => {
    const begin = now();
    const facts = new Map(cluster.hosts.map((host) => [host, served(host)]));
    const past = [];
    for (const [k, gap] of [0, 200, 1000, 4000, 0].entries()) {
      const host = cluster.hosts[k % 3];
      const at = host.crash();
      facts.get(host).to = at;
      past.push(facts.get(host));
      await Promise.all([host.agent.exited, host.bff.exited]);
      await sleep(gap);
      if (gap > HOLD_MS + 2000)
        past.push({ url: host.url, weight: 0, from: at + HOLD_MS + 2000, to: now() });
      facts.set(host, await enter(cluster, t, host, `next-${k}`));
    }
    await sleep(HOLD_MS + 2000);
    assertSound(cluster, begin, [...past, ...facts.values()]);
  });

const done = ({ status, stderr }) => assert.equal(status, 0, stderr);

clusterTest('commands of the operator hold at every look while agents restart', { n: 4, period,
  patch(config) {
    config.groups[0].checks.push({ name: 'maintenance', file: join(config.state_dir, '../drain'),
      drain: true });
  } }, async (cluster) => {
  const { names, timeline } = cluster;
  const [drained, filed, light, plain] = cluster.hosts;
  const file = filed.config.groups[0].checks[1].file;
  done(drained.ctl('drain', 'web'));
  writeFileSync(file, '');
  done(light.ctl('weight', 'web', '5'));
  const commanded = [[drained, 0, 'draining'], [filed, 0, 'draining'], [light, 5, 'active'],
    [plain, 100, 'active']];
  const settled = (world) => commanded.every(([{ name }, weight, state]) =>
    weighs(names, name, weight, state)(world));
  await cluster.until(now(), settled, { timeout: 10000, stable: KEPT_MS, what: 'the commands' });
  const facts = commanded.map(([host, weight]) => served(host, weight));
  for (const signal of ['SIGTERM', 'SIGKILL'])
    for (const host of cluster.hosts) {
      const at = await restart(host, signal);
      await cluster.until(at, settled, { timeout: 10000, stable: HOLD_MS, what: 'its return' });
    }
  assert.deepEqual(wrongs(timeline, names, facts), []);

  const at = now();
  done(drained.ctl('undrain', 'web'));
  rmSync(file);
  done(light.ctl('weight', 'web', 'auto'));
  await cluster.until(at, converged(names), { timeout: 10000, what: 'every weight is back' });
});

clusterTest('a gateway that drained gets no traffic before it answers again', { n: 3, period,
  patch(config) {
    config.groups[0].checks[0].interval_ms = 1000; // the default
    config.groups[0].checks.push({ name: 'maintenance', file: join(config.state_dir, '../drain'),
      drain: true, interval_ms: 100 });
  } }, async (cluster) => {
  const { names, timeline, hosts: [host] } = cluster;
  const { file } = host.config.groups[0].checks[1];
  const facts = [];
  for (const [drain, undrain] of [
    [() => done(host.ctl('drain', 'web')), () => done(host.ctl('undrain', 'web'))],
    [() => writeFileSync(file, ''), () => rmSync(file)]]) {
    const at = now();
    drain();
    const out = await cluster.until(at, weighs(names, host.name, 0, 'draining'),
      { timeout: 10000, what: 'the drain' });
    // Its check still says up.
    await host.bff.end();
    undrain();
    await sleep(HOLD_MS);
    const back = now();
    facts.push({ url: host.url, weight: 0, from: out, to: back });
    await host.startBff();
    await cluster.until(back, converged(names), { timeout: 10000, what: 'its traffic' });
  }
  assert.deepEqual(wrongs(timeline, names, facts), []);
});

/** Once the majority is back, the last two agents must start within this time, or their gateways rightly leave the pool. */
const TIMEOUT_MS = 6000;

clusterTest('four of five agents are dead for longer than timeout_ms: all five gateways serve',
  { n: 5, period, patch: ({ groups: [group] }) => { group.timers = { timeout_ms: TIMEOUT_MS }; } },
  async (cluster) => {
    const { names, timeline } = cluster;
    const facts = cluster.hosts.map((host) => served(host));
    const [last, ...dead] = cluster.hosts;
    await sleep(500); // the pool is in the state files, out of which agents serve it at first
    for (const host of dead) host.kill('SIGKILL');
    await sleep(HOLD_MS + 2 * TIMEOUT_MS + 1000);
    const back = now();
    for (const host of dead) {
      host.startAgent();
      await sleep(400);
    }
    await cluster.until(back, converged(names),
      { timeout: 20000, stable: HOLD_MS, what: 'all five' });
    assert.deepEqual(wrongs(timeline, names, facts), []);
    assert.equal(last.agent.exit, null);
  });

clusterTest('three hosts rolled: no request of a page fails', { n: 3, spare: 2,
  patch: ({ groups: [group] }) => { group.refresh_ms = 1000; } }, async (cluster, t) => {
  assert.ok(isBuilt(), 'client/dist is missing: run npm ci && npm run build in client/');
  const pages = ['plain', 'package'].map((kind, k) => startPage(cluster, 4 + k, kind));
  const start = now();
  await roll(cluster);
  // After a stall of over the hold time, requests wait for seconds.
  const isInTime = within(t, 'the longest stall of the machine', cluster.timeline.lateness(start), HOLD_MS / SLACK);
  for (const page of pages) {
    const { sent, lost, gateways } = await page.count();
    t.diagnostic(`${page.kind}: ${lost} of ${sent} failed`);
    if (isInTime) assert.deepEqual(page.failures, []);
    assert.ok(Object.keys(gateways).length > 1, `${page.kind}: it stayed at one gateway`);
  }
});
