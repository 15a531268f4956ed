// What glbpd-setup --client finds in its arguments, on the host and in nginx's configuration.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { API_INCLUDE, ask, clientTrial, issueFor, PAGE, READY, SERVER_INCLUDE, siteFile, UNDONE, useSite } from './client-site.mjs';
import { changesNothing, fails, firewall, meetsPrerequisites, refuses, RELOAD, restores, setUp, succeeds } from './trial.mjs';

const ALLOW = `add_header Access-Control-Allow-Origin ${PAGE} always;`;
const OTHER_SITE = 'server { listen 443 ssl; server_name blog.example.com; ssl_certificate site.pem; ssl_certificate_key site.pem;';
const CLOSED = 'location /ops/ { if ($public) { return 404; } }';
const WOULD_OPEN = /^problem: "(if|map) .*: this treats the hosts' names differently .* would be open at bff-1\.shop\.example\.com/m;

/** [options, problem…] */
const BAD_OPTIONS = [
  [{ site: 'http://shop.example.com' }, /--site needs an HTTPS URL/],
  [{ hosts: '10.0.0.1,10.0.0.2' }, /--hosts needs a list of DNS names/],
  [{ hosts: 'bff-1;bff-2' }, /--hosts needs a list of DNS names/],
  [{ page: 'https://shop.example.com/app' }, /--page needs a list of origins/],
  [{ port: '8008' }, /--port needs --address/],
  [{ address: '10.0.0.2' }, /10\.0\.0\.2 is the address of a host/],
  [{ 'remove-host': 'bff 3;' }, /--remove-host needs a host as in --hosts/],
  [{ client: null, address: 'none', page: PAGE }, /--page needs --client/],
  [{ hosts: 'bff-1,bff-9' }, /bff-9\.shop\.example\.com does not resolve to an IPv4 address: create that DNS record/],
  [{ hosts: 'bff-1' }, /--hosts names no other host/],
  [{ hosts: 'bff-2' }, /no name in --hosts resolves to an address of this host.* --hosts bff-1=10\.0\.0\.1/],
  [{ hosts: 'bff-1,bff-2,bff-2.example.com' }, /bff-2\.shop\.example\.com and bff-2\.example\.com both resolve to 10\.0\.0\.2: give each name a DNS record/],
  [{ hosts: 'bff-1,bff-2,shop.example.com' }, /shop\.example\.com is the site's name/],
  [{ hosts: 'bff-1.example.com,bff-2.example.com' }, /the certificate \/etc\/nginx\/site\.pem does not cover bff-1\.example\.com: add that name or \*\.example\.com/],
  [{ health: 'http://127.0.0.1:3000/up' }, /\/up returns 404/],
  [{ unit: 'shop', key: null }, /shop\.service is not running/, /--key is missing/],
];

/** [the site's file, problem…] */
const REFUSED = [
  [siteFile().replace(SERVER_INCLUDE, ''), /no server block has "include glbpd\/server\*\.conf;": add that line/],
  [siteFile().replace(API_INCLUDE, ''), /no location of the site has "include glbpd\/api\*\.conf;"/],
  [siteFile().replace('api*', 'api.*'), /"include \/etc\/nginx\/glbpd\/api\.\*\.conf" .*: write .* With the wildcard/],
  [siteFile({ http: `${OTHER_SITE} ${SERVER_INCLUDE} }` }), /shop\.conf:2\), .*shop\.conf:6\): keep this line only once/],
  [siteFile({ name: '', server: 'server_name shop.example.com;' }), /"server_name shop\.example\.com" \(\/etc\/nginx\/conf\.d\/shop\.conf:8\): move .* below this line/],
  [siteFile({ above: 'rewrite ^/v1/(.*) /api/$1 last;' }), /"rewrite .*: move this line below/],
  [siteFile({ server: `location /a/ { if ($arg_b) { proxy_pass http://127.0.0.1:3001; } ${API_INCLUDE} proxy_pass http://127.0.0.1:3000; }` }), /make this the first line of its location/],
  [siteFile({ server: `location /a/ { ${API_INCLUDE} }` }), /move this line into the location that has the proxy_pass/],
  [siteFile({ http: `${OTHER_SITE} server_name BFF-2.shop.example.com; }` }), /remove bff-2\.shop\.example\.com from this line/],
  [siteFile({ pass: 'http://localhost:3000' }), /"proxy_pass http:\/\/localhost:3000" \(.*\): write 127\.0\.0\.1 instead of localhost/],
  [siteFile({ http: 'upstream bff { server localhost:3000; }', pass: 'http://bff' }), /"server localhost:3000" \(.*\): write 127\.0\.0\.1/],
  [siteFile({ http: 'error_page 404 /404.html; proxy_hide_header X-Powered-By;' }), /"error_page 404 .*"proxy_hide_header X-Powered-By" .*: repeat this in the site's server block/],
  [siteFile({ api: 'proxy_hide_header ETag;' }), /"proxy_hide_header ETag" .*: add "proxy_hide_header GLBP-Unsent;"/],
  [siteFile({ server: ALLOW }), /would get this header twice.* "proxy_hide_header Access-Control-Allow-Origin;"/],
  [siteFile({ api: `if ($http_origin) { ${ALLOW} }` }), /"add_header Access-Control-Allow-Origin .*shop\.conf:13\): browsers would get this header twice/],
  [siteFile({ api: 'add_header Access-Control-Allow-Credentials true;' }), /would get this header twice.* "proxy_hide_header Access-Control-Allow-Credentials;"/],
  [siteFile({ server: 'location /ops/ { if ($host = shop.example.com) { return 404; } }' }), WOULD_OPEN],
  [siteFile({ api: 'if ( $http_host ~* "^(www\\.)?shop\\." ) { return 403; }' }), WOULD_OPEN],
  [siteFile({ server: `set $public 1; if ($host != shop.example.com) { set $public 0; } ${CLOSED}` }), WOULD_OPEN],
  [siteFile({ http: 'map $host $public { shop.example.com 1; }', server: CLOSED }), WOULD_OPEN],
  [siteFile({ pass: 'http://127.0.0.1:4000' }), /http:\/\/127\.0\.0\.1:4000\/health does not respond/],
];

const NO_RETRY = /because of this, nginx does not tell the client that a request has reached no BFF/;

/** [layout, its only note] */
const NOTED = [
  [{ server: 'mirror /copy;' }, NO_RETRY],
  [{ http: 'proxy_intercept_errors on;' }, NO_RETRY],
  [{ api: 'try_files $uri =404;' }, NO_RETRY],
  [{ api: 'auth_request /login; error_page 401 = @guest;', server: 'location @guest { return 200; }' }, NO_RETRY],
  [{ api: 'error_page 502 = @backup;', server: 'location @backup { proxy_pass http://10.0.0.2:3000; }' }, NO_RETRY],
  [{ http: 'upstream bff { server 10.0.0.2:3000; server 127.0.0.1:3000; }', pass: 'http://bff' }, /"upstream bff" .*: this leads to other hosts/],
  [{ http: 'upstream bff { server 127.0.0.1:3000; keepalive 8; }', pass: 'http://bff' }, /add "keepalive_requests 1;"/],
  [{ api: 'allow 10.0.0.0/8; deny all;' }, /"allow 10\.0\.0\.0\/8" .*: this rule protects the API at the hosts' names too, but not \/health/],
  [{ api: 'auth_basic shop; auth_basic_user_file /dev/null;' }, /a browser keeps this password only for the site's name/],
  [{ http: 'limit_req_zone $host zone=api:1m rate=9r/s;', api: 'limit_req zone=api;' }, /add "limit_req_status 429;"/],
  [{ server: 'location /auth/ { proxy_pass http://127.0.0.1:3000; }' }, /"location \/auth\/" .*: this location leads to the BFF too/],
];

/** Layouts that resemble those above, and are in order. */
const ACCEPTED = [
  { server: 'if ($host = www.shop.example.com) { return 301 /; } location /ops/ { if ($host ~ (^|[.])shop.example.com$) { return 404; } }' },
  { http: 'map $host $public { hostnames; .shop.example.com 1; } map $host $public_blog { shop.example.com 1; }', server: CLOSED },
  { http: `${OTHER_SITE} if ($host = shop.example.com) { return 301 /; } }`, api: 'auth_request /login; error_page 404 /404.html;' },
  { http: `${OTHER_SITE} mirror /copy; ${ALLOW} location / { proxy_pass http://localhost:4000; } }` },
  { server: 'mirror /copy; proxy_intercept_errors on;', api: 'mirror off; proxy_intercept_errors off;' },
  { http: 'error_page 404 /404.html;', server: 'error_page 502 = @sorry; location @sorry { return 503; }' },
  { api: `${ALLOW} proxy_hide_header Access-Control-Allow-Origin; proxy_hide_header GLBP-Unsent;` },
  { api: `if ($request_method = OPTIONS) { ${ALLOW} return 204; }` },
];

/** [layout, error] for what only a request shows. */
const UNDONE_AFTER = [
  [{ server: 'if ($host != shop.example.com) { return 301 https://shop.example.com$request_uri; }' }, /\/health is redirected with 301\. .* exempt the hosts' names/],
  [{ server: 'if ($host != shop.example.com) { return 444; }' }, /gets no response .*"return 444"/],
  [{ server: 'allow 192.0.2.0/24; deny all;' }, /\/health returns 403\. Let the site's access rules admit the hosts/],
  [{ api: 'if ($host != shop.example.com) { return 403; }' }, /\/api\/glbpd-setup returns 403\..* At shop\.example\.com, that path returns 200/],
  [{ http: `server { listen 3001; ${ALLOW} location / { proxy_pass http://127.0.0.1:3000; } }`, pass: 'http://127.0.0.1:3001' }, /\/health has a CORS header twice/],
  [{ server: `rewrite ^/api/ /v2; location /v2 { ${ALLOW} proxy_pass http://127.0.0.1:3000; }` },
    /\/api\/glbpd-setup has a CORS header twice.* nginx adds "add_header Access-Control-Allow-Origin .*shop\.conf:8/],
  [{ server: `location = /health { return 200; } location = /glbpd-health { return 200; }` }, /nginx refuses glbpd's includes: .*duplicate location/],
];

describe('glbpd-setup --client', SIDE_BY_SIDE, () => {
  clientTrial('refuses a wrong command line', {}, async ([host]) => {
    for (const [options, ...problems] of BAD_OPTIONS) await refuses(host, options, ...problems);
    await meetsPrerequisites(host, { site: 'https://Shop.example.com:443/', hosts: 'BFF-1, bff-2.shop.example.com,bff-1' });
  });

  clientTrial('takes a key that was saved on Windows', {}, async ([host, other], site) => {
    const text = `\uFEFF${site.key.toUpperCase()}\r\n`;
    await succeeds(host, { key: site.share('utf-8.key', text) });
    await succeeds(other, { key: site.share('utf-16.key', Buffer.from(text, 'utf16le')) }, READY);
    assert.equal(await other.root.run('cat /etc/glbpd/key'), `${site.key}\n`);
    await host.root.run('cat /run/logs/utf-8.key >/etc/glbpd/key');
    await meetsPrerequisites(host);
  });

  clientTrial('refuses a site that its includes would harm', {}, async ([host]) => {
    for (const [file, ...problems] of REFUSED) {
      await useSite(host, file);
      await refuses(host, {}, ...problems);
    }
  });

  clientTrial('notes what the client will lack, and nothing else', {}, async ([host]) => {
    for (const [layout, note] of NOTED) {
      await useSite(host, siteFile(layout));
      await changesNothing(host, () => succeeds(host, { check: true }, /^note: .*\n(would .*\n)*The prerequisites are met/, note));
    }
    for (const layout of ACCEPTED) {
      await useSite(host, siteFile(layout));
      await meetsPrerequisites(host);
    }
    await host.root.run(`sed -i 's/worker_rlimit_nofile 16384;//; s/8192/768/' /etc/nginx/nginx.conf; ${RELOAD}`);
    await succeeds(host, { check: true }, /nginx\.conf: set "worker_connections 8192;" in its events block, and "worker_rlimit_nofile 16384;"/);
  });

  clientTrial('refuses a closed port, a foreign gateway.json, and an edit in another file of nginx', {}, async ([host, other]) => {
    await other.root.run(firewall('tcp dport 443'));
    await host.root.run(`echo '${OTHER_SITE} }' >/etc/nginx/conf.d/blog.conf; echo '{ "cluster": "old" }' >/etc/glbpd/gateway.json`);
    await refuses(host, { key: null, check: true }, /bff-2\.shop\.example\.com does not serve .* port 443 in its firewall/,
      /nginx has not loaded your changes to \/etc\/nginx\/conf\.d\/blog\.conf, and/, /auth.* Correct \/etc\/glbpd\/gateway\.json first/);
    await other.root.run('nft delete table inet firewall');
    await host.root.run(`rm /etc/nginx/conf.d/blog.conf; echo '{ "auth": { "keys": [] } }' >/etc/glbpd/gateway.json`);
    await refuses(host, { key: null }, /groups in \S+ has no group "web"/);
  });

  clientTrial('undoes its run if the host\'s name does not work', {}, async (hosts) => {
    const [host] = hosts;
    for (const [layout, error] of UNDONE_AFTER) {
      await useSite(host, siteFile(layout));
      const before = await ask(host, `${PAGE}/pool/web`);
      await restores(host, () => fails(host, {}, error, UNDONE));
      assert.equal(await ask(host, `${PAGE}/pool/web`), before);
    }
    await useSite(host, siteFile());
    await host.root.run('cp /run/logs/valid.pem /etc/ssl/certs/ca-certificates.crt');
    await restores(host, () => fails(host, {}, /the agents would reject the certificate of bff-1\.shop\.example\.com .* trust that CA/, UNDONE));
    await host.root.run(`cp /run/logs/ca.crt /etc/ssl/certs/ca-certificates.crt; ${issueFor('bff-1.shop.example.com')}; ${RELOAD}`);
    assert.match(await setUp(hosts), READY);
  });
});
