// A site with PHP-FPM takes the steps in the comment of glbpd-proxy.conf, and behaves as before. Each line of that comment is needed.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Process } from '../../support/cluster/process.mjs';
import { shippedNginxFiles } from '../../support/nginx.mjs';
import { until } from '../../support/wait.mjs';
import { ROOT } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { send } from './shapes/requests.mjs';
import { BFF, HOST, TLS } from './shapes/site-file.mjs';
import { addInclude, takeHostSteps } from './shapes/steps.mjs';

/** The directives that the comment shows. */
const ADVICE = shippedNginxFiles['glbpd-proxy.conf'].match(/(?<=^# {5})\w+ .*?;/gm);

/** The part of observe()'s result that changes without each of them. */
const EFFECTS = {
  'server_name': 'SERVER_NAME',
  'set_real_ip_from': 'REMOTE_ADDR',
  'real_ip_header': 'REMOTE_ADDR',
  'absolute_redirect': 'folder',
  'client_max_body_size': 'upload',
  'add_header': 'frameOptions',
  'fastcgi_param HTTPS': 'HTTPS',
  'fastcgi_param REQUEST_SCHEME': 'REQUEST_SCHEME',
  'fastcgi_param SERVER_PORT': 'SERVER_PORT',
};

const APP = `<?php
$names = ['HTTP_HOST', 'HTTPS', 'REMOTE_ADDR', 'REQUEST_SCHEME', 'REQUEST_URI', 'SERVER_NAME', 'SERVER_PORT'];
header('X-Received: ' . json_encode(array_intersect_key($_SERVER, array_flip($names))));
header('X-Length: ' . strlen(file_get_contents('php://input')));`;

/** The lines of nginx's fastcgi.conf that the app depends on. */
const FASTCGI_PARAMS = Object.entries({
  SCRIPT_FILENAME: '$document_root$fastcgi_script_name',
  REQUEST_METHOD: '$request_method',
  REQUEST_URI: '$request_uri',
  CONTENT_LENGTH: '$content_length',
  REQUEST_SCHEME: '$scheme',
  HTTPS: '$https if_not_empty',
  REMOTE_ADDR: '$remote_addr',
  SERVER_PORT: '$server_port',
  SERVER_NAME: '$server_name',
}).map(([name, value]) => `fastcgi_param ${name} ${value};`).join('\n');

const phpLocations = (socket, moreParams = '') => `root /srv/shop;
  location / { try_files $uri $uri/ /index.php?$query_string; }
  location ~ \\.php$ { ${FASTCGI_PARAMS} ${moreParams} fastcgi_pass unix:${socket}; }`;

const siteWith = (locations) => `add_header X-Frame-Options DENY;
  server { listen 443 ssl http2; server_name shop.example.com; ${TLS} client_max_body_size 3m; ${locations} }`;

/** The site after the steps, with these lines of the comment. */
function adoptedSite({ address }, socket, advice) {
  const isParam = (line) => line.startsWith('fastcgi_param');
  const outer = siteWith(`location / { ${BFF}; ${HOST} proxy_set_header X-Forwarded-For $remote_addr; }`);
  const inner = advice.filter((line) => !isParam(line)).join('\n').replace('listen 127.0.0.1', `listen ${address}`);
  return `${takeHostSteps(addInclude(outer))} server { ${inner} ${phpLocations(socket, advice.filter(isParam).join('\n'))} }`;
}

/** Resolves with the path of its socket. */
async function startPhp({ t, dir, root }) {
  const [config, socket] = [join(dir, 'php-fpm.conf'), join(dir, 'php.sock')];
  writeFileSync(join(root, 'index.php'), APP);
  writeFileSync(config, `[global]\nerror_log = ${dir}/php-errors.log\n[shop]\nlisten = ${socket}\npm = static\npm.max_children = 1\n`);
  const program = readdirSync(join(ROOT, 'build/servers/bin')).find((name) => name.startsWith('php-fpm'));
  const php = new Process([program, '--nodaemonize', '--allow-to-run-as-root', '--no-php-ini', '--fpm-config', config], { log: join(dir, 'php.log') });
  t.after(() => php.end());
  await until('PHP-FPM listens', () => {
    assert.ok(!php.exit, php.text());
    return existsSync(socket);
  }, 60000);
  return socket;
}

const valuesOf = ({ headers }, name) => headers.filter((line) => line.startsWith(`${name}: `)).map((line) => line.slice(name.length + 2));

/** Resolves with what PHP and a user see at `origin`. */
async function observe(origin) {
  const page = await send(`${origin}/orders?id=7`, { localAddress: '127.0.0.9' });
  const upload = await send(`${origin}/upload`, { method: 'POST', body: Buffer.alloc(2e6) });
  const [folder] = valuesOf(await send(`${origin}/admin`), 'Location');
  return {
    ...JSON.parse(valuesOf(page, 'X-Received')[0]),
    frameOptions: valuesOf(page, 'X-Frame-Options'),
    upload: [upload.status, ...valuesOf(upload, 'X-Length')],
    largeUpload: (await send(`${origin}/upload`, { method: 'POST', headers: { 'Content-Length': 4e6 } })).status,
    folder: new URL(folder, origin).href.replace(origin, ''),
  };
}

test('a site with PHP-FPM', async (t) => {
  const site = new Site(t, { size: 1 });
  const [host] = site.hosts;
  mkdirSync(join(site.root, 'admin'));
  const socket = await startPhp(site);
  await host.startNginx(siteWith(phpLocations(socket)), null);
  const before = await observe(site.url);
  assert.deepEqual([before.upload, before.largeUpload, before.folder], [[200, '2000000'], 413, '/admin/']);

  await t.test("is the same at its own name and at a host's, and passes the check", async () => {
    await host.startNginx(adoptedSite(host, socket, ADVICE));
    assert.deepEqual(await observe(site.url), before);
    assert.deepEqual(await observe(host.url), before);
    assert.equal((await send(`${host.url}/health`)).status, 200);
  });

  for (const line of ADVICE.filter((each) => !each.startsWith('listen'))) {
    await t.test(`changes without ${line}`, async () => {
      const [, part] = Object.entries(EFFECTS).find(([start]) => line.startsWith(start));
      await host.startNginx(adoptedSite(host, socket, ADVICE.filter((other) => other !== line)));
      assert.notDeepEqual((await observe(site.url))[part], before[part]);
    });
  }
});
