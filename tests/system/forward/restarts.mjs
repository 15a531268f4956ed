// A forwarder restarts with other settings, and finds the routes and rules of the previous one.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { GLBPCTL, Host } from '../../support/addresses/host.mjs';
import { ipv4 } from '../../support/addresses/site.mjs';
import { eventually } from '../../support/wait.mjs';
import { addInterface, ContainerHost, refusal } from './hosts.mjs';
import {
  assertMovesAreLossless, assertUsable, connectionsReset, forwardingHosts, logged, onAll, open, prepare, startAll, STEERED,
} from './steps.mjs';

async function addSecondCard(site, host, bridge) {
  await addInterface(site, host, bridge);
  await host.net.ip(`address add 10.1.0.${host.number}/24 dev eth1`);
}

/** Adds a card on another switch, whose address is 10.1.0.N, to each host. */
async function addManagementNetwork(site) {
  await site.network.router.ip('link add management up type bridge');
  await onAll(site, (host) => addSecondCard(site, host, 'management'));
}

async function changeGroupId(site, id) {
  await onAll(site, async (host) => {
    await host.stop('forwarder');
    await host.stop('agent');
    const config = JSON.parse(readFileSync(host.file, 'utf8'));
    host.configure({ groups: [{ ...config.groups[0], id }] });
  });
  for (const host of site.hosts) host.start('forwarder', 'agent');
  await site.settled();
}

/** How often the hosts receive a request on a connection that none of them tracks. Closes all connections. */
async function hopsOfUnknownSegment(site) {
  const port = 19999;
  const count = (net, hook) => net.run('nft',
    `table ip count { chain requests { type filter hook ${hook} priority -400; tcp sport ${port} tcp flags psh counter; }; }`);
  const counted = async (net) => Number(/counter packets (\d+)/.exec(await net.run('nft', 'list table ip count'))[1]);

  await site.connections('close');
  const [connection] = await open(site, 1, { firstPort: port });
  await site.hosts[connection.host - 1].net.run('conntrack', '--delete', '--proto', 'tcp', '--sport', port);
  await Promise.all([count(site.network.client, 'output'), onAll(site, ({ net }) => count(net, 'prerouting'))]);
  await site.connections('use');

  const received = await onAll(site, ({ net }) => counted(net));
  const sent = await counted(site.network.client);
  await site.connections('close');
  return { all: received.reduce((sum, hops) => sum + hops), sent };
}

const hookedChains = async ({ net }) => JSON.parse(await net.run('nft', '--json', 'list chains')).nftables
  .filter(({ chain }) => chain?.hook).map(({ chain }) => `${chain.family} ${chain.table} ${chain.name}`).sort();

export const cases = [
  ...Object.entries({ 'on the hosts': Host, 'in containers': ContainerHost }).map(([where, HostClass]) => ({
    ...STEERED,
    name: `after a change of the group ID, a segment makes one lap, with gateways ${where}`,
    addresses: ipv4(1),
    HostClass,
    async run(site) {
      await prepare(site);
      await changeGroupId(site, 7);
      await assertUsable(site);
      const { all, sent } = await hopsOfUnknownSegment(site);
      const lap = site.hosts.length + 3; // with the hops to the holder, to the bucket's host, and into a container
      assert.ok(all >= site.hosts.length && all <= sent * lap, `${all} hops of ${sent} segments`);
      await assertMovesAreLossless(site);
    },
  })),
  {
    ...STEERED,
    name: 'after a change of the group ID is undone, the clients of a lost host are still reset',
    async run(site) {
      const [host] = site.hosts;
      await host.net.run('nft', 'table ip other { chain group7 { type filter hook input priority 0; }; }');
      const before = await hookedChains(host);
      await changeGroupId(site, 7);
      await changeGroupId(site, 0);
      const victim = site.others(await prepare(site)).at(-1);
      await victim.cutPower();
      await connectionsReset(site, victim);
      assert.deepEqual(await hookedChains(host), before);
    },
  },
  {
    ...STEERED,
    name: 'a restart on another card is refused, and the remedy in the error works',
    hosts: 2,
    async run(site) {
      const [host] = site.hosts;
      await addManagementNetwork(site);
      await prepare(site);
      await host.stop('forwarder');
      await host.net.ip('route add 10.9.0.0/24 via 10.0.0.254');
      for (const route of ['via 10.1.0.254', 'dev eth1']) {
        await host.net.ip(`route replace default ${route}`);
        const output = await refusal(host);
        for (const address of site.addresses)
          assert.ok(output.includes(`${address} is on the link of eth0, but the agent uses eth1; set transport.advertise to 10.0.0.1,`), output);
      }
      host.configure({ transport: { advertise: '10.0.0.1' } });
      host.start('forwarder');
      await logged(host, /stopped.*started on eth0/s);
      assert.doesNotMatch(host.log('forwarder'), /is on the link of/);
      await site.settled();
      await assertMovesAreLossless(site);
    },
  },
  {
    ...STEERED,
    name: 'after the refusal of another card, a cleanup leaves all connections to the other hosts',
    async run(site) {
      const [host] = site.hosts;
      await addManagementNetwork(site);
      await host.stop('forwarder');
      host.configure({ transport: { advertise: '10.1.0.1', peers: ['10.1.0.2', '10.1.0.3'] } });
      await host.restart('agent');
      assert.match(await refusal(host), /run glbpctl forward --cleanup/);
      await eventually(() => host.status());
      assert.equal((await host.attempt(GLBPCTL, 'forward', '--cleanup')).code, 0);
      for (const other of site.others(host))
        await eventually(async () => assert.deepEqual((await forwardingHosts(other)).map(({ node }) => node).sort(), ['bff-2', 'bff-3']));
      await site.oneHolderEach();
      await open(site);
    },
  },
  {
    ...STEERED,
    name: 'a site that already works on a second card of the same switch survives a restart',
    hosts: 2,
    addresses: ipv4(1),
    services: [],
    async run(site) {
      // A temporary route makes the forwarders start on the second card.
      const route = `${site.addresses[0]} dev eth1`;
      await onAll(site, async (host) => {
        await addSecondCard(site, host, 'lan');
        await host.net.sysctl('net.ipv4.conf.all.arp_ignore=1', 'net.ipv4.conf.all.arp_announce=2');
        await host.net.ip(`route add ${route}`);
        host.configure({ transport: { advertise: `10.1.0.${host.number}` } });
      });
      await startAll(site);
      await onAll(site, ({ net }) => net.ip(`route delete ${route}`));
      await open(site);
      for (const host of site.hosts) {
        await host.restart('forwarder');
        await logged(host, /stopped.*started on eth1/s);
        await site.settled();
      }
      await assertMovesAreLossless(site);
    },
  },
];
