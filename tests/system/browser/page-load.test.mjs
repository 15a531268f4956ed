// The first requests of a page in the HTTPS setup, with the ordinary and the lazy entry, in one engine ($ENGINE).
// Every page has the Content-Security-Policy `script-src 'self'`.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { runVite } from '../../support/browser/setup-app.mjs';
import { run, sleep } from '../../support/cluster/sh.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { withLoadingSite } from './lib/loading-site.mjs';

const { ENGINE } = process.env;
const ENTRIES = ['ordinary', 'lazy'];
const CALLERS = [{ caller: 'axios', login: 'cookie' }, { caller: 'fetch', login: 'token' }];
const KINDS = ENTRIES.flatMap((entry) => CALLERS.map((caller) => ({ entry, ...caller })));
const LAZY_KINDS = KINDS.filter(({ entry }) => entry === 'lazy');
/** The lazy entry has asked for the client by then, even in a page that is never idle. */
const LOAD_MS = 5000;
let tab;

before(async () => {
  tab = await launch(ENGINE);
});
after(() => tab?.close());

const siteTest = (name, body) => test(`${ENGINE}: ${name}`, { timeout: 600_000 }, () => withLoadingSite(tab, body));

const assertServed = (results, what) => assert.deepEqual(results.filter(({ node }) => !node), [], what);

async function killBff({ bff }) {
  bff.kill('SIGKILL');
  await bff.exited;
}

const untilOutOfRotation = ({ site }) => until('every agent lists a gateway without weight',
  async () => (await Promise.all(site.hosts.map((host) => host.pool()))).every((pool) => pool?.gateways.some(({ weight }) => weight === 0)));

/** The control: the origin's fault fails the same app without glbpd, or lets it wait. */
async function assertFailsWithoutClient(shop) {
  const app = await shop.build({ entry: 'none' });
  await shop.goto(app, [shop.request('GET')]);
  const [result] = await tab.evaluate(() => Promise.race([window.started, new Promise((resolve) => setTimeout(resolve, 3000, [{}]))]));
  assert.equal(result.node, undefined);
}

/** Runs `use(app, requests, stored)` for a new and a returning user of each app, whose first request is a read or a write. */
async function eachLoad(shop, apps, stored, use) {
  for (const app of apps)
    for (const [visit, items] of [['a first visit', {}], ['a return', stored]])
      for (const methods of [['GET', 'POST'], ['POST', 'GET']]) {
        const results = await use(app, methods.map((method) => shop.request(method)), items);
        assertServed(results, `${visit} with ${app.name}, which sends ${methods.join(' and ')}`);
        assert.deepEqual(await shop.problems(), []);
      }
}

/** Resolves with a returning user's storage. */
async function visitOnce(shop, app) {
  assertServed(await shop.load(app, [shop.request('GET')]));
  return shop.untilClientRuns();
}

siteTest('a lazy app starts at its origin, and survives the death of that BFF', async (shop) => {
  const app = await shop.build(LAZY_KINDS[0]);
  const read = shop.request('GET');
  shop.server.fault = 'hangs';
  assertServed(await shop.load(app, [read]), 'a read needs no client');
  await until("the origin's log has the read", () => shop.wentToOrigin(read));
  shop.server.recover();
  await shop.untilClientRuns();

  await killBff(shop.origin);
  assertServed(await shop.load(app, [shop.request('GET'), shop.request('POST')]));
  shop.assertWritesAppliedOnce();
});

// A returning user's stored pool is from before the fault. A BFF that hung applies its queue when it continues.
for (const [state, { begin, end }] of Object.entries({
  dead: { begin: killBff, end: (host) => host.startBff() },
  hung: { begin: ({ bff }) => (bff.kill('SIGSTOP'), bff.stopped()), end: ({ bff }) => bff.kill('SIGCONT') },
  'drained and stopped': { begin: (host) => host.ctl('drain', 'all').then(() => host.bff.end()) },
}))
  siteTest(`with the origin's BFF ${state}, every page loads, and each write is applied once`, async (shop) => {
    const apps = await shop.buildAll(KINDS.toReversed());
    const stored = await visitOnce(shop, apps[0]);
    await begin(shop.origin);
    if (state === 'hung') {
      // Until the agents notice a hang, their pool lets a write go to that host without a probe. Reads must survive that time too.
      for (const app of apps) assertServed(await shop.load(app, [shop.request('GET')]), app.name);
      await untilOutOfRotation(shop);
    }
    await eachLoad(shop, apps, stored, (...load) => shop.load(...load));
    await assertFailsWithoutClient(shop);
    if (end) await Promise.all([end(shop.origin), shop.site.untilHealthy()]);
    shop.assertWritesAppliedOnce();
  });

siteTest("with the origin's BFF restarting, every page loads, and each write is applied once", async (shop) => {
  const apps = await shop.buildAll(KINDS);
  const stored = await visitOnce(shop, apps[0]);
  const refusals = () => shop.site.nginx.text().split('Connection refused').length - 1;
  await eachLoad(shop, apps, stored, async (...load) => {
    await shop.origin.bff.end();
    const before = refusals();
    let hasLoaded = false;
    // The BFF returns as soon as the page has missed it.
    const [results] = await Promise.all([
      shop.load(...load).finally(() => (hasLoaded = true)),
      until('the page misses the BFF, or loads', () => refusals() > before || hasLoaded).then(() => shop.origin.startBff()),
    ]);
    return results;
  });
  assert.ok(refusals() > 0);
  shop.assertWritesAppliedOnce();
});

siteTest("with the origin's BFF drained, a returning user's first write avoids it", async (shop) => {
  const apps = await shop.buildAll(KINDS);
  await shop.origin.ctl('drain', 'all');
  await untilOutOfRotation(shop);
  for (const app of apps) {
    const stored = await visitOnce(shop, app);
    const [read, write] = await shop.load(app, [shop.request('GET'), shop.request('POST')], stored);
    assertServed([read, write], app.name);
    assert.notEqual(write.node, shop.origin.name, app.name);
  }
  shop.assertWritesAppliedOnce();
});

siteTest('a first write whose BFF is slow, or dies after applying it, is not repeated', async (shop) => {
  // A keepalive write does not wait for the client, which arrives while the write is running.
  for (const app of await shop.buildAll(ENTRIES.map((entry) => ({ entry, caller: 'fetch' }))))
    for (const keepalive of [false, true]) {
      assertServed(await shop.load(app, [[...shop.request('POST', '&linger=3000'), { keepalive }]]), app.name);

      const write = [...shop.request('POST', '&linger=60000'), { keepalive }];
      const loaded = shop.load(app, [write]);
      const { node } = await until('the write is applied', () => shop.site.journal().find(({ url }) => url === write[1]));
      const host = shop.site.hosts.find(({ name }) => name === node);
      await killBff(host);
      assert.ok((await loaded)[0].error, app.name);
      assertServed([await shop.send(shop.request('GET'))], app.name);
      await host.startBff();
      await shop.site.untilHealthy();
    }
  shop.assertWritesAppliedOnce();
});

siteTest('a read after a write is never stale, in the same page and in the next', async (shop) => {
  const control = await shop.build({ entry: 'none' });
  const cached = ['GET', '/api/cart?control'];
  await shop.load(control, [cached, cached]);
  assert.equal(shop.timesApplied(cached), 1, 'the control: the browser caches the cart');

  for (const app of await shop.buildAll(KINDS)) {
    const read = ['GET', `/api/cart?${app.folder}`];
    const write = ['POST', read[1], { item: 1 }];
    const seen = await shop.load(app, [read]);
    await shop.untilClientRuns();
    seen.push(await shop.send(write), await shop.send(read));
    for (const requests of [[read], [read, write, read], [read]]) seen.push(...await shop.load(app, requests, null));
    assert.deepEqual(seen.map(({ writes }) => writes), [0, 1, 1, 1, 1, 2, 2, 2], app.name);
  }
});

for (const [fault, state] of Object.entries({ missing: 'missing', html: 'replaced by the HTML', hangs: 'hanging' }))
  siteTest(`with the client's file ${state}, a lazy app works at its origin, and fails over once the file is back`, async (shop) => {
    // Firefox never repeats a failed import, and only webpack's own import can use a chunk of its `output.module`.
    const bundlers = ENGINE === 'chromium' && fault === 'missing' ? ['webpack', 'webpack-module'] : ['webpack'];
    for (const app of await shop.buildAll([...LAZY_KINDS, ...bundlers.map((bundler) => ({ ...LAZY_KINDS[0], bundler }))])) {
      shop.server.fault = fault;
      const requests = ['GET', 'POST', 'GET', 'POST'].map((method) => shop.request(method));
      assertServed(await shop.load(app, requests), app.name);
      await until("the origin's log has all requests", () => requests.every((request) => shop.wentToOrigin(request)));
      assert.ok(shop.server.laterScripts.some((path) => path.startsWith(`/${app.folder}/`)));

      await killBff(shop.origin);
      const failed = await shop.send(shop.request('GET'));
      assert.match(failed.error, /502/, `${app.name}: without the client, a read fails as it did without glbpd`);
      shop.server.recover();
      await eventually(async () => assertServed([await shop.send(shop.request('GET'))], app.name), 90_000);
      assertServed([await shop.send(shop.request('POST'))], app.name);
      // webpack loads a classic script, so the browser parses the HTML, and reports that.
      if (fault !== 'html' || !app.bundler) assert.deepEqual(await shop.problems(), [], app.name);
      await shop.origin.startBff();
    }
    shop.assertWritesAppliedOnce();
  });

siteTest('an app that reloads on vite:preloadError does not loop while the file is missing', async (shop) => {
  const { server } = shop;
  server.fault = 'missing';
  for (const app of await shop.buildAll(LAZY_KINDS))
    for (const method of ['GET', 'POST']) {
      await shop.leave({});
      Object.assign(server, { pageLoads: 0, laterScripts: [] });
      const request = shop.request(method);
      await shop.goto(app, [request], { reloads: '' });
      await until('the app asks for the client', () => server.laterScripts.length);
      await sleep(3 * LOAD_MS);
      const { pageLoads } = server;
      assert.ok(pageLoads <= 2, `${app.name} with a ${method} has loaded ${pageLoads} times`);
      assertServed(await tab.evaluate(() => window.started), app.name);
      assert.ok(shop.timesApplied(request) <= pageLoads);

      await tab.evaluate(() => void window.openRoute());
      await until("the control: a missing file of the app's own reloads the page", () => server.pageLoads > pageLoads);
    }
});

for (const bundler of ['vite', 'webpack'])
  siteTest(`in a build of ${bundler} under the policy, only the lazy entry loads a further file, and both fail over`, async (shop) => {
    const apps = await shop.buildAll(KINDS.map((kind) => ({ ...kind, bundler })));
    for (const app of apps) {
      shop.server.laterScripts = [];
      await visitOnce(shop, app);
      assert.equal(shop.server.laterScripts.length > 0, app.entry === 'lazy', app.name);
    }
    await killBff(shop.origin);
    for (const app of apps) {
      assertServed(await shop.load(app, [shop.request('GET'), shop.request('POST')]), app.name);
      assert.deepEqual(await shop.problems(), [], app.name);
    }
    shop.assertWritesAppliedOnce();

    await tab.evaluate(() => void document.head.append(Object.assign(document.createElement('script'), { text: 'window.inline = 1' })));
    await eventually(async () => assert.deepEqual(await shop.problems(), ['securitypolicyviolation: inline'], 'the control'));
  });

const RENDERED = {
  'app.js': `import { createSSRApp, h } from 'vue'
    import { useGLBP } from 'ENTRY/vue'
    import { install, useSend } from './api.js'
    export const create = () => install(createSSRApp({ setup() {
      const { status, aliveCount } = useGLBP()
      globalThis.send = useSend()
      return () => h('p', status.value + ': ' + (status.value === 'starting' ? 'unknown' : aliveCount.value))
    } }))`,
  'server.js': `import { renderToString } from 'vue/server-renderer'
    import { create } from './app.js'
    process.stdout.write(await renderToString(create()))`,
  'main.js': `import { create } from './app.js'
    window.problems = []
    console.error = (text) => window.problems.push(String(text))
    window.rendered = document.querySelector('p')
    create().mount('#app')
    window.started = []`,
};

siteTest('a page that a server has rendered hydrates, and its refs fill in', async (shop) => {
  // A server has no origin, so the options name it.
  const edit = (http) => http.replaceAll("'/", "'https://shop.example.com/");
  for (const entry of ENTRIES) {
    const app = await shop.build({ entry, caller: 'fetch', edit },
      { ...RENDERED, 'app.js': RENDERED['app.js'].replace('ENTRY', entry === 'lazy' ? 'glbp-client/lazy' : 'glbp-client') });
    const root = join(shop.site.dir, `app-${app.folder}`);
    await runVite(root, { ssr: { external: true }, build: { ssr: 'server.js' } });
    // The program ends by itself, so the client has started no timer there.
    const html = run('node', [join(root, 'dist/server.mjs')]);
    assert.match(html, /^<p>.+<\/p>$/);
    const page = join(shop.site.dir, 'www', app.folder, 'index.html');
    writeFileSync(page, readFileSync(page, 'utf8').replace('<div id="app">', `$&${html}`));

    await shop.load(app, []);
    await eventually(async () => assert.match(await tab.evaluate(() => window.rendered.isConnected && window.rendered.textContent), /: 3$/));
    await shop.untilClientRuns();
    assert.deepEqual(await shop.problems(), [], entry);
  }
});

siteTest('with enabled: false, a page loads no client, and contacts only its origin', async (shop) => {
  const edit = (http) => http.replace('createGlbp({', '$& enabled: false,');
  for (const app of await shop.buildAll(KINDS.map((kind) => ({ ...kind, edit })))) {
    const requests = [shop.request('GET'), shop.request('POST'), shop.request('GET', '&wait=1500'), shop.request('GET', '&status=502')];
    const results = await shop.load(app, requests);
    assert.match(results.pop().error, /502/);
    assertServed(results, app.name);
    await sleep(LOAD_MS);
    const fetched = await tab.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name));
    assert.deepEqual(fetched.filter((url) => !/\.(js|ico)$/.test(url)), requests.map(([, url]) => shop.site.url + url), app.name);
    assert.deepEqual(shop.server.laterScripts, [], app.name);
    assert.deepEqual(await tab.evaluate(() => [localStorage.length, sessionStorage.length]), [0, 0], app.name);
  }
  shop.assertWritesAppliedOnce();
});
