// Planned changes, which must lose no request, and what operators see of them.
import assert from 'node:assert/strict';
import { GLBPCTL } from '../../support/addresses/host.mjs';
import { eventually, ipv4 } from '../../support/addresses/site.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { assertBackToNormal, drainAndUndrain, logged, warned } from './steps.mjs';

const onAll = (site, action) => Promise.all(site.hosts.map(action));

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
      for (const { net } of site.hosts) {
        await net.run('nft', 'flush ruleset');
        const start = now();
        await eventually(async () => assert.match(await net.run('nft', 'list ruleset'), /dup to/));
        within(t, 'the rules are back', now() - start, 700);
      }
      await drainAndUndrain(site);
    },
  },
  {
    name: 'control: without the relay rules, a drain resets connections',
    async run(site) {
      const host = site.hosts[0];
      await onAll(site, ({ net }) => net.run('nft', 'table ip raw { chain pre { type filter hook prerouting priority raw; notrack; }; }'));
      await host.setDrained(true);
      await site.vacated(host);
      assert.ok((await site.traffic()).failed.some(({ error }) => error === 'ECONNRESET'));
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
    async run(site, t) {
      const routerView = () => site.addresses.map((address) => site.network.neighbours.get(address));
      for (const host of site.hosts) {
        const [before, start] = [routerView(), now()];
        await host.restart('forwarder');
        await logged(host, /stopped.*took/s);
        const overdue = now() - start >= 3000; // the address then has to move (rule V6)
        await host.restart('agent');
        await site.settled();
        if (overdue) t.diagnostic(`skipped: the check for moves: restarting the forwarder of ${host.name} took over 3 s`);
        else assert.deepEqual(routerView(), before);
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
      await eventually(async () => assert.doesNotMatch((await first.status()).warnings.join(), /different/));
    },
  },
  {
    name: 'the log, status, doctor and metrics show the holder and the reason',
    async run(site) {
      const [home, heir, observer] = site.addresses.map((address) => site.holderOf(address));
      const moves = async () => Number(/glbp_address_moves_total.*101"} (\d+)/.exec(await observer.get(8081, '/metrics'))[1]);
      const movesBefore = await moves();
      await eventually(() => observer.ctl('doctor'));
      await home.setDrained(true);
      await logged(home, /ADDRESS: web Grp 0 released 10.0.0.101.*(out of rotation|drained)/);
      await logged(heir, /ADDRESS: web Grp 0 took 10.0.0.101: its home gateway is drained/);
      await eventually(async () => assert.ok(await moves() > movesBefore));
      const line = new RegExp(`10.0.0.101 held by ${heir.name} for [\\d:]+: its home gateway is drained`);
      await eventually(async () => assert.match(await observer.ctl('status'), line));
      assert.match((await observer.attempt(GLBPCTL, 'doctor')).output, line);
      const metrics = (await heir.get(8081, '/metrics')).split('\n');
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
