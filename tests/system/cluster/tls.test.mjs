// https on http.listen, as curl and openssl see it; certificates are replaced under load.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { GLBPD } from '../../support/cluster/cluster.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { now, run, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { until } from '../../support/wait.mjs';

const NAME = 'bff-1.shop.example.com';
const AGENT = `https://${NAME}:8080`;
const LOOK_MS = 5000; // the agent looks at the files so often

/** One agent with a certificate in its own folder: tls/cert.pem and tls/key.pem. */
const options = { n: 1, patch(config) {
  const [certificate, key] = ['cert', 'key']
    .map((name) => join(config.state_dir, `../tls/${name}.pem`));
  mkdirSync(dirname(key));
  config.http.tls = { certificate, key };
  replace(config.http.tls, makeCertificate(join(config.state_dir, '../first'), NAME));
} };

/** The key first: both are replaced before the agent misses one of them twice. */
function replace({ certificate, key }, next) {
  copyFileSync(next.key, key);
  copyFileSync(next.cert, certificate);
}

function openssl(host, ...args) {
  const [command, ...rest] = host.argv(['openssl', 's_client', '-connect', '127.0.0.1:8080',
    '-servername', NAME, ...args]);
  return spawnSync(command, rest, { encoding: 'utf8', input: '', timeout: 10000 });
}

/** The certificate that the agent shows, without what openssl prints around it. */
const shown = (host) => /-----BEGIN[^]*END CERTIFICATE-----\n/.exec(openssl(host).stdout)?.[0];

const curl = (host, ...args) => host.argv(['curl', '-sS', '--cacert', join(host.dir, 'any.crt'),
  '--resolve', `${NAME}:8080:127.0.0.1`, ...args]);

/** Lets curl trust all of these. */
function trust(host, ...certs) {
  writeFileSync(join(host.dir, 'any.crt'), certs.map((file) => readFileSync(file)).join(''));
}

async function msUntil(what, condition) {
  const at = now();
  await until(what, condition);
  return now() - at;
}

const warnings = async (host) => (await host.status()).warnings.join('\n');

clusterTest('https speaks TLS 1.2 and 1.3 with strong ciphers only', options, async (cluster) => {
  const [host] = cluster.hosts;
  const speaks = (...args) => /Protocol *: (\S+)|New, (TLSv1\.3)/.exec(
    openssl(host, ...args).stdout)?.slice(1).find(Boolean);
  const weak = ['-cipher', 'ALL:@SECLEVEL=0'];
  assert.equal(speaks('-tls1_3'), 'TLSv1.3');
  assert.equal(speaks('-tls1_2'), 'TLSv1.2');
  for (const args of [['-tls1', ...weak], ['-tls1_1', ...weak],
    ['-tls1_2', '-cipher', 'AES128-SHA:AES128-GCM-SHA256:ECDHE-ECDSA-AES128-SHA:@SECLEVEL=0']])
    assert.match(openssl(host, ...args).stdout, /Cipher is \(NONE\)/, args.join(' '));
  delete host.config.http.tls;
  host.writeConfig();
  assert.match(host.ctl('reload').stdout, /http\.tls, to enable or disable HTTPS: restart the agent/);
  assert.equal(speaks(), 'TLSv1.3', 'until the restart');
});

/** Real clients that go on until stop(): new connections, kept ones, a stream and a long poll. */
class Clients {
  constructor(host) {
    this.host = host;
    this.go = join(host.dir, 'go');
    writeFileSync(this.go, '');
    const loops = { kept: [], fresh: ['-H', 'Connection: close'] };
    this.loops = Object.entries(loops).map(([name, args]) => this.start(name, ['sh', '-c',
      'while [ -e "$0" ]; do "$@"; done', this.go, 'curl', '-sS', '--cacert',
      join(host.dir, 'any.crt'), '--resolve', `${NAME}:8080:127.0.0.1`, ...args, '-o', '/dev/null',
      '-w', '%{http_code} %{num_connects}\n', `${AGENT}/pool/web?n=[1-50]`]));
    this.stream = new Process(curl(host, '-N', `${AGENT}/events/web`), { log: host.log('stream') });
  }

  start(name, argv) {
    return new Process(this.host.argv(argv), { log: this.host.log(name) });
  }

  /** Lines of each loop: the status, and how many connections were made for it. */
  async stop() {
    rmSync(this.go);
    await Promise.all(this.loops.map(({ exited }) => exited));
    await this.stream.end();
    return this.loops.map((loop) => loop.text().trim().split('\n'));
  }
}

/** The hook of docs/config.md for certbot, with the files of this host, and no user of its own. */
function hook(host, next, name = NAME) {
  const code = codeBlock('tls-renewal-hook');
  const lineage = join(host.dir, 'live', name);
  mkdirSync(lineage, { recursive: true });
  copyFileSync(next.cert, join(lineage, 'fullchain.pem'));
  copyFileSync(next.key, join(lineage, 'privkey.pem'));
  run('env', [`RENEWED_LINEAGE=${lineage}`, 'sh', '-c', code.replaceAll('-o glbpd', '')
    .replaceAll('/etc/glbpd', join(host.dir, 'tls')).replaceAll('/etc/letsencrypt', host.dir)]);
}

clusterTest("certbot's hook ignores the host's other certificates", options, async ({ hosts: [host] }) => {
  for (const name of ['mail.example.com', `old.${NAME}`, NAME]) {
    const before = shown(host);
    const next = makeCertificate(join(host.dir, name), name);
    hook(host, next, name);
    assert.equal(host.ctl('reload').status, 0);
    if (name === NAME) await until('its own', () => shown(host) === readFileSync(next.cert, 'utf8'));
    else assert.equal(shown(host), before, name);
  }
});

/** What certbot itself does: links point to new files, one after the other. */
function links({ config: { http: { tls } } }, next) {
  for (const [link, file] of [[tls.certificate, next.cert], [tls.key, next.key]]) {
    rmSync(link);
    symlinkSync(file, link);
  }
}

function reload(host, next) {
  links(host, next);
  assert.equal(host.ctl('reload').status, 0);
}

clusterTest('a certificate is replaced under load, and no request fails', options,
  async (cluster, t) => {
    const [host] = cluster.hosts;
    const next = [hook, links, reload]
      .map(({ name }) => makeCertificate(join(host.dir, name), NAME));
    trust(host, host.config.http.tls.certificate, ...next.map(({ cert }) => cert));
    const clients = new Clients(host);
    await until('a stream', () => clients.stream.text().includes('event: pool'));
    for (const [k, renew] of [hook, links, reload].entries()) {
      renew(host, next[k]);
      const isInUse = () => shown(host) === readFileSync(next[k].cert, 'utf8');
      if (renew === reload) assert.ok(isInUse(), 'the first connection after a reload gets the new certificate');
      else within(t, `found after ${renew.name}`, await msUntil(renew.name, isInUse), LOOK_MS);
    }
    const { headers } = await host.get('/pool/web', { port: 8081 });
    const url = `${AGENT}/pool/web?wait=60s&stamp=${headers['glbp-stamp']}`;
    const poll = new Process(curl(host, url), { log: host.log('poll') });
    await sleep(300);
    assert.equal(poll.exit, null, poll.text());
    assert.equal(host.ctl('weight', 'web', '50').status, 0);
    const streamed = () => clients.stream.text().includes('"weight":50');
    within(t, 'the stream has the news', await msUntil('the news', streamed), 300);
    assert.equal((await poll.exited).code, 0);
    assert.match(poll.text(), /"weight":50/);
    const [kept, fresh] = await clients.stop();
    t.diagnostic(`${kept.length + fresh.length} requests`);
    assert.ok(kept.length >= 50 && fresh.length >= 50);
    assert.deepEqual([...kept, ...fresh].filter((line) => !line.startsWith('200 ')), []);
    assert.ok(kept.filter((line) => line === '200 0').length > kept.length / 2, 'kept connections');
  });

clusterTest('one that cannot be used leaves the one before in use, with a warning', options,
  async (cluster) => {
    const [host] = cluster.hosts;
    const { certificate: cert, key } = host.config.http.tls;
    const before = shown(host);
    const other = makeCertificate(join(host.dir, 'other'), NAME);
    copyFileSync(other.cert, cert);
    await until('a warning', async () => /the old certificate stays in use: .*key\.pem" does not/
      .test(await warnings(host)));
    assert.equal(shown(host), before);
    const reload = host.ctl('reload');
    assert.equal(reload.status, 1);
    assert.match(reload.stderr, /http\.tls\.key: ".*key\.pem" does not match the certificate/);
    await until('another warning', async () => /the last reload failed/
      .test(await warnings(host)));
    assert.equal(shown(host), before);
    copyFileSync(other.key, key);
    await until('no warning', async () => !/stays in use/.test(await warnings(host)));
    assert.equal(shown(host), readFileSync(cert, 'utf8'));
    writeFileSync(cert, 'x');
    const [command, ...args] = host.argv([GLBPD, '-c', host.file]);
    const start = spawnSync(command, args, { encoding: 'utf8', timeout: 20000 });
    assert.equal(start.status, 2);
    assert.match(start.stderr, /http\.tls\.certificate: ".*cert\.pem" does not contain a certificate/);
  });

clusterTest('the end of a certificate is told before it comes', options, async (cluster) => {
  const [host] = cluster.hosts;
  const { certificate: cert } = host.config.http.tls;
  const renew = (since) => replace(host.config.http.tls,
    makeCertificate(join(host.dir, 'old'), NAME, { since }));
  const left = async () => (await host.status()).http.certificate_ms / 86400e3;
  assert.ok(Math.abs(await left() - 90) < 0.1, 'of a new one');
  assert.doesNotMatch(await warnings(host), /http\.tls/);
  renew(80);
  await until('a warning', async () => /http\.tls: certificate expires on \d{4}-\d\d-\d\d; renew/
    .test(await warnings(host)));
  assert.ok(Math.abs(await left() - 10) < 0.1);
  assert.match(host.ctl('status').stdout, /Certificate expires in 1w2d/);
  const { body } = await host.get('/metrics', { port: 8081 });
  const until_s = Number(/^glbp_certificate_until_seconds (\S+)$/m.exec(body)[1]);
  assert.ok(Math.abs(until_s - Date.now() / 1000 - 10 * 86400) < 600);
  const end = run('openssl', ['x509', '-in', cert, '-noout', '-enddate']).slice(9);
  assert.equal(until_s, Date.parse(end) / 1000);
  renew(100);
  await host.agent.end(); // a running agent would keep its valid certificate
  host.startAgent();
  await until('the agent', () => host.ctl('status').status === 0);
  await until('another warning', async () => /certificate expired on \d{4}-\d\d-\d\d; renew/
    .test(await warnings(host)));
});

clusterTest('an expired certificate does not replace a valid one', options, async (cluster) => {
  const [host] = cluster.hosts;
  const before = shown(host);
  replace(host.config.http.tls, makeCertificate(join(host.dir, 'expired'), NAME, { since: 100 }));
  const { status, stderr } = host.ctl('reload');
  assert.equal(status, 1);
  assert.match(stderr, /http\.tls\.certificate: the new certificate has expired/);
  await until('a warning', async () => /stays in use: .*cert\.pem" has expired/.test(await warnings(host)));
  assert.equal(shown(host), before);
});

clusterTest('a certificate for another name raises a warning', options, async (cluster) => {
  const [host] = cluster.hosts;
  const install = (name, http) => {
    replace(host.config.http.tls, makeCertificate(join(host.dir, 'next'), name));
    Object.assign(host.config.http, http);
    host.writeConfig();
    assert.equal(host.ctl('reload').status, 0);
    return JSON.parse(host.ctl('status', '--json').stdout).warnings.join('\n'); // /status may be a cached copy
  };
  assert.match(install('mail.example.com', { url: AGENT }), /does not cover bff-1\.shop\.example\.com/);
  assert.doesNotMatch(install('*.shop.example.com', {}), /http\.tls/);
  assert.match(install('mail.example.com', { url: undefined, hosts: [NAME, 'admin'] }), /covers neither bff-1\.shop\.example\.com/);
  assert.doesNotMatch(install(NAME, {}), /http\.tls/);
});
