// The reader of nginx's files, on the text that "nginx -T" prints. The suite's nginx has neither QUIC nor Lua.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';

const FILE = '/etc/nginx/nginx.conf';
const work = mkdtempSync(join(tmpdir(), 'glbpd-reader-'));
after(() => rmSync(work, { recursive: true }));

const shop = (directives) => `server { ${directives} server_name shop.example.com; }`;
const WELCOME = 'server { listen 443 ssl default_server; }';

/**
 * Calls a function of the reader.
 * @param {string} call
 * @param {string} http the contents of the http block
 * @param {Record<string, string>} [included] the other files, by their paths
 * @returns {string}
 */
function ask(call, http, included = {}) {
  const files = Object.entries({ [FILE]: `http { ${http} }`, ...included });
  writeFileSync(join(work, 'nginx'), files.map(([path, text]) => `# configuration file ${path}:\n${text}\n`).join(''));
  return run('sh', ['-euc', `work=$0 address=10.0.0.101 site_name=shop.example.com site_port=443
    . deploy/install/setup/nginx-servers.sh; ${call}`, work]);
}

const QUOTED = [
  `log_format json escape=json '{' '"status": "$status"' '}';`,
  `log_format json '}' '{';`,
  `log_format text 'a \\' } ; include no.conf; server {\n listen 443; #';`,
  `map $uri $a { "}" "{"; default '}'; listen 443; server 1; }`,
  `server { listen 81; location ~ "a$"{ return 200 "}"; } if ($uri = "{") { set $a \${uri}; } }`,
];

const LUA = [
  'local t = { a = { 1 } }; local n = #t }',
  `ngx.say("a ") ngx.say('}', "\\"}", '\\'{') }`,
  "-- the users' } names\n}",
  '--[[ "\n } ]] }',
  'local text = [==[ ]] }\n listen 443; include no.conf; ]==] }',
  'if a[b[1]] then server { listen = 443 } end}',
].flatMap((code) => [`init_by_lua_block {${code}`, `server { listen 81; location / { set_by_lua_block $a { ${code} } }`]);

for (const [name, texts] of Object.entries({ quotes: QUOTED, 'Lua blocks': LUA })) {
  test(`${name} hide no later block, and add no directive`, () => {
    for (const text of texts) {
      const line = text.split('\n').length;
      assert.equal(ask('narrow_listens 443', `${text} ${shop('listen 10.0.0.1:443 ssl;')} ${WELCOME}`), `"listen 10.0.0.1:443 ssl" (${FILE}:${line})`, text);
      assert.equal(ask('narrow_listens 443', `${text} ${shop('listen 443 ssl;')} ${WELCOME}`), '', text);
      assert.equal(ask('included_patterns', `${text} include conf.d/*.conf;`), '/etc/nginx/conf.d/*.conf\n', text);
    }
  });
}

test('an include with a negated class reads the files that it matches, and no others', () => {
  const included = { '/etc/nginx/sites/shop': `${shop('listen 10.0.0.1:443 ssl;')} include conf.d/*.conf;` };
  for (const negation of '^!') {
    const include = `include sites/[${negation}.]*;`;
    assert.equal(ask('narrow_listens 443', include + WELCOME, included), '"listen 10.0.0.1:443 ssl" (/etc/nginx/sites/shop:1)', include);
    assert.match(ask('included_patterns', include, included), /^\/etc\/nginx\/conf\.d\/\*\.conf$/m, include);
    assert.equal(ask('narrow_listens 443', `include sites/[${negation}s]*; ${WELCOME}`, included), '', include);
  }
});

test('a listen line for QUIC does not count, because it has no TCP port', () => {
  const quotedLines = (listens) => ask('narrow_listens 443; socket_options 443', shop(listens) + WELCOME);
  assert.equal(quotedLines('listen 10.0.0.1:443 ssl; listen 443 quic;'), `"listen 10.0.0.1:443 ssl" (${FILE}:1)`);
  assert.equal(quotedLines('listen 443 ssl; listen 10.0.0.101:443 quic reuseport;'), '');
});

test('localhost is quoted wherever the http block passes requests to it', () => {
  const quoted = (line) => `"${line}" (${FILE}:1)`;
  for (const url of ['http://localhost:3000', 'http://localhost', 'https://LocalHost/api/'])
    assert.equal(ask('localhost_upstreams', shop(`location / { if ($a) { proxy_pass "${url}"; } }`)), quoted(`proxy_pass ${url}`));
  assert.equal(ask('localhost_upstreams', 'upstream bff { server localhost:3000 weight=2; server localhost; }'),
    `${quoted('server localhost:3000')}, ${quoted('server localhost')}`);
  const included = { '/etc/nginx/proxy.inc': 'proxy_pass http://localhost:3000;' };
  assert.equal(ask('localhost_upstreams', shop('location /a { include proxy.inc; } location /b { include proxy.inc; }'), included),
    '"proxy_pass http://localhost:3000" (/etc/nginx/proxy.inc:1)');
});

test('localhost is quoted for the other protocols too', () => {
  for (const line of [
    'fastcgi_pass localhost:9000', 'scgi_pass localhost:9000', 'uwsgi_pass localhost:9000', 'uwsgi_pass suwsgi://localhost:9000',
    'grpc_pass localhost:50051', 'grpc_pass grpcs://localhost:50051', 'memcached_pass localhost:11211',
  ]) assert.equal(ask('localhost_upstreams', shop(`location / { ${line}; }`)), `"${line}" (${FILE}:1)`);
});

test('other uses of localhost are not quoted', () => {
  for (const text of [
    shop('location / { proxy_pass http://127.0.0.1:3000/localhost; # proxy_pass http://localhost:3000;\n }'),
    shop('listen localhost:80; server_name localhost; location / { proxy_set_header Host localhost; proxy_pass http://localhost.example.com; }'),
    'upstream bff { server localhost:3000 max_fails=0; }',
    'upstream bff { server 127.0.0.1:3000; server localhost:3001 down; }',
    shop('location / { proxy_pass http://localhost:3000$request_uri; } location /a { proxy_pass http://localhost:$port; }'),
    `${shop('location / { proxy_pass http://localhost; }')} upstream localhost { server 127.0.0.1:3000; }`,
    shop('location / { fastcgi_pass unix:/run/localhost; fastcgi_param SERVER_NAME localhost; proxy_cache_bypass localhost; }'),
    shop('location / { grpc_pass grpc://localhost.example.com:50051; } location /a { uwsgi_pass localhost:$port; }'),
    `${shop('location / { fastcgi_pass localhost; }')} upstream localhost { server 127.0.0.1:9000; }`,
    'map $host $kind { server localhost; }',
    '} stream { upstream database { server localhost:5432; }',
  ]) assert.equal(ask('localhost_upstreams', text), '', text);
});
