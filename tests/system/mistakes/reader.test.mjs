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
