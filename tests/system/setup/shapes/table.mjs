// Sites as their owners wrote them, before glbpd. Each row has:
//
// - `file`, the site's nginx file, and `bff`, options for createBff()
// - `before`: statuses in the survey that show that the shape's rules take effect
// - `steps` that the manual names. Without any one of them, the trial must fail with `otherwise`.
// - `routine`: steps that come first and are never omitted. By default, these are the two for the Host line.
// - `needs`: lines of the shipped files, each with the failure that its removal must cause
// - `login`: the headers of a user; `socket`: the path of the app's WebSocket; `read`: the status of its GET, unless that is 200
import { run } from '../../../support/cluster/sh.mjs';
import { PARTNER } from './requests.mjs';
import { BFF, siteWith, TLS } from './site-file.mjs';
import {
  includeHeaders, removeOwnHealth, repeatAccessRules, replaceBffOrigin, replaceStar, treatHostsLikeSite, useActuator,
} from './steps.mjs';

const CACHE_ZONE = 'proxy_cache_path /var/cache/nginx keys_zone=api:1m;';
const STALE_CACHE = 'proxy_cache api; proxy_cache_valid 200 1h; proxy_cache_use_stale error http_503; proxy_ignore_headers Cache-Control;';
const ALICE = { Authorization: `Basic ${btoa('alice:secret')}` };
const BROWSER = /the browser gets the same/;
const DOCTOR = /CORS blocks \/health: .*glbpd-headers\.conf/;
const HEALTHY = /a healthy BFF passes/;
const UNREADY = /a BFF's 503 arrives/;

/** Users come from an office's address. The check connects to another address of the host, and so comes from 127.0.0.1. */
function separateUsersFromCheck({ site: { id, t }, address }) {
  for (const target of [address, `127.0.${id}.100`]) {
    const route = ['local', target, 'dev', 'lo', 'src', '127.0.0.200', 'table', 'local'];
    run('ip', ['route', 'add', ...route]);
    t.after(() => run('ip', ['route', 'delete', ...route]));
  }
  return `127.0.${id}.2`;
}

const LONGER_PREFIXES = {
  http: 'limit_req_zone $binary_remote_addr zone=login:1m rate=1r/m;',
  server: `client_max_body_size 1k;
    location /api/internal/ { deny all; }
    location /api/login { limit_req zone=login burst=1 nodelay; limit_req_status 429; ${BFF}; }
    location /api/upload { client_max_body_size 1m; ${BFF}; }`,
};

export const LOCATIONS = {
  'longer prefixes with deny, limit_req and a body limit': {
    file: siteWith(LONGER_PREFIXES),
    before: { 'GET /api/internal/users': 403, 'POST /api/login 3': 429, 'POST /api/upload of 2 kB': 200 },
  },
  'Spring Boot, with /actuator denied': {
    file: siteWith({ page: `location /actuator { deny all; } location / { ${BFF}; }` }),
    bff: { health: '/actuator/health' },
    before: { 'GET /actuator/env': 403, 'GET /actuator/health': 403 },
    steps: [useActuator],
    otherwise: HEALTHY,
  },
  'rewrite with break': { file: siteWith({ api: `rewrite ^/api/(.*)$ /$1 break; ${BFF};` }) },
  'proxy_pass with a path': { file: siteWith({ api: `${BFF}/v2/;` }) },
  'location ^~ / for a BFF that serves the page, and its own /pool': {
    file: siteWith({ page: `location ^~ / { ${BFF}; }` }),
    before: { 'GET /pool': 200, 'GET /glbpd/status': 200 },
  },
  'a hash router, so no try_files': { file: siteWith({ page: 'location / { index index.html; }' }), before: { 'GET /orders/42': 404 } },
  'a rewrite to index.html in the server block': {
    file: siteWith({ server: 'if (!-e $request_filename) { rewrite ^/(?!api/) /index.html last; }' }),
    needs: { 'if ($uri = /health': /an HTML page/ },
  },
  'a rewrite that removes a language prefix': {
    file: siteWith({ server: 'rewrite ^/(?:en|zh)/(.*)$ /$1 last;', page: 'location / { index index.html; }' }),
    needs: { 'if ($glbpd_is_pool =': /the agent is closed/ },
  },
  'a pattern for static files': {
    file: siteWith({ server: 'location ~* \\.(png|js)$ { expires 30d; }' }),
    before: { 'GET /api/logo.png': 404 },
  },
  'a WebSocket': {
    file: siteWith({
      api: `${BFF}; proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;`,
    }),
    before: { 'GET /api/live as a WebSocket': 101 },
    socket: '/api/live',
  },
  'its own location = /health': {
    file: siteWith({ server: 'location = /health { return 200; }' }),
    steps: [removeOwnHealth],
    otherwise: /duplicate location "\/health"/,
  },
  'another site as the default server': {
    file: siteWith({ http: `server { listen 443 ssl http2 default_server; ${TLS} return 418; }` }),
    before: { 'GET /api/orders at another name': 418 },
  },
  'a BFF that insists on HTTPS': {
    file: siteWith({ api: `${BFF}; proxy_set_header X-Forwarded-Proto $scheme;` }),
    bff: { needsHttps: true },
    needs: { 'proxy_set_header X-Forwarded-Proto': HEALTHY },
  },
};

export const ACCESS = {
  'a filter for methods in the server block': {
    file: siteWith({ server: 'if ($request_method !~ ^(GET|HEAD|POST|PUT)$) { return 405; }' }),
    before: { 'DELETE /api/orders': 405 },
  },
  'limit_except': { file: siteWith({ api: `limit_except GET POST PUT { deny all; } ${BFF};` }), before: { 'OPTIONS /api/orders': 403 } },
  'limit_req in the API\'s location': {
    file: siteWith({ http: 'limit_req_zone $server_name zone=api:1m rate=1r/m;', api: `limit_req zone=api burst=10 nodelay; ${BFF};` }),
    before: { 'POST /api/login 3': 503 },
  },
  'a strict limit_req in the server block': {
    file: siteWith({ http: 'limit_req_zone $server_name zone=all:1m rate=1r/m;', server: 'limit_req zone=all burst=15 nodelay;' }),
    before: { 'POST /api/login 3': 503 },
    needs: { limit_req: HEALTHY },
  },
  'return 503 for maintenance': { file: siteWith({ api: `return 503; ${BFF};` }), read: 503 },
  'return 503 for maintenance in the server block': {
    file: siteWith({ server: 'if ($uri != /) { return 503; }', page: 'location = / { try_files /index.html =404; }' }),
    read: 503,
    needs: { 'if ($uri = /health': HEALTHY },
  },
  'satisfy any, with an address or a password': {
    file: siteWith({
      server: 'satisfy any; allow 192.0.2.1; deny all; auth_basic shop; auth_basic_user_file /srv/shop/passwords;',
      page: 'location / { allow all; try_files $uri /index.html; }',
    }),
    login: ALICE,
    before: { 'GET /api/orders as a guest': 401 },
    steps: [repeatAccessRules('allow all;')],
    otherwise: HEALTHY,
  },
  'basic auth': {
    file: siteWith({
      server: 'auth_basic shop; auth_basic_user_file /srv/shop/passwords;',
      page: 'location / { auth_basic off; try_files $uri /index.html; }',
    }),
    login: ALICE,
    before: { 'GET /api/orders as a guest': 401 },
    needs: { auth_basic: HEALTHY },
  },
  'auth_request': {
    file: siteWith({
      server: `auth_request /auth;
        location = /auth { internal; ${BFF}; proxy_pass_request_body off; proxy_set_header Content-Length ""; }`,
    }),
    before: { 'GET /api/orders as a guest': 401 },
    needs: { auth_request: HEALTHY },
  },
  'deny all in the server block': {
    file: siteWith({ server: 'allow 127.0.0.200; deny all;' }),
    checkAddress: separateUsersFromCheck,
    before: { 'GET /api/orders from another address': 403 },
    steps: [repeatAccessRules('allow 127.0.0.200; deny all;')],
    otherwise: HEALTHY,
  },
  'a redirect of other names': {
    file: siteWith({ server: 'if ($host != shop.example.com) { return 301 https://$server_name$request_uri; }' }),
    before: { 'GET /api/orders at another name': 301 },
    steps: [treatHostsLikeSite('!= shop.example.com', '!~ ^(shop.example.com|bff-\\d+\\.shop\\.example\\.com)$')],
    otherwise: BROWSER,
  },
  'a route that is closed only at the public name': {
    file: siteWith({
      http: 'map $host $is_public { shop.example.com 1; }',
      server: `location /api/internal/ { if ($is_public) { return 403; } ${BFF}; }`,
    }),
    before: { 'GET /api/internal/users': 403 },
    steps: [treatHostsLikeSite('shop.example.com 1;', '$& ~^bff-\\d+\\.shop\\.example\\.com$ 1;')],
    otherwise: BROWSER,
  },
};

export const CACHES_AND_ERRORS = {
  'proxy_cache with stale responses in the API\'s location': { file: siteWith({ http: CACHE_ZONE, api: `${STALE_CACHE} ${BFF};` }) },
  'proxy_cache with stale responses in the http block': {
    file: siteWith({ http: `${CACHE_ZONE} ${STALE_CACHE}` }),
    needs: { proxy_cache: UNREADY },
  },
  'expires and gzip in the server block': {
    file: siteWith({ server: 'expires 7d; gzip on; gzip_types text/event-stream; gzip_min_length 1;' }),
    needs: { expires: /the pool is cached/ },
  },
  'error_page 502': { file: siteWith({ server: 'error_page 502 /50x.html; location = /50x.html { try_files /index.html =404; }' }) },
  'error_page with =200, and proxy_intercept_errors': {
    file: siteWith({ server: 'proxy_intercept_errors on; error_page 502 503 =200 /index.html;' }),
    needs: { error_page: UNREADY },
  },
};

export const HEADERS = {
  'HSTS and proxy_hide_header in the http block': {
    file: siteWith({ http: 'add_header Strict-Transport-Security max-age=600 always; proxy_hide_header X-Powered-By;' }),
  },
  'proxy_hide_header in a location, against a BFF that allows every origin': {
    file: siteWith({ api: `proxy_hide_header Access-Control-Allow-Origin; ${BFF};` }),
    bff: { cors: (origin) => origin },
  },
  'add_header in the server block and in a location': {
    file: siteWith({ server: 'add_header X-Frame-Options DENY always;', api: `add_header Cache-Control no-store; ${BFF};` }),
    steps: [includeHeaders],
    otherwise: DOCTOR,
  },
  'add_header in an if, as the BT panel writes it': {
    file: siteWith({
      api: `${BFF}; add_header X-Cache $upstream_cache_status;
        set $is_static 0;
        if ($uri ~* "\\.(png|js)$") { set $is_static 1; expires 1m; }
        if ($is_static = 0) { add_header Cache-Control no-cache; }`,
    }),
    steps: [includeHeaders],
    otherwise: BROWSER,
  },
  'its own Access-Control-Allow-Origin: *': {
    file: siteWith({ api: `add_header Access-Control-Allow-Origin * always; ${BFF};` }),
    steps: [includeHeaders, replaceStar],
    otherwise: BROWSER,
  },
  'a BFF that allows a list of origins': {
    file: siteWith({}),
    bff: { cors: (origin, site) => [PARTNER, site.url].find((allowed) => allowed === origin) },
  },
  'a BFF that reflects any origin': { file: siteWith({}), bff: { cors: (origin) => origin } },
  'a BFF that allows only a partner': { file: siteWith({}), bff: { cors: () => PARTNER }, steps: [replaceBffOrigin], otherwise: DOCTOR },
  'a BFF that allows *': { file: siteWith({}), bff: { cors: () => '*' }, steps: [replaceBffOrigin], otherwise: BROWSER },
};
