// A pool stays with its cluster and its group, when a file changes names or IDs.
import assert from 'node:assert/strict';
import { writeKey } from '../../support/cluster/faults.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';

const DISCARDED = /STATE: group web starts without its stored pool/;

async function stop(...hosts) {
  for (const host of hosts) {
    host.kill('SIGTERM');
    await host.agent.exited;
  }
}

function reload(host) {
  host.writeConfig();
  return host.ctl('reload');
}

/** The gateways of the host's pool, once it has one. */
const gatewaysOf = (host, group = 'web') => eventually(async () => {
  const { gateways } = await host.json(`/pool/${group}`, 8080);
  assert.notEqual(gateways.length, 0);
  return gateways.map(({ id, slot, url }) => ({ id, slot, url }));
});

const urlsOf = async (host, group) => (await gatewaysOf(host, group)).map(({ url }) => url);

/** Adds a second group. The first host leads both. */
function addApi(config, i) {
  config.groups.push({ name: 'api', id: 11, url: `http://${ip4(i)}:3000/api`, checks: [] });
  for (const group of config.groups) Object.assign(group, { priority: 200 - i, preempt: { enabled: true, delay_ms: 0 } });
}

function exchangeIds({ config: { groups: [web, api] } }) {
  [web.id, api.id] = [api.id, web.id];
}

for (const name of ['staging', undefined]) {
  clusterTest(`a host that moves to ${name ?? 'a cluster without a name'} leaves its pool behind`, { n: 2 }, async ({ hosts: [host] }) => {
    await stop(host);
    host.config.cluster = name;
    host.config.auth = { keys: [{ id: 1, file: writeKey(host.dir, 1, 'staging') }] };
    host.startAgent();
    assert.deepEqual(await urlsOf(host), [host.url]);
    await eventually(() => assert.match(host.agentLog(), DISCARDED));
  });
}

clusterTest('the pool and its slots survive the first name of a cluster, a restart, and a new name of the group',
  { n: 2, patch: (config) => delete config.cluster }, async ({ hosts: [other, host] }) => {
    const before = await gatewaysOf(host);
    assert.deepEqual(before.map(({ slot }) => slot).sort(), [1, 2]);
    await stop(other);
    host.config.cluster = 'production';
    for (const group of ['web', 'web', 'shop']) {
      await stop(host);
      host.config.groups[0].name = group;
      host.startAgent();
      await eventually(async () => assert.equal((await host.status()).groups[0].state, 'Active'));
      assert.deepEqual(await gatewaysOf(host, group), before);
    }
  });

clusterTest('a reload that passes an ID to another group is refused', { n: 1, patch: addApi }, async ({ hosts: [host] }) => {
  const [web, api] = host.config.groups;
  for (const groups of [
    [{ ...api, id: web.id }, { ...web, id: api.id }],
    [{ ...api, id: web.id }],
    [{ ...api, name: 'new', id: web.id }, { ...web, id: 12 }],
  ]) {
    host.config.groups = groups;
    const { status, stderr } = reload(host);
    assert.equal(status, 1);
    assert.match(stderr, /groups\[0\]\.id: 10 belongs to group web, .* keep the old IDs/);
  }
});

clusterTest('a reload may reorder, rename, renumber and remove groups', { n: 1, patch: addApi }, async ({ hosts: [host] }) => {
  const [web, api] = host.config.groups;
  for (const groups of [[api, web], [{ ...web, name: 'shop' }, api], [{ ...web, id: 12 }, api], [api]]) {
    host.config.groups = groups;
    const { status, stderr } = reload(host);
    assert.equal(status, 0, stderr);
  }
});

clusterTest('the reload that corrects exchanged IDs is accepted', { n: 2, started: false, patch: addApi }, async ({ hosts }) => {
  const [, wrong] = hosts;
  exchangeIds(wrong);
  for (const host of hosts) host.startAgent();
  await eventually(async () => assert.equal((await wrong.json('/pool/web', 8080)).group, 'api'));

  exchangeIds(wrong);
  const { status, stdout, stderr } = reload(wrong);
  assert.equal(status, 0, stderr);
  assert.match(stdout, /restart/);
});

clusterTest('a restart with exchanged IDs does not exchange the stored pools', { n: 2, patch: addApi }, async ({ hosts }) => {
  const [host] = hosts;
  await eventually(async () => assert.equal((await urlsOf(host, 'api')).length, 2));
  await stop(...hosts);
  exchangeIds(host);
  host.startAgent();
  for (const { name, url } of host.config.groups) assert.deepEqual(await urlsOf(host, name), [url]);
  await eventually(() => assert.match(host.agentLog(), DISCARDED));
});

clusterTest('a start names the manual weight that overrides the file', { n: 1 }, async ({ hosts: [host] }) => {
  assert.doesNotMatch(host.agentLog(), /manual weight/);
  assert.equal(host.ctl('weight', 'web', '40').status, 0);
  await stop(host);
  host.startAgent();
  await eventually(() => assert.match(host.agentLog(), /manual weight 40 overrides the file's 100; .* glbpctl weight web auto/));
});
