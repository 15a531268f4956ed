// Hosts and networks as people run them: firewalls, containers, bridges, NAT and further interfaces.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GLBPCTL, Host } from '../../support/addresses/host.mjs';
import { ipv4 } from '../../support/addresses/site.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';
import {
  assertMovesAreLossless, assertUsable, cleared, connectionsReset, drainHolder, gatewayIs, logged, monitored, onAll, open,
  outOfRotation, startAll, STEERED, warned, withAndWithoutPorts,
} from './steps.mjs';

/** The gateway runs in a namespace behind a bridge and DNAT, like a container with a published port. */
export class ContainerHost extends Host {
  async boot() {
    await super.boot([]);
    this.container = await this.site.network.addNamespace();
    await this.net.sysctl('net.ipv4.ip_forward=1');
    await this.net.ip('link add docker0 up type bridge', 'address add 172.17.0.1/16 dev docker0',
      `link add veth0 up master docker0 type veth peer name eth0 netns ${this.container.name}`);
    await this.container.ip('link set eth0 up', 'address add 172.17.0.2/16 dev eth0', 'route add default via 172.17.0.1');
    for (const hook of ['prerouting', 'output']) {
      await this.net.run('nft', `table ip nat { chain ${hook} { type nat hook ${hook} priority -100;
        fib daddr type local tcp dport 3000 dnat to 172.17.0.2; }; }`);
    }
    this.configure({ groups: [{ ...this.site.group, checks: [{ name: 'app', url: 'http://172.17.0.2:3000/health' }] }] });
    this.start(...this.services);
  }

  command(service) {
    return service === 'app' ? this.container.argv(...super.command(service)) : super.command(service);
  }
}

/** Moves the host's addresses to a bridge that has a second port, as on a hypervisor. */
async function useBridge({ net, number }) {
  await net.sysctl('net.bridge.bridge-nf-call-iptables=1', 'net.bridge.bridge-nf-call-ip6tables=1');
  await net.ip(`link add br0 address 02:00:00:00:00:0${number} up type bridge`, 'address flush dev eth0', 'link set eth0 master br0',
    'link add tap0 up master br0 type veth peer name guest0', 'link set guest0 arp off up',
    `address add 10.0.0.${number}/24 dev br0`, `address add fd00::${number}/64 dev br0`,
    'route replace default via 10.0.0.254', 'route replace ::/0 via fd00::fe dev br0');
}

export const addInterface = (site, { net, number }, bridge) => site.network.router.ip(
  `link add spare${number} up master ${bridge} type veth peer name eth1 address 02:00:00:00:00:0${number + 5} netns ${net.name}`,
).then(() => net.ip('link set eth1 up'));

/** The kernel counts the martians that log_martians would log. */
async function martians({ net }) {
  const [names, ...cpus] = (await net.run('cat', '/proc/net/stat/rt_cache')).trim().split('\n').map((line) => line.trim().split(/\s+/));
  return cpus.reduce((sum, values) => sum + parseInt(values[names.indexOf('in_martian_src')], 16), 0);
}

/** Like `ufw default deny outgoing`, with exceptions for the agent. */
const denyOutgoing = ({ net }) => net.run('nft', `table inet filter { chain output { type filter hook output priority 0; policy drop;
  oif lo accept; ct state established,related accept; meta l4proto { icmp, icmpv6, igmp } accept; udp dport 3222 accept;
  ip daddr 10.0.0.0/28 accept; }; }`);

export async function refusal(host) {
  const { code, output } = await host.attempt(GLBPCTL, 'forward', host.file);
  assert.equal(code, 1, output);
  return output;
}

const variants = [
  {
    name: 'a saved ruleset loads at boot and later',
    async run(site) {
      await open(site);
      const holder = site.holderOf(site.addresses[0]);
      for (const host of site.hosts) {
        const saved = await host.net.run('nft', 'list ruleset');
        assert.match(saved, /dup to/);
        writeFileSync(join(host.dir, 'saved.nft'), saved);
        const withoutInterfaces = await site.network.addNamespace();
        await withoutInterfaces.run('nft', '-f', join(host.dir, 'saved.nft'));
      }
      await drainHolder(site);
      await onAll(site, ({ net, dir }) => net.run('nft', '-f', join(dir, 'saved.nft')));
      assert.ok((await open(site)).every(({ host }) => host !== holder.number));
      await assertUsable(site);
    },
  },
  {
    name: 'a stale ruleset does not disturb a later user of the address',
    slow: true,
    async run(site) {
      const [host] = site.hosts;
      writeFileSync(join(host.dir, 'saved.nft'), await host.net.run('nft', 'list ruleset'));
      await onAll(site, (each) => each.cutPower());
      await sleep(15000); // until the rules have expired (rule V10)
      await host.boot(['app']);
      await host.net.run('nft', '-f', join(host.dir, 'saved.nft'));
      await host.net.ip('address add 10.0.0.101/24 dev eth0', 'address add fd00::101/64 dev eth0');
      await eventually(() => host.get(3000, '/'));
      await open(site);
      await assertUsable(site);
    },
  },
  {
    name: 'gateways in containers: moves are lossless, and a power cut resets connections',
    addresses: ipv4(1),
    HostClass: ContainerHost,
    async run(site) {
      await assertMovesAreLossless(site);
      const victim = site.holderOf(site.addresses[0]);
      await victim.cutPower();
      await site.connections('use');
      await connectionsReset(site, victim);
    },
  },
  {
    name: 'weight 0 keeps connections, even while the agent restarts',
    async run(site) {
      await open(site);
      const host = site.holderOf(site.addresses[0]);
      await host.ctl('weight', 'web', '0');
      await outOfRotation(site, host);
      await assertUsable(site);
      assert.ok((await open(site)).every((connection) => connection.host !== host.number));
      await logged(site.holderOf(site.addresses[0]), /took 10.0.0.101: its home gateway is drained/);
      await host.stop('agent');
      await assertUsable(site);
      host.start('agent');
      await gatewayIs(host, site.others(host)[0], 'active');
      await assertUsable(site);
    },
  },
  {
    name: 'reused source ports and long-idle connections survive a move',
    async run(site) {
      await onAll(site, ({ net }) => net.sysctl('net.netfilter.nf_conntrack_tcp_timeout_established=1'));
      await open(site, 50, { firstPort: 20000 });
      await site.connections('close');
      const host = await drainHolder(site);
      await open(site, 50, { firstPort: 20000 });
      await sleep(2000); // longer than the hosts' own timeout
      await host.setDrained(false);
      await site.settled();
      await assertUsable(site);
    },
  },
  {
    name: 'a large response completes after a move, behind a path MTU of 1400',
    async run(site) {
      await site.network.router.ip('route add 10.9.0.1 dev wan mtu lock 1400', 'route add fd09::1 dev wan mtu lock 1400');
      await open(site, 10);
      await drainHolder(site);
      await assertUsable(site, '/large');
      const counters = await site.network.router.run('nstat', '--ignore', '--noupdate');
      for (const tooBig of [/^IpFragFails +[1-9]/m, /^Icmp6OutPktTooBigs +[1-9]/m]) assert.match(counters, tooBig);
    },
  },
  {
    name: 'a spare interface on the link does not answer, and another service on lo does',
    services: [],
    async run(site) {
      await onAll(site, (host) => addInterface(site, host, 'lan'));
      await site.hosts[0].net.ip('address add 10.0.0.200/32 dev lo');
      // The spare interface also answers for the host's own address, so relayed segments may arrive there.
      await onAll(site, (host) => host.net.ip(...site.others(host).map(({ number }) =>
        `neighbour replace 10.0.0.${number} dev eth0 lladdr 02:00:00:00:00:0${number + 5}`)));
      await startAll(site);
      await site.oneHolderEach();
      assert.deepEqual(await site.network.responders('10.0.0.200'), [1, 6]);
      await assertMovesAreLossless(site);
    },
  },
  {
    name: 'firewalld\'s reverse-path filter leaves one holder of an IPv6 address',
    services: [],
    async run(site) {
      await onAll(site, ({ net }) => net.run('nft', `table inet firewalld { chain pre { type filter hook prerouting priority 10;
        icmpv6 type { nd-router-advert, nd-neighbor-solicit } accept; meta nfproto ipv6 fib saddr . mark . iif oif missing drop; }; }`));
      await startAll(site);
      await site.oneHolderEach();
      await assertMovesAreLossless(site);
      await site.oneHolderEach();
    },
  },
  {
    name: 'bridges with br_netfilter ignore frames that are flooded while a port is away',
    services: [],
    async run(site) {
      await onAll(site, useBridge);
      await startAll(site);
      await open(site);
      const { number } = site.holderOf(site.addresses[0]);
      await site.network.pause(number, 300, () => sleep(50).then(() => assertUsable(site)));
      await monitored(site);
      await assertMovesAreLossless(site);
    },
  },
  {
    name: 'agents on a management interface: the remedy in the error works',
    hosts: 2,
    services: [],
    async run(site) {
      await site.network.router.ip('link add management up type bridge');
      await onAll(site, async (host) => {
        await addInterface(site, host, 'management');
        await host.net.ip(`address add 10.1.0.${host.number}/24 dev eth1`, 'route replace default dev eth1', 'route add 10.9.0.0/24 via 10.0.0.254');
        const [, advertise] = /is on the link of eth0, but the agent uses eth1; set transport.advertise to ([\d.]+),/.exec(await refusal(host));
        host.configure({ transport: { advertise } });
      });
      await startAll(site);
      await assertMovesAreLossless(site);
    },
  },
  {
    name: 'addresses outside the subnet: the remedy in the error works',
    hosts: 2,
    addresses: ['192.0.2.7', 'fd07::7'],
    services: [],
    async run(site) {
      await site.network.router.ip(...site.addresses.map((address) => `route add ${address} dev lan`));
      await onAll(site, async (host) => host.net.ip(...(await refusal(host)).match(/route add .*/g)));
      await startAll(site);
      await assertMovesAreLossless(site);
    },
  },
  {
    name: 'doctor names the host whose firewall drops relayed segments',
    async run(site) {
      const [culprit] = site.hosts;
      const passes = (host) => eventually(async () => assert.match(await host.ctl('doctor'), /the relay path through 3 hosts works/));
      const allBlame = (address) => onAll(site, async (host) => {
        const { code, output } = await host.attempt(GLBPCTL, 'doctor');
        assert.deepEqual(output.match(/\S+ does not relay segments for \S+/g), [`bff-1: does not relay segments for ${address}`], output);
        assert.equal(code, 1);
      });
      await denyOutgoing(culprit);
      for (const [family, address] of [['ip', '10.0.0.101'], ['ip6', 'fd00::101']]) {
        await allBlame(address);
        await culprit.net.run('nft', `add rule inet filter output ${family} daddr ${address} accept`);
      }
      await onAll(site, passes);
      await culprit.net.drop('ip', 'ip daddr 10.0.0.101 tcp flags & syn == 0');
      await allBlame('10.0.0.101');
    },
  },
];

export const cases = [
  ...variants.flatMap(withAndWithoutPorts),
  {
    ...STEERED,
    name: 'announcements and copies are no martians',
    slow: true, // the counter covers all namespaces, so this may have to wait for other cases
    async run(site) {
      await eventually(async () => {
        const before = await martians(site.hosts[0]);
        await Promise.all([open(site), sleep(1200)]);
        assert.equal(await martians(site.hosts[0]), before);
      });
    },
  },
  {
    name: 'an address on lo is hidden when its service sets arp_ignore=1 after the forwarder has started',
    hosts: 1,
    services: ['forwarder'],
    async run({ hosts: [host], network }) {
      await logged(host, /started on eth0/);
      await host.net.ip('address add 10.0.0.200/32 dev lo');
      await host.net.sysctl('net.ipv4.conf.all.arp_ignore=1');
      await eventually(async () => assert.deepEqual(await network.responders('10.0.0.200'), []), 15000);
    },
  },
  {
    ...STEERED,
    name: 'a host whose firewall drops relayed segments does not steer',
    hosts: 2,
    async run(site) {
      await onAll(site, denyOutgoing);
      await onAll(site, (host) => warned(host, /firewall drops relayed segments/));
      assert.equal(new Set((await open(site)).map(({ host }) => host)).size, 1);
      await onAll(site, ({ net }) => net.run('nft', 'delete table inet filter'));
      await onAll(site, (host) => cleared(host, /does not spread/));
    },
  },
  {
    ...STEERED,
    name: 'the forwarder runs without the optional parts of nftables',
    hosts: 2,
    services: [],
    async run(site) {
      writeFileSync(join(site.dir, 'nft'), `#!/bin/sh
        case "$*" in *'ct timeout'* | *fib*) exit 1 ;; *'table arp'*) kill -SEGV $$ ;; esac
        PATH='${process.env.PATH}' exec nft "$@"
      `, { mode: 0o755 });
      for (const host of site.hosts) {
        const command = host.command.bind(host);
        host.command = (service) => ['env', `PATH=${site.dir}:${process.env.PATH}`, ...command(service)];
      }
      await startAll(site);
      await logged(site.hosts[0], /lacks ct timeout.*lacks the arp family/s);
      await site.oneHolderEach();
      await assertMovesAreLossless(site);
    },
  },
  {
    name: 'the forwarder exits if nft times out or is killed while it tests an optional part of nftables',
    hosts: 1,
    services: [],
    async run({ dir, hosts: [host] }) {
      for (const [fault, message] of [['exec sleep 60', /killed: timed out/], ['kill -KILL $$', /terminated by signal 9/]]) {
        writeFileSync(join(dir, 'nft'), `#!/bin/sh
          case "$*" in *'ct timeout'*) ${fault} ;; esac
          PATH='${process.env.PATH}' exec nft "$@"
        `, { mode: 0o755 });
        const { code, output } = await host.attempt('env', `PATH=${dir}:${process.env.PATH}`, GLBPCTL, 'forward', host.file);
        assert.doesNotMatch(output, /lacks/);
        assert.match(output, message);
        assert.equal(code, 1);
      }
    },
  },
  {
    name: 'a holder of eight addresses spaces its ARP packets',
    hosts: 1,
    addresses: ipv4(8),
    services: ['app', 'forwarder', 'agent'],
    async run({ hosts: [host], network: { router } }) {
      await logged(host, /took 10.0.0.108/);
      await host.stop('agent'); // it now probes before each announcement
      await sleep(2000);
      // A stall of the forwarder bunches its packets, but adds none. tests/unit/forward checks each second in simulated time.
      const start = now();
      await router.run('nft', 'table arp count { chain input { type filter hook input priority 0; counter; }; }');
      await sleep(4000);
      const packets = Number(/counter packets (\d+)/.exec(await router.run('nft', 'list table arp count'))[1]);
      const seconds = (now() - start) / 1000;
      assert.ok(packets >= 24 && packets <= 12 * seconds + 6, `${packets} packets in ${seconds} s`);
    },
  },
];
