// Hosts that are set up as in the manual: a key, a list of peers, nginx with a certificate, and a check without a name.
import { execFile } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../wait.mjs';
import { makeCertificate } from './certificate.mjs';
import { GLBPCTL } from './cluster.mjs';
import { nginxConfig } from './consumers.mjs';
import { writeKey } from './faults.mjs';
import { ip4 } from './net.mjs';
import { untilMatch } from './operator.mjs';
import { converged } from './predicates.mjs';
import { now } from './sh.mjs';

export const HOSTS = [1, 2, 3];
export const publicName = (i) => `bff-${i}.example.com`;
export const TO_GATEWAY = 'location / { proxy_pass http://127.0.0.1:3000; }';
export const TO_AGENT = 'location = /pool/web { proxy_pass http://127.0.0.1:8080; }';

/** What the agents and glbpctl have as /etc/hosts, and as their CA bundle. */
export const namesFile = (cluster) => join(cluster.dir, 'hosts');
export const trustFile = (cluster) => join(cluster.dir, 'trusted.crt');

export function patch(config, i) {
  config.auth = { keys: [{ id: 1, file: writeKey(join(config.state_dir, '..'), 1, 'shared') }] };
  config.http.url = `https://${publicName(i)}`;
  Object.assign(config.groups[0], {
    url: `https://${publicName(i)}`,
    priority: 200 - i, // bff-1 leads, bff-2 is the standby, and bff-3 has the incident
    preempt: { enabled: true, delay_ms: 0 },
    checks: [{ url: 'https://127.0.0.1/health?token=secret', headers: { Host: publicName(i) }, verify: false, rise: 1, timeout_ms: 2000 }],
  });
}

/** options: those of makeCertificate(), `name`, and `trusted`. */
export function certify(host, { name = publicName(host.i), trusted = true, ...age } = {}) {
  const files = makeCertificate(join(host.dir, 'site'), name, age);
  if (trusted) appendFileSync(trustFile(host.cluster), readFileSync(files.cert));
  return files;
}

/** Takes effect when nginx starts or gets a SIGHUP. */
export const configureNginx = (tools, host, locations = TO_GATEWAY + TO_AGENT) => nginxConfig(tools, host.name, `server {
    listen 443 ssl; ssl_certificate ${host.dir}/site.crt; ssl_certificate_key ${host.dir}/site.key;
    access_log ${host.dir}/access.log;
    ${locations}
  }`);

export function startNginx(tools, host) {
  certify(host);
  tools.startOn(host.i, ['nginx', '-c', configureNginx(tools, host)]);
  host.nginx = tools.running.at(-1);
  return until('nginx', async () => (await host.get('/', { port: 443 })).code);
}

const workersOf = ({ nginx: { pid } }) => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];

/** Returns once only the new configuration and certificate are served. */
export async function reloadNginx(host) {
  const old = workersOf(host);
  host.nginx.kill('SIGHUP');
  await until('the reload of nginx', () => !workersOf(host).some((pid) => old.includes(pid)));
}

export function replaceCertificate(host, options) {
  certify(host, options);
  host.nginx.kill('SIGHUP');
}

export function dropIncoming({ cluster: { net }, i }, match) {
  net.run(net.namespace(i), ['nft', '-f', '-'],
    { input: `table ip firewall { chain in { type filter hook input priority 0; iifname eth0 ${match} drop; }; }\n` });
}

/** Unlike host.ctl(), this does not block other tests. Resolves with the exit code and the output. */
export function attempt(host, ...args) {
  const [command, ...rest] = host.argv([...host.wrap, GLBPCTL, '-s', host.config.control, ...args]);
  return new Promise((resolve) => {
    execFile(command, rest, (error, stdout, stderr) => resolve({ code: error?.code ?? 0, output: stdout + stderr }));
  });
}

export const glbpctl = async (host, ...args) => (await attempt(host, ...args)).output;

export const untilHealthy = (cluster) => Promise.all(cluster.hosts.map((host) => untilMatch(async () => {
  const { conditions, groups: [{ avg, standby, gateways }] } = await host.status();
  return `${avg} ${standby} ${gateways.map(({ probe }) => probe).join()} ${conditions.length}`;
}, /^bff-1 bff-2 ok,ok,ok 0$/)));

/** Returns once nothing is wrong on any host, and no first probe of bff-3 is still in flight. */
export async function start(cluster, tools) {
  writeFileSync(namesFile(cluster), `127.0.0.1 localhost\n${HOSTS.map((i) => `${ip4(i)} ${publicName(i)}\n`).join('')}`);
  const resolver = join(cluster.dir, 'resolv.conf');
  writeFileSync(resolver, 'nameserver 127.0.0.1\n'); // DNS is down, unless a test runs a server there
  await Promise.all(cluster.hosts.map((host) => startNginx(tools, host)));
  for (const host of cluster.hosts) {
    // On a busy machine, a probe's name lookup could otherwise outlast its 500 ms, and the agent would warn of that.
    host.wrap = ['nice', '-n', '-10', 'unshare', '--mount', 'sh', '-c',
      'mount --bind "$0" /etc/hosts && mount --bind "$1" /etc/ssl/certs/ca-certificates.crt && mount --bind "$2" /etc/resolv.conf'
        + ' && shift 2 && exec "$@"',
      namesFile(cluster), trustFile(cluster), resolver];
    host.startAgent();
  }
  await cluster.until(now(), converged(cluster.names), { timeout: 30000, what: 'the cold start' });
  await untilHealthy(cluster);
  // That status has only the leader's results. A fault that met the standby's probe would be logged as one of the URL.
  const accessLog = join(cluster.hosts[2].dir, 'access.log');
  await until("the standby's probe", () => readFileSync(accessLog, 'utf8').includes(`${ip4(2)} `));
}
