// The option `enabled` in one engine ($ENGINE). The BFFs must get the same requests as from the app without the client.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { until } from '../../support/wait.mjs';
import { AdoptingSite } from './lib/adopting-site.mjs';

const { ENGINE } = process.env;
let tab;

before(async () => {
  tab = await launch(ENGINE);
});
after(() => tab?.close());

function siteTest(name, options, body) {
  test(`${ENGINE}: ${name}`, { timeout: 120000 }, async (t) => {
    const site = new AdoptingSite();
    t.after(() => tab.goto('about:blank').finally(() => site.kill()));
    await site.start(options);
    await tab.goto(site.url);
    await tab.evaluate(() => {
      for (const cookie of ['sid=1', 'XSRF-TOKEN=token']) document.cookie = `${cookie}; domain=shop.test; path=/; secure`;
    });
    await body(site);
  });
}

const sameOrigin = (site) => ({
  gateways: ['/'], agents: ['/pool/web', `${site.hosts[1]}/pool/web`], allow: ['https://*.shop.test'], credentials: 'include', sharedSessions: true,
});
const onCdn = (site) => ({ gateways: [site.api], agents: site.hosts.map((host) => `${host}/pool/web`), sharedSessions: true });

/**
 * Opens the browser's connections, with cookies and without. On a busy machine, a handshake can outlast a probe.
 * The client then rightly warns, copies reads, or avoids that host.
 */
const connect = (origins) => tab.evaluate((urls) => Promise.all(urls.flatMap((url) =>
  ['include', 'omit'].map((credentials) => fetch(`${url}/health`, { credentials }).then((response) => response.text())))), origins);

/** Loads the app with the client `on`, `off` or `absent`. */
async function open(site, state, options, settings = {}) {
  await tab.evaluate((value) => localStorage.setItem('glbp', value), state);
  await tab.goto(`${site.url}/flags/list?page=2`);
  await tab.evaluate((...given) => window.startApp(...given), state === 'absent' ? null : options, settings);
  if (state === 'on') await until('the pool arrives', () => tab.evaluate(() => window.app.glbp.pool?.version));
}

/** A page's first reads go to its origin. */
const untilReadsReachHosts = (site) => until('reads go to a host', async () => {
  await tab.evaluate(() => window.app.http.get('/api/me').then(() => true));
  return site.hosts.includes(site.calls.splice(0).at(-1).origin);
});

/** Runs `useApp` in the page in each state, and compares what the app and the BFFs saw. `home` is the API's origin without the client. */
async function compare(site, { home, options, settings }, useApp, ...args) {
  const seen = {};
  for (const state of ['absent', 'off', 'on']) {
    if (state === 'on') await connect([home, ...site.hosts]);
    await open(site, state, options, settings);
    if (state === 'on') await untilReadsReachHosts(site);
    const results = await tab.evaluate(useApp, ...args);
    const calls = site.calls.splice(0);
    seen[state] = { results, requests: calls.map(({ request }) => request), warnings: await tab.evaluate(() => window.warnings) };
    assert.equal(calls.length, results.length);
    assert.deepEqual(calls.filter(({ origin }) => !(state === 'on' ? site.hosts : [home]).includes(origin)), [], state);
    if (state === 'on') continue;
    assert.deepEqual(site.ownRequests, []);
    assert.deepEqual(await tab.evaluate(() => [Object.keys(localStorage), sessionStorage.length]), [['glbp'], 0]);
  }
  assert.deepEqual(seen.off, seen.absent);
  assert.deepEqual(seen.on, seen.absent);
  assert.ok(seen.on.requests.every(({ cookie }) => cookie?.includes('sid=1')) && seen.on.requests.some(({ xsrf }) => xsrf === 'token'));
  return seen.on.results;
}

/** Kills the page's gateway and the API's old name. A GET must succeed, and a POST after it must be applied once. */
async function assertFailover(site, home) {
  const lost = await tab.evaluate(() => window.app.glbp.pick().url);
  site.kill([home, lost]);
  await tab.evaluate(() => window.app.http.get('orders').then(() => window.app.http.post('orders', {})).then(() => true));
  assert.deepEqual(site.calls.map(({ origin, request }) => [request.method, [home, lost].includes(origin)]), [['GET', false], ['POST', false]]);
}

/** Runs in the page. */
async function useRelativeUrls() {
  const { fetch, http, socket, events, link } = window.app;
  const results = [];
  for (const route of [location.href, '/flags/edit/7?tab=2']) {
    history.pushState(null, '', route);
    for (const url of ['api/v1', '../api', '?sort=name', '', '/api/v1']) {
      results.push(await (await fetch(url)).text(), await (await fetch(new Request(url, { method: 'PUT', body: 'text' }))).text());
      results.push((await http.post(url, { order: 1 })).data, (await http.get(url, { params: { a: 1 } })).data);
    }
    results.push((await http.get('/flags', { baseURL: 'api/v1' })).data, await (await window.fetch(link('/logo'), { credentials: 'include' })).text());
    results.push(await window.firstMessage(socket('live?room=1')), await window.firstMessage(events('../feed')));
  }
  return results;
}

for (const [name, head, path] of [['at a sub-path', '', '/flags/api/v1'], ['with <base>', '<base href="/base/">', '/base/api/v1']]) {
  siteTest(`an app ${name} sends the same requests on and off, and fails over`, { head }, async (site) => {
    const [first] = await compare(site, { home: site.url, options: sameOrigin(site) }, useRelativeUrls);
    assert.equal(first, path);
    await assertFailover(site, site.url);
  });
}

siteTest('an app on a CDN keeps its absolute URLs on and off, and fails over', { isOnCdn: true }, async (site) => {
  const settings = { baseURL: `${site.api}/v1`, withCredentials: true, withXSRFToken: true };
  await compare(site, { home: site.api, options: onCdn(site), settings }, async (api) => {
    const { fetch, http, socket, events } = window.app;
    return [
      (await http.post('/orders', { order: 1 })).data,
      (await http.get(`${api}/v2/orders`)).data,
      await (await fetch(`${api}/v1/me`, { credentials: 'include' })).text(),
      await window.firstMessage(socket(`${api.replace('http', 'ws')}/live`)),
      await window.firstMessage(events(`${api}/feed`, true)),
    ];
  }, site.api);
  await assertFailover(site, site.api);
});

async function installWorker() {
  await tab.evaluate(() => navigator.serviceWorker.register('/worker.js').then(() => true));
  await until('the service worker controls the page', () => tab.evaluate(() => !!navigator.serviceWorker.controller));
}

const postOrder = () => tab.evaluate(() => window.app.http.post('/api/orders', {}).then(() => true));

siteTest('behind a service worker that caches everything, the client can be turned on and off', {}, async (site) => {
  await installWorker();
  for (const state of ['on', 'off', 'on', 'off']) {
    await open(site, state, sameOrigin(site));
    await postOrder();
  }
  assert.deepEqual(site.calls.map(({ origin }) => site.hosts.includes(origin)), [true, false, true, false]);
});

siteTest('behind a service worker that caches everything, the client still follows a drain', {}, async (site) => {
  await installWorker();
  await open(site, 'on', sameOrigin(site));
  for (const kept of [0, 1, 2]) {
    site.weights = site.hosts.map((_, index) => (index === kept ? 100 : 0));
    await until('the client uses the remaining host', async () => (await postOrder()) && site.calls.at(-1).origin === site.hosts[kept]);
  }
});
