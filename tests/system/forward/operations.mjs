// Planned changes, which must lose no request, and what operators see of them.
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GLBPCTL, Host } from '../../support/addresses/host.mjs';
import { ipv4, ipv6 } from '../../support/addresses/site.mjs';
import { RELEASE } from '../../support/cluster/cluster.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { SLACK, within } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';
import { assertBackToNormal, cleared, drainAndUndrain, gatewayIs, logged, onAll, open, warned } from './steps.mjs';

const drainWith = (name, prepare, port) => ({
  name: `drain with ${name}`,
  services: ['app', 'forwarder', 'agent'],
  async run(site) {
    await onAll(site, ({ net }) => prepare(net));
    await site.settled();
    await site.startClients({ port });
    await drainAndUndrain(site);
  },
});

async function changeList(host, addresses) {
  host.configure({ groups: [{ name: 'web', addresses }] });
  await host.ctl('reload');
  await warned(host, /the agent and the forwarder have different addresses/);
  await host.restart('forwarder');
  await eventually(async () => assert.deepEqual((await host.status()).groups[0].addresses.map(({ address }) => address), addresses));
}

export const cases = [
  drainWith('SYN cookies', (net) => net.sysctl('net.ipv4.tcp_syncookies=2')),
  drainWith('DNAT', (net) => net.run('nft',
    'table ip nat { chain pre { type nat hook prerouting priority dstnat; tcp dport 80 redirect to 3000; }; }'), 80),
  drainWith('a stateful firewall and strict reverse-path filtering', async (net) => {
    await net.sysctl('net.ipv4.conf.all.rp_filter=1');
    await net.run('nft', `table ip filter { chain input { type filter hook input priority 0; policy drop;
      ct state established,related accept; ct state invalid drop; tcp dport 3000 accept; udp dport 3222 accept; }; }`);
  }),
  {
    name: 'a firewall reload is repaired at once, and a drain after it is lossless',
    async run(site, t) {
      for (const { net, number } of site.hosts) {
        await net.run('nft', number === 1 ? 'flush table ip glbpd' : 'flush ruleset');
        const start = now();
        await eventually(async () => assert.match(await net.run('nft', 'list ruleset'), /dup to/));
        within(t, 'the rules are back', now() - start, 700);
      }
      await drainAndUndrain(site);
    },
  },
  {
    name: 'a firewall reload during a renewal is repaired at once',
    hosts: 1,
    services: [],
    async run({ hosts: [host] }) {
      // The real nft, followed once by a flush before the forwarder sees it exit.
      writeFileSync(join(host.dir, 'nft'), `#!/bin/sh
        PATH='${process.env.PATH}'
        nft "$@" || exit
        [ "$1" = --check ] || [ -e "$0.flushed" ] || { nft flush ruleset && touch "$0.flushed"; }
      `, { mode: 0o755 });
      const command = host.command('forwarder');
      host.command = () => ['env', `PATH=${host.dir}:${process.env.PATH}`, ...command];
      host.start('forwarder');
      await eventually(() => assert.ok(existsSync(join(host.dir, 'nft.flushed'))));
      const beforeNextRenewalMs = 4000;
      await eventually(async () => assert.match(await host.net.run('nft', 'list ruleset'), /glbpd/), beforeNextRenewalMs);
    },
  },
  {
    name: 'drain --wait fails until another host can take the addresses',
    hosts: 2,
    services: ['app', 'agent'],
    async run({ hosts: [host, other] }) {
      host.start('forwarder');
      await logged(host, /took 10.0.0.101/);
      await gatewayIs(host, other, 'active');
      await host.setDrained(true);
      await gatewayIs(host, host, 'draining');
      const { code, output } = await host.attempt(GLBPCTL, 'drain', 'all', '--wait=2');
      assert.equal(code, 1, output);
      assert.match(output, /still holds a virtual address/);
      other.start('forwarder');
      await host.ctl('drain', 'all', '--wait');
    },
  },
  {
    name: 'the agent gets a new address, and relaying still works',
    hosts: 2,
    addresses: ipv6(2),
    services: ['app', 'forwarder', 'agent'],
    async run(site) {
      const [host, other] = site.hosts;
      await site.settled();
      await host.net.sysctl('net.ipv4.conf.eth0.promote_secondaries=1');
      await host.net.ip('address add 10.0.0.9/24 dev eth0', 'address delete 10.0.0.1/24 dev eth0');
      await eventually(async () => assert.match(await other.net.run('nft', 'list ruleset'), /dup to fe80::3222:a00:9 /));
      await eventually(async () => assert.match(await host.net.ip('address show'), /fe80::3222:a00:9/), 15000);
      await site.settled();
      await site.startClients();
      await drainAndUndrain(site, host);
      assert.equal(await host.stop('forwarder'), 0);
      await host.attempt(GLBPCTL, 'forward', '--cleanup');
      assert.doesNotMatch(await host.net.ip('address show'), /fe80::3222:/);
    },
  },
  {
    name: 'the agent moves to another interface, and the forwarder warns',
    hosts: 1,
    services: ['app', 'forwarder', 'agent'],
    async run({ hosts: [host] }) {
      await logged(host, /took 10.0.0.101/);
      await host.net.ip('link add eth1 up type veth peer name eth2', 'link set eth2 up',
        'address add 10.1.0.1/24 dev eth1', 'route replace default dev eth1');
      await warned(host, /the agent's address is not on eth0/);
      host.configure({ transport: { advertise: '10.0.0.1' } });
      await host.ctl('reload');
      await cleared(host, /is not on eth0/);
    },
  },
  {
    name: 'control: without the relay rules, a drain resets connections',
    clients: [],
    async run(site) {
      const host = site.hosts[0];
      await onAll(site, ({ net }) => net.run('nft', 'table ip raw { chain pre { type filter hook prerouting priority raw; notrack; }; }'));
      await open(site);
      await host.setDrained(true);
      await site.vacated(host);
      const moved = (await site.connections('use')).filter((connection) => connection.host === host.number);
      assert.ok(moved.some(({ error }) => error === 'ECONNRESET') && moved.every(({ error }) => error));
    },
  },
  {
    name: 'relayed connections survive renewals of the rules under load',
    slow: true,
    async run(site) {
      const host = site.holderOf('10.0.0.101');
      const load = site.network.client.run('wrk', '-t1', '-c32', '-d40s', '--timeout', '10s', 'http://10.0.0.101:3000/');
      const assertConnected = async () => assert.ok((await host.net.run('ss', '-Htn', 'src', '10.0.0.101')).split('\n').length > 32);
      await eventually(assertConnected);
      await host.setDrained(true);
      await site.vacated(host);
      await assertConnected();
      assert.doesNotMatch(await load, /errors/);
      await site.assertLossless();
    },
  },
  {
    name: 'rolling deploy',
    clients: ['keepalive', 'fresh', 'curl'],
    async run(site) {
      await site.rollingDeploy();
      await assertBackToNormal(site);
    },
  },
  {
    name: 'restarting each agent and forwarder moves nothing',
    // The sanitizers would take most of the time that a restart may take.
    HostClass: class extends Host { glbpd = RELEASE; },
    async run(site, t) {
      const routerView = () => site.addresses.map((address) => site.network.neighbours.get(address));
      for (const host of site.hosts) {
        const [before, start] = [routerView(), now()];
        await host.restart('forwarder');
        await logged(host, /stopped.*took/s);
        // After 3 s, the address has to move (rule V6).
        const isInTime = within(t, `the forwarder of ${host.name} restarts`, now() - start, 3000 / SLACK);
        await host.restart('agent');
        await site.settled();
        if (isInTime) assert.deepEqual(routerView(), before);
      }
      await assertBackToNormal(site);
    },
  },
  {
    name: 'groups move independently',
    hosts: 2,
    addresses: ipv4(4),
    config: { groups: [{ name: 'web', addresses: ipv4(2) }, { name: 'api', id: 1, addresses: ipv4(4).slice(2) }] },
    async run(site) {
      const host = site.holderOf('10.0.0.101');
      assert.equal(site.addressesAt(host).length, 2);
      await host.ctl('drain', 'api');
      await eventually(() => assert.deepEqual(site.addressesAt(host), ['10.0.0.101']));
      await site.assertLossless();
      await host.ctl('undrain', 'api');
      await assertBackToNormal(site);
    },
  },
  {
    name: 'an address is added and removed host by host',
    addresses: ipv4(2),
    async run(site) {
      const [first, ...rest] = site.hosts;
      await changeList(first, ipv4(3));
      await warned(rest[0], /bff-1 has a different list of addresses/);
      for (const host of rest) await changeList(host, ipv4(3));
      await site.settled();
      await site.network.client.run('curl', '-sSf', '--noproxy', '*', 'http://10.0.0.103:3000/');
      for (const host of site.hosts) await changeList(host, ipv4(2));
      assert.deepEqual(await site.network.responders('10.0.0.103'), []);
      assert.doesNotMatch(await first.net.ip('route show table local'), /10\.0\.0\.103/);
      await assertBackToNormal(site);
      await cleared(first, /different/);
    },
  },
  {
    name: 'the log, status, doctor and metrics show the holder and the reason',
    async run(site) {
      const [home, heir, observer] = site.addresses.map((address) => site.holderOf(address));
      const moves = async () => Number(/glbp_address_moves_total.*101"} (\d+)/.exec(await observer.get(8081, '/metrics'))[1]);
      const movesBefore = await eventually(moves);
      await logged(home, /-5-FORWARD: forwarder \S+ started on eth0 with 3 addresses/);
      await eventually(() => observer.ctl('doctor'));
      await home.setDrained(true);
      await logged(home, /ADDRESS: web Grp 0 released 10.0.0.101.*(out of rotation|drained)/);
      await logged(heir, /ADDRESS: web Grp 0 took 10.0.0.101: its home gateway is drained/);
      await eventually(async () => assert.ok(await moves() > movesBefore));
      const line = new RegExp(`10.0.0.101 held by ${heir.name} for [\\d:]+: its home gateway is drained`);
      await eventually(async () => assert.match(await observer.ctl('status'), line));
      assert.match((await observer.attempt(GLBPCTL, 'doctor')).output, line);
      const metrics = await eventually(async () => {
        const text = await heir.get(8081, '/metrics');
        assert.match(text, /^glbp_address_info\{.*10\.0\.0\.101.*reason="drain"/m);
        return text.split('\n');
      });
      for (const sample of [
        'glbp_forwarder_up{group="web"} 1',
        'glbp_address_held{group="web",address="10.0.0.101"} 1',
        'glbp_address_held{group="web",address="10.0.0.103"} 0',
        `glbp_address_info{group="web",address="10.0.0.101",holder="${heir.name}",reason="drain"} 1`,
      ]) assert.ok(metrics.includes(sample), sample);
    },
  },
  {
    name: 'doctor reports missing routes and rules, and the forwarder restores them',
    hosts: 2,
    clients: [],
    async run(site) {
      const [host] = site.hosts;
      host.processes.forwarder.kill('SIGSTOP');
      await warned(host, /no forwarder is running/);
      await host.net.run('nft', 'flush ruleset');
      await host.net.ip('route flush table local protocol 222');
      const { code, output } = await host.attempt(GLBPCTL, 'doctor');
      assert.equal(code, 1);
      assert.match(output, /no forwarder is running/);
      assert.match(output, /10.0.0.102: its local route is missing/);
      assert.match(output, /IPv4 nftables rules of group web are missing/);
      assert.match(await host.get(8081, '/metrics'), /glbp_forwarder_up{group="web"} 0/);
      host.processes.forwarder.kill('SIGCONT');
      await eventually(() => host.ctl('doctor'));
    },
  },
  {
    name: 'Chromium: the status page shows the holder and the reason',
    slow: true,
    hosts: 2,
    clients: [],
    async run({ hosts: [host] }) {
      await host.setDrained(true);
      await logged(host, /bff-2: its home gateway is drained/);
      const text = await host.net.run(process.execPath, 'tests/system/forward/status-page.mjs');
      assert.match(text, /10\.0\.0\.10\d\s+bff-2\s+its home gateway is drained/);
    },
  },
];
