// Keys are added and removed host by host, and a dead host is forgotten. No gateway loses its weight,
// and no agent is lost.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RELEASE } from '../../support/cluster/cluster.mjs';
import { HELLO_MS } from '../../support/cluster/config.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { converged, takeovers, wrongs } from '../../support/cluster/predicates.mjs';
import { now, run, sleep } from '../../support/cluster/sh.mjs';
import { codeBlocks } from '../../support/manual.mjs';
import { eventually, until } from '../../support/wait.mjs';

const KEYS = [1, 2].map(() => randomBytes(32).toString('hex'));
const FIRST_KEY_STEPS = codeBlocks('first-key-permissive', 'first-key-required')
  .map((code) => {
    const { keys, mode } = JSON.parse(`{${code}}`).auth;
    return [keys.map(({ id }) => id), mode];
  });

/** What `auth` says of these keys; the files are made when they are named first. */
function auth(host, ids, mode) {
  const keys = ids.map((id) => {
    const file = join(host.dir, `key-${id}`);
    writeFileSync(file, KEYS[id - 1], { mode: 0o600 });
    return { id, file };
  });
  return { ...(mode && { mode }), keys };
}

const reload = (host) => {
  host.writeConfig();
  const { status, stderr } = host.ctl('reload');
  assert.equal(status, 0, stderr);
};

const restart = async (host) => {
  host.kill('SIGTERM');
  await host.agent.exited;
  host.startAgent();
};

async function signsWith(cluster, key) {
  await eventually(async () => {
    const keys = await Promise.all(cluster.hosts.map((host) =>
      host.status().then(({ key }) => key, () => 'nothing: it does not answer')));
    assert.ok(keys.every((used) => used === key), `signs with ${keys}, not with ${key}`);
  }, 10000);
}

for (const [how, apply, n] of [['reload', reload, 3], ['restart', restart, 2]])
  clusterTest(`${n} hosts get their first key and the next one, host by host, by ${how}`, { n },
    async (cluster) => {
      const from = now();
      const facts = cluster.hosts.map(({ url }) => ({ url, weight: 100, from, to: Infinity }));
      const steps = [...FIRST_KEY_STEPS, [[1, 2]], [[2]]];
      for (const [ids, mode] of steps) {
        for (const host of cluster.hosts) {
          host.config.auth = auth(host, ids, mode);
          await apply(host);
          await sleep(1500);
        }
        await signsWith(cluster, ids.at(-1));
      }
      await cluster.until(now(), converged(cluster.names), { timeout: 5000, what: 'the end' });
      assert.deepEqual(wrongs(cluster.timeline, cluster.names, facts), []);
      if (how === 'restart') return;
      assert.deepEqual(takeovers(cluster.timeline, cluster.names, from), []);
      for (const host of cluster.hosts)
        assert.doesNotMatch(host.agentLog(), /is lost/, host.name);
    });

clusterTest('a host that made a key of its own keeps the old one in use', { n: 3 },
  async (cluster) => {
    const last = cluster.hosts[2];
    for (const ids of [[1], [1, 2]]) {
      for (const host of cluster.hosts) {
        host.config.auth = auth(host, ids, ids.length === 1 ? 'permissive' : undefined);
        if (ids.length === 2 && host === last)
          writeFileSync(join(host.dir, 'key-2'), randomBytes(32).toString('hex'), { mode: 0o600 });
        reload(host);
      }
      await signsWith(cluster, 1);
    }
    await sleep(3000);
    await signsWith(cluster, 1);
    for (const host of cluster.hosts)
      assert.doesNotMatch(host.agentLog(), /is lost/, host.name);
    assert.match((await cluster.hosts[0].status()).warnings.join('\n'),
      /key 2 is not in use yet: bff-3 has a different key with that ID/);
    last.config.auth = auth(last, [1, 2]);
    reload(last);
    await signsWith(cluster, 2);
  });

clusterTest('a reload drops no key while other hosts reach the agent, unless the file has an empty list', { n: 1 },
  async ({ hosts: [host] }) => {
    host.config.auth = auth(host, [1]);
    reload(host);
    const { transport } = host.config;
    for (const [settings, error] of [[{}, /auth\.keys: is missing/], [{ transport: { listen: '127.0.0.1' } }, /restart the agent/]]) {
      Object.assign(host.config, { auth: undefined }, settings);
      host.writeConfig();
      assert.match(host.ctl('reload').stderr, error);
      assert.equal((await host.status()).auth, 'enforce');
    }
    Object.assign(host.config, { auth: { keys: [] }, transport });
    reload(host);
    await eventually(async () => assert.match((await host.status()).warnings.join('\n'), /no keys/));
  });

clusterTest('a dead host is forgotten at once, and comes back as any other', { n: 3 },
  async (cluster, t) => {
    const avg = cluster.avg();
    const [dead, other] = cluster.others(avg);
    assert.match(avg.ctl('forget', dead.name).stderr, /still in rotation: stop it first/);
    dead.crash();
    await sleep(2500); // a dead host must stay listed until it is forgotten
    await until('the dead gateway to leave rotation', async () => (await avg.json('/pool')).gateways
      .some(({ id, alive }) => id === dead.name && !alive));
    const listed = (world) => cluster.names.some((name) => name !== dead.name
      && world.get(name).pool.json.gateways.some(({ id }) => id === dead.name));
    assert.ok(listed(cluster.timeline.world()));
    assert.match(other.ctl('forget', dead.name).stderr, new RegExp(`run this on ${avg.name}`));
    const at = now();
    // The start of a sanitized glbpctl alone can exceed the limit.
    run(join(RELEASE, '../glbpctl'), ['--socket', avg.config.control, 'forget', dead.name]);
    const gone = await cluster.until(at, (world) => !listed(world), { timeout: 5000, what: 'gone' });
    within(t, 'the dead host is out of every pool', gone - at, HELLO_MS);
    for (const host of [avg, other]) {
      assert.doesNotMatch(host.ctl('members').stdout, new RegExp(dead.name), 'nobody misses it');
      assert.doesNotMatch((await host.get('/metrics', { port: 8081 })).body, new RegExp(dead.name));
    }
    await cluster.revive(dead);
  });
