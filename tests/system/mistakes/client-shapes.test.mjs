// Sites that are shaped like the nginx files of five open-source apps behave as before at their own name after glbpd-setup --client.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { API_INCLUDE, ask, clientTrial, FROM_PAGE, keepsResponses, OWN, PAGE, SERVER_INCLUDE, TOO_LARGE } from './client-site.mjs';

const FILES = 'mkdir -p /run/www/assets; cd /run/www; echo sorry >500.html; echo font >assets/a.woff2; echo script >assets/a.js';
const PATHS = ['/', '/api/host', '/api/order?0', '/assets/a.js', '/assets/a.woff2', '/assets/missing.js'];
const BFF = 'upstream app { server 127.0.0.1:3000 fail_timeout=0; }';
const SECOND = 'upstream second { server 127.0.0.1:3001 fail_timeout=0; }';

/** Each has its http block, its server block, and further paths to compare. */
const SHAPES = {
  'Mastodon: one cached location with nested ones for files, a streaming server, and one page for all errors': {
    http: `${BFF} ${SECOND} proxy_cache_path /run/nginx/cache keys_zone=pages:1m; map $http_upgrade $upgrade { default upgrade; '' close; }`,
    server: `location / {
        ${API_INCLUDE}
        location ~ ^/(assets|packs)/ { add_header Cache-Control immutable; try_files $uri =404; }
        proxy_pass http://app; proxy_cache pages; proxy_set_header Host $host; proxy_set_header Connection $upgrade; add_header X-Cached no;
      }
      location ^~ /api/v1/streaming { ${API_INCLUDE} proxy_pass http://second; proxy_buffering off; }
      error_page 404 500 502 504 /500.html; location = /500.html { }`,
    paths: ['/api/v1/streaming/user'],
  },
  'PeerTube: everything reaches a named location through try_files, and files have CORS headers for each method': {
    http: BFF,
    server: `location @app { ${API_INCLUDE} proxy_pass http://app; proxy_set_header Host $host; }
      location / { try_files /dev/null @app; }
      location = /api/upload { limit_except POST HEAD { deny all; } client_max_body_size 2k; add_header X-Largest 1k always; try_files /dev/null @app; }
      location ~ ^/(assets|videos)/ {
        if ($request_method = 'OPTIONS') { add_header Access-Control-Allow-Origin '*'; return 204; }
        if ($request_method = 'GET') { add_header Access-Control-Allow-Origin '*'; access_log off; }
        try_files $uri @app;
      }`,
    paths: ['/api/upload'],
  },
  'Discourse: nested locations that end in break, fonts for any origin, and files before the app': {
    http: BFF,
    server: `set $public /run/www;
      location ^~ /backups/ { internal; }
      location / {
        root $public; add_header ETag "";
        location ~* assets/.*\\.(ttf|woff2)$ { add_header Access-Control-Allow-Origin *; }
        location ~ ^/assets/(?<file>.+)$ { add_header Cache-Control immutable; break; }
        location /api/bus/ { ${API_INCLUDE} proxy_buffering off; proxy_pass http://app; break; }
        try_files $uri @app;
      }
      location @app { ${API_INCLUDE} proxy_set_header Host $http_host; proxy_pass http://app; }`,
    paths: ['/api/bus/poll', '/backups/a'],
  },
  'Lemmy: a map of methods chooses the server, and the API is a pattern with a variable as its target': {
    http: 'map "$request_method:$http_accept" $target { default http://127.0.0.1:3001; "~^(?!(GET|HEAD)).*:" http://127.0.0.1:3000; }',
    server: `set $app "127.0.0.1:3000";
      location / { proxy_pass $target; rewrite ^(.+)/+$ $1 permanent; }
      location ~ ^/(api|feeds|.well-known) { ${API_INCLUDE} proxy_pass "http://$app"; }`,
    paths: ['/posts/', '/feeds/all'],
  },
  'Sentry: parts of the API lead to a second server, and the http block has the buffers and the headers': {
    http: `${BFF} upstream second { server 127.0.0.1:3001; keepalive 2; }
      proxy_http_version 1.1; proxy_buffer_size 128k; proxy_buffers 4 256k; proxy_set_header Connection ''; proxy_set_header Host $host;`,
    server: `location /api/store/ { ${API_INCLUDE} proxy_pass http://second; }
      location ~ ^/api/[1-9]\\d*/ { ${API_INCLUDE} proxy_pass http://second; }
      location ^~ /assets/ { add_header Access-Control-Allow-Origin *; }
      location / { ${API_INCLUDE} proxy_pass http://app; }
      location /static/ { proxy_pass http://app/api/; proxy_hide_header Content-Disposition; }`,
    paths: ['/api/store/', '/api/7/envelope/', '/static/host'],
    options: { health: 'http://127.0.0.1:3000/health' },
  },
};

describe('glbpd-setup --client keeps a site like that of', SIDE_BY_SIDE, () => {
  for (const [name, { http, server, paths, options }] of Object.entries(SHAPES)) {
    /** @param {import('./client-site.mjs').Host} host */
    const before = async (host) => {
      await host.startGateway(3001);
      await host.root.run(FILES);
      await host.root.save(`# /etc/nginx/conf.d/shop.conf
        ${http}
        server {
          listen 443 ssl; server_name shop.example.com; ${SERVER_INCLUDE}
          ssl_certificate site.pem; ssl_certificate_key site.pem; root /run/www; client_max_body_size 1k;
          ${server}
        }`);
    };

    clientTrial(name, { before, options }, async (hosts) => {
      const requests = [...PATHS, ...paths].flatMap((path) => ['', '-I', `-d x ${FROM_PAGE}`, TOO_LARGE].map((how) => [PAGE + path, how]));
      await keepsResponses(hosts, requests);
      assert.match(await ask(hosts[0], `${OWN}/api/order?1`, `-d x ${FROM_PAGE}`), /^GLBP-Unsent: POST \/api\/order\?1$/m);
    });
  }
});
