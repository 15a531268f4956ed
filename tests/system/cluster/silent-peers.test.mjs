// Addresses in transport.peers that do not respond must not disturb the hosts that do.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { ip4, ip6 } from '../../support/cluster/net.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';

/** How long the kernel keeps a datagram for a host that does not respond to ARP. */
const ARP_MS = 3000;

const stateChanges = (host) => host.agentLog().match(/STATECHANGE.*/g);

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

clusterTest('one address of a name is enough',
  { n: 2, started: false, peers: ['bff-1', 'bff-2', 'bff-3'] }, async (cluster) => {
    // No host has the IPv6 addresses, and bff-3 does not exist.
    const file = join(cluster.dir, 'hosts');
    writeFileSync(file, [1, 2, 3].map((i) => `${ip4(i)} bff-${i}\n${ip6(0x100 + i)} bff-${i}\n`).join(''));
    for (const host of cluster.hosts) {
      host.wrap = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', file];
      host.startAgent();
    }
    await cluster.until(now(), converged(cluster.names), { timeout: 30000, what: 'the cold start' });
    for (const host of cluster.hosts) {
      await eventually(async () => {
        const { missing_peers: missing } = await host.status();
        assert.deepEqual(missing.map(({ address }) => address), [`${ip4(3)}:3222`, `[${ip6(0x103)}]:3222`]);
      });
      assert.doesNotMatch(host.agentLog(), /peer fd77::10[12] /);
    }
  });
