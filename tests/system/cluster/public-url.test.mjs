// Gateways whose checks take another route than their clients: proxies, port mapping and management ports.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { consumerTest, nginxConfig } from '../../support/cluster/consumers.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { converged, weighs, wrongs } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { until } from '../../support/wait.mjs';

const PROXY = 'location / { proxy_pass http://127.0.0.1:3000; }';
const ONLY_KEYS = /^this host: no keys.*\n$/;
const untilCluster = (cluster, what, predicate) => cluster.until(now(), predicate, { timeout: 30000, what });
const nft = ({ cluster: { net }, i }, input) => net.run(net.namespace(i), ['nft', '-f', '-'], { input });
const hosts = (n, scheme = 'http') => ({ n, spare: 0, started: false,
  patch: ({ groups }, i) => Object.assign(groups[0], { url: `${scheme}://${ip4(i)}`, refresh_ms: 500 }) });

function startProxy(tools, host, server = `listen 80; ${PROXY}`) {
  tools.startOn(host.i, ['nginx', '-c', nginxConfig(tools, host.name, `server { ${server} }`)]);
  host.proxy = tools.running.at(-1);
}

/** Returns once every agent has that result for every gateway. */
async function startAgents(cluster, result) {
  for (const host of cluster.hosts) host.startAgent();
  await untilCluster(cluster, 'the cold start', converged(cluster.names));
  for (const host of cluster.hosts) {
    await until(`probes to be ${result}`, async () =>
      (await host.status()).groups[0].gateways.every(({ probe }) => probe === result));
  }
}

async function startBehindProxies(cluster, tools, server) {
  for (const host of cluster.hosts) startProxy(tools, host, server);
  for (const host of cluster.hosts) await until('nginx', async () => (await host.get('/', { port: 80 })).code);
  await startAgents(cluster, 'ok');
}

consumerTest('the checks of docs/nginx-cors.md notice when nginx dies', hosts(2, 'https'), async (cluster, tools) => {
  const chinese = readPage('docs/nginx-cors.zh.md').blocks.find(({ name }) => name === 'setup-client-config').code;
  const [checks, translated] = [codeBlock('setup-client-config'), chinese].map((code) => JSON.parse(code).groups[0].checks);
  assert.deepEqual(translated, checks);
  const { cert, key } = makeCertificate(join(tools.dir, 'site'), 'bff.example.com');
  for (const host of cluster.hosts) {
    host.config.groups[0].checks = checks;
    startProxy(tools, host, `listen 443 ssl; ssl_certificate ${cert}; ssl_certificate_key ${key}; ${PROXY}`);
    host.startAgent();
  }
  await untilCluster(cluster, 'the cold start', converged(cluster.names));
  const [host, other] = cluster.hosts;
  assert.doesNotMatch(host.ctl('doctor').stdout, /no check covers/);
  await other.proxy.end();
  await untilCluster(cluster, 'the failure', weighs(cluster.names, other.name, 0, 'down'));
});

consumerTest('--wait and doctor notice a dead proxy that the checks bypass', hosts(3), async (cluster, tools) => {
  await startBehindProxies(cluster, tools);
  const host = cluster.avg();
  const [broken, repaired] = cluster.others(host);
  const [, advice] = /no check covers port 80.*add (\{.*\})/.exec(host.ctl('doctor').stdout);
  host.config.groups[0].checks.push(JSON.parse(advice));
  host.writeConfig();
  assert.equal(host.ctl('reload').status, 0);
  assert.match(host.ctl('doctor').stdout, ONLY_KEYS);

  await Promise.all([broken.proxy.end(), repaired.proxy.end()]);
  const { status, stderr } = host.ctl('drain', 'all', '--wait=3');
  assert.equal(status, 1);
  assert.match(stderr, /the URLs of the other gateways have stopped responding/);
  assert.match(broken.ctl('doctor').stdout, /the checks pass, but this host cannot connect/);
  startProxy(tools, repaired);
  assert.equal(host.ctl('drain', 'all', '--wait').status, 0);
  assert.match(broken.ctl('undrain', 'all', '--wait=1').stderr, /the gateway's URL has stopped responding/);
});

consumerTest('undrain --wait fails while its URL is dead and the other gateway drains', hosts(2), async (cluster, tools) => {
  await startBehindProxies(cluster, tools);
  const broken = cluster.avg();
  const [other] = cluster.others(broken);
  other.ctl('drain', 'all');
  await broken.proxy.end();
  assert.match(broken.ctl('undrain', 'all', '--wait=1').stderr, /the gateway's URL has stopped responding/);

  // Without a standby, nobody notices that the leader's URL is back.
  other.kill('SIGTERM');
  await other.agent.exited;
  startProxy(tools, broken);
  const { status, stderr } = broken.ctl('undrain', 'all', '--wait=3');
  assert.equal(status, 0, stderr);
});

consumerTest("--wait succeeds although two hosts cannot reach each other's URL", hosts(3), async (cluster, tools) => {
  const [first, second, remote] = cluster.hosts;
  nft(first, `table ip site { chain in { type filter hook input priority 0; ip saddr ${ip4(second.i)} tcp dport 80 drop; }; }\n`);
  nft(second, `table ip site { chain in { type filter hook input priority 0; ip saddr ${ip4(first.i)} tcp dport 80 drop; }; }\n`);
  Object.assign(remote.config.groups[0], { priority: 200, preempt: { enabled: true, delay_ms: 0 } });
  await startBehindProxies(cluster, tools);
  for (const [host, verb] of [[remote, 'drain'], [first, 'undrain']]) {
    const { status, stderr } = host.ctl(verb, 'all', '--wait=3');
    assert.equal(status, 0, stderr);
  }
});

consumerTest('--wait only warns about URLs that peers have never reached', hosts(2), async (cluster) => {
  await startAgents(cluster, 'unreachable');
  const { status, stderr } = cluster.hosts[0].ctl('drain', 'all', '--wait');
  assert.equal(status, 0);
  assert.match(stderr, /warning: .* never responded/);
});

consumerTest("behind port mapping, doctor goes by peers' probes", hosts(2), async (cluster) => {
  for (const host of cluster.hosts)
    nft(host, 'table ip ports { chain in { type nat hook prerouting priority 0; tcp dport 80 redirect to :3000; }; }\n');
  await startAgents(cluster, 'ok');
  for (const host of cluster.hosts)
    assert.match(host.ctl('doctor').stdout, /^this host: no keys.*\nnote: http:\S+ could not be verified from this host .*\n$/);
  nft(cluster.avg(), 'delete table ip ports\n');
  assert.match(cluster.avg().ctl('doctor').stdout, /cannot connect to/);
});

consumerTest('a gateway with health on another port stays in rotation without its agent', hosts(3), async (cluster, tools) => {
  await startBehindProxies(cluster, tools, 'listen 80; return 500;');
  const leader = cluster.avg();
  const standby = cluster.host((await leader.status()).groups[0].standby);
  const observer = cluster.others(leader, standby).map(({ name }) => name);
  const from = leader.kill('SIGTERM');
  standby.kill('SIGKILL');
  await untilCluster(cluster, 'a new leader', weighs(observer, standby.name, 100, 'suspect'));
  await sleep(HOLD_MS);
  assert.deepEqual(wrongs(cluster.timeline, observer, cluster.hosts.map(({ url }) => ({ url, weight: 100, from, to: now() }))), []);
  await leader.proxy.end();
  await untilCluster(cluster, 'the failure', weighs(observer, leader.name, 0, 'down'));
});
