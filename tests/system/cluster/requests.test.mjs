// With default limits, the agent accepts the requests of real clients that a default nginx accepts.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Process } from '../../support/cluster/process.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { nginxTempPaths } from '../../support/nginx.mjs';
import { until } from '../../support/wait.mjs';

const NGINX_PORT = 8090;
const text = (bytes) => 'x'.repeat(bytes);
const list = (n, make) => Array.from({ length: n }, (_, i) => make(i));
const fields = (n, bytes) => list(n, (i) => `X-Field-${i}: ${text(bytes)}`);
const cookies = (n, bytes) => `Cookie: ${list(n, (i) => `c${i}=${text(bytes)}`).join('; ')}`;

const REQUESTS = {
  'Java HttpClient': { headers: ['Content-Length: 0', 'Connection: Upgrade, HTTP2-Settings', 'Upgrade: h2c',
    'HTTP2-Settings: AAEAAEAA'] },
  '40 headers': { headers: fields(40, 42) },
  '200 headers': { headers: fields(200, 42) },
  'four headers of 7 kB': { headers: fields(4, 7000) },
  'one cookie of 8 kB': { headers: [cookies(1, 8100)] },
  '180 cookies in 8 kB': { headers: [cookies(180, 38)] },
  'cookies outside the grammar': { headers: ['Cookie: a={"b": [1, 2]}; flag; =x;c=d e; f=""; g="h'] },
  'single sign-on behind a CDN': { headers: [cookies(20, 390), `Authorization: Bearer ${text(6000)}`,
    `Referer: https://example.com/${text(2000)}`, ...fields(30, 40)] },
  'a query of 8 kB': { query: `?q=${text(8000)}` },
  '100 query parameters': { query: `?${list(100, (i) => `p${i}=1`).join('&')}` },
  'a GET with a body': { args: ['-XGET', '-d', '{}'] },
  'a chunked GET': { headers: ['Transfer-Encoding: chunked'], args: ['-XGET', '-d', ''] },
  'Expect: 100-continue': { headers: ['Expect: 100-continue'], args: ['-XGET', '-d', '{}'] },
  'HTTP/1.0 without Host': { headers: ['Host:'], args: ['-0'] },
};

/** The start of the body. A stream is cut off at its first pool. */
function get(host, url, { headers = [], query = '', args = [] }) {
  const [command, ...rest] = host.argv(['bash', '-c', 'grep -m1 \'{\' <(exec curl "$@" 2>&1); kill $!', 'curl', '-sNm20',
    '--noproxy', '*', ...headers.flatMap((header) => ['-H', header]), ...args, url + query]);
  return spawnSync(command, rest, { encoding: 'utf8' }).stdout;
}

/** Runs `use` while nginx serves these directives on the host. `http` goes before the server block. */
async function withNginx(host, directives, use, http = '') {
  const file = join(host.dir, 'nginx.conf');
  writeFileSync(file, `daemon off; master_process off; pid ${file}.pid; events {}
    http { access_log off; ${nginxTempPaths(host.dir)} ${http} server { listen ${NGINX_PORT}; ${directives} } }`);
  const nginx = new Process(host.argv(['nginx', '-e', 'stderr', '-c', file]), { log: host.log('nginx') });
  try {
    await until('nginx', async () => {
      assert.ok(!nginx.exit, nginx.text());
      return (await host.get('/', { port: NGINX_PORT })).code === 200;
    });
    use();
  } finally {
    await nginx.end();
  }
}

clusterTest('requests that nginx accepts are served', { n: 1 }, async ({ hosts: [host] }) => {
  await withNginx(host, `return 200 '{"gateways"}';`, () => {
    for (const [name, request] of Object.entries(REQUESTS))
      for (const target of [`${NGINX_PORT}/`, '8080/pool', '8080/events/web'])
        assert.match(get(host, `http://127.0.0.1:${target}`, request), /"gateways"/, `${name} at ${target}`);
  });
});

clusterTest("the nginx files publish the pool at the hosts' names, and leave other routes alone", { n: 1 },
  async ({ hosts: [host] }) => {
    cpSync(new URL('../../../deploy/install/nginx', import.meta.url), host.dir, { recursive: true });
    const body = (name, path) => get(host, `http://127.0.0.1:${NGINX_PORT}${path}`, { headers: [`Host: ${name}.example.com`] });
    await withNginx(host, `server_name shop.example.com; include glbpd-server.conf; location / { return 200 '{"app"}'; }`, () => {
      for (const path of ['/pool', '/pool/web?wait=1s', '/events/web']) {
        assert.match(body('bff-1.shop', path), /"gateways"/, path);
        assert.match(body('shop', path), /"app"/, path);
      }
      for (const path of ['/pools', '/pool/7', '/events', '/events/7']) assert.match(body('bff-1.shop', path), /"app"/, path);
    }, 'include glbpd.conf;');
  });
