// Plays a case of cases.mjs with each way to send a write, and counts what the BFFs have applied.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { launch } from '../../../support/browser/engines.mjs';
import { until } from '../../../support/wait.mjs';
import { ROOT } from '../lib/page.mjs';

const bundle = (options) => buildSync({
  entryPoints: [join(ROOT, 'tests/system/setup/unsent/app.mjs')], absWorkingDir: join(ROOT, 'tests'), alias: { axios: 'axios' }, bundle: true, ...options,
});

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

/** Starts the shop, and resolves with a function that asserts one case. A case without `outcome` only counts the writes. */
export async function startTrial(t, shop) {
  await shop.prepare();
  const senders = await startSenders(t, shop.site);
  const gateways = shop.hosts.map(({ url }) => url);
  let orders = 0;

  async function play(send, { bffs, request, endsNginx, isLate, appliedBy, minBytes = 0 }) {
    await shop.prepare(...bffs);
    const order = `order ${++orders}`;
    const outcome = await send({ gateways, order, path: '/api/orders', ...request });
    if (endsNginx) await until('nginx has ended', () => shop.hosts[1].nginx.exit, 60000);
    const copies = () => shop.applied.filter((one) => one.order === order);
    if (isLate) await until('the BFFs have the order', () => copies().length >= appliedBy.length, 60000);
    const applied = copies();
    assert.ok(applied.every(({ bytes }) => bytes >= minBytes), 'the body is incomplete');
    return { outcome, appliedBy: applied.map(({ host }) => host).sort() };
  }

  return async (row) => {
    const [actual, expected] = [{}, {}];
    for (const [sender, send] of Object.entries(senders)) {
      actual[sender] = await play(send, row);
      const { outcome = actual[sender].outcome, appliedBy } = (sender.includes('XMLHttpRequest') && row.withXhr) || row;
      expected[sender] = { outcome, appliedBy };
    }
    assert.deepEqual(actual, expected);
  };
}
