// The forwarder at its limits: nft fails, connection tracking is flushed, and there are many clients or addresses.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { GLBPCTL } from '../../support/addresses/host.mjs';
import { ipv4 } from '../../support/addresses/site.mjs';
import { Talker } from '../../support/cluster/process.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';
import { assertUsable, drainHolder, logged, monitored, onAll, open, PromptHost, startAll, STEERED, warned } from './steps.mjs';

const CROWD = fileURLToPath(new URL('../../support/addresses/crowd.mjs', import.meta.url));
/** Longer than the rules last without a renewal (rule V10). */
const BEYOND_LEASE_MS = 16000;

/** Resolves with the holder, once its rules have outlasted their lease without nft. */
async function outlastNft(site) {
  for (const host of site.hosts) {
    writeFileSync(join(host.dir, 'nft'), `#!/bin/sh
      [ ! -e '${host.dir}/broken' ] && PATH='${process.env.PATH}' exec nft "$@"
    `, { mode: 0o755 });
    const command = host.command.bind(host);
    host.command = (service) => ['env', `PATH=${host.dir}:${process.env.PATH}`, ...command(service)];
  }
  await startAll(site);
  await monitored(site);
  await open(site, 30, { firstPort: 20000 });
  const holder = site.holderOf(site.addresses[0]);
  writeFileSync(join(holder.dir, 'broken'), '');
  await Promise.all([warned(holder, /cannot write the nftables rules/), sleep(BEYOND_LEASE_MS)]);
  await assertUsable(site);
  return holder;
}

const brokenHosts = async (site) => [...new Set((await site.connections('use')).filter(({ error }) => error).map(({ host }) => host))];

/** Counts each host's ARP packets per second of the clock. Resolves with a function that returns the highest count. */
async function countArp(site) {
  const { router } = site.network;
  await onAll(site, ({ number }) => router.run('nft', `table netdev count {
    set seconds${number} { typeof meta hour; flags dynamic; size 1000; }
    chain port${number} { type filter hook ingress device port${number} priority 0;
      ether type arp update @seconds${number} { meta hour counter }; }; }`));
  return async () => Math.max(...(await router.run('nft', 'list table netdev count')).match(/(?<=counter packets )\d+/g).map(Number));
}

const startsQuietly = (hosts) => ({
  name: `eight addresses start with fewer than 15 ARP packets a second: ${hosts} ${hosts > 1 ? 'hosts in turn' : 'host'}`,
  hosts,
  addresses: ipv4(8),
  services: [],
  HostClass: PromptHost, // a stall of the forwarder bunches its packets (rule V4)
  slow: hosts === 1,
  async run(site, t) {
    const peak = await countArp(site);
    const [first, ...others] = site.hosts;
    first.start(...first.services);
    await logged(first, /took 10.0.0.108/);
    await sleep(2000);
    // Each new host moves addresses, and the bursts of two moves within a second add up (rule V4).
    for (const host of others) {
      host.start(...host.services);
      await logged(host, /took 10.0.0.10\d: its home gateway is in rotation/);
      await sleep(2000);
    }
    if (others.length > 0) await site.settled();
    await sleep(1000);
    const packets = await peak();
    t.diagnostic(`at most ${packets} ARP packets a second`);
    assert.ok(packets >= 8 && packets < 15, `${packets} ARP packets in a second`);
  },
});

/** Fails unless the host loses entries by it. Closed connections count too, since their entries stay for a while. */
async function flushConntrack({ name, net }) {
  const entries = async () => (await net.run('conntrack', '-L', '-p', 'tcp', '-o', 'id')).match(/\bid=\d+/g) ?? [];
  const before = await entries();
  await net.run('conntrack', '-F');
  const after = await entries();
  assert.ok(before.some((id) => !after.includes(id)), `${name} lost none of its ${before.length} entries`);
}

export const cases = [
  { name: 'correct rules stay while the holder cannot run nft', services: [], run: outlastNft },
  {
    name: 'rules that were extended without nft expire after the forwarders have died',
    services: [],
    slow: true,
    async run(site) {
      const holder = await outlastNft(site);
      await onAll(site, (host) => host.stop('forwarder', 'SIGKILL'));
      await sleep(BEYOND_LEASE_MS);
      assert.deepEqual((await brokenHosts(site)).sort(), site.others(holder).map(({ number }) => number));
    },
  },
  {
    name: 'conntrack -F breaks nothing under constant weights, or on a drained host without connections',
    async run(site) {
      await monitored(site);
      await open(site);
      await onAll(site, flushConntrack);
      await assertUsable(site);
      await site.connections('close');
      const drained = await drainHolder(site);
      await open(site);
      await flushConntrack(drained);
      await assertUsable(site);
    },
  },
  {
    name: 'a power cut with 50,000 waiting clients misses none',
    addresses: ipv4(1),
    slow: true,
    async run(site, t) {
      await Promise.all([monitored(site), open(site, 1)]);
      const victim = site.holderOf(site.addresses[0]);
      const ports = [4001, 4002, 4003, 4004, 4005];
      const start = (net, ...args) => new Talker(net.argv(process.execPath, CROWD, ...args), { log: join(site.dir, 'crowd.log') });
      const servers = ports.map((port) => start(victim.net, 'serve', port));
      const clients = [];
      try {
        await Promise.all(servers.map((server) => server.ask({})));
        for (const port of ports) {
          clients.push(start(site.network.client, 'connect', port, site.addresses[0], 10000));
          await clients.at(-1).ask({});
        }
        const cut = await victim.cutPower();
        const states = () => Promise.all(clients.map((client) => client.ask({})));
        // The resets are limited by the CPU, so on a busy machine they outlast the timeout of a single wait.
        for (let wanted = 5000; wanted <= 50000; wanted += 5000) {
          await eventually(async () => {
            const count = (await states()).reduce((sum, { reset }) => sum + reset, 0);
            assert.ok(count >= wanted, `only ${count} clients were reset`);
          });
        }
        t.diagnostic(`the last client is reset after ${Math.round(Math.max(...(await states()).map(({ lastResetAt }) => lastResetAt)) - cut)} ms`);
      } finally {
        for (const crowd of [...servers, ...clients]) crowd.kill('SIGKILL');
      }
    },
  },
  ...[1, 3].map(startsQuietly),
  {
    name: 'in an unprivileged container, the error says what is missing',
    hosts: 1,
    addresses: ipv4(1),
    services: [],
    async run({ hosts: [host] }, t) {
      if ((await host.attempt('unshare', '-Ur', 'true')).code !== 0) return t.skip('user namespaces are disabled');
      const rootless = await host.attempt('unshare', '-Ur', GLBPCTL, 'forward', host.file);
      assert.match(rootless.output, /CAP_NET_ADMIN and CAP_NET_RAW do not apply to this network/);
      assert.equal(rootless.code, 1);
      // Older kernels accept the rules.
      const { output } = await host.attempt('unshare', '-Urn', 'sh', '-c', `ip link set lo up
        ip link add eth0 up type veth peer name peer; ip link set peer up
        ip address add 10.0.0.1/24 dev eth0; ip route add default via 10.0.0.254
        exec timeout 5 '${GLBPCTL}' forward '${host.file}'`);
      assert.match(output, /this is an unprivileged container: relaying needs|started on eth0/);
    },
  },
].map((options) => ({ ...STEERED, ...options, name: `limits: ${options.name}` }));
