// A wrong datagram that is believed does no harm for long, from a stranger or in the name of a
// member. Nor does a claim of another's url.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { converged, weighs, wrongs } from '../../support/cluster/predicates.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { claim, forge, goodbye, hello, lastHellos, seal } from '../../support/cluster/wire.mjs';
import { until } from '../../support/wait.mjs';

const GROUP = '239.255.32.22';
const STRANGER = 4;
const HARM_MS = 120000;
const CENTURY_MS = 100 * 365 * 24 * 3600 * 1000;
const SEQ_MAX = 2 ** 53 - 1;
const KEY = randomBytes(32);

/** The greatest term or incarnation that is valid now, and for the moment that a datagram takes. */
const latest = () => Date.now() + CENTURY_MS - 1000;

// Values that no honest datagram has, by the keys of a hello.
const GREATEST = {
  'the greatest term': () => ({ 12: latest(), 13: [latest(), 'bff-1', 9] }),
  'the greatest incarnation': () => ({ 3: latest() }),
  'the greatest seq': () => ({ 4: SEQ_MAX }),
  'the greatest hold': () => ({ 8: 60000, 9: 600000 }),
};

const keyed = (config) => {
  const file = join(config.state_dir, '../key');
  writeFileSync(file, `${KEY.toString('hex')}\n`, { mode: 0o600 });
  config.auth = { mode: 'enforce', keys: [{ id: 1, file }] };
};

/** The last hello of each node, as its keys. */
async function hellos(tap) {
  await tap.ask({ record: true });
  await sleep(600);
  const { datagrams } = await tap.ask({ dump: true });
  return lastHellos(datagrams.map((text) => Buffer.from(text, 'base64')));
}

const knownMembers = async (host) => (await host.status()).groups[0].members;
const hasJoined = (hosts, node) => hosts.some((host) => host.agentLog().includes(`member ${node} joined`));

/** A member that hears a forgery in its name switches to a greater incarnation than that of its last hello. */
async function hasNewIncarnation(cluster, members) {
  const before = new Map(members.map((keys) => [keys.get(2), keys.get(3)]));
  const known = (await Promise.all(cluster.hosts.map(knownMembers))).flat();
  return known.some(({ node, incarnation }) => incarnation > before.get(node));
}

/** Waits until all is as it was, and whatever changes then still reaches every pool. */
async function recovers(cluster, t, what, at) {
  const { names } = cluster;
  const [host] = cluster.others(cluster.avg());
  const back = await cluster.until(at, converged(names),
    { timeout: HARM_MS, stable: HOLD_MS, what });
  t.diagnostic(`${what}: as before after ${Math.round(back - at)} ms`);
  for (const [weight, gets] of [['40', 40], ['auto', 100]]) {
    assert.equal(host.ctl('weight', 'web', weight).status, 0);
    await cluster.until(now(), weighs(names, host.name, gets), { timeout: 20000,
      what: `weight ${weight} after ${what}` });
  }
}

for (const [how, key, patch] of [['unsigned', undefined, undefined], ['signed', KEY, keyed]])
  clusterTest(`${how} datagrams with the greatest valid values, and false goodbyes`,
    { n: 3, spare: 1, patch }, async (cluster, t) => {
      const tap = cluster.tool(STRANGER, 'tap.mjs', [GROUP, ip4(STRANGER)]);
      const send = (payloads) => tap.ask({ send: payloads.map((payload) =>
        seal(payload, { key }).toString('base64')) });
      const harm = async (what, make, isBelieved = hasNewIncarnation) => {
        const members = await hellos(tap);
        const payloads = make(members);
        const at = now();
        await send(payloads);
        await until(`an effect of ${what}`, () => isBelieved(cluster, members));
        await recovers(cluster, t, what, at);
      };
      await harm('a claim of a stranger with each of them', (members) =>
        Object.values(GREATEST).map((greatest, k) => claim(members, { 2: `s${k}`, ...greatest() })),
      () => Object.keys(GREATEST).every((_, k) => hasJoined(cluster.hosts, `s${k}`)));
      for (const [what, greatest] of Object.entries(GREATEST))
        await harm(`${what}, in the name of each member`, (members) =>
          members.map((keys) => forge(keys, members, greatest())));
      await harm('a goodbye in the name of each member', (members) => members.map(goodbye));
      const avg = cluster.avg();
      avg.kill('SIGTERM');
      await avg.agent.exited;
      await cluster.revive(avg);
    });

clusterTest('a stranger claims the url of a gateway whose agent is dead', { n: 3, spare: 1 },
  async (cluster, t) => {
    const tap = cluster.tool(STRANGER, 'tap.mjs', [GROUP, ip4(STRANGER)]);
    const [host, ...rest] = [...cluster.others(cluster.avg()), cluster.avg()];
    const names = rest.map(({ name }) => name);
    const serves = (world) => names.every((name) => world.get(name).pool.json.gateways
      .some(({ url, weight }) => url === host.url && weight === 100));
    host.kill('SIGKILL');
    await sleep(2 * HOLD_MS);
    for (const [what, flags] of [['serves', 8], ['does not serve', 0]]) {
      const at = now();
      const incarnation = Date.now();
      const claimed = seal(hello({ 3: incarnation, 11: flags, 14: host.url }));
      await tap.ask({ send: [claimed.toString('base64')] });
      await until('the stranger among the members', async () =>
        (await knownMembers(rest.at(-1))).some((member) => member.incarnation === incarnation));
      const back = await cluster.until(at, serves, { timeout: HARM_MS, stable: 5 * HOLD_MS, what });
      t.diagnostic(`a stranger says that it ${what}: as before after ${Math.round(back - at)} ms`);
    }
  });

clusterTest('a reload takes a url out of url_allow, and back', { n: 4, patch(config) {
  config.url_allow = ['http://10.77.0.*:*'];
} }, async (cluster) => {
  const { names, timeline } = cluster;
  const avg = cluster.avg();
  const [out, ...rest] = cluster.others(avg);
  const allow = (hosts, urls) => hosts.forEach((host) => {
    host.config.url_allow = urls;
    host.writeConfig();
    const { status, stderr } = host.ctl('reload');
    assert.equal(status, 0, stderr);
  });
  const facts = [avg, ...rest].map(({ url }) => ({ url, weight: 100, from: now(), to: Infinity }));
  const at = now();
  allow([...rest, avg], ['http://10.77.0.*:8080', ...[avg, ...rest].map(({ url }) => url)]);
  await cluster.until(at, (world) => names.every((name) => !world.get(name).pool.stale
    && world.get(name).pool.json.gateways.every(({ url }) => url !== out.url)),
  { timeout: 20000, stable: 2 * HOLD_MS, what: 'pools without the url' });
  const back = now();
  allow([avg, ...rest], ['http://10.77.0.*:*']);
  await cluster.until(back, converged(names), { timeout: 20000, what: 'all as before' });
  assert.deepEqual(wrongs(timeline, names, facts), []);
});
