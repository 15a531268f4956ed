// glbpd-health.conf follows the BFF whatever the http block contains, leaves the site as it was, and opens nothing but /health.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../support/wait.mjs';
import { change } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { createBff } from './shapes/bff.mjs';
import { send, survey } from './shapes/requests.mjs';
import { BFF, siteWith } from './shapes/site-file.mjs';
import { addInclude, takeHostSteps, without } from './shapes/steps.mjs';

const HEALTHY = /a healthy BFF passes/;
const UNREADY = /a BFF's 503 arrives/;
const PASSWORD = 'auth_basic shop; auth_basic_user_file /srv/shop/passwords;';

/** An upload that never ends takes the only place that the site's limit has. */
async function takeLastConnection({ t, url }) {
  const upload = request(`${url}/api/upload`, { method: 'POST', agent: false, headers: { 'Content-Length': 2 } }).on('error', () => undefined);
  t.after(() => upload.destroy());
  await new Promise((resolve) => { upload.write('x', resolve); });
  await until('the site is full', async () => (await send(url)).status === 503);
}

/** `http` and `server` are the owner's lines, and `needs` our lines, each with the failure that its removal must cause. */
const SHAPES = {
  'a password': { http: PASSWORD, needs: { auth_basic: HEALTHY } },
  'auth_request': {
    http: 'auth_request /auth;',
    server: `location = /auth { internal; ${BFF}; proxy_pass_request_body off; proxy_set_header Content-Length ""; }`,
    needs: { auth_request: HEALTHY },
  },
  'deny all': { http: 'allow 127.0.0.9; deny all;', needs: { 'allow all': HEALTHY } },
  'satisfy any, with an address or a password': { http: `satisfy any; allow 127.0.0.9; deny all; ${PASSWORD}` },
  'limit_req': { http: 'limit_req_zone all zone=all:1m rate=1r/m; limit_req zone=all;', needs: { 'limit_req zone': HEALTHY } },
  'limit_conn': { http: 'limit_conn_zone all zone=all:1m; limit_conn all 1;', load: takeLastConnection, needs: { 'limit_conn glbpd': HEALTHY } },
  'a cache with stale responses': {
    http: `proxy_cache_path /var/cache/nginx keys_zone=api:1m;
      proxy_cache api; proxy_cache_valid 200 1h; proxy_cache_use_stale error http_503;`,
    needs: { proxy_cache: UNREADY },
  },
  'a maintenance page with status 200': {
    http: 'proxy_intercept_errors on; error_page 404 502 503 =200 /index.html;',
    needs: { error_page: UNREADY },
  },
  'a BFF that insists on HTTPS': { bff: { needsHttps: true }, needs: { 'proxy_set_header X-Forwarded-Proto': HEALTHY } },
};

/** All hosts share one network, so the port is bound to this one's address. `edit(text)` changes the file further. */
const startWithHealthPort = (host, config, edit = (text) => text, { hasClient = false } = {}) =>
  host.startNginx(`include glbpd-health.conf; ${config}`, (text, name) => {
    if (name === 'glbpd-health.conf') return edit(change(text, 'listen 8008', `listen ${host.address}:8008`));
    return hasClient ? text : '';
  });

async function statusAt({ address }, path, options) {
  const response = await fetch(`http://${address}:8008${path}`, { redirect: 'manual', ...options });
  await response.arrayBuffer();
  return response.status;
}

async function assertFollowsBff(host) {
  assert.equal(await statusAt(host, '/health'), 200, 'a healthy BFF passes the check');
  host.isUnready = true;
  assert.equal(await statusAt(host, '/health'), 503, "a BFF's 503 arrives at the check");
  await host.bff.end();
  assert.equal(await statusAt(host, '/health'), 502, 'a dead BFF fails the check');
}

/** Resolves with a host whose BFF is running. */
async function startHost(t, app) {
  const site = new Site(t, { size: 1, app });
  writeFileSync(join(site.root, 'passwords'), 'alice:{PLAIN}secret\n');
  await site.hosts[0].startBff();
  return site.hosts[0];
}

async function tryShape(t, shape, edit) {
  const host = await startHost(t, createBff(shape.bff));
  await host.startNginx(siteWith(shape), null);
  const before = await survey(host.site);
  await startWithHealthPort(host, siteWith(shape), edit);
  assert.deepEqual(await survey(host.site), before);
  await shape.load?.(host.site);
  await assertFollowsBff(host);
  assert.equal(await statusAt(host, '/api/orders'), 404);
}

for (const [name, shape] of Object.entries(SHAPES)) {
  test(`a site with ${name}`, async (t) => {
    await t.test('is unchanged, and the port follows its BFF', (trial) => tryShape(trial, shape));
    for (const [line, error] of Object.entries(shape.needs ?? {}))
      await t.test(`fails without our ${line}`, (trial) => assert.rejects(tryShape(trial, shape, without(line).shipped), error));
  });
}

test("the port works beside the client's files, and nginx warns of nothing", async (t) => {
  const host = await startHost(t, createBff());
  await startWithHealthPort(host, takeHostSteps(addInclude(siteWith({}))), undefined, { hasClient: true });
  assert.equal((await send(`${host.url}/health`)).status, 200);
  await assertFollowsBff(host);
  assert.doesNotMatch(host.nginx.text(), /\[warn\] (?!.*http2)/);
});

test('the port', async (t) => {
  const received = [];
  const host = await startHost(t, () => ({ url, headers }, response) => {
    received.push([url, `https://${headers.host}`, headers['x-forwarded-for']]);
    response.end();
  });

  await t.test("leads only to /health, with the site's name and the caller's real address", async () => {
    await startWithHealthPort(host, siteWith({}));
    for (const path of ['/', '/index.html', '/api/orders', '/health/', '/healthz', '/health%2f..%2fapi/orders', '/pool/web'])
      assert.equal(await statusAt(host, path), 404, path);
    assert.equal(await statusAt(host, '/health', { method: 'POST', body: 'x'.repeat(2000) }), 413);
    assert.equal(await statusAt(host, '/health', { headers: { 'X-Forwarded-For': '192.0.2.7' } }), 200);
    assert.deepEqual(received, [['/health', host.site.url, '127.0.0.1']]);
  });

  await t.test('admits only the hosts with the rules in its comment', async () => {
    const withRules = (text) => change(text, /# (allow .*)\n *allow all;/, '$1');
    await startWithHealthPort(host, siteWith({}), withRules);
    assert.equal(await statusAt(host, '/health'), 200);
    await startWithHealthPort(host, siteWith({}), (text) => change(withRules(text), 'allow 127.0.0.1;', ''));
    assert.equal(await statusAt(host, '/health'), 403);
  });
});
