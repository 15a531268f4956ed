// The log and the metrics of a healthy cluster raise no alarm, and still show real faults.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeKey } from '../../support/cluster/faults.mjs';
import { ip4, ip6 } from '../../support/cluster/net.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { eventually, until } from '../../support/wait.mjs';

function addKey(config) {
  config.auth = { keys: [{ id: 1, file: writeKey(join(config.state_dir, '..'), 1, 'shared') }] };
}

clusterTest('the start time is the same in every scrape', { n: 1 }, async ({ hosts: [host] }) => {
  const times = new Set();
  for (let scrape = 0; scrape < 50; scrape++) {
    const { body } = await host.get('/metrics', { port: 8081 });
    times.add(Number(/^process_start_time_seconds (\S+)$/m.exec(body)[1]));
    await sleep(110); // the agent reuses its metrics for 100 ms
  }
  assert.equal(times.size, 1);
  assert.ok(Math.abs(Date.now() / 1000 - [...times][0]) < 600);
});

clusterTest('names with IPv4 and IPv6 addresses cause no BADAUTH',
  { n: 2, started: false, peers: ['bff-1', 'bff-2'], patch: addKey }, async ({ dir, hosts }) => {
    const file = join(dir, 'hosts');
    writeFileSync(file, hosts.map(({ i, name }) => `${ip4(i)} ${name}\n${ip6(i)} ${name}\n`).join(''));
    for (const host of hosts) {
      delete host.config.transport.listen;
      host.wrap = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', file];
      host.startAgent();
    }
    for (const host of hosts) {
      await eventually(async () => assert.ok((await host.status()).counters.rejected.replay >= 30, 'copies arrive'));
      assert.doesNotMatch(host.agentLog(), /BADAUTH|BADPACKET/);
    }
  });

clusterTest('a datagram that is repeated after 25 s is logged', { n: 2, spare: 1, patch: addKey }, async (cluster) => {
  const tap = cluster.tool(3, 'tap.mjs', [cluster.hosts[0].config.transport.multicast.group, ip4(3)]);
  await tap.ask({ record: true });
  const datagram = await until('a datagram', async () => (await tap.ask({ dump: true })).datagrams[0]);
  await sleep(25000);
  await tap.ask({ send: [datagram] });
  await eventually(() => assert.match(cluster.hosts.map((host) => host.agentLog()).join(''), /BADAUTH: .* 10\.77\.0\.3 .* seen before/));
});

clusterTest('a mistyped group ID is logged', { n: 2, started: false, patch: addKey }, async ({ hosts }) => {
  hosts[1].config.groups[0].id = 100;
  for (const host of hosts) host.startAgent();
  for (const host of hosts) await eventually(() => assert.match(host.agentLog(), /BADPACKET: a datagram .* group/));
});
