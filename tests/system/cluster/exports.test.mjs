// The exports during partitions and outages, and next to an operator's own changes.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { consumerTest, haproxyServer, nginxConfig, startHaproxy, startNginx } from '../../support/cluster/consumers.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { until } from '../../support/wait.mjs';

const WITHHELD = { nginx: 503, prometheus: 503, consul: 503, envoy: 304, dns: 'REFUSED' };
const listing = (n) => ({ nginx: n, prometheus: n, consul: n, envoy: n, dns: n });
const count = (text, pattern) => text.split(pattern).length - 1;
const agentCheck = (tools, host, about) => tools.send(ip4(host.i), 8082, `web ${about.name}`);

function patch(config) {
  config.dns = { listen: '0.0.0.0:5300' };
  config.http.haproxy_agent = '0.0.0.0:8082';
}

/** For each export, the number of gateways in rotation, or the status with which it refuses. */
async function readExports(tools, host) {
  const read = async (path, pattern, options) => {
    const { code, body } = await host.get(path, options);
    return code === 200 ? count(body, pattern) : code;
  };
  const dns = await tools.output(['dig', '-p', '5300', `@${ip4(host.i)}`, 'web.glbp', 'SRV']);
  return {
    nginx: await read('/nginx/web', 'weight='),
    prometheus: await read('/prometheus/web', /weight":"[1-9]/),
    consul: await read('/v1/health/service/web?passing', 'CheckID'),
    envoy: await read('/v3/discovery:endpoints', 'port_value', { method: 'POST', body: '{"resource_names":["web"]}' }),
    dns: dns.includes('NOERROR') ? count(dns, ' 3000 bff-') : /status: (\w+)/.exec(dns)?.[1],
  };
}

async function expectExports(tools, host, expected) {
  let actual;
  await until('the exports', async () => isDeepStrictEqual(actual = await readExports(tools, host), expected))
    .catch(() => assert.deepEqual(actual, expected));
}

const nginxLists = (tools, names) => until(`nginx to list ${names}`, () => isDeepStrictEqual(
  [...tools.read('glbp-web.conf').matchAll(/weight=\d+; # (.*):/g)].map(([, name]) => name), names));

consumerTest('an isolated agent exports no empty pool, and the last survivor is served', { patch }, async (cluster, tools) => {
  const [isolated, second, third] = cluster.hosts;
  await startNginx(tools);
  cluster.net.partition([[1], [2, 3]], 'all');
  await expectExports(tools, isolated, listing(1));
  await nginxLists(tools, ['bff-2', 'bff-3']);
  assert.equal(await agentCheck(tools, isolated, second), '');

  await isolated.fault({ status: 503 });
  await expectExports(tools, isolated, WITHHELD);
  await expectExports(tools, second, listing(2));
  assert.equal(await agentCheck(tools, isolated, isolated), 'down\n');

  second.crash();
  third.crash();
  await isolated.fault({ status: 0 });
  await expectExports(tools, isolated, listing(1));
  await nginxLists(tools, ['bff-1']);
});

consumerTest('a single host is served, but not from its state file', { n: 1, patch }, async (cluster, tools) => {
  const [host] = cluster.hosts;
  await expectExports(tools, host, listing(1));
  assert.equal(await agentCheck(tools, host, host), 'up 100%\n');

  await host.agent.end();
  host.config.transport.multicast.interface = 'missing0'; // so that no leader is elected
  host.startAgent();
  await until('the stored pool', async () => (await host.get('/pool/web')).headers?.['glbp-stale']);
  await expectExports(tools, host, WITHHELD);
  assert.equal(await agentCheck(tools, host, host), '');
});

consumerTest('no export goes empty in panic mode', { patch(config) {
  patch(config);
  config.groups[0].panic_threshold = 50;
} }, async (cluster, tools) => {
  for (const host of cluster.hosts) await host.fault({ status: 503 });
  for (const host of cluster.hosts) {
    await until('all checks to fail', async () => {
      const { panic, gateways } = await host.json('/pool/web', 8080);
      return panic && gateways.every(({ state }) => state !== 'active');
    });
    assert.deepEqual(await readExports(tools, host), listing(3));
    assert.equal(await agentCheck(tools, host, host), 'up 100%\n');
  }
});

consumerTest('while no gateway is in rotation, the exports keep those that still run', { n: 4, patch }, async (cluster, tools) => {
  const [first, second, drained, crashed] = cluster.hosts;
  await startNginx(tools);
  drained.ctl('drain', 'web');
  await crashed.bff.end();
  await nginxLists(tools, ['bff-1', 'bff-2']);
  // If it were the last healthy gateway, nginx would rightly use it until its next reload.
  await drained.fault({ slow_ms: 3000 });
  await until("the drained gateway's check to fail", async () =>
    (await first.json('/pool/web', 8080)).gateways.find(({ id }) => id === drained.name).state === 'down');
  for (const host of [first, second]) await host.fault({ slow_ms: 3000 });
  await until('all checks to fail', async () =>
    (await first.json('/pool/web', 8080)).gateways.every(({ state, weight }) => state === 'down' && weight === 0));

  for (const host of cluster.hosts) await expectExports(tools, host, listing(2));
  await nginxLists(tools, ['bff-1', 'bff-2']);
  assert.match(await tools.get('http://127.0.0.1:9102/api/who'), /bff-[12]/);
  assert.match((await first.json('/next/web', 8080)).id, /bff-[12]/);
  const replies = await Promise.all(cluster.hosts.map((host) => agentCheck(tools, first, host)));
  assert.deepEqual(replies, ['up 100%\n', 'up 100%\n', 'down\n', 'down\n']);

  await second.fault({ slow_ms: 0 });
  await nginxLists(tools, ['bff-2']);
});

consumerTest('the exports list no gateway that has crashed, even if all have', { patch }, async (cluster, tools) => {
  for (const host of cluster.hosts) await host.bff.end();
  await expectExports(tools, cluster.hosts[0], listing(0));
  assert.equal((await cluster.hosts[0].get('/next/web')).code, 503);
});

consumerTest('a single host is exported while its gateway is slow', { n: 1, patch }, async (cluster, tools) => {
  const [host] = cluster.hosts;
  await host.fault({ slow_ms: 3000 });
  await until('the check to fail', async () => (await host.json('/pool/web', 8080)).gateways[0].state === 'down');
  await expectExports(tools, host, listing(1));
  assert.equal(await agentCheck(tools, host, host), 'up 100%\n');
});

consumerTest("the public port hides the hosts' addresses if the pool does, and reports a refused consumer", { patch(config) {
  if (config.node === 'bff-3') config.groups[0].url = 'http://bff-3.shop.example.com:3000';
  config.expand_env = true;
  config.http.exports = '${?GLBP_EXPORTS}'; // as in the image, where the variable is not set
} }, async (cluster) => {
  const [host, , named] = cluster.hosts;
  const warns = async () => (await host.status()).conditions.some(({ code }) => code === 'export_refused');
  const paths = ['/pool/web', '/next/web', '/ready', '/nginx/web', '/nginx/web?addresses', '/prometheus/web', '/v1/catalog/nodes',
    '/v1/health/service/web'];
  assert.equal(await warns(), false);
  for (const path of paths) assert.ok(!(await host.get(path)).body.includes(`${ip4(named.i)}:3000`), path);
  assert.equal((await host.get('/v1/catalog/nodes')).code, 404);
  assert.ok((await host.get('/nginx/web?addresses', { port: 8081 })).body.includes(ip4(named.i)));
  await until('the warning', warns);
  await until('the setting in the log', () => /set "exports": true in http/.test(host.agentLog()));

  host.config.http.exports = true;
  host.writeConfig();
  host.ctl('reload');
  assert.ok((await host.get('/nginx/web?addresses')).body.includes(ip4(named.i)));
  await until('the end of the warning', async () => !await warns());
});

consumerTest("HAProxy keeps an operator's maint and drain, and the state of a withheld server", { patch }, async (cluster, tools) => {
  const [first, second, third] = cluster.hosts;
  const reaches = ({ name }, state, weight) => until(`${name} to be ${state} with weight ${weight}`,
    async () => isDeepStrictEqual(await haproxyServer(tools, name), { state, weight }));
  const setState = ({ name }, state) => tools.send('127.0.0.1', 9105, `set server web/${name} state ${state}`);
  startHaproxy(tools);
  await reaches(first, 'up', 100);
  await setState(first, 'maint');
  await setState(second, 'drain');
  for (const host of [first, second]) host.ctl('weight', 'web', '50'); // proves that an agent check ran
  await reaches(first, 'maint', 50);
  await reaches(second, 'drain', 50);
  await setState(first, 'ready');
  await reaches(first, 'up', 50);

  third.ctl('drain', 'web');
  await reaches(third, 'up', 0);
  for (let i = 0; i < 6; i++) assert.match(await tools.get('http://127.0.0.1:9104/api/who'), /bff-1/);
  third.ctl('undrain', 'web');
  await reaches(third, 'up', 100);

  await third.agent.end();
  third.config.transport.multicast.interface = 'missing0';
  third.startAgent();
  await expectExports(tools, third, WITHHELD);
  for (const weight of [40, 30, 20]) { // three more rounds of agent checks
    first.ctl('weight', 'web', String(weight));
    await reaches(first, 'up', weight);
  }
  assert.deepEqual(await haproxyServer(tools, third.name), { state: 'up', weight: 100 });
});

consumerTest('nginx proxies to HTTPS gateways whose names it cannot resolve', { patch(config) {
  config.groups[0].url = `https://${config.node}.test:3443`;
  config.http.exports = true;
} }, async (cluster, tools) => {
  const certificates = cluster.hosts.map(({ i, name }) => {
    // The third certificate is trusted, but for another host.
    const { cert, key } = makeCertificate(join(tools.dir, name), i === 3 ? 'other.test' : `${name}.test`);
    tools.startOn(i, ['nginx', '-c', nginxConfig(tools, name,
      `server { listen 3443 ssl; ssl_certificate ${cert}; ssl_certificate_key ${key}; return 200 $ssl_server_name; }`)]);
    return readFileSync(cert, 'utf8');
  });
  for (const { i } of cluster.hosts) await until('the gateway', () => tools.get(`https://${ip4(i)}:3443`, '-ki'));
  await startNginx(tools, tools.file('trusted.pem', certificates.join('')));
  const served = new Set();
  for (let i = 0; i < 12; i++) served.add(await tools.get('http://127.0.0.1:9102/'));
  assert.deepEqual(served, new Set(['bff-1.test', 'bff-2.test']));

  // An update that fails the test is not installed, and is retried.
  const installed = tools.read('glbp-web.conf');
  const invalid = tools.file('extra', 'no_such_directive;');
  cluster.hosts[0].ctl('drain', 'web');
  await until('two failed tests', () => count(tools.read('sh.log'), 'test failed') >= 2);
  assert.equal(tools.read('glbp-web.conf'), installed);
  rmSync(invalid);
  await nginxLists(tools, ['bff-2', 'bff-3']);
});
