// The recipes that avoid a trap. Each test runs the page's code, and a control that falls into the trap.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { readPage } from '../../support/markdown.mjs';
import { until } from '../../support/wait.mjs';
import { library, ROOT } from './lib/project.mjs';
import { listen } from './lib/server.mjs';
import { startShop } from './lib/shop.mjs';

const { ENGINE, HOME } = process.env;
const express = library('express');
const tab = await launch(ENGINE);
after(tab.close);

const createApp = () => express().use(express.json()).get('/health', (_request, response) => response.end());

async function open(t, options) {
  const shop = await startShop(t, { createApp, ...options });
  await tab.goto(shop.url);
  return shop;
}

/** Kills the BFF that receives the next request for `path`, so that no probe can notice the failure first. */
const crashOnce = (path) => {
  let crashed = false;
  return (app, host) => app.all(path, (_request, response) => {
    if (crashed) return void response.json(host.name);
    crashed = true;
    host.kill();
  });
};

/** The control: a scheduler between two heartbeats, which still takes its best gateway for alive. */
const HAND_WRITTEN = `import axios from 'axios';
  const gatewayPool = [1, 2, 3].map((k) => ({ url: location.origin.replace('www', 'bff-' + k), alive: true }));
  export const before = axios.create();
  before.interceptors.request.use((config) => Object.assign(config, { baseURL: gatewayPool.find(({ alive }) => alive).url }));`;

test('scheduler: the hand-written one loses a request that its replacement completes', async (t) => {
  const shop = await open(t, { script: `${HAND_WRITTEN}
    export { http as after } from './after.js';` });
  const get = () => tab.evaluate(() => Promise.all([window.app.before, window.app.after]
    .map((http) => http.get('/api/whoami').then(({ status }) => status, ({ status }) => status))));
  assert.deepEqual(await get(), [200, 200]);
  shop.kill('bff-1');
  assert.deepEqual(await get(), [502, 200]);
});

const SCHEDULER_APP = `import axios from 'axios';
  import { createApp } from 'vue';
  import { useGLBP } from 'glbp-client/vue';
  import { glbpPlugin, http as adapter } from './after.js';
  const setup = () => {
    const { gatewayPool, getGateway } = useGLBP();
    return () => gatewayPool.value.length + ' ' + getGateway();
  };
  createApp({ setup }).use(glbpPlugin).mount('main');
  const intercepted = (baseURL) => {
    const http = axios.create();
    http.interceptors.request.use((config) => Object.assign(config, { baseURL: baseURL(useGLBP().getGateway()) }));
    return http;
  };
  const ways = { adapter, object: intercepted((gateway) => gateway), url: intercepted(({ url }) => url) };
  export const get = (way, path) => ways[way].get(path).then(({ status }) => status, ({ status, name }) => status ?? name);`;

for (const [way, path, expected] of [['object', '/api/whoami', 'TypeError'], ['url', '/api/crash', 502], ['adapter', '/api/crash', 200]]) {
  test(`scheduler: with the client's ${way === 'adapter' ? way : `gateway ${way} as baseURL`}, ${path} gives ${expected}`, async (t) => {
    await open(t, { script: SCHEDULER_APP, routes: crashOnce('/api/crash') });
    assert.match(await tab.evaluate(() => document.body.innerText), /^3 https:\/\/bff-[123]/);
    assert.equal(await tab.evaluate((...args) => window.app.get(...args), way, path), expected);
  });
}

test('downloads: an attachment and a blob keep the app open, and a plain link leaves it', {
  skip: ENGINE !== 'chromium' && "the test knows only Chromium's folder for downloads",
}, async (t) => {
  const crash = crashOnce('/files/blob');
  const shop = await open(t, {
    script: "export * from './download.js'",
    routes(app, host) {
      app.get('/files/attachment', (_request, response) => response.attachment('attachment.pdf').send('invoice'));
      app.get('/files/plain', (_request, response) => response.type('text').send('invoice'));
      crash(app, host);
    },
  });
  const click = (path) => tab.evaluate((file) =>
    Object.assign(document.createElement('a'), { href: `${window.app.glbp.pick()}${file}`, download: 'link.pdf' }).click(), path);
  async function saved(name) {
    const find = () => readdirSync(HOME).flatMap((home) => {
      try {
        return readFileSync(join(HOME, home, 'Downloads', name), 'utf8');
      } catch {
        return [];
      }
    })[0];
    await until(`${name} is saved`, find);
    return find();
  }
  // The page may be navigating.
  const address = () => tab.evaluate(() => location.href).catch(() => '');

  await click('/files/attachment');
  assert.equal(await saved('attachment.pdf'), 'invoice');
  assert.equal(await address(), `${shop.url}/`);

  // Chromium allows a page one download without a user's gesture.
  await tab.goto(shop.url);
  await tab.evaluate(() => window.app.download('/files/blob', 'blob.pdf'));
  assert.match(await saved('blob.pdf'), /bff-[123]/);
  assert.equal(await address(), `${shop.url}/`);

  await click('/files/plain');
  await until('the app is left', async () => (await address()).endsWith('/files/plain'));
});

test('faults with status 200: the recipe retries them, and lets other responses pass', async (t) => {
  const calls = [];
  await open(t, {
    script: `import axios from 'axios';
      import { glbpAdapter } from 'glbp-client/axios';
      import { glbp as strict } from './faults.js';
      export { strict };
      export const strictHttp = axios.create({ adapter: glbpAdapter(strict) });`,
    routes(app) {
      app.all('/api/once/:id', ({ path }, response) => {
        response.json({ code: calls.includes(path) ? 200 : 500 });
        calls.push(path);
      });
      app.get('/api/always', (_request, response) => response.json({ code: 500 }));
      app.get('/api/broken', (_request, response) => response.type('json').send('{'));
      app.get('/api/file', (_request, response) => response.type('text').send('{"code":500}'));
      app.get('/api/stream', (_request, response) => response.type('text/event-stream').set('X-Accel-Buffering', 'no').write('data: 1\n\n'));
    },
  });
  const send = (...args) => tab.evaluate(async (client, path, method = 'GET') => {
    const response = await window.app[client].fetch(path, { method });
    const { value } = await response.body.getReader().read();
    return `${response.status} ${new TextDecoder().decode(value)}`;
  }, ...args);
  assert.equal(await send('glbp', '/api/once/control'), '200 {"code":500}');
  assert.equal(await send('strict', '/api/once/fetch'), '200 {"code":200}');
  assert.deepEqual(await tab.evaluate(async () => (await window.app.strictHttp.get('/api/once/axios')).data), { code: 200 });
  assert.equal(await send('strict', '/api/once/write', 'POST'), '503 {"code":500}');
  assert.equal(await send('strict', '/api/always'), '503 {"code":500}');
  assert.equal(await send('strict', '/api/broken'), '200 {');
  assert.equal(await send('strict', '/api/file'), '200 {"code":500}');
  assert.equal(await send('strict', '/api/stream'), '200 data: 1\n\n');
});

for (const [how, expected] of [['search', 200], ['withOption', 502]]) {
  test(`openapi-fetch: a search whose gateway dies gives ${expected} ${how === 'search' ? 'with the recipe' : 'with the glbp option'}`, async (t) => {
    const bodies = [];
    const crash = crashOnce('/api/search');
    await open(t, {
      script: `import { api } from './openapi.js';
        export { search } from './openapi.js';
        export const withOption = (body) => api.POST('/api/search', { body, glbp: { read: true } });`,
      routes: (app, host) => crash(app.post('/api/search', ({ body }, _response, next) => {
        bodies.push(body.text);
        next();
      }), host),
    });
    assert.equal(await tab.evaluate(async (name) => (await window.app[name]({ text: 'tea' })).response.status, how), expected);
    assert.deepEqual(bodies, expected === 200 ? ['tea', 'tea'] : ['tea']);
  });
}

test('events: the table lists all, and a retry is a failover with the URL of its request', async (t) => {
  const { text } = readPage('client/recipes.md').section('Events for an error tracker');
  const listed = [...text.matchAll(/^\| (`.*?) \|/gm)].flatMap(([, cell]) => cell.match(/\w+/g));
  const [types] = /interface GlbpEvents \{.*?^\}/ms.exec(readFileSync(join(ROOT, 'client/src/types.ts'), 'utf8'));
  assert.deepEqual(listed.toSorted(), types.match(/(?<=^ {2})\w+(?=:)/gm).toSorted());

  let lost;
  const crash = crashOnce('/api/crash');
  const { hosts } = await open(t, {
    routes: (app, host) => crash(app.get('/api/crash', (_request, _response, next) => {
      lost ??= host;
      next();
    }), host),
    script: `export const events = [];
      for (const type of ${JSON.stringify(listed)}) glbp.on(type, (payload) => events.push({ type, ...payload }));`,
  });
  const events = async (wanted) => (await tab.evaluate(() => window.app.events)).filter(({ type }) => type === wanted);
  const name = await tab.evaluate(async () => (await window.app.http.get('/api/crash?token=secret')).data);
  const survivor = hosts.find((host) => host.name === name);
  const failover = { type: 'failover', from: `${lost.url}/api/crash`, to: survivor.url, reason: '502' };
  assert.deepEqual(await events('failover'), [failover]);
  await until('the change', async () => (await events('change')).length);
  assert.deepEqual((await events('change')).map(({ url, alive, health }) => [url, alive, health]), [[lost.url, false, 'failing']]);
});

test('events: a gateway that is lost while no request is sent causes a change, and no failover', async (t) => {
  const { hosts } = await open(t, { script: `export const events = [];
    for (const type of ['change', 'failover']) glbp.on(type, ({ url }) => events.push([type, url]));` });
  await until('all gateways are probed', () => tab.evaluate(() => window.app.glbp.gateways.every(({ latency }) => latency !== null)));
  hosts[0].kill();
  await until('an event', () => tab.evaluate(() => window.app.events.length));
  assert.deepEqual(await tab.evaluate(() => window.app.events), [['change', hosts[0].url]]);
});

test('two pools: a plain client keeps the requests apart, and a second plugin takes those of the first', async (t) => {
  const shop = await open(t, { script: `import { createApp } from 'vue';
    import { createGlbpPlugin, useGLBP } from 'glbp-client/vue';
    import { billing } from './billing.js';
    export function ask(...clients) {
      const app = createApp({ render: () => null });
      for (const name of clients) app.use(createGlbpPlugin({ glbp, billing }[name]));
      const { fetch } = app.runWithContext(useGLBP);
      return Promise.all([fetch, billing.fetch].map(async (send) => (await send('/api/whoami')).json()));
    }` });
  await shop.addBilling(express().use(library('cors')()).get(['/health', '/api/whoami'], (_request, response) => response.json('billing')));
  assert.match(String(await tab.evaluate(() => window.app.ask('glbp'))), /^bff-[123],billing$/);
  assert.deepEqual(await tab.evaluate(() => window.app.ask('glbp', 'billing')), ['billing', 'billing']);
});

test('pinning: one gateway without agents, or with allow, gets every request; with agents alone it does not', async (t) => {
  const shop = await open(t, { script: `import { createGlbp } from 'glbp-client';
    export async function visit(options) {
      const client = createGlbp({ ...options, loadBalancing: 'round-robin' });
      client.start();
      while (options.agents && !client.pool) await new Promise((resolve) => setTimeout(resolve, 20));
      const names = new Set();
      for (let k = 0; k < 20; k++) names.add(await (await client.fetch('/api/whoami')).json());
      client.stop();
      return [...names].sort();
    }` });
  const urls = shop.hosts.map(({ url }) => url);
  const pool = { term: 1, version: 1, avg: 'bff-1', gateways: urls.map((url, k) => ({ slot: k + 1, id: `bff-${k + 1}`, url, weight: 10, alive: true, state: 'active' })) };
  const agent = await listen(express().use(library('cors')()).get('/pool/web', (_request, response) => response.json(pool)), shop.hosts[0].address, 8080);
  t.after(agent.kill);
  const visit = (options) => tab.evaluate((given) => window.app.visit(given), options);
  const [agents, gateways] = [[`${urls[0]}/pool/web`], [urls[1]]];
  assert.deepEqual(await visit({ gateways }), ['bff-2']);
  assert.deepEqual(await visit({ agents, gateways }), ['bff-1', 'bff-2', 'bff-3']);
  assert.deepEqual(await visit({ agents, gateways, allow: gateways }), ['bff-2']);

  shop.kill('bff-2');
  await assert.rejects(visit({ agents, gateways, allow: gateways }), /JSON/, "nginx's 502 is returned");
  assert.deepEqual(await visit({ agents, gateways: urls, allow: gateways }), ['bff-1', 'bff-3'], 'allow does not filter gateways');
});
