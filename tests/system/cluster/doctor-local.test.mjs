// glbpctl doctor names the cause on the host where it runs.
import assert from 'node:assert/strict';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';

/** Runs doctor until its output matches, and returns that output. */
async function diagnosis(host, pattern) {
  for (const end = now() + 30000; ; await sleep(100)) {
    const { status, stdout, stderr } = host.ctl('doctor');
    if (pattern.test(stdout) && status === 1) return stdout;
    assert.ok(now() < end, `${pattern} not in: ${stdout}${stderr}`);
  }
}

async function untilCheck(host, up) {
  for (const end = now() + 30000; (await host.status()).groups[0].checks[0].up !== up; await sleep(50))
    assert.ok(now() < end, `the check is not ${up ? 'up' : 'down'}`);
}

clusterTest('doctor finds a gateway that is bound to loopback, or has a wrong URL', { n: 2 }, async (cluster) => {
  const [host, other] = cluster.hosts;
  await host.bff.end();
  host.bff = new Process(host.argv(['node', '-e', 'http.createServer((_, r) => r.end()).listen(3000, "127.0.0.1")']),
    { log: host.log('bff') });
  await diagnosis(host, /accepts connections on loopback .* but not at http:\/\/10.77.0.1:3000/);
  for (const [url, finding] of [['http://localhost:3000', /only works on this host/],
    ['http://10.77.0.2:3001', /the checks pass, but this host cannot connect to http:\/\/10.77.0.2:3001/]]) {
    other.config.groups[0].url = url;
    other.writeConfig();
    assert.equal(other.ctl('reload').status, 0);
    await diagnosis(other, finding);
  }
});

clusterTest('doctor finds a crash loop while the gateway is up, but ignores drained restarts', { n: 1 },
  async (cluster) => {
    const [host] = cluster.hosts;
    const crash = async () => {
      host.bff.kill('SIGKILL');
      await untilCheck(host, false);
      await host.startBff();
      await untilCheck(host, true);
    };
    host.ctl('drain', 'all');
    await crash();
    assert.equal((await host.status()).groups[0].checks[0].recent_outages, 0);
    host.ctl('undrain', 'all');
    await cluster.until(now(), converged(cluster.names), { timeout: 20000, what: 'the end of the drain' });
    for (let i = 0; i < 3; i++) await crash();
    await diagnosis(host, /the check health is flapping \(\d+ recent outages, last: \w.*crash loop/);
  });

clusterTest('doctor blames max_members, not the network, on every host', { n: 3, started: false, patch(config) {
  config.groups[0].max_members = 2;
} }, async (cluster) => {
  for (const host of cluster.hosts) host.startAgent();
  const warned = async (host) => (await host.get('/status', { port: 8081 })).body?.includes('firewall');
  for (const end = now() + 30000; !(await Promise.all(cluster.hosts.map(warned))).includes(true); await sleep(100))
    assert.ok(now() < end, 'no agent suspects a firewall');
  for (const host of cluster.hosts)
    assert.doesNotMatch(await diagnosis(host, /more agents than max_members \(2\)/), /firewall|UDP port \d+ between/);
});

clusterTest('doctor blames a different cluster name only on the host that is alone', {
  n: 3, started: false, patch(config, i) {
    if (i === 3) config.cluster = 'tset';
  } }, async (cluster) => {
  for (const host of cluster.hosts) host.startAgent();
  assert.doesNotMatch(await diagnosis(cluster.hosts[2], /rejected \(cluster\)/), /no other agent/);
  await diagnosis(cluster.hosts[0], /^this host: no keys.*\n$/);
});

clusterTest('doctor requests /pool from its own agent', { n: 1 }, async (cluster) => {
  const [host] = cluster.hosts;
  host.config.http.hosts = ['bff-1.example.com'];
  host.writeConfig();
  assert.equal(host.ctl('reload').status, 0);
  assert.doesNotMatch(await diagnosis(host, /no other agent/), /GET/);
  const filter = (type, action) => cluster.net.run(cluster.net.namespace(host.i), ['nft', '-f', '-'], {
    input: `table ip t_${type} { chain out { type ${type} hook output priority 0; tcp dport 8080 ${action}; }; }\n` });
  filter('filter', 'reject with tcp reset');
  await diagnosis(host, /GET http:\/\/127.0.0.1:8080\/pool\/web failed/);
  filter('nat', 'redirect to :3000');
  await diagnosis(host, /GET http:\/\/127.0.0.1:8080\/pool\/web returned \d+ instead of the pool/);
});
