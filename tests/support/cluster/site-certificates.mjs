// Hosts whose nginx presents the site's certificate to the tls:// check of the manual.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { codeBlock } from '../manual.mjs';
import { eventually, until } from '../wait.mjs';
import { makeCertificate } from './certificate.mjs';
import { nginxConfig } from './consumers.mjs';
import { writeKey } from './faults.mjs';
import { attempt } from './installed.mjs';

export const TLS_CHECK = JSON.parse(codeBlock('setup-config')).groups[0].checks[1];
export const SITE = TLS_CHECK.server_name;
export const EXPIRED = { days: 90, since: 91 };

/** Options for consumerTest(). bff-1 leads. */
export const OPTIONS = {
  spare: 0, started: false, period: 200,
  patch(config, i) {
    config.auth = { keys: [{ id: 1, file: writeKey(join(config.state_dir, '..'), 1, 'shared') }] };
    Object.assign(config.groups[0], { priority: 200 - i, preempt: { enabled: true, delay_ms: 0 }, refresh_ms: 200 });
    config.groups[0].checks.push({ ...TLS_CHECK });
  },
};

/** Starts or reloads nginx with a new self-signed certificate. options: those of makeCertificate(), its `name`, the
 *  `listen` lines, and more `directives` and `servers`. */
export async function present(tools, host, { name = SITE, listen = 'listen 443 ssl;', directives = '', servers = '', ...age } = {}) {
  const { cert, key } = makeCertificate(join(host.dir, 'site'), name, age);
  const file = nginxConfig(tools, host.name, `server {
      ${listen} server_name ${SITE}; ssl_certificate ${cert}; ssl_certificate_key ${key}; ${directives}
      access_log ${tools.dir}/${host.name}.log; return 200 ok; } ${servers}`);
  if (host.nginx && !host.nginx.exit) {
    host.nginx.kill('SIGHUP');
    return;
  }
  host.nginx = tools.startOn(host.i, ['nginx', '-c', file]);
  await until('nginx', () => host.cluster.net.run(host.cluster.net.namespace(host.i), ['ss', '-Hltn', 'sport = 443']).includes('443'));
}

/** Starts nginx and the agent of each host. sites: options of present(), one for each host. */
export async function startWith(cluster, tools, sites) {
  await Promise.all(cluster.hosts.map((host, i) => present(tools, host, sites[i])));
  for (const host of cluster.hosts) host.startAgent();
}

/** Waits until all hosts follow bff-1, and serve these weights. */
export const weightsAre = (cluster, weights) => eventually(() => Promise.all(cluster.hosts.map(async (host) => {
  const pool = await host.json('/pool/web', 8080);
  assert.deepEqual([pool.avg, pool.gateways.map(({ weight }) => weight)], ['bff-1', weights], host.name);
})));

export const doctorSays = (host, code, pattern) => eventually(async () => {
  const result = await attempt(host, 'doctor');
  assert.match(result.output, pattern);
  assert.equal(result.code, code, result.output);
});

export const nothingIsWrong = (cluster) => Promise.all(cluster.hosts.map((host) => doctorSays(host, 0, /^nothing is wrong/)));
