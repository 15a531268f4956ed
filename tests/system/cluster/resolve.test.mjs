// Programs that know nothing of the pool find its gateways by DNS, and survive a dead one.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { weighs } from '../../support/cluster/predicates.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { until } from '../../support/wait.mjs';

const ON = 4;
const PYTHON = 'import sys, urllib.request; '
  + 'print(urllib.request.urlopen(sys.argv[1], timeout=5).read().decode())';

clusterTest('dig, curl and Python find gateways by DNS, through a resolver', { n: 3, spare: 1,
  patch(config) {
    config.dns = { listen: '0.0.0.0:5300' };
  } }, async (cluster, t) => {
  const conf = join(cluster.dir, 'resolv.conf');
  writeFileSync(conf, 'nameserver 127.0.0.1\noptions timeout:1\n');
  const servers = [1, 2, 3].map((i) => `--server=/glbp/10.77.0.${i}#5300`);
  const resolver = new Process(cluster.net.argv(ON, ['dnsmasq', '--keep-in-foreground', '--no-hosts',
    '--no-resolv', '--conf-file=/dev/null', '--pid-file', '--user=root', '--all-servers', ...servers]),
  { log: join(cluster.dir, 'dnsmasq.log') });
  const ask = (...argv) => {
    const [command, ...args] = cluster.net.argv(ON, ['unshare', '--mount', 'sh', '-c',
      'mount --bind "$0" /etc/resolv.conf && exec "$@"', conf, ...argv]);
    const { stdout, status, stderr } = spawnSync(command, args, { encoding: 'utf8' });
    return { text: stdout.trim(), status, stderr };
  };
  const dig = (...args) => ask('dig', '+short', ...args).text.split('\n').filter(Boolean).sort();
  try {
    await until('the resolver to answer', () => dig('web.glbp').length > 0);
    assert.deepEqual(dig('bff-2.web.glbp'), ['10.77.0.2']);
    assert.deepEqual(dig('web.glbp', 'SRV'),
      [1, 2, 3].map((i) => `0 25600 3000 bff-${i}.web.glbp.`));
    assert.deepEqual(dig('web.glbp', 'AAAA'), []);
    assert.match(ask('dig', 'none.glbp').text, /NXDOMAIN/);
    const dead = cluster.hosts[2];
    const at = dead.crash();
    await until('the SRV records to change', () => dig('@10.77.0.1', '-p', '5300', 'web.glbp', 'SRV').length !== 3);
    within(t, 'the dead host has left DNS', now() - at, 1300);
    await sleep(2500); // as long as the resolver may remember it
    for (let i = 0; i < 20; i++) {
      const client = i % 2 ? ['curl', '-sSf', '-m', '5'] : ['python3', '-c', PYTHON];
      const { text, status, stderr } = ask(...client, 'http://web.glbp:3000/api/who');
      assert.equal(status, 0, stderr);
      assert.match(text, /bff-[12]/);
    }
  } finally {
    await resolver.end();
  }
});

clusterTest('the near site comes first, the far one in need', { n: 3, patch(config, i) {
  config.dns = { listen: '0.0.0.0:5300' };
  config.groups[0].labels = { site: i === 3 ? 'lon' : 'fra' };
  config.groups[0].prefer = 'site';
} }, async (cluster) => {
  const [near, second, far] = cluster.hosts;
  const dig = (type) => {
    const [command, ...args] = far.argv(
      ['dig', '+short', '-p', '5300', `@10.77.0.${near.i}`, 'web.glbp', type]);
    return spawnSync(command, args, { encoding: 'utf8' }).stdout.trim().split('\n').sort();
  };
  /** Where /next of the first host sends six clients, and the addresses that its DNS gives them. */
  const named = async () => {
    const ids = new Set();
    const addresses = new Set();
    for (let i = 0; i < 6; i++) {
      ids.add((await near.json('/next/web', 8080)).id);
      for (const address of dig('A')) addresses.add(address);
    }
    return [[...ids].sort().join(' '), [...addresses].sort().join(' ')];
  };
  const { gateways } = await near.json('/pool/web', 8080);
  assert.deepEqual(gateways.map(({ id, labels }) => `${id} ${labels.site}`).sort(),
    ['bff-1 fra', 'bff-2 fra', 'bff-3 lon']);
  assert.deepEqual(await named(), ['bff-1 bff-2', '10.77.0.1 10.77.0.2']);
  assert.deepEqual(dig('SRV'), ['0 25600 3000 bff-1.web.glbp.', '0 25600 3000 bff-2.web.glbp.',
    '1 25600 3000 bff-3.web.glbp.']);
  for (const host of [near, second]) await host.fault({ status: 503 });
  await cluster.until(now(), weighs([near.name], near.name, 0), { timeout: 5000, what: 'one down' });
  await cluster.until(now(), weighs([near.name], second.name, 0), { timeout: 5000, what: 'both' });
  assert.deepEqual(await named(), ['bff-3', '10.77.0.3']);
});
