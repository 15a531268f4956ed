// The client retries a write that nginx could not deliver, and no other. Each case counts what the BFFs have applied.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildSync } from 'esbuild';
import { launch } from '../../support/browser/engines.mjs';
import { until } from '../../support/wait.mjs';
import { ROOT } from './lib/page.mjs';
import { Shop } from './unsent/shop.mjs';

const bundle = (options) => buildSync({
  entryPoints: [join(ROOT, 'tests/system/setup/unsent/app.mjs')], absWorkingDir: join(ROOT, 'tests'), alias: { axios: 'axios' }, bundle: true, ...options,
});

const dies = ({ host }) => host.bff.end();
const responds = (status, headers) => ({ response }) => response.writeHead(status, headers).end();

function redirectsAndDies(status, location) {
  return ({ server, request, response }) => {
    server.close();
    response.writeHead(status, { Location: location ?? request.url }).end();
  };
}

/** As if the BFF had called another host, and had copied that one's response. */
const passesHeaderOn = ({ request, response }) =>
  response.writeHead(502, { 'GLBP-Unsent': `${request.method} ${request.url}`, 'Access-Control-Expose-Headers': 'GLBP-Unsent' }).end();

const RETRIED = { outcome: { status: 200, retries: 1 }, appliedBy: ['bff-2'] };
const NOT_RETRIED = { outcome: { status: 502, retries: 0 }, appliedBy: ['bff-1'] };

/** `bffs` are the behaviours of bff-1 and bff-2. Every write goes to bff-1 first. */
const CASES = {
  'a POST is retried if nginx could not connect': { bffs: ['dead'], ...RETRIED },
  'so is a PATCH': { bffs: ['dead'], request: { method: 'PATCH' }, ...RETRIED },
  'so is a POST with params': { bffs: ['dead'], request: { params: { id: 7, tags: ['a', 'b'] } }, ...RETRIED },
  'so is one whose params get escaped': { bffs: ['dead'], request: { params: { 'q[name]': '订单 "a" & b\'s 100%: $1,+#/?' } }, ...RETRIED },
  'so is one whose path gets escaped': { bffs: ['dead'], request: { path: '/api/订单/a b/%2f{1}|^[2]?q=\'é\' "x"#top' }, ...RETRIED },
  'so is one with an empty query': { bffs: ['dead'], request: { path: '/api/orders?' }, ...RETRIED },
  'so is an upload': { bffs: ['dead'], request: { isUpload: true }, minBytes: 200000, ...RETRIED },
  'so is one that every server of an upstream refused': { bffs: ['dead'], request: { path: '/both-refuse/orders' }, ...RETRIED },

  'retry: false still means once': { bffs: ['dead'], request: { glbp: { retry: false } }, ...NOT_RETRIED, appliedBy: [] },
  'the app gets 502 if both BFFs are dead': { bffs: ['dead', 'dead'], outcome: { status: 502, retries: 1 }, appliedBy: [] },
  'a retry that a BFF has read is the last': { bffs: ['dead', dies], ...RETRIED, outcome: { status: 502, retries: 1 } },
  'the outcome is unknown if the retry gets no response': {
    bffs: ['dead', ({ host }) => host.nginx.kill('SIGKILL')], endsNginx: true, ...RETRIED, outcome: { outcomeUnknown: true, retries: 1 },
  },

  'no retry after a BFF that reads the POST and dies': { bffs: [dies], ...NOT_RETRIED },
  'nor after one that times out': {
    bffs: [() => undefined], request: { path: '/impatient/orders' }, ...NOT_RETRIED, outcome: { status: 504, retries: 0 },
  },
  'nor after 303 and death': { bffs: [redirectsAndDies(303, '/api/orders/7')], ...NOT_RETRIED },
  'nor after 303 to the same URL': { bffs: [redirectsAndDies(303)], ...NOT_RETRIED },
  'nor after 307 and death': { bffs: [redirectsAndDies(307, '/api/orders/7')], ...NOT_RETRIED },
  'nor after 307 to the same path without the params': {
    bffs: [redirectsAndDies(307, '/api/orders')], request: { params: { step: 1 } }, ...NOT_RETRIED,
  },
  'nor after 307 to the same URL, except with XMLHttpRequest': {
    bffs: [redirectsAndDies(307)], ...NOT_RETRIED,
    // A limit in docs/client.md: XMLHttpRequest hides this redirect, which would repeat the POST without the crash too.
    withXhr: { ...RETRIED, appliedBy: ['bff-1', 'bff-2'] },
  },
  'nor after an X-Accel-Redirect to a dead server': { bffs: [responds(200, { 'X-Accel-Redirect': '/internal/receipt' })], ...NOT_RETRIED },
  'nor if the first server of an upstream took the POST': { bffs: [dies], request: { path: '/first-takes/orders' }, ...NOT_RETRIED },
  "nor after a BFF's own 502": { bffs: [responds(502)], ...NOT_RETRIED },
  'nor after a header that a BFF passes on': { bffs: [passesHeaderOn], ...NOT_RETRIED },
};

/** Resolves with the ways to send a write, by name. */
async function startSenders(t, { url, dir }) {
  const outfile = join(dir, 'app.cjs');
  bundle({ platform: 'node', outfile });
  const { write } = createRequire(import.meta.url)(outfile);
  const tab = await launch('chromium');
  t.after(tab.close);
  await tab.goto(url);
  await tab.evaluate(`${bundle({ write: false, globalName: 'window.app' }).outputFiles[0].text}; null`);
  const inPage = (via) => (request) => tab.evaluate((...args) => window.app.write(...args), via, request);
  return {
    'glbp.fetch in Node': (request) => write('glbp.fetch', request),
    'axios in Node': (request) => write('default', request),
    "axios's fetch adapter in Node": (request) => write('fetch', request),
    'glbp.fetch in Chromium': inPage('glbp.fetch'),
    'axios with XMLHttpRequest': inPage('default'),
    "axios's fetch adapter in Chromium": inPage('fetch'),
  };
}

test('GLBP-Unsent', async (t) => {
  const shop = new Shop(t);
  await shop.prepare();
  const senders = await startSenders(t, shop.site);
  const gateways = shop.hosts.map(({ url }) => url);
  let orders = 0;

  async function play(send, { bffs, request, endsNginx, minBytes = 0 }) {
    await shop.prepare(...bffs);
    const order = `order ${++orders}`;
    const outcome = await send({ gateways, order, path: '/api/orders', ...request });
    if (endsNginx) await until('nginx has ended', () => shop.hosts[1].nginx.exit, 60000);
    // nginx can time out before a busy BFF has read the request.
    if (outcome.status === 504) await until('the BFF has the order', () => shop.applied.some((one) => one.order === order), 60000);
    const applied = shop.applied.filter((one) => one.order === order);
    assert.ok(applied.every(({ bytes }) => bytes >= minBytes), 'the body is incomplete');
    return { outcome, appliedBy: applied.map(({ host }) => host) };
  }

  for (const [name, row] of Object.entries(CASES)) {
    await t.test(name, async () => {
      const [actual, expected] = [{}, {}];
      for (const [sender, send] of Object.entries(senders)) {
        const { outcome, appliedBy } = (sender.includes('XMLHttpRequest') && row.withXhr) || row;
        expected[sender] = { outcome, appliedBy };
        actual[sender] = await play(send, row);
      }
      assert.deepEqual(actual, expected);
    });
  }
});
