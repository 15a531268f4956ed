// One address spreads connections by weight (rule V11).
import assert from 'node:assert/strict';
import { GLBPCTL } from '../../support/addresses/host.mjs';
import { ipv4, ipv6 } from '../../support/addresses/site.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { buildRelease, LAST_RELEASE } from '../../support/releases.mjs';
import { eventually } from '../../support/wait.mjs';
import {
  assertMovesAreLossless, assertUsable, cleared, drainHolder, forwardingHosts, logged, monitored, onAll, open, outOfRotation, startAll,
  STEERED, warned,
} from './steps.mjs';

function assertNear(actual, expected) {
  assert.ok(expected.every((percent, i) => Math.abs(actual[i] - percent) <= 3), `shares of ${actual.join('/')} instead of ${expected.join('/')}`);
}

const sharesOf = (site, connections) =>
  site.hosts.map(({ number }) => 100 * connections.filter(({ host }) => host === number).length / connections.length);

/** Waits until every host reports the expected shares. */
async function setWeights(site, weights, expected = weights) {
  await onAll(site, (host, i) => host.ctl('weight', 'web', weights[i]));
  await eventually(() => onAll(site, async (host) => {
    const entries = await forwardingHosts(host);
    assertNear(site.hosts.map(({ name }) => 100 * entries.find(({ node }) => node === name).share), expected);
  }));
}

const weightsApply = (weights) => async (site, t) => {
  await setWeights(site, weights);
  const shares = sharesOf(site, await open(site, 1500, { firstPort: 20000 }));
  t.diagnostic(`shares: ${shares.map((share) => share.toFixed(1)).join('/')}`);
  assertNear(shares, weights);
  await setWeights(site, [...weights].reverse());
  await assertUsable(site);
};

const withMethod = (method, run) =>
  ({ name: `load_balancing ${method}`, addresses: ipv4(1), group: { ...STEERED.group, load_balancing: method }, slow: true, run });

const hostsReached = async (site) => new Set((await open(site, 60)).map(({ host }) => host));

export const cases = [
  { name: 'weights apply: three hosts', run: weightsApply([60, 30, 10]) },
  { name: 'weights apply: two hosts', hosts: 2, slow: true, run: weightsApply([75, 25]) },
  { name: 'weights apply: six hosts', hosts: 6, slow: true, run: weightsApply([30, 25, 20, 10, 10, 5]) },
  {
    name: 'slow start applies',
    hosts: 2,
    group: { ...STEERED.group, slow_start_ms: 10000 },
    slow: true,
    async run(site) {
      // An app that starts after its agent gets a slow start too.
      await eventually(async () => assert.deepEqual((await site.hosts[0].status()).groups[0].gateways.map(({ weight }) => weight), [100, 100]));
      await open(site);
      const host = await drainHolder(site);
      await host.setDrained(false);
      for (const [low, high] of [[5, 25], [45, 55]]) {
        await eventually(async () => {
          const share = sharesOf(site, await open(site, 100))[host.number - 1];
          assert.ok(share >= low && share <= high, `a share of ${share} %`);
        });
      }
      await assertUsable(site);
    },
  },
  {
    name: 'a rolling deploy loses no request',
    group: { ...STEERED.group, refresh_ms: 1000 }, // shortens each --wait; these clients fetch no pool
    clients: ['keepalive', 'fresh'],
    async run(site) {
      for (const host of site.hosts) {
        await host.ctl('drain', 'all', '--wait');
        await host.restart('app');
        await eventually(() => host.get(3000, '/health'));
        await host.ctl('undrain', 'all', '--wait');
      }
      await site.assertLossless();
    },
  },
  {
    name: 'agents on IPv6',
    addresses: ipv6(1),
    services: [],
    async run(site) {
      for (const host of site.hosts) host.configure({ transport: { peers: site.others(host).map(({ number }) => `[fd00::${number}]`) } });
      await startAll(site);
      await monitored(site);
      assert.equal((await hostsReached(site)).size, 3);
      assert.match((await site.hosts[0].attempt(GLBPCTL, 'doctor')).output, /the relay path through 3 hosts works/);
      await assertMovesAreLossless(site);
    },
  },
  withMethod('round-robin', async (site) => {
    await setWeights(site, [98, 1, 1], [33, 33, 33]);
    assert.ok(sharesOf(site, await open(site, 300)).every((share) => share > 20));
  }),
  withMethod('host-dependent', async (site) => assert.equal((await hostsReached(site)).size, 1)),
  withMethod('none', async (site) => assert.deepEqual([...await hostsReached(site)], [site.holderOf(site.addresses[0]).number])),
  {
    name: 'status and metrics show the shares, and other ports stay with the holder',
    hosts: 2,
    group: { ports: [80, 443] },
    async run(site) {
      const [host] = site.hosts;
      await setWeights(site, [75, 25]);
      assert.match(await host.ctl('status'), /New connections to ports 80, 443:\n(.*\n)? +7\d\.\d% to bff-1 \(local\)\n/);
      await eventually(async () => assert.match(await host.get(8081, '/metrics'),
        /^glbp_forwarder_share_ratio{group="web",node="bff-2"} 0\.2\d+$/m));
      assert.equal((await hostsReached(site)).size, 1);
      host.configure({ groups: [{ ...site.group, ports: [80] }] });
      await host.ctl('reload');
      await warned(host, /the agent and the forwarder have different ports/);
      await host.restart('forwarder');
      await logged(host, /started on eth0[^]*started on eth0/);
      await cleared(host, /forwarder/);
    },
  },
  {
    name: 'a host from which glbpd was removed gets no connections',
    async run(site) {
      await open(site);
      const [host] = site.others(site.holderOf(site.addresses[0]));
      await Promise.all([host.stop('agent'), host.stop('forwarder')]);
      await host.attempt(GLBPCTL, 'forward', '--cleanup');
      await outOfRotation(site, host);
      assert.equal((await hostsReached(site)).size, 2);
    },
  },
  {
    name: 'connections outlive all agents',
    slow: true,
    async run(site) {
      await monitored(site);
      await open(site);
      await onAll(site, (host) => host.stop('agent', 'SIGKILL'));
      await sleep(16000); // longer than the rules last without a renewal (rule V10)
      await assertUsable(site);
      assert.equal((await hostsReached(site)).size, 3);
    },
  },
  {
    name: 'connections survive renewals and weight changes under load',
    slow: true,
    async run(site) {
      const load = site.network.client.run('wrk', '-t1', '-c64', '-d20s', '--timeout', '10s', 'http://10.0.0.101:3000/');
      for (let i = 0; i < 20; i++) await Promise.all([setWeights(site, i % 2 ? [60, 30, 10] : [10, 0, 90]), sleep(700)]);
      assert.doesNotMatch(await load, /errors/);
    },
  },
  {
    name: `an upgrade from ${LAST_RELEASE} and a rollback break no connection`,
    slow: true,
    services: [],
    clients: ['keepalive', 'fresh'],
    async run(site) {
      const current = site.hosts[0].glbpd;
      const old = await buildRelease(LAST_RELEASE);
      const restart = async (host, service) => {
        await host.restart(service);
        await sleep(1500); // traffic meets each mix of versions
        await site.settled();
        await open(site, 10);
        await assertUsable(site);
      };
      for (const host of site.hosts) host.glbpd = old;
      await startAll(site);
      await site.startClients();
      const drained = await drainHolder(site);
      await open(site);
      await drained.setDrained(false);
      for (const glbpd of [current, old]) {
        for (const host of site.hosts) {
          host.glbpd = glbpd;
          for (const service of host.number % 2 ? ['agent', 'forwarder'] : ['forwarder', 'agent']) await restart(host, service);
        }
      }
      assert.equal((await hostsReached(site)).size, 3);
      await site.assertLossless();
    },
  },
].map((options) => ({ ...STEERED, ...options, name: `steering: ${options.name}` }));
