// With the block of docs/variants.md, the client retries a write that nginx could not deliver, and no other.
import { test } from 'node:test';
import { change } from './lib/page.mjs';
import { BFF_CONF, breaking, withoutInclude } from './lib/start-page.mjs';
import { BFF, siteWith } from './shapes/site-file.mjs';
import { CASES, dies, forwards, NOT_RETRIED, passesHeaderOn, RETRIED, ROUTES } from './unsent/cases.mjs';
import { Shop } from './unsent/shop.mjs';
import { startTrial } from './unsent/trial.mjs';

const DEAD = 'proxy_pass http://127.0.0.1:3001';
const HIDE = 'proxy_hide_header GLBP-Unsent;';
const WITHOUT_HOST = breaking(/add_header GLBP-Unsent-Host .*/);

/**
 * With recursive_error_pages, the 502 of a fallback gets to glbpd's location. Both servers are then in nginx's variables.
 * Without request buffering, a fallback would wait in vain for the body, with or without glbpd.
 */
const FALLS_BACK = 'proxy_request_buffering on; recursive_error_pages on; error_page 502 =';

const FILE = siteWith({ http: ROUTES.http }) + change(BFF_CONF, 'location / {', `${ROUTES.server}
  location @bff { ${BFF}; }
  location @dead { ${DEAD}; }
  location /files-first/ { try_files $uri @bff; }
  location /rewritten/ { rewrite ^/rewritten(.*) /api$1 last; }
  location /second-takes/ { proxy_pass http://both_refuse; }
  location /dead-fallback/ { ${BFF}; ${FALLS_BACK} @dead; }
  location /live-fallback/ { ${DEAD}; ${FALLS_BACK} @bff; }
  location /own-page/ { ${BFF}; error_page 502 /allow; }
  location /authorized/ { ${BFF}; auth_request /allow; }
  location /authorized-at-last/ { ${BFF}; auth_request /allow-if-dead; }
  location = /allow { return 200 ok; }
  location = /allow-if-dead { ${DEAD}; error_page 502 = /allow; }
  location /hiding/ { ${BFF}; proxy_hide_header X-Powered-By; }
  location /hiding-both/ { ${BFF}; proxy_hide_header X-Powered-By; ${HIDE} }
  location /mirrored/ { ${DEAD}; mirror /copy; }
  location = /copy { ${BFF}; }
  $&`);

const at = (location, ...bffs) => ({ bffs, request: { path: `/${location}/orders` } });
const TWICE = { appliedBy: ['bff-1', 'bff-2'] };

const MORE_CASES = {
  'a POST is retried behind try_files': { ...at('files-first', 'dead'), ...RETRIED },
  'and behind a rewrite': { ...at('rewritten', 'dead'), ...RETRIED },
  'and behind auth_request': { ...at('authorized', 'dead'), ...RETRIED },
  "no retry if only auth_request's server refused": { ...at('authorized-at-last', dies), ...NOT_RETRIED },
  'nor if the second server of an upstream took the POST': { ...at('second-takes', dies), ...NOT_RETRIED },
  'nor if only a fallback refused it': { ...at('dead-fallback', dies), ...NOT_RETRIED },
  'nor if a fallback took it': { ...at('live-fallback', dies), ...NOT_RETRIED },
  'nor after an X-Accel-Redirect that keeps the method': {
    bffs: [({ response }) => response.writeHead(200, { 'X-Accel-Redirect': '@dead' }).end()], ...NOT_RETRIED,
  },
  'nor where a location has its own error page': { ...at('own-page', 'dead'), appliedBy: [] },
  'nor after a relayed header, where a location repeats proxy_hide_header': { ...at('hiding-both', passesHeaderOn), ...NOT_RETRIED },
  "nor after another gateway's response, where a location lacks that line": { ...at('hiding', forwards(), 'dead'), ...NOT_RETRIED },
  'a stated limit: there, the POST is applied twice if the BFF keeps the Host header': {
    ...at('hiding', forwards({ keepsHost: true }), 'dead'), ...TWICE,
  },
};

/** Each has a change to glbpd-errors.conf, and a case that is applied once without the change. */
const GUARDS = {
  'the test of $upstream_connect_time': [breaking(/\$upstream_connect_time ~ ".*?"/, '$status = 502'), { bffs: [dies] }],
  "that pattern's start": [breaking('"^-', '"-'), at('dead-fallback', dies)],
  "that pattern's end": [breaking('*$"', '*"'), at('second-takes', dies)],
  'proxy_hide_header': [breaking(HIDE), { bffs: [passesHeaderOn] }],
  'GLBP-Unsent-Host': [WITHOUT_HOST, at('hiding', forwards(), 'dead')],
};

function diesInResponse({ host, response }) {
  response.writeHead(200, { 'Content-Type': 'text/html' }).write('half', () => host.bff.end());
}

test('GLBP-Unsent from glbpd-errors.conf', async (t) => {
  const shop = new Shop(t, { file: FILE, hasCors: true });
  const check = await startTrial(t, shop);
  for (const [name, row] of Object.entries({ ...CASES, ...MORE_CASES })) await t.test(name, () => check(row));

  for (const [name, [edit, row]] of Object.entries(GUARDS)) {
    await t.test(`without ${name}, a POST is applied twice`, async () => {
      await shop.reconfigure(FILE, edit);
      await check({ ...row, ...TWICE });
    });
  }

  await t.test('a POST is retried if the proxy names no host', async () => {
    await shop.reconfigure(FILE, WITHOUT_HOST);
    await check({ bffs: ['dead'], ...RETRIED });
  });

  await t.test('a mirror gets a POST twice, unless the site leaves out the include', async () => {
    await shop.reconfigure(FILE);
    await check({ ...at('mirrored'), isLate: true, ...TWICE });
    await shop.reconfigure(withoutInclude(FILE), null);
    await check({ ...at('mirrored'), isLate: true, appliedBy: ['bff-1'] });
  });

  // If nginx closed the connection without a byte, Chromium would repeat the POST, and that copy would count as unsent.
  for (const [protocol, file] of [['HTTP/2', FILE], ['HTTP/1.1', change(FILE, / http2/g, '')]]) {
    await t.test(`no retry after a BFF that dies in a compressed response, over ${protocol}`, async () => {
      await shop.reconfigure(`gzip on; ${file}`);
      await check({ bffs: [diesInResponse], request: { opensConnection: true }, appliedBy: ['bff-1'] });
    });
  }
});
