// Hosts, processes and links fail while clients send requests to every address.
import assert from 'node:assert/strict';
import { ipv4, ipv6 } from '../../support/addresses/site.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { assertBackToNormal, assertRecovers, drainAndUndrain, gatewayIs, logged, powerCut, PromptHost } from './steps.mjs';

/** Long enough for any takeover after silence (rule V6). */
const OUTAGE_MS = 5000;

async function drainCutAndReturn(site, t) {
  const leader = await site.leader();
  const host = site.addressesAt(leader).length > 0 ? leader : site.holderOf(site.addresses[0]);
  await drainAndUndrain(site, host);
  await powerCut(site, t, host);
  await host.boot();
  await assertBackToNormal(site);
  assert.notDeepEqual(site.addressesAt(host), []);
}

const forwarderFails = (fail, recover) => async (site, t) => {
  const host = site.hosts[1];
  const start = now();
  await fail(host);
  within(t, 'another host takes over', await site.vacated(host) - start, 3500);
  await site.oneHolderEach();
  recover(host);
  await assertBackToNormal(site);
};

const hostIsDisconnected = (cut) => async (site) => {
  const [host] = site.others(await site.leader());
  const lost = site.addressesAt(host);
  await site.network.setPort(host.number, cut);
  await site.vacated(host);
  await Promise.all([assertRecovers(site, lost), sleep(OUTAGE_MS)]);
  await site.network.restore(host.number, cut);
  await assertBackToNormal(site);
};

/** The host still reaches the router, so it must leave the addresses of the others alone. */
async function isolate(site, host) {
  const lost = site.addressesAt(host);
  const heal = await site.network.partition(host.number);
  await site.vacated(host);
  await sleep(OUTAGE_MS);
  await assertRecovers(site, lost);
  await heal();
  await assertBackToNormal(site);
}

async function routerMissesAnnouncements(site, t) {
  const restore = await site.network.router.drop('arp', '');
  const outage = Promise.all([until('a dropped ARP packet', () => site.network.router.hasDropped('arp')), sleep(2000)]);
  const [traffic] = await Promise.all([powerCut(site, t, site.hosts[0], 3000), outage.then(restore)]);
  return traffic;
}

async function gatewayHangs(site, t) {
  const host = site.hosts[0];
  const lost = site.addressesAt(host);
  const start = now();
  host.processes.app.kill('SIGSTOP');
  within(t, 'the address moves', await site.vacated(host) - start, 5000);
  return assertRecovers(site, lost);
}

/** The heartbeat draws the reset, after which Chromium retries the requests that were waiting. */
const inChromium = (name, fault) => ({
  name: `Chromium: ${name}`,
  slow: true,
  clients: ['pageWithHeartbeat'],
  async run(site, t) {
    const { results, failed } = await fault(site, t);
    t.diagnostic(`longest wait: ${Math.round(Math.max(...results.map(({ ms }) => ms)))} ms`);
    assert.deepEqual(failed, []);
  },
});

export const cases = [
  { name: 'drain, power cut and return: three hosts', clients: ['keepalive', 'fresh', 'curl'], run: drainCutAndReturn },
  { name: 'drain, power cut and return: two hosts, one address', hosts: 2, addresses: ipv4(1), run: drainCutAndReturn },
  { name: 'drain, power cut and return: six hosts', hosts: 6, run: drainCutAndReturn },
  { name: 'drain, power cut and return: IPv4 and IPv6', addresses: [...ipv4(3), ...ipv6(3)], run: drainCutAndReturn },
  {
    name: 'drain, power cut and return: agents on IPv6',
    addresses: ipv6(3),
    services: [],
    async run(site, t) {
      for (const host of site.hosts) {
        host.configure({ transport: { peers: site.others(host).map(({ number }) => `[fd00::${number}]`) } });
        host.start(...host.services);
      }
      await site.settled();
      await site.startClients();
      await drainCutAndReturn(site, t);
    },
  },
  {
    name: 'drain, power cut and return: one host without addresses',
    services: [],
    async run(site, t) {
      const plain = site.hosts[1];
      plain.configure({ groups: [{ name: 'web' }] });
      plain.services = ['app', 'agent'];
      for (const host of site.hosts) host.start(...host.services);
      await site.settled();
      await site.startClients();
      await drainCutAndReturn(site, t);
      assert.deepEqual(site.addressesAt(plain), []);
      assert.equal((await plain.status()).groups[0].addresses, undefined);
      assert.doesNotMatch(await plain.get(8081, '/metrics'), /glbp_(address|forwarder)_/);
    },
  },
  {
    name: 'a host returns without its agent and forwarder',
    async run(site, t) {
      const [host, observer] = site.hosts;
      await powerCut(site, t, host);
      await host.boot(['app']);
      await site.oneHolderEach();
      await gatewayIs(observer, host, 'down'); // only its agent can restore it (rule G23)
      host.start('agent');
      await gatewayIs(observer, host, 'active');
      await host.stop('agent', 'SIGKILL');
      await gatewayIs(observer, host, 'suspect');
      await site.oneHolderEach();
      host.start('agent');
      await gatewayIs(observer, host, 'active');
      await site.oneHolderEach();
      assert.deepEqual(site.addressesAt(host), []);
      host.start('forwarder');
      await assertBackToNormal(site);
    },
  },
  {
    name: 'a forwarder is killed',
    run: forwarderFails((host) => host.stop('forwarder', 'SIGKILL'), (host) => host.start('forwarder')),
  },
  {
    name: 'a forwarder is frozen',
    run: forwarderFails((host) => host.processes.forwarder.kill('SIGSTOP'), (host) => host.processes.forwarder.kill('SIGCONT')),
  },
  {
    name: 'an agent is frozen',
    async run(site) {
      const host = await site.leader();
      const [address] = site.addressesAt(host);
      host.processes.agent.kill('SIGSTOP');
      await logged(host, /no table from the agent \(Connection timed out\)/);
      assert.deepEqual(await site.network.responders(address), [host.number]);
      host.processes.agent.kill('SIGCONT');
      await assertBackToNormal(site);
    },
  },
  {
    name: 'hellos are cut and healed, with a drain meanwhile',
    async run(site) {
      const host = await site.leader();
      const heal = await site.network.partition(host.number, host.hellos);
      const [drained] = site.others(host);
      await Promise.all([gatewayIs(drained, host, 'suspect'), sleep(OUTAGE_MS)]);
      await site.oneHolderEach();
      await drained.setDrained(true);
      await site.vacated(drained);
      await site.oneHolderEach();
      await drained.setDrained(false);
      await heal();
      await assertBackToNormal(site);
    },
  },
  {
    name: 'a host that hears no hellos is drained',
    async run(site) {
      const [host, observer] = site.hosts;
      const heal = await site.network.partition(host.number, host.hellos);
      await gatewayIs(observer, host, 'suspect');
      await host.setDrained(true);
      await site.vacated(host);
      await site.oneHolderEach();
      await heal();
      await host.setDrained(false);
      await assertBackToNormal(site);
    },
  },
  { name: 'a host is unplugged and returns', run: hostIsDisconnected('down') },
  // The owners have 50 ms to respond to the returning host's probes (rule V5).
  { name: 'a host is cut off behind its switch port and returns', HostClass: PromptHost, run: hostIsDisconnected('nomaster') },
  { name: 'all IP between the leader and the others is cut', run: async (site) => isolate(site, await site.leader()) },
  { name: 'all IP between a follower and the others is cut', run: async (site) => isolate(site, site.others(await site.leader())[0]) },
  { name: 'power cut while the router hears no ARP for 2 s', run: routerMissesAnnouncements },
  {
    name: 'power cut while the heir has no agent',
    async run(site, t) {
      const [heir, observer, victim] = site.addresses.map((address) => site.holderOf(address));
      await heir.stop('agent');
      await gatewayIs(observer, heir, 'suspect');
      await powerCut(site, t, victim, 3500);
    },
  },
  {
    name: 'power cut while no host has an agent',
    slow: true,
    async run(site, t) {
      await Promise.all(site.hosts.map((host) => host.stop('agent', 'SIGKILL')));
      await sleep(16000); // until the rules have expired (rule V10)
      await site.assertLossless();
      await powerCut(site, t, site.hosts[0], 3500);
    },
  },
  { name: 'a gateway hangs', run: gatewayHangs },
  inChromium('power cut', async (site, t) => powerCut(site, t, await site.leader())),
  inChromium('the router hears no ARP for 2 s', routerMissesAnnouncements),
  { ...inChromium('a gateway hangs, with hang_grace_ms 0', gatewayHangs), group: { hang_grace_ms: 0 } },
  {
    name: 'the forwarder exits when its interface is removed',
    hosts: 1,
    services: ['forwarder'],
    async run({ hosts: [host] }) {
      await logged(host, /started on eth0/);
      await host.net.ip('link delete eth0');
      await eventually(() => assert.ok(host.processes.forwarder.exit));
      assert.equal(await host.stop('forwarder'), 1);
      assert.match(host.log('forwarder'), /interface eth0 was removed/);
    },
  },
];
