// The recipe for Workbox, in a real service worker.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { bundle } from './lib/project.mjs';
import { change, startShop } from './lib/shop.mjs';

/** Registers the route. Workbox's build would copy its functions as text, so they must use no outer variable. */
const WORKER = `
  import { registerRoute } from 'workbox-routing'
  import * as strategies from 'workbox-strategies'
  import { gatewayRoute as route } from './offline.js'
  registerRoute(route.urlPattern, new strategies[route.handler](route.options))`;

const SCRIPT = "export * from './cached.js'; export const get = (path) => glbp.fetch(path)";

/** Opens a page whose worker has cached /api/whoami from the host `first`. `edit` changes the route. */
async function openCached(t, edit = (code) => code) {
  const shop = await startShop(t, { script: SCRIPT, edit: (recipes) => void (recipes['offline.js'] = edit(recipes['offline.js'])) });
  const worker = bundle(shop.dir, WORKER, { format: 'iife' });
  shop.page.get('/worker.js', (_request, response) => response.type('js').send(worker));

  const tab = await launch(process.env.ENGINE);
  t.after(tab.close);
  await tab.goto(shop.url);
  await tab.evaluate(async () => {
    await navigator.serviceWorker.register('/worker.js');
    await navigator.serviceWorker.ready;
  });
  await tab.goto(shop.url);

  const whoami = (method = 'get') => tab.evaluate(async (name) => (await window.app[name]('/api/whoami')).json(), method);
  const name = await whoami();
  await until('the cached response', () => tab.evaluate(async () => (await (await window.caches.open('api')).keys()).length));
  return { tab, whoami, hosts: shop.hosts, first: shop.hosts.find((host) => host.name === name) };
}

/** Sends a GET to one gateway, past the client. */
const askDirectly = (tab, host) => tab.evaluate(async (url) => (await fetch(`${url}/api/whoami`)).json(), host.url);

test("Workbox: a GET fails over from a dead nginx, although that gateway's response is cached", async (t) => {
  const { tab, whoami, first } = await openCached(t);
  await first.stopNginx();
  await assert.rejects(askDirectly(tab, first), /Failed to fetch|NetworkError|no-response/);
  assert.notEqual(await whoami(), first.name);
});

test('Workbox: without the plugin, the cache responds for a dead nginx', async (t) => {
  const { tab, first } = await openCached(t, (code) => change(code, /plugins: \[.*\}\],/s, ''));
  await first.stopNginx();
  assert.equal(await askDirectly(tab, first), first.name);
});

test('Workbox: while the browser is online without a gateway, only getOrCached() reads the cache', async (t) => {
  const { tab, whoami, hosts, first } = await openCached(t);
  await Promise.all(hosts.map((host) => host.stopNginx()));
  await assert.rejects(whoami());
  assert.equal(await whoami('getOrCached'), first.name);
  assert.equal(await tab.evaluate(() => window.app.getOrCached('/api/uncached').then(() => 'resolved', () => 'rejected')), 'rejected');
});

// Keep this test last, because it leaves this file's network offline.
test("Workbox: offline, one gateway's response is served for every gateway", {
  skip: process.env.ENGINE === 'firefox' && "Firefox does not report that the test's network is offline",
}, async (t) => {
  const { tab, whoami, hosts, first } = await openCached(t);
  // The gateways are on loopback, so the link alone would not cut them off.
  await Promise.all(hosts.map((host) => host.stopNginx()));
  run('ip', ['link', 'set', 'uplink', 'down']);
  await until('the browser is offline', () => tab.evaluate(() => !navigator.onLine));
  await eventually(() => askDirectly(tab, first));

  for (const host of hosts) assert.equal(await askDirectly(tab, host), first.name);
  assert.equal(await whoami(), first.name);
});
