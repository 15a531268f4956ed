// On sites that differ from the example, glbpd-setup --client changes no response at the site's names, and opens nothing.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { API_INCLUDE, ask, clientTrial, FROM_PAGE, keepsResponses, OWN, PAGE, TOO_LARGE } from './client-site.mjs';
import { succeeds } from './trial.mjs';

const WITHOUT_HOST = '--http1.0 --no-alpn -H Host:';
const TLS = 'ssl_certificate site.pem; ssl_certificate_key site.pem;';
const PASS = `${API_INCLUDE} proxy_pass http://127.0.0.1:3000`;

describe('glbpd-setup --client', SIDE_BY_SIDE, () => {
  clientTrial('keeps the site\'s error pages, headers, closed locations, streams and /health, and a second site', {
    layout: {
      http: `geo $inside { 192.0.2.0/24 1; } add_header Strict-Transport-Security max-age=9 always;
        server { listen 443 ssl default_server; server_name blog.example.com; ${TLS} location / { return 200 "blog $host"; } }`,
      server: `error_page 500 502 503 504 /50x.html; location = /50x.html { return 200 sorry; } client_max_body_size 1k; recursive_error_pages on;
        location = /health { return 200 own; }
        location /api/geo/ { ${PASS}; if ($inside = "") { return 403; } }
        location /api/admin/ { ${PASS}; allow 192.0.2.0/24; deny all; }
        location /v1/ { ${PASS}/api/; limit_except GET POST { deny all; } }
        location ~ ^/v2/(.*) { ${PASS}/api/$1; }
        location /wiki/ { proxy_pass http://127.0.0.1:3999; }`,
      api: 'add_header X-Api 1 always;',
    },
  }, async (hosts) => {
    const [host] = hosts;
    const paths = ['/', '/health', '/api/host', '/api/geo/a', '/api/admin/a', '/v1/host', '/v2/host', '/wiki/'];
    const stopped = await keepsResponses(hosts, [
      [`${PAGE}/api/order?1`, `-d x ${FROM_PAGE}`], [`${PAGE}/wiki/`, TOO_LARGE], ...paths.map((path) => [PAGE + path]),
      ...['/', '/health', '/pool/web', '/api/host'].flatMap((path) => [[`https://blog.example.com${path}`, '-k'], [PAGE + path, WITHOUT_HOST]])
        .filter(([url]) => url !== `${PAGE}/pool/web`),
    ], async () => {
      for (const path of ['/api/geo/a', '/api/admin/a']) assert.match(await ask(host, OWN + path, FROM_PAGE), /^HTTP\/1\.1 403 /);
      for (const path of ['/api/host', '/v1/host', '/v2/host']) assert.equal(await ask(host, OWN + path), await ask(host, PAGE + path));
      assert.match(await ask(host, `${OWN}/api/stream`, '-N -m 2'), /\n\nfirst\n/);
      assert.match(await ask(host, `${OWN}/health`), /\nok\n/);
      assert.match(await ask(host, `${OWN}/api/a`, `${TOO_LARGE} ${FROM_PAGE}`), /^HTTP\/1\.1 413 [^]*^Access-Control-Allow-Origin: /m);
      assert.match(await ask(host, `${OWN}/v1/a`, `-X OPTIONS ${FROM_PAGE} -H 'Access-Control-Request-Method: POST'`), /^HTTP\/1\.1 204 /);
      assert.doesNotMatch(await ask(host, `${OWN}/pool/../status`, '--path-as-is'), /"groups"/);
    });
    assert.match(stopped[0], /^HTTP\/1\.1 502 [^]*^Strict-Transport-Security: [^]*\nsorry$/m);
    assert.match(await ask(host, `${OWN}/api/order?2`, `-d x ${FROM_PAGE}`), /^GLBP-Unsent: POST \/api\/order\?2$/m);
    assert.match(await ask(host, `${OWN}/health`), /^HTTP\/1\.1 502 /);
    assert.doesNotMatch(await host.root.run('cat /run/logs/bff-1-nginx.log'), /\[warn\]/);
  });

  clientTrial('keeps a block without server_name, its password, its rate limit and its CORS header', {
    layout: {
      name: '',
      http: `limit_req_zone $uri zone=all:1m rate=1r/m; limit_req_status 429;
        server { listen 443 ssl; server_name blog.example.com; ${TLS} }`,
      server: `listen 8443 ssl; auth_basic shop; auth_basic_user_file /dev/null; limit_req zone=all burst=20 nodelay;
        add_header Access-Control-Allow-Origin ${PAGE} always; proxy_hide_header Access-Control-Allow-Origin;
        location = /name { return 200 "$host|$server_name"; }`,
    },
    before: ({ root }) => root.run('sed -i "s/^ *listen 443 ssl;$/listen 443 ssl default_server;/" /etc/nginx/conf.d/shop.conf'),
  }, async (hosts) => {
    const [host] = hosts;
    await keepsResponses(hosts, [[`${PAGE}/name`], [`${PAGE}/name`, WITHOUT_HOST], [`${PAGE}/api/host`]], async () => {
      assert.match(await ask(host, `${OWN}/api/host`), /^HTTP\/1\.1 401 /);
      assert.equal((await ask(host, `${OWN}/health#[1-30]`)).match(/^HTTP\/1\.1 200 /gm).length, 30);
    });
  });

  clientTrial('lets no POST be retried where a mirror has it, and keeps intercepted errors', {
    layout: {
      server: 'location = /copy { internal; proxy_pass http://127.0.0.1:3001/api/order?copy; }',
      api: 'mirror /copy; proxy_intercept_errors on;',
    },
    before: (host) => host.startGateway(3001),
  }, async ([host]) => {
    await succeeds(host, {}, /^note: "mirror \/copy" .*"proxy_intercept_errors on" .* does not tell the client/m);
    await host.root.run('echo 429 >/run/api');
    assert.match(await ask(host, `${OWN}/api/a`), /^HTTP\/1\.1 429 [^]*^Access-Control-Allow-Origin: \*$/m);
    await host.stopGateway();
    const response = await ask(host, `${OWN}/api/order?1`, `-d x ${FROM_PAGE}`);
    assert.match(response, /^HTTP\/1\.1 502 /);
    assert.doesNotMatch(response, /GLBP-Unsent/);
  });
});
