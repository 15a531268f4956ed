// The zone through a recursive resolver with strict QNAME minimisation.
import assert from 'node:assert/strict';
import { consumerTest, startUnbound } from '../../support/cluster/consumers.mjs';
import { ip6 } from '../../support/cluster/net.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { until } from '../../support/wait.mjs';

consumerTest('unbound resolves a mixed pool; it and dnsmasq skip an agent that withholds it', { patch(config, i) {
  config.dns = { listen: '0.0.0.0:5300' };
  if (i === 3) config.groups[0].url = `http://[${ip6(i)}]:3000`;
} }, async (cluster, tools) => {
  const dig = await startUnbound(tools);
  const services = (...hosts) => hosts.map((i) => `0 25600 3000 bff-${i}.web.glbp.`);
  assert.deepEqual(await dig('_http._tcp.web.glbp', 'SRV'), services(1, 2, 3));
  assert.deepEqual(await dig('ns.glbp'), ['10.77.0.1', '10.77.0.2', '10.77.0.3']);
  assert.deepEqual(await dig('web.glbp', 'AAAA'), [ip6(3)]);
  assert.match((await dig('web.glbp', 'A')).join(' '), /^(10\.77\.0\.[12] ?)+$/);

  cluster.net.partition([[1], [2, 3]], 'all');
  await cluster.hosts[0].fault({ status: 503 });
  await until('the partition', async () => (await cluster.hosts[0].get('/nginx/web', { port: 8081 })).code === 503
    && (await Promise.all(cluster.hosts.slice(1).map((host) => host.get('/nginx/web', { port: 8081 }))))
      .every(({ body }) => body.includes('bff-1: down')));
  for (let i = 0; i < 15; i++) // distinct names, so that none is cached
    assert.deepEqual(await dig(`_s${i}._tcp.web.glbp`, 'SRV'), services(2, 3));

  // dnsmasq queries all servers at once, and returns the first response that it accepts.
  tools.start('dnsmasq', '--keep-in-foreground', '--port=5353', '--no-resolv', '--pid-file', '--user=root',
    `--conf-file=${tools.file('dnsmasq.conf', codeBlock('tools-dnsmasq'))}`);
  await until('dnsmasq', async () => (await dig('-p', '5353', 'glbp', 'NS')).includes('ns.glbp.'));
  for (let i = 0; i < 15; i++)
    assert.deepEqual(await dig('-p', '5353', `_s${i}._tcp.web.glbp`, 'SRV'), services(2, 3));

  // The agent that refused is used again as soon as it is the only one with a pool.
  cluster.net.partition([[2], [3]], 'all');
  for (const host of cluster.hosts) await host.fault({ status: host.i === 1 ? 0 : 503 });
  for (const port of ['53', '5353'])
    await until('the first agent', async () => (await dig('-p', port, 'web.glbp')).includes('10.77.0.1'), 30000);
});

consumerTest("with dns.cname, unbound returns the address of the URL's host name", { patch(config) {
  config.dns = { listen: '0.0.0.0:5300', cname: true };
  config.groups[0].url = `https://${config.node}.shop.test`;
} }, async (cluster, tools) => {
  const zone = tools.file('shop.zone', ['shop.test. 60 SOA ns.shop.test. admin.shop.test. 1 60 60 60 60',
    ...cluster.hosts.map(({ name, i }) => `${name}.shop.test. 60 A 192.0.2.${i}`), ''].join('\n'));
  const dig = await startUnbound(tools, `auth-zone:\n name: "shop.test"\n zonefile: "${zone}"\n for-downstream: no\n`);
  assert.match((await dig('web.glbp')).join(' '), /^192\.0\.2\.(\d) bff-\1\.shop\.test\.$/);
  assert.deepEqual(await dig('bff-2.web.glbp'), ['192.0.2.2', 'bff-2.shop.test.']);
  assert.deepEqual(await dig('_https._tcp.web.glbp', 'SRV'), [1, 2, 3].map((i) => `0 25600 443 bff-${i}.shop.test.`));
});

// unbound needs that long when it tries a lost agent twice. It chooses at random, so here all agents are silent.
consumerTest('unbound passes on a response that took more than 2 s', { patch(config) {
  config.dns = { listen: '0.0.0.0:5300' };
} }, async (_cluster, tools) => {
  const dig = await startUnbound(tools);
  const started = performance.now();
  await tools.output(['nft', `table ip silence {
    set ports { type inet_service; flags timeout; elements = { 5300 timeout 2500ms }; }
    chain input { type filter hook input priority 0; udp sport @ports drop; }
  }`]);
  assert.deepEqual(await dig('+tries=1', 'glbp', 'NS'), ['ns.glbp.']);
  assert.ok(performance.now() - started > 2000, 'the agents were not silent');
});
