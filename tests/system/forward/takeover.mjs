// Pings move traffic quickly but break nothing (rule V12), and tickles reset the clients of a lost host (rule V13).
import assert from 'node:assert/strict';
import { GLBPCTL } from '../../support/addresses/host.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { eventually, until } from '../../support/wait.mjs';
import {
  assertUsable, connectionsReset, drainHolder, firstHolder, forwardingHosts, logged, monitored, onAll, open, outOfRotation,
  STEERED, withAndWithoutPorts,
} from './steps.mjs';

/** Resolves with the holder of the addresses, once connections are open. */
async function prepare(site) {
  await monitored(site);
  await open(site, 60);
  return firstHolder(site);
}

async function powerCut(site, t, victim) {
  const holds = site.addressesAt(victim).length > 0;
  const cut = await victim.cutPower();
  if (holds) within(t, 'the address moves', await site.vacated(victim) - cut, 300);
  await outOfRotation(site, victim);
  await open(site);
  within(t, 'waiting clients are reset', await connectionsReset(site, victim) - cut, 3000);
  await site.connections('use');
  await connectionsReset(site, victim);
}

const cutHolder = async (site, t) => powerCut(site, t, await prepare(site));

const linkPauses = (durationsMs) => async (site) => {
  const holder = await prepare(site);
  for (const ms of durationsMs) {
    for (const { number } of [holder, site.others(holder)[0]]) {
      await site.network.pause(number, ms, () => sleep(50).then(() => assertUsable(site)));
      await open(site, 10);
      await monitored(site);
      await site.settled();
      await assertUsable(site);
    }
  }
};

/** Its ring is empty by then, so it would reset any segment that it attracted. */
const returnsAfter = (cut) => async (site) => {
  const host = await prepare(site);
  await site.connections('close');
  await site.network.setPort(host.number, cut);
  await eventually(() => onAll(site, async (each) => {
    assert.equal((await forwardingHosts(each)).filter((entry) => entry.in_ring).length, each === host ? 1 : site.hosts.length - 1);
  }));
  await open(site);
  const heal = await host.net.drop('inet', host.hellos);
  await site.network.restore(host.number, cut);
  for (let i = 0; i < 25; i++) await Promise.all([assertUsable(site), sleep(100)]);
  await until('a dropped hello', () => host.net.hasDropped('inet'));
  await heal();
  await site.settled();
  await assertUsable(site);
};

export const cases = [
  ...withAndWithoutPorts({ name: 'power cut of the holder', run: cutHolder }),
  { name: 'power cut of the holder: two hosts', hosts: 2, run: cutHolder },
  { name: 'power cut of the holder: six hosts', hosts: 6, slow: true, run: cutHolder },
  {
    name: 'power cut of another host, with clients behind a NAT',
    async run(site, t) {
      // The router's bridge stands for a switch, which tracks no connections.
      await site.network.router.sysctl('-e', 'net.bridge.bridge-nf-call-iptables=0', 'net.bridge.bridge-nf-call-ip6tables=0');
      await site.network.router.run('nft', `table inet nat {
        chain post { type nat hook postrouting priority 100; iifname wan masquerade; }
        chain pass { type filter hook forward priority 0; oifname wan ct state invalid drop; }; }`);
      await powerCut(site, t, site.others(await prepare(site))[0]);
    },
  },
  {
    name: 'power cut with 6,000 waiting clients',
    slow: true,
    hosts: 2,
    async run(site, t) {
      await open(site, 3000);
      await cutHolder(site, t);
    },
  },
  {
    name: 'a long hold_ms delays no move',
    group: { ...STEERED.group, timers: { hello_ms: 500, hold_ms: 8000 } },
    slow: true,
    async run(site, t) {
      const host = await prepare(site);
      const cut = await site.network.unplug(host.number);
      within(t, 'the address moves', await site.vacated(host) - cut, 300);
      await sleep(5000);
      assert.ok((await open(site)).every((connection) => connection.host !== host.number));
      await site.network.setPort(host.number, 'up');
      await assertUsable(site);
    },
  },
  { name: 'short link pauses break no connection', run: linkPauses([400]) },
  ...[2, 3].flatMap((hosts) =>
    withAndWithoutPorts({ name: `link pauses of up to 1 s break no connection: ${hosts} hosts`, hosts, slow: true, run: linkPauses([200, 700, 1000]) })),
  {
    name: 'stalled daemons raise no alarm',
    async run(site) {
      await prepare(site);
      await drainHolder(site);
      const { agent, forwarder } = site.holderOf(site.addresses[0]).processes;
      for (const [signal, ms] of [['SIGSTOP', 2000], ['SIGCONT', 500]]) {
        for (const daemon of [agent, forwarder]) daemon.kill(signal);
        if (signal === 'SIGSTOP') await Promise.all([agent.stopped(), forwarder.stopped()]);
        await sleep(ms);
        await open(site, 10);
        await assertUsable(site);
      }
      for (const host of site.hosts) assert.doesNotMatch(host.log('forwarder'), /stopped answering pings/);
    },
  },
  {
    name: 'a firewall starts to drop pings, and the table decides again',
    async run(site) {
      const host = await prepare(site);
      const [other] = site.others(host);
      await onAll(site, ({ net }) => net.drop('ip', 'icmp type echo-request'));
      await logged(other, /stopped answering pings/);
      await assertUsable(site);
      await eventually(() => onAll(site, async (each) => {
        assert.ok((await forwardingHosts(each)).every((entry) => entry.share > 0.3 && entry.answers_pings === entry.local));
      }));
      assert.match((await other.attempt(GLBPCTL, 'doctor')).output, new RegExp(`${host.name} does not answer pings`));
      await assertUsable(site);
      await host.cutPower();
      await connectionsReset(site, host);
    },
  },
  { name: 'an unplugged host returns, and waits for the ring: two hosts', hosts: 2, run: returnsAfter('down') },
  ...[2, 3].map((hosts) =>
    ({ name: `a host that was cut off waits for the ring: ${hosts} hosts`, hosts, slow: true, run: returnsAfter('nomaster') })),
].map((options) => ({ ...STEERED, ...options, name: `takeover: ${options.name}` }));
