// The recipe for Sentry, with the real SDK. The page's own server receives the SDK's envelopes.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { until } from '../../support/wait.mjs';
import { library } from './lib/project.mjs';
import { change, plainProxy, startShop } from './lib/shop.mjs';

const express = library('express');
const tab = await launch(process.env.ENGINE);
after(tab.close);

const BACKGROUND = /\/health|\/pool\/web/;

/**
 * Sends two requests, of which the second fails at its first gateway, and reports an error.
 * Resolves with the gateways of the three attempts, the URLs that the app saw, and the error and the spans that Sentry got.
 */
async function visit(t, send, edit = (code) => code) {
  const gateways = [];
  const items = [];
  const shop = await startShop(t, {
    nginx: plainProxy,
    routes: (app, { url }) => app.get('/api/orders', ({ socket }, response) => (gateways.push(url) === 2 ? socket.destroy() : response.json([]))),
    edit(recipes) {
      recipes['sentry.js'] = edit(recipes['sentry.js']);
      // An idle tab would stop probing.
      recipes['http.ts'] = change(recipes['http.ts'], /createGlbp\(\{/, '$& probe: { intervalMs: 1000 },');
    },
    script: `import { startSentry } from './sentry.js';
      export * as Sentry from '@sentry/browser';
      startSentry('https://key@' + location.host + '/1');`,
  });
  shop.page.post('/api/1/envelope', express.text({ type: () => true, limit: '10mb' }), ({ body }, response) => {
    items.push(...body.split('\n').map((line) => JSON.parse(line)));
    response.end();
  });
  await tab.goto(shop.url);
  await tab.evaluate(() => {
    const { Sentry, glbp } = window.app;
    // Unlike the span of the page load, this one does not end by itself.
    Sentry.getActiveSpan()?.end();
    window.checkout = Sentry.startInactiveSpan({ name: 'checkout', parentSpan: null });
    Sentry.setActiveSpanInBrowser(window.checkout);
    window.probes = 0;
    glbp.on('probe', () => window.probes++);
  });
  const urls = [await tab.evaluate(send), await tab.evaluate(send)];
  await until('the client probes', () => tab.evaluate(() => window.probes > 3));
  await tab.evaluate(async () => {
    window.checkout.end();
    window.app.Sentry.captureException(new Error('out of stock'));
    await window.app.Sentry.flush();
  });
  const error = await until('the error arrives', () => items.find(({ exception }) => exception));
  const spans = () => JSON.stringify(items.map((item) => item.spans ?? item.items));
  await until('the spans arrive', () => spans().includes(urls[1]));
  return { gateways, urls, error, spans: spans() };
}

const withFetch = async () => (await window.app.glbp.fetch('/api/orders')).url;
const withAxios = async () => (await window.app.http.get('/api/orders')).request.responseURL;

for (const [name, send] of Object.entries({ fetch: withFetch, axios: withAxios })) {
  test(`Sentry gets the gateway of each request with ${name}, and no probe`, async (t) => {
    const { gateways, urls, error, spans } = await visit(t, send);
    const [first, failed, retry] = gateways.map((url) => `${url}/api/orders`);
    assert.deepEqual(urls, [first, retry]);
    assert.deepEqual(error.breadcrumbs.filter(({ type }) => type === 'http').map(({ data }) => [data.url, data.status_code]),
      [[first, 200], [failed, 502], [retry, 200]]);
    assert.equal(error.tags.gateway, new URL(retry).host);
    assert.deepEqual(error.breadcrumbs.filter(({ category }) => category === 'glbp.failover').map(({ data }) => data),
      [{ from: failed, to: gateways[2], reason: '502' }]);
    assert.ok(spans.includes(failed));
    assert.doesNotMatch(spans, BACKGROUND);
  });
}

test('without the filters, Sentry gets the probes', async (t) => {
  const { error, spans } = await visit(t, withFetch, (code) => change(code, /BACKGROUND\.test\(url\)/g, 'false'));
  assert.match(error.breadcrumbs.map(({ data }) => data?.url).join(), BACKGROUND);
  assert.match(spans, BACKGROUND);
});
