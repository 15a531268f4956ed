// Clusters that share a network, a key or an address stay apart.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';

function addKey(config, mode = 'enforce') {
  const file = join(config.state_dir, '../key');
  writeFileSync(file, `${'5a'.repeat(32)}\n`, { mode: 0o600 });
  config.auth = { mode, keys: [{ id: 1, file }] };
}

/** Waits until each list of hosts has a pool of exactly its own gateways, and keeps it. */
function formPools(cluster, ...lists) {
  const isOwnPool = (world, names) => converged(names)(world)
    && world.get(names[0]).pool.json.gateways.length === names.length;
  const sides = lists.map((hosts) => hosts.map(({ name }) => name));
  return cluster.until(now(), (world) => sides.every((names) => isOwnPool(world, names)),
    { timeout: 30000, stable: 2 * HOLD_MS, what: `the pools ${sides.join(' and ')}` });
}

for (const keyed of [false, true]) {
  clusterTest(`two clusters on one LAN, ${keyed ? 'with' : 'without'} keys`, {
    n: 4, started: false, patch(config, i) {
      config.cluster = i <= 2 ? 'prod' : 'staging';
      if (keyed) addKey(config);
    },
  }, async (cluster) => {
    const { hosts } = cluster;
    for (const host of hosts) host.startAgent();
    await formPools(cluster, hosts.slice(0, 2), hosts.slice(2));
    for (const host of hosts) {
      assert.doesNotMatch(host.agentLog(), /BADAUTH|BADPACKET/);
      assert.equal(host.agentLog().match(/%GLBP-6-CONFIG: ignoring agents/g).length, 1);
    }
  });
}

clusterTest('a merged pool splits once its clusters are named', { n: 2 }, async (cluster) => {
  const [prod, staging] = cluster.hosts;
  staging.kill('SIGTERM');
  await staging.agent.exited;
  staging.config.cluster = 'staging';
  staging.startAgent();
  await formPools(cluster, [prod], [staging]);
});

for (const peers of [undefined, [1, 2, 3, 4].map((i) => ip4(i))]) {
  clusterTest(`two groups with one key and the default id stay apart, by ${peers ? 'unicast' : 'multicast'}`, {
    n: 4, peers, started: false, patch(config, i) {
      addKey(config);
      config.groups[0].name = i <= 2 ? 'web' : 'admin';
      delete config.groups[0].id;
    },
  }, async (cluster) => {
    const { hosts } = cluster;
    for (const host of hosts) host.startAgent();
    await formPools(cluster, hosts.slice(0, 2), hosts.slice(2));
    for (const host of hosts) {
      assert.doesNotMatch(host.agentLog(), /BADAUTH|BADPACKET/);
      assert.equal(host.agentLog().match(/CONFIG: \w+: ignoring agents whose group has another name/g).length, 1);
    }
  });
}

clusterTest('a group with the default id is renamed host by host, and stays one pool', {
  n: 3, patch: (config) => delete config.groups[0].id,
}, async (cluster) => {
  for (const host of cluster.hosts) {
    host.kill('SIGTERM');
    await host.agent.exited;
    Object.assign(host.config.groups[0], { name: 'shop', id: 0 });
    host.startAgent();
    await formPools(cluster, cluster.hosts);
  }
  assert.equal((await cluster.hosts[0].json('/pool')).group, 'shop');
});

/** Three unicast hosts that know only the first as a peer. */
const seeded = (mode) => ({
  n: 3, peers: [ip4(1)], patch(config) {
    addKey(config, mode);
    config.groups[0].timers = { timeout_ms: 2000 };
  },
});

clusterTest('another cluster reuses the address and name of a crashed host', seeded('enforce'),
  async (cluster) => {
    const [first, second, reused] = cluster.hosts;
    reused.crash();
    await formPools(cluster, [first, second]);
    reused.rename(reused.name);
    reused.config.transport.peers = [ip4(reused.i)];
    await reused.startBff();
    const logged = reused.agentLog().length;
    reused.startAgent();
    await formPools(cluster, [first, second], [reused]);
    assert.doesNotMatch(reused.agentLog().slice(logged), /BADAUTH|BADPACKET|joined/);
  });

for (const mode of ['enforce', 'permissive']) {
  clusterTest(`a long partition heals without a configured peer (${mode})`,
    { ...seeded(mode), peers: [1, 2, 3].map((i) => ip4(i)) },
    async (cluster) => {
      const [seed, left, right] = cluster.hosts;
      for (const host of [left, right]) {
        host.config.transport.peers = [ip4(seed.i)];
        host.writeConfig();
        assert.equal(host.ctl('reload').status, 0);
      }
      seed.crash();
      cluster.net.partition([[left.i], [right.i]], 'all');
      await formPools(cluster, [left], [right]);
      cluster.net.heal();
      await formPools(cluster, [left, right]);
    });
}
