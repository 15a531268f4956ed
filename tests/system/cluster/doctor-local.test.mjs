// glbpctl doctor names the cause on the host where it runs.
import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { attempt, glbpctl } from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { eventually, until } from '../../support/wait.mjs';

/** Runs doctor until its output matches, and returns that output. */
const diagnosis = (host, pattern) => eventually(() => {
  const { status, stdout, stderr } = host.ctl('doctor');
  assert.ok(pattern.test(stdout) && status === 1, `${pattern} not in: ${stdout}${stderr}`);
  return stdout;
});

const untilCheck = (host, up) =>
  until(`the check to be ${up ? 'up' : 'down'}`, async () => (await host.status()).groups[0].checks[0].up === up);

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
  await until('an agent to suspect a firewall', async () => (await Promise.all(cluster.hosts.map(warned))).includes(true));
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

clusterTest('doctor notices an agent that rejects its own URL', { n: 1 }, async ({ hosts: [host] }) => {
  const after = (settings) => {
    Object.assign(host.config.http, settings);
    host.writeConfig();
    assert.equal(host.ctl('reload').status, 0);
    return glbpctl(host, 'doctor');
  };
  assert.match(await after({ hosts: ['status.example.com'] }),
    /^http:\/\/10.77.0.1:8080\/pool\/web: the agent of bff-1 rejects this URL \(status 421\).* http.hosts/m);
  assert.doesNotMatch(await after({ hosts: ['status.example.com', ip4(1)] }), /421/);
  assert.doesNotMatch(await after({ url: null }), /421/);
  assert.match(await after({ hosts: ['status.example.com'] }), /^note: this host: the agent rejects requests for 10.77.0.1:8080 /m);
  assert.doesNotMatch(await after({ hosts: null }), /421/);
});

clusterTest('doctor names the scheme for a check that has the wrong one', { n: 1, started: false }, async ({ hosts: [host] }) => {
  const { cert, key } = makeCertificate(join(host.dir, 'site'), 'bff.test');
  const server = `https.createServer({ cert: fs.readFileSync('${cert}'), key: fs.readFileSync('${key}') }, (_, r) => r.end()).listen(3443)`;
  host.cluster.tools.push(new Process(host.argv(['node', '-e', server]), { log: host.log('https') }));
  host.config.groups[0].checks = ['http://127.0.0.1:3443/health', 'https://127.0.0.1:3000/health'];
  host.startAgent();
  await diagnosis(host, /:3443\/health .* is down .*if it serves HTTPS, write https:\/\//);
  await diagnosis(host, /:3000\/health .* is down .*if it serves plain HTTP, write http:\/\//);
});

const BROKEN = '{ "node": secret }';

async function restart(host, wrap, path) {
  await host.agent?.end();
  host.agent = new Process(host.argv([...wrap, host.program, '-c', path]), { log: host.log('agent') });
  await diagnosis(host, /no keys/);
}

clusterTest('doctor checks the syntax of the file that the agent loaded, and nothing else in it', { n: 1, started: false },
  async ({ hosts: [host] }) => {
    host.writeConfig();
    await restart(host, ['env', '--chdir', host.dir], 'gateway.json');
    const afterEdit = (text) => {
      writeFileSync(`${host.file}.new`, text);
      renameSync(`${host.file}.new`, host.file);
      return glbpctl(host, 'doctor');
    };
    const broken = await afterEdit(BROKEN);
    assert.ok(broken.includes(`this host: ${host.file}:1:16 has a syntax error`), broken);
    assert.doesNotMatch(broken, /secret/);
    assert.match(await afterEdit(''), /gateway\.json\S* has a syntax error/);
    assert.doesNotMatch(await afterEdit('// a comment\n{ "node": "${UNSET}", "auth": { "keys": [ { "id": 1, "file": "/none" } ] }, }'),
      /gateway\.json|UNSET|none/);

    writeFileSync(host.file, BROKEN);
    chmodSync(host.file, 0);
    host.wrap = ['setpriv', '--bounding-set=-dac_override,-dac_read_search'];
    assert.match(await glbpctl(host, 'doctor'), /^(?![^]*gateway\.json)[^]*no keys/, 'it cannot be read');
    rmSync(host.file);
    assert.doesNotMatch(await glbpctl(host, 'doctor'), /gateway\.json/, 'it is gone');
  });

clusterTest("doctor does not take the host's file for that of an agent in a container", { n: 1, started: false },
  async ({ hosts: [host] }) => {
    const [own, shared] = ['own', 'shared'].map((name) => join(host.dir, name));
    for (const dir of [own, shared]) mkdirSync(dir);
    copyFileSync(host.writeConfig(), join(own, 'gateway.json'));
    writeFileSync(join(shared, 'gateway.json'), BROKEN);
    const container = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" "$1" && shift && exec "$@"', own, shared];
    await restart(host, container, join(shared, 'gateway.json'));
    assert.doesNotMatch(await glbpctl(host, 'doctor'), /syntax/);

    writeFileSync(join(own, 'gateway.json'), BROKEN);
    host.wrap = container;
    assert.match(await glbpctl(host, 'doctor'), /shared\/gateway\.json:1:16 has a syntax error/, 'inside the container');
  });

clusterTest('doctor waits 5 s for the URLs of all groups together, even if DNS hangs', { n: 1, spare: 1, patch(config) {
  config.http.url = 'https://bff-1.example.com';
  for (let id = 1; id < 8; id++) config.groups.push({ ...config.groups[0], name: `app-${id}`, id });
} }, async ({ net, hosts: [host] }, t) => {
  net.run(net.namespace(2), ['nft', '-f', '-'], { input: 'table ip dns { chain in { type filter hook input priority 0; policy drop; udp dport 53 counter; }; }\n' });
  host.resolveBy(`${ip4(2)}\noptions timeout:30`);
  const from = now();
  const { output } = await attempt(host, 'doctor');
  within(t, 'doctor', now() - from, 5000);
  assert.match(net.run(net.namespace(2), ['nft', 'list table ip dns']), /counter packets [1-9]/, 'no query was dropped');
  assert.deepEqual(output.match(/^note: \S+ could not be verified/gm), ['note: https://bff-1.example.com: could not be verified']);
  assert.match(output, /^note: .*\. Check this host's resolver, and the DNS record$/m);
});

clusterTest("doctor accepts another agent's pool at a URL that all agents share", { n: 2, patch(config) {
  config.http.url = `http://${ip4(2)}:8080`;
} }, async ({ hosts: [host] }) => {
  assert.match(await glbpctl(host, 'doctor'), /^this host: no keys.*\n$/);
});
