// A site adds the five lines of docs/variants.md to its own block. The control is the same site without them.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startPageAgent } from '../../support/browser/start-page.mjs';
import { FIVE_LINES } from '../../support/https-setup.mjs';
import { change } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { advised, breaking, withoutInclude } from './lib/start-page.mjs';
import { createBff } from './shapes/bff.mjs';
import { PARTNER, send, survey } from './shapes/requests.mjs';
import { BFF, HOST, siteWith } from './shapes/site-file.mjs';

const SORRY = 'error_page 404 413 502 /sorry.html;';
const FALLBACK = 'error_page 502 = @spare; location @spare { return 200 spare; }';
const LOGIN = `auth_request /auth; location = /auth { auth_request off; ${BFF}; proxy_pass_request_body off; proxy_set_header Content-Length ""; }`;

const statusOf = async (url, options) => (await send(url, options)).status;
const preflight = (Origin) => ({ method: 'OPTIONS', headers: { Origin, 'Access-Control-Request-Method': 'POST' } });
const corsOf = ({ headers }) => headers.filter((line) => /^Access-Control-Allow-(Origin|Credentials)/.test(line));
const inBothLocations = (directives) => change(FIVE_LINES, /location = \S+ \{/g, (start) => `${start} ${directives}`);

/** Starts one host with the `parts` of siteWith(). `adopt(lines, editShipped)` then adds glbpd's lines below the site's own. */
async function startExisting(t, parts, app = createBff({ cors: (origin) => origin })) {
  const site = new Site(t, { size: 1, app });
  const [host] = site.hosts;
  writeFileSync(join(site.root, 'sorry.html'), 'Sorry.');
  await host.startBff();
  await host.startNginx(siteWith(parts), null);
  const adopt = (lines = FIVE_LINES, editShipped = undefined) =>
    host.startNginx(siteWith({ ...parts, server: `${parts.server ?? ''}\n${lines}` }), lines.includes('include') ? editShipped : null);
  return { site, host, adopt };
}

function startAgent(host, group) {
  const { http, groups } = startPageAgent(host);
  host.startAgent((config) => ({ ...config, http, groups: [{ ...groups[0], ...group }] }));
}

/** The responses at the site's name, with a live and a dead BFF, except for the two requests that glbpd's lines take over. */
async function surveyOwnName({ site, host }) {
  const alive = await survey(site);
  host.bff.end();
  const dead = await survey(site);
  await host.startBff();
  for (const responses of [alive, dead]) {
    delete responses['GET /pool/web'];
    delete responses['OPTIONS /api/orders from the page'];
  }
  return { alive, dead };
}

const UNCHANGED = {
  'error pages in the server block': { server: `${SORRY} client_max_body_size 1k; add_header X-Frame-Options DENY always;` },
  'error pages in a location': { api: `${BFF}; ${SORRY}` },
  'a named fallback': { server: FALLBACK },
  'a named fallback in a location': { server: 'location @spare { return 200 spare; }', api: `${BFF}; error_page 502 = @spare;` },
  "a partner's preflights that nginx answers": {
    server: SORRY, api: `${BFF}; if ($request_method = OPTIONS) { add_header Access-Control-Allow-Origin ${PARTNER}; return 204; }`,
  },
  'auth_request': { server: LOGIN },
  "the http block's error pages, repeated": { http: SORRY, step: (lines) => SORRY + lines },
  "the http block's hidden headers, repeated": {
    http: 'proxy_hide_header X-Powered-By;', server: SORRY, step: (lines) => `proxy_hide_header X-Powered-By; ${lines}`,
  },
  "nginx's built-in error pages, without the include": { step: withoutInclude },
};

for (const [name, { step, ...parts }] of Object.entries(UNCHANGED)) {
  test(`the site's name responds as before: ${name}`, async (t) => {
    const existing = await startExisting(t, parts);
    const before = await surveyOwnName(existing);
    assert.equal(before.alive['DELETE /api/orders'].status, 200);
    await existing.adopt();
    if (step) {
      assert.notDeepEqual(await surveyOwnName(existing), before, 'the step is needless');
      await existing.adopt(step(FIVE_LINES));
    }
    assert.deepEqual(await surveyOwnName(existing), before);
  });
}

test("with proxy_intercept_errors, the BFF's own 429 needs the lines without the include", async (t) => {
  const limited = () => (_request, response) => response.writeHead(429, { 'Retry-After': 7 }).end();
  const { site, adopt } = await startExisting(t, { server: 'proxy_intercept_errors on;' }, limited);
  const hasDelay = async () => (await send(`${site.url}/api/orders`)).headers.includes('Retry-After: 7');
  assert.equal(await hasDelay(), true);
  await adopt();
  assert.equal(await hasDelay(), false);
  await adopt(withoutInclude(FIVE_LINES));
  assert.equal(await hasDelay(), true);
});

/** Sets a cookie of 6 kB at a login, and otherwise knows only /orders. */
const strictBff = () => ({ url }, response) => {
  if (url === '/api/login') response.setHeader('Set-Cookie', `session=${'x'.repeat(6000)}`);
  response.writeHead(['/orders', '/api/login'].includes(url) ? 200 : 404).end();
};

/** `observe(origin, site)` must resolve with `expected` at the site's name, and at a host's once it has the lines. */
const CARRIED_OVER = {
  'a stripped prefix': {
    server: `location /prod-api/ { ${BFF}/; }`, observe: (origin) => statusOf(`${origin}/prod-api/orders`, { method: 'POST' }), expected: 200,
  },
  'IPv6': {
    server: 'listen [::1]:443 ssl http2;',
    page: `location / { ${BFF}; }`,
    observe: (origin) => statusOf('https://[::1]/orders', { headers: { Host: new URL(origin).host } }),
    expected: 200,
  },
  'large cookies': {
    server: 'large_client_header_buffers 4 16k; proxy_buffer_size 12k;',
    observe: (origin) => statusOf(`${origin}/api/login`, { headers: { Cookie: `session=${'x'.repeat(12000)}` } }),
    expected: 200,
  },
  'a limit on logins, which counts no preflight': {
    http: 'limit_req_zone $host zone=logins:1m rate=1r/m;',
    server: `location = /login { limit_req zone=logins; limit_req_status 429; ${BFF}/orders; }`,
    async observe(origin, site) {
      if (origin !== site.url) assert.equal(await statusOf(`${origin}/login`, preflight(site.url)), 204);
      return [await statusOf(`${origin}/login`, { method: 'POST' }), await statusOf(`${origin}/login`, { method: 'POST' })];
    },
    expected: [200, 429],
  },
};

for (const [name, { observe, expected, ...parts }] of Object.entries(CARRIED_OVER)) {
  test(`both names have the site's behaviour: ${name}`, async (t) => {
    const { site, host, adopt } = await startExisting(t, parts, strictBff);
    assert.deepEqual(await observe(site.url, site), expected);
    await adopt();
    assert.deepEqual([await observe(site.url, site), await observe(host.url, site)], [expected, expected]);
  });
}

test("only the page may read nginx's errors", async (t) => {
  const { site, host, adopt } = await startExisting(t, {
    http: 'limit_req_zone $host zone=api:1m rate=1r/m;', api: `${BFF}; client_max_body_size 1k; limit_req zone=api; limit_req_status 429;`,
  });
  await adopt();
  host.bff.end();
  for (const [status, bytes] of [[413, 2000], [502, 1], [429, 1]]) {
    const response = await send(`${host.url}/api/orders`, { method: 'POST', headers: { Origin: PARTNER }, body: 'x'.repeat(bytes) });
    assert.equal(response.status, status);
    assert.deepEqual(corsOf(response), ['Access-Control-Allow-Credentials: true', `Access-Control-Allow-Origin: ${site.url}`]);
    assert.equal(response.headers.includes('GLBP-Unsent: POST /api/orders'), status === 502);
  }
});

/** Each request must be refused as before, and gets 204 without the line that tests the variable. */
const PREFLIGHT_GUARDS = {
  request_method: { server: 'deny all;', request: (page) => ({ ...preflight(page), method: 'GET' }), status: 403 },
  http_origin: { server: 'deny all;', request: () => preflight(PARTNER), status: 403 },
  // The request itself skips glbpd's lines, but its subrequest does not.
  request_length: { server: `rewrite ^/api/(.*) /api/v2/$1 last; ${LOGIN}`, request: preflight, status: 401 },
};

for (const [variable, { request, status, ...parts }] of Object.entries(PREFLIGHT_GUARDS)) {
  test(`the test of $${variable} keeps an access rule in force`, async (t) => {
    const { site, adopt } = await startExisting(t, parts);
    const observe = () => statusOf(`${site.url}/api/orders`, request(site.url));
    assert.equal(await observe(), status);
    await adopt();
    assert.equal(await observe(), status);
    await adopt(FIVE_LINES, breaking(new RegExp(`^if \\(\\$${variable} .*`, 'm')));
    assert.equal(await observe(), 204);
  });
}

test('/health opens no other route of the BFF', async (t) => {
  const paths = [];
  const recording = () => ({ url }, response) => {
    paths.push(url);
    response.end();
  };
  const { site, adopt } = await startExisting(t, { server: 'location /admin/ { deny all; }' }, recording);
  for (const lines of [FIVE_LINES, change(FIVE_LINES, ':3000/health;', ':3000;')]) {
    await adopt(lines);
    await send(site.url, { path: '/admin/../health' });
  }
  assert.deepEqual(paths, ['/health', '/admin/../health']);
});

test("with the manual's line, a second origin may read nginx's errors too", async (t) => {
  const { site, host, adopt } = await startExisting(t, {});
  const line = advised('if ($http_origin = https://www.example.com) { set $glbpd_page $http_origin; }');
  await adopt(change(FIVE_LINES, 'include ', `${change(line, /https:[^)]+/, PARTNER)}\ninclude `));
  host.bff.end();
  for (const [Origin, allowed] of [[site.url, site.url], [PARTNER, PARTNER], ['https://other.test', site.url]]) {
    const response = await send(`${host.url}/api/orders`, { method: 'POST', headers: { Origin } });
    assert.ok(corsOf(response).includes(`Access-Control-Allow-Origin: ${allowed}`), Origin);
  }
});

const CACHE = {
  http: `proxy_cache_path /var/cache/nginx keys_zone=all:1m; proxy_cache all;
    proxy_cache_valid 200 1h; proxy_ignore_headers Cache-Control;`,
};

/** Without `guard`, the site's lines respond for the BFF. */
const MASKS = {
  'an inherited cache': { ...CACHE, guard: /proxy_cache off;/g },
  'a fallback': { server: FALLBACK, guard: /error_page .*?;/ },
  'a fallback, without the include': { server: FALLBACK, lines: withoutInclude(FIVE_LINES), guard: /error_page .*?;/ },
  "the app's index.html": { guard: /location = \/health .*/ },
};

for (const [name, { guard, lines = FIVE_LINES, ...parts }] of Object.entries(MASKS)) {
  test(`/health shows a dead BFF despite ${name}`, async (t) => {
    const { host, adopt } = await startExisting(t, parts);
    for (const [added, status] of [[lines, 502], [change(lines, guard, ''), 200]]) {
      await adopt(added);
      assert.equal(await statusOf(`${host.url}/health`), 200);
      host.bff.end();
      assert.equal(await statusOf(`${host.url}/health`), status);
      await host.startBff();
    }
  });
}

test('an inherited cache does not keep an old pool', async (t) => {
  const { site, host, adopt } = await startExisting(t, CACHE);
  await adopt();
  startAgent(host);
  await site.untilOnlyOut();
  host.bff.end();
  await site.untilOnlyOut(host);
});

test("the access rules and the Host line of location / apply to glbpd's locations once they are copied", async (t) => {
  const rules = `deny 127.0.0.9; ${HOST}`;
  const checksHost = () => ({ headers }, response) => response.writeHead(headers.host.endsWith('.shop.test') ? 200 : 400).end();
  const { site, host, adopt } = await startExisting(t, { page: `location / { ${BFF}; ${rules} }` }, checksHost);
  const asOutsider = () => Promise.all(['/', '/health', '/pool/web'].map((path) => statusOf(site.url + path, { localAddress: '127.0.0.9' })));
  assert.deepEqual(await asOutsider(), [403, 403, 403]);

  await adopt();
  startAgent(host);
  await site.untilOnlyOut(host);
  assert.deepEqual(await asOutsider(), [403, 400, 200]);

  await adopt(inBothLocations(rules));
  await site.untilOnlyOut();
  assert.deepEqual(await asOutsider(), [403, 403, 403]);
});

test("a site keeps its own /health, with the runbook's other path for the checks", async (t) => {
  const { site, host, adopt } = await startExisting(t, { server: 'location = /health { return 200 ok; }' });
  const before = await send(`${site.url}/health`);
  await assert.rejects(adopt(), /duplicate location "\/health"/);

  await adopt(change(FIVE_LINES, 'location = /health', advised('location = /bff-health')));
  startAgent(host, { checks: ['/bff-health'] });
  await site.untilOnlyOut();
  host.bff.end();
  await site.untilOnlyOut(host);
  assert.deepEqual(await send(`${site.url}/health`), before);
});
