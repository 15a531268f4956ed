// The path test (rule V15): nothing is steered into a path that does not work, and the cause is named.
import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { GLBPCTL } from '../../support/addresses/host.mjs';
import { ipv4 } from '../../support/addresses/site.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';
import {
  assertUsable, cleared, firstHolder, forwardingHosts, logged, onAll, open, startAll, STEERED, warned,
} from './steps.mjs';

const hostsReached = async (site, options) => new Set((await open(site, 60, options)).map(({ host }) => host));

/** The router looks for the holder only when it has traffic for it. */
async function findHolder(site) {
  await open(site, 1);
  await site.connections('close');
  return firstHolder(site);
}

/** Waits until the observers report these states of the hosts' paths. */
const pathsAre = (site, states, observers = site.hosts) => eventually(() => Promise.all(observers.map(async (host) => {
  const entries = await forwardingHosts(host);
  assert.deepEqual(site.hosts.map(({ name }) => entries.find(({ node }) => node === name).path), states);
})));

const allPathsAre = (site, state) => pathsAre(site, site.hosts.map(() => state));

const hasRule = (host, pattern, family = 'ip') =>
  eventually(async () => assert.match(await host.net.run('nft', '--terse', `list table ${family} glbpd`), pattern));

async function assertDoctorFinds(host, pattern) {
  const { code, output } = await host.attempt(GLBPCTL, 'doctor');
  assert.match(output, pattern);
  assert.doesNotMatch(output, /ufw/);
  assert.equal(code, 1);
}

/** Every host names the cause, and one holder serves all new connections. */
async function assertFallsBack(site, state, cause) {
  await allPathsAre(site, state);
  await onAll(site, (host) => Promise.all([logged(host, cause), warned(host, cause)]));
  await eventually(() => onAll(site, async (host) => assert.equal((await forwardingHosts(host))[0].share, null)));
  assert.equal((await hostsReached(site)).size, 1);
  await assertDoctorFinds(site.hosts[0], cause);
}

/** Like Proxmox: each bridge port tracks connections by itself, and drops invalid segments. */
async function addStatefulPorts(site) {
  const { router } = site.network;
  for (const { number } of site.hosts) {
    const firewall = await site.network.addNamespace();
    await firewall.sysctl('net.bridge.bridge-nf-call-iptables=1', 'net.bridge.bridge-nf-call-ip6tables=1');
    await router.ip(`link set port${number} netns ${firewall.name}`,
      `link add port${number} up master lan type veth peer name uplink netns ${firewall.name}`);
    await firewall.ip('link add fwbr up type bridge', `link set port${number} up master fwbr`, 'link set uplink up master fwbr');
    await dropInvalid(firewall);
  }
}

const dropInvalid = (namespace) => namespace.run('nft',
  'table inet vm { chain forward { type filter hook forward priority 0; meta l4proto tcp ct state invalid drop; }; }');

/** Like OpenStack: a bridge port passes only the host's own addresses and the virtual one. */
const addPortSecurity = ({ network, hosts }) => network.router.run('nft', `table bridge security {
  chain ports { type filter hook prerouting priority 0;
  ${hosts.map(({ number }) => `iifname port${number} ip saddr != { 10.0.0.${number}, 10.0.0.101 } drop;`).join(' ')} }; }`);

/** A second port of the gateway. */
const listen = (host, port) => new Process(host.net.argv(process.execPath, '-e',
  `require('http').createServer((_, response) => response.writeHead(200).end('${host.number}')).listen(${port})`), { log: `${host.dir}/second.log` });

const stateful = (hosts) => ({
  name: `a stateful firewall per bridge port stops steering, and moves stay lossless: ${hosts} hosts`,
  hosts,
  slow: hosts === 2,
  services: [],
  async run(site) {
    await addStatefulPorts(site);
    await startAll(site);
    await assertFallsBack(site, 'stateful', /a stateful firewall in front of it/);
    const holder = site.holderOf(site.addresses[0]);
    await holder.setDrained(true);
    await site.vacated(holder);
    await assertUsable(site);
  },
});

export const cases = [
  stateful(3),
  stateful(2),
  {
    name: 'one stateful firewall for all hosts changes nothing, and neither does a port that is closed on all',
    hosts: 2,
    group: { ports: [3000, 3001] },
    services: [],
    async run(site) {
      await site.network.router.sysctl('net.bridge.bridge-nf-call-iptables=1', 'net.bridge.bridge-nf-call-ip6tables=1');
      await dropInvalid(site.network.router);
      await startAll(site);
      await allPathsAre(site, 'works');
      await sleep(5000); // both ports have been tested again
      assert.equal((await hostsReached(site)).size, 2);
      for (const host of site.hosts) assert.doesNotMatch(host.log('forwarder'), /does not spread|refuses|no default route/);
    },
  },
  {
    name: 'port security stops steering, a move then resets connections, and steering resumes after the remedy',
    addresses: ipv4(1),
    async run(site) {
      await addPortSecurity(site);
      await assertFallsBack(site, 'network', /turn off port security/);
      await onAll(site, (host) => hasRule(host, /tcp sport != 3222 return/));
      const holder = site.holderOf(site.addresses[0]);
      await holder.setDrained(true);
      await site.vacated(holder);
      assert.deepEqual([...new Set((await site.connections('use')).map(({ error }) => error))], ['ECONNRESET']);
      await site.network.router.run('nft', 'delete table bridge security');
      await allPathsAre(site, 'works');
      await onAll(site, (host) => cleared(host, /port security/));
      await hasRule(site.holderOf(site.addresses[0]), /jhash/);
      assert.equal((await hostsReached(site)).size, 2);
    },
  },
  {
    // Many kernels for tests lack fq. This drops the same segments at the same point: after the firewall, before the capture.
    name: 'segments that are dropped in the interface\'s queue stop steering on that host alone',
    addresses: ipv4(1),
    hosts: 2,
    async run(site) {
      const holder = await findHolder(site);
      await holder.net.run('nft', `table netdev fault { chain out { type filter hook egress device eth0 priority 0;
        ip daddr 10.0.0.101 ip saddr != 10.0.0.${holder.number} drop; }; }`);
      await pathsAre(site, site.hosts.map((host) => (host === holder ? 'queue' : 'works')));
      await logged(holder, /as happens with the fq queue/);
      await eventually(async () => assert.equal((await forwardingHosts(holder))[0].share, null));
      assert.equal((await hostsReached(site)).size, 1);
      await onAll(site, (host) => assertDoctorFinds(host, /as happens with the fq queue/));
    },
  },
  {
    name: 'a host without a default route passes its connections on',
    async run(site) {
      const [host, other] = site.others(await findHolder(site));
      await host.net.ip('route delete default', 'route delete ::/0');
      assert.ok(!(await hostsReached(site)).has(host.number));
      await assertUsable(site);
      const cause = new RegExp(`${host.name} has no default route for IPv4`);
      await Promise.all([logged(host, cause), warned(other, cause)]);
      await assertDoctorFinds(other, cause);
      await host.net.ip('route add default via 10.0.0.254');
      await cleared(other, cause);
    },
  },
  {
    name: 'a host without a listener on one port passes that port\'s connections on, and keeps the others',
    group: { ports: [3000, 3001] },
    async run(site) {
      const [host, other] = site.others(await findHolder(site));
      const listeners = site.others(host).map((each) => listen(each, 3001));
      try {
        for (const family of ['ip', 'ip6']) await hasRule(host, /tcp dport 3001 goto ring/, family);
        await onAll(site, (each) => each === host || eventually(() => each.get(3001, '/')));
        // For one round after their ports open, the other hosts pass connections on too.
        await eventually(async () => {
          const warnings = (await other.status()).warnings.join();
          assert.match(warnings, new RegExp(`${host.name} refuses`));
          assert.doesNotMatch(warnings, new RegExp(`bff-[^${host.number}] refuses`));
        });
        assert.ok(!(await hostsReached(site, { port: 3001 })).has(host.number));
        assert.equal((await hostsReached(site)).size, 3);
        await assertDoctorFinds(other, new RegExp(`${host.name} refuses connections to 10.0.0.101 port 3001`));
        listeners.push(listen(host, 3001));
        await cleared(other, /refuses/);
      } finally {
        for (const listener of listeners) listener.kill('SIGKILL');
      }
    },
  },
  {
    name: 'doctor warns of a firewall file with flush ruleset, and its remedy keeps connections',
    hosts: 2,
    async run(site) {
      const holder = await findHolder(site);
      const etc = `${holder.dir}/etc`;
      const doctor = async () => (await holder.attempt('unshare', '--mount', 'sh', '-c', `mount --bind ${etc} /etc && exec ${GLBPCTL} doctor`)).output;
      const table = 'table inet filter { chain input { type filter hook input priority 0; }; }\n';
      mkdirSync(`${etc}/systemd/system/sysinit.target.wants`, { recursive: true });
      writeFileSync(`${etc}/nftables.conf`, `#!/usr/sbin/nft -f\nflush ruleset\n${table}`);
      assert.match(await doctor(), /nftables.conf: warning, in case you load this file: line 2 has "flush ruleset"/);
      symlinkSync('/lib/systemd/system/nftables.service', `${etc}/systemd/system/sysinit.target.wants/nftables.service`);
      const [, remedy] = /nftables.conf: line 2 has "flush ruleset".* \((.*)\)/.exec(await doctor());
      writeFileSync(`${etc}/nftables.conf`, `${remedy}\n${table}`);
      assert.doesNotMatch(await doctor(), /flush ruleset/);
      await open(site);
      for (let i = 0; i < 5; i++) await Promise.all([holder.net.run('nft', '-f', `${etc}/nftables.conf`), assertUsable(site)]);
    },
  },
  {
    name: 'a test that cannot run changes nothing',
    hosts: 2,
    slow: true,
    services: [],
    async run(site) {
      await onAll(site, ({ net }) => net.run('nft', `table inet filter { chain input { type filter hook input priority 0;
        iif lo accept; ip saddr 10.9.0.1 accept; ip6 saddr fd09::1 accept; tcp dport 3000 drop; }; }`));
      await startAll(site);
      await sleep(6000); // a verdict would have been reached
      await allPathsAre(site, 'untested');
      assert.equal((await hostsReached(site)).size, 2);
    },
  },
].map((options) => ({ ...STEERED, ...options, name: `path: ${options.name}` }));
