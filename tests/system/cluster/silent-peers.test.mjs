// Addresses in transport.peers that do not respond must not disturb the hosts that do.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { writeKey } from '../../support/cluster/faults.mjs';
import { attempt } from '../../support/cluster/installed.mjs';
import { ip4, ip6 } from '../../support/cluster/net.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';

/** How long the kernel keeps a datagram for a host that does not respond to ARP. */
const ARP_MS = 3000;

const stateChanges = (host) => host.agentLog().match(/STATECHANGE.*/g);

/** Without a key, doctor always fails. */
function addKey(config) {
  config.auth = { keys: [{ id: 1, file: writeKey(join(config.state_dir, '..'), 1, 'shared') }] };
}

/** Starts the agents with these lines as their /etc/hosts. */
function startWithNames(cluster, lines) {
  const file = join(cluster.dir, 'hosts');
  writeFileSync(file, `${lines.join('\n')}\n`);
  for (const host of cluster.hosts) {
    host.wrap = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', file];
    host.startAgent();
  }
}

const missingPeers = async (host) => (await host.status()).missing_peers.map(({ address }) => address);

const untilNothingIsWrong = (cluster) => Promise.all(cluster.hosts.map((host) => eventually(async () => {
  const { code, output } = await attempt(host, 'doctor');
  assert.equal(code, 0, output);
})));

// No host has the addresses from 4 on. They are enough to fill twice the default send buffer.
clusterTest('peers that are switched off disturb no election, and one that returns is found',
  { n: 2, spare: 1, peers: Array.from({ length: 64 }, (_, k) => ip4(k + 1)) }, async (cluster, t) => {
    const live = [...cluster.hosts];
    const before = live.map(stateChanges);
    await sleep(2 * ARP_MS);
    assert.deepEqual(live.map(stateChanges), before);

    const late = await cluster.addHost();
    await late.startBff();
    const at = now();
    late.startAgent();
    const found = await cluster.until(at, converged(cluster.names), { timeout: 30000, what: 'the third host' });
    within(t, 'a returning peer is in every pool', found - at, 2 * HOLD_MS);

    for (const host of live)
      assert.match((await host.get('/metrics', { port: 8081 })).body, /^glbp_send_errors_total 0$/m);
  });

clusterTest('an unused AAAA record of a live peer is not reported',
  { n: 2, started: false, peers: ['bff-1', 'bff-2', 'bff-3'] }, async (cluster) => {
    // No host has the IPv6 addresses, and bff-3 does not exist.
    startWithNames(cluster, [1, 2, 3].flatMap((i) => [`${ip4(i)} bff-${i}`, `${ip6(0x100 + i)} bff-${i}`]));
    await cluster.until(now(), converged(cluster.names), { timeout: 30000, what: 'the cold start' });
    for (const host of cluster.hosts) {
      await eventually(async () => assert.deepEqual(await missingPeers(host), [`${ip4(3)}:3222`, `[${ip6(0x103)}]:3222`]));
      assert.doesNotMatch(host.agentLog(), /peer fd77::10[12] /);
    }
  });

clusterTest('doctor fails on each of four hosts with one name, while a firewall has split them from the start',
  { n: 4, started: false, peers: ['bffs'], patch: addKey }, async (cluster) => {
    cluster.net.partition([[1, 2], [3, 4]]);
    // No host has the IPv6 addresses.
    startWithNames(cluster, cluster.hosts.flatMap(({ i }) => [`${ip4(i)} bffs`, `${ip6(0x100 + i)} bffs`]));
    for (const host of cluster.hosts) {
      const otherSide = (host.i <= 2 ? [3, 4] : [1, 2]).map(ip4);
      await eventually(async () => assert.deepEqual(await missingPeers(host), otherSide.map((ip) => `${ip}:3222`)));
      const { code, output } = await attempt(host, 'doctor');
      assert.equal(code, 1, output);
      for (const ip of otherSide) assert.ok(output.includes(`peer ${ip} port 3222 has never responded`), output);
    }

    cluster.net.heal();
    await untilNothingIsWrong(cluster);
  });

clusterTest('peers that are listed with their HTTP port find each other after the remedy',
  { n: 2, started: false, peers: [1, 2].map((i) => `${ip4(i)}:8080`), patch: addKey }, async (cluster) => {
    for (const host of cluster.hosts) host.startAgent();
    for (const host of cluster.hosts) {
      const [, port] = await eventually(async () => {
        const { output } = await attempt(host, 'doctor');
        return /port 8080 has .*: correct the port in transport\.peers\D+(\d+)/.exec(output) ?? assert.fail(output);
      });
      host.config.transport.peers = [1, 2].map((i) => `${ip4(i)}:${port}`);
    }
    for (const host of cluster.hosts) {
      host.writeConfig();
      assert.equal(host.ctl('reload').status, 0);
    }
    await cluster.until(now(), converged(cluster.names), { timeout: 30000, what: 'one cluster' });
    await untilNothingIsWrong(cluster);
  });
