// The recipes with the real libraries, and the warnings that the client gives when a recipe is not followed.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { library } from './lib/project.mjs';
import { listen } from './lib/server.mjs';
import { change, plainProxy, startShop } from './lib/shop.mjs';

const [express, cors, helmet] = ['express', 'cors', 'helmet'].map((name) => library(name));
const tab = await launch(process.env.ENGINE);
after(tab.close);

/** An Express app with just this middleware. */
const only = (...middleware) => () => express().use(middleware).get('/health', (_request, response) => response.end());
const openCors = cors({ origin: true, credentials: true });

/** Sends through the page's axios. Returns the data, or else the status or the message of the error. */
const send = (url, config = {}) => tab.evaluate((request) =>
  window.app.http(request).then(({ data }) => data, ({ response, message }) => response?.status ?? message), { url, ...config });

const warnings = async (pattern) => (await tab.evaluate(() => window.warnings)).filter((text) => pattern.test(text));

async function warning(pattern) {
  await until('a warning', async () => (await warnings(pattern)).length)
    .catch(async () => assert.fail(`no warning matches ${pattern}:\n${(await warnings(/./)).join('\n')}`));
  return (await warnings(pattern))[0];
}

async function open(t, options) {
  const shop = await startShop(t, options);
  await tab.goto(options.fromGateway ? shop.hosts[0].url : shop.url);
  return shop;
}

function login(app) {
  app.post('/api/login', (request, response) => response.json(request.session.user = 'alice'));
  app.put('/api/me', (request, response) => response.json(request.session.user));
}

for (const [where, options] of Object.entries({
  'its own host, with the nginx recipe': {},
  'its own host, with the nginx of the HTTPS setup': { nginx: plainProxy },
  'a gateway, without the option credentials': { nginx: plainProxy, fromGateway: true, withoutCredentials: true },
})) {
  test(`Express: session and CSRF token survive a failover; page from ${where}`, async (t) => {
    const shop = await open(t, { ...options, routes: login });
    assert.equal(await send('/api/login', { method: 'post' }), 403);
    await send('/api/csrf');
    assert.equal(await send('/api/login', { method: 'post' }), 'alice');
    const survivors = shop.kill(await send('/api/whoami'));
    assert.equal(await send('/api/me', { method: 'put' }), 'alice');
    assert.match(await send('/api/whoami', { method: 'post' }), survivors);
    assert.deepEqual(await warnings(/Content-Security-Policy|cookies/), []);
  });
}

test('Express: the rate limit reaches the app, and probes use none of it', async (t) => {
  await open(t, { nginx: plainProxy });
  const result = await tab.evaluate(async () => {
    const { glbp } = window.app;
    const responses = [];
    while (responses.length < 101) responses.push(await glbp.fetch('/api/whoami', { method: 'HEAD', glbp: { key: 'one gateway' } }));
    return [responses.findIndex(({ status }) => status === 429), responses.at(-1).headers.has('Retry-After'), glbp.status];
  });
  assert.deepEqual(result, [100, true, 'ok']);
});

for (const [recipe, options, expected] of [
  ['the Express recipe', { nginx: plainProxy }, 'attachment; filename=orders.csv'],
  ['the nginx recipe', { createApp: only(express.json()) }, 'attachment; filename=orders.csv'],
  ['CORS that exposes no header', { createApp: only(openCors), nginx: plainProxy }, null],
]) {
  test(`with ${recipe}, the name of an exported file is ${expected ? 'readable' : 'hidden'}`, async (t) => {
    await open(t, { ...options, routes: (app) => app.get('/api/export', (_request, response) => response.attachment('orders.csv').send('1,2')) });
    const header = await tab.evaluate(async () =>
      (await window.app.http.get('/api/export', { responseType: 'blob' })).headers['content-disposition'] ?? null);
    assert.equal(header, expected);
  });
}

test('development: the same code uses a local backend under vite dev, and the gateways once it is built', async (t) => {
  const shop = await startShop(t);
  const probes = [];
  const backend = await listen(express().get('/api/whoami', (_request, response) => response.json('local'))
    .get('/health', (request, response) => response.json(probes.push(request.method))), '127.0.0.1', 3000);
  t.after(backend.kill);
  writeFileSync(join(shop.dir, 'index.html'),
    '<script type="module">import { glbp } from "./api.ts"; glbp.start(); window.glbp = glbp</script>');
  const vite = await import(library.resolve('vite'));
  const config = { root: shop.dir, configFile: join(shop.dir, 'vite.config.js'), cacheDir: join(shop.dir, '.vite'), logLevel: 'error' };
  const visit = async (url) => {
    await tab.goto(url);
    await until('the app starts', () => tab.evaluate(() => !!window.glbp));
  };
  const whoami = () => tab.evaluate(async () => (await window.glbp.fetch('/api/whoami')).json());
  const requested = () => tab.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name));

  // The build comes first, because a dev server sets NODE_ENV for the whole process.
  await vite.build({ ...config, base: '/built/' });
  shop.page.use('/built', express.static(join(shop.dir, 'dist')));
  await visit(`${shop.url}/built/`);
  const survivors = shop.kill(await whoami());
  assert.match(await whoami(), survivors);
  await until('an agent is polled', async () => (await requested()).some((url) => url.endsWith('/pool/web')));
  assert.deepEqual(probes, []);

  delete process.env.NODE_ENV;
  const server = await (await vite.createServer(config)).listen();
  t.after(() => server.close());
  const [url] = server.resolvedUrls.local;
  await visit(url);
  assert.equal(await whoami(), 'local');
  await until('the backend is probed', () => probes.length);
  assert.deepEqual((await requested()).filter((name) => !name.startsWith(url)), []);
});

test('development: a login with cookies needs the dev server as the gateway, and cookieDomainRewrite', async (t) => {
  const shop = await startShop(t, {
    // As in docs/tutorial.md, the BFF allows the dev server's origin.
    createApp: (options) => express().set('trust proxy', 1).use(openCors).get('/health', (_request, response) => response.end())
      .use(library('express-session')({ ...options, resave: false, saveUninitialized: false, cookie: { domain: 'shop.test', secure: true } })),
    nginx: plainProxy,
    routes(app) {
      app.post('/api/login', (request, response) => response.json(request.session.user = 'alice'));
      app.get('/api/me', ({ session }, response) => response.sendStatus(session.user ? 200 : 401));
    },
  });
  const vite = await import(library.resolve('vite'));
  const recipe = readFileSync(join(shop.dir, 'vite.config.js'), 'utf8').replace('http://localhost:3000', shop.hosts[0].url);

  /** Logs in under vite dev with the client of that file. Returns the statuses of the login and of the next request. */
  async function logIn(client, config) {
    // The page of an earlier dev server would reload itself when the next one starts.
    await tab.goto(shop.url);
    writeFileSync(join(shop.dir, 'index.html'), `<script type="module">import { glbp } from "./${client}"; window.glbp = glbp</script>`);
    writeFileSync(join(shop.dir, 'vite.config.js'), config);
    const server = await (await vite.createServer({ root: shop.dir, cacheDir: join(shop.dir, `.vite-${client}`), logLevel: 'error' })).listen();
    try {
      await tab.goto(server.resolvedUrls.local[0]);
      await until('the app starts', () => tab.evaluate(() => !!window.glbp));
      return await tab.evaluate(async () =>
        [(await window.glbp.fetch('/api/login', { method: 'POST' })).status, (await window.glbp.fetch('/api/me')).status]);
    } finally {
      await server.close();
    }
  }
  assert.deepEqual(await logIn('http.ts', recipe), [200, 401], 'with the production gateways');
  assert.deepEqual(await logIn('api.ts', recipe.replace(", cookieDomainRewrite: ''", '')), [200, 401], 'without cookieDomainRewrite');
  assert.deepEqual(await logIn('api.ts', recipe), [200, 200]);
});

test('nginx: the page can read the 502 of a dead BFF', async (t) => {
  const { hosts } = await open(t, {});
  for (const host of hosts) host.kill();
  assert.equal(await send('/api/whoami', { method: 'post', data: {} }), 502);
  assert.deepEqual(await warnings(/Access-Control/), []);
});

test("nginx: with the runbook's change to bff.conf, the BFF sees the site's name in both headers", async (t) => {
  const headerLines = readPage('docs/runbook.md').spans.filter((span) => span.startsWith('proxy_set_header '));
  const withSiteName = (nginx) => headerLines.reduce((text, line) => text.replaceAll(line.replace(/\S+;$/, '$host;'), line), nginx);
  const routes = (app) => app.get('/api/host', ({ headers }, response) => response.json([headers.host, headers['x-forwarded-host']]));
  await open(t, { routes, nginx: plainProxy });
  assert.match((await send('/api/host')).join(), /^bff-.*,bff-/, 'the control');
  const { url } = await open(t, { routes, nginx: () => withSiteName(plainProxy()) });
  assert.deepEqual(await send('/api/host'), [new URL(url).host, new URL(url).host]);
});

test('nginx: one domain fails over without CORS', async (t) => {
  const shop = await startShop(t, { createApp: only(express.json()), script: "export { glbp as local } from './domain.js'" });
  await tab.goto(await shop.startOneDomain());
  const agent = await listen(express().get('/pool', (_request, response) => response.json('the pool')), shop.hosts[1].address, 8080);
  t.after(agent.kill);
  assert.equal(await tab.evaluate(async () => (await fetch('/pool')).json()), 'the pool');
  const get = () => tab.evaluate(async () => (await window.app.local.fetch('/api/whoami')).json());
  const survivors = shop.kill(await get());
  assert.match(await get(), survivors);
});

test("warning: helmet's default CSP", async (t) => {
  const { hosts } = await open(t, { createApp: only(helmet(), openCors), nginx: plainProxy, fromGateway: true });
  assert.match(await warning(/Content-Security-Policy/), new RegExp(`(${hosts[1].url}|${hosts[2].url}).*connect-src`));
  assert.equal(await send('/api/whoami'), 'bff-1');
  assert.deepEqual(await warnings(/CORS|requests fail/), []);
});

for (const [listsOrigin, outcome] of [[false, 'says that requests fail'], [true, "does not say that requests fail if `gateways` lists '/'"]]) {
  test(`warning: a CSP that allows only the page's own host ${outcome}`, async (t) => {
    const edit = (recipes) => listsOrigin && (recipes['http.ts'] = change(recipes['http.ts'], /gateways: \[/, "$&'/', "));
    const shop = await startShop(t, { edit, script: `export const blocked = new Set();
      document.addEventListener('securitypolicyviolation', ({ blockedURI }) => blocked.add(new URL(blockedURI).origin));` });
    shop.page.get('/strict', helmet(), (_request, response) => response.send('<!doctype html><script src="/app.js"></script>'))
      .get(['/health', '/api/whoami'], (_request, response) => response.json('www'));
    await tab.goto(`${shop.url}/strict`);
    await until('the policy blocks each host', () => tab.evaluate((urls) => urls.every((url) => window.app.blocked.has(url)), shop.hosts.map(({ url }) => url)));
    assert.equal(await send('/api/whoami'), listsOrigin ? 'www' : 'Network Error');
    await warning(/Content-Security-Policy/);
    assert.equal((await warnings(/Content-Security-Policy.*requests fail/)).length, listsOrigin ? 0 : 1);
  });
}

/** Like Caddy, it leaves the preflights to the BFF, and its own errors have no CORS headers. */
const proxyWithoutCors = () => change(plainProxy(), /include glbpd-errors\.conf;|error_page .*?;/g, '');

test('warning: a dead BFF behind nginx is not blamed on CORS', async (t) => {
  const shop = await open(t, { nginx: proxyWithoutCors });
  await until('all gateways are probed', () => tab.evaluate(() => window.app.glbp.gateways.every(({ latency }) => latency !== null)));
  const survivors = shop.kill(await send('/api/whoami'));
  assert.match(await send('/api/whoami'), survivors);
  assert.doesNotMatch(await warning(/BFF.*down/), /CORS/);
});

test('warning: a header that CORS does not allow', async (t) => {
  await open(t, { createApp: only(cors({ origin: true, credentials: true, allowedHeaders: 'Content-Type' })), nginx: proxyWithoutCors });
  assert.equal(await send('/api/whoami', { headers: { 'X-Tenant': '1' } }), 'Network Error');
  assert.match(await warning(/Access-Control-Allow-Headers/), /x-tenant/i);
});

test('React: the hooks follow a failover without a render loop', async (t) => {
  const shop = await open(t, { script: `
    import { createElement, StrictMode } from 'react';
    import { createRoot } from 'react-dom/client';
    import { useActiveGateway, useGateways, useStatus } from './hooks.js';
    const Status = () => [useStatus(), useGateways().filter(({ alive }) => alive).length, useActiveGateway().url].join(' ');
    createRoot(document.querySelector('main')).render(createElement(StrictMode, null, createElement(Status)));` });
  const shows = (state, names) => eventually(async () => {
    const [, shownState, name] = /^(.*) https:\/\/(bff-\d)/.exec(await tab.evaluate(() => document.body.innerText));
    assert.equal(shownState, state);
    assert.match(name, names);
  });
  await shows('ok 3', /bff/);
  const survivors = shop.kill(await send('/api/whoami'));
  await send('/api/whoami', { withCredentials: false });
  await shows('ok 2', survivors);
  assert.deepEqual(await warnings(/getSnapshot|update depth/), []);
});

test('GraphQL: a query fails over, and a mutation is sent once', async (t) => {
  const schema = library('graphql').buildSchema('type Query { host: String } type Mutation { pay: String }');
  const { createHandler } = library('graphql-http/lib/use/express');
  let payments = 0;
  const pay = (_args, { socket }) => {
    payments++;
    socket.destroy();
  };
  const shop = await open(t, {
    createApp: only(openCors),
    routes: (app, { name }) => app.all('/graphql', createHandler({ schema, rootValue: { host: name, pay }, context: ({ raw }) => raw })),
    script: `import { GraphQLClient } from 'graphql-request';
      import { graphqlFetch } from './graphql.js';
      export const client = new GraphQLClient(location.origin + '/graphql', { fetch: graphqlFetch });`,
  });
  const request = (text) => tab.evaluate((query) => window.app.client.request(query).catch(({ response }) => response.status), text);
  assert.deepEqual([await request('mutation { pay }'), payments], [502, 1]);
  const survivors = shop.kill((await request('{ host }')).host);
  assert.match((await request('query Named { host }')).host, survivors);
});

test('socket.io: the socket follows the page to another gateway', async (t) => {
  const { Server } = library('socket.io');
  const shop = await open(t, {
    routes(_app, { name, server }) {
      const io = new Server(server, { cors: { origin: true, credentials: true } });
      io.on('connection', (socket) => socket.emit('host', name));
      t.after(() => io.engine.close());
    },
    script: "import { connect } from './io.js'; export let host; connect((socket) => socket.on('host', (name) => { host = name; }));",
  });
  const host = () => tab.evaluate(() => window.app.host);
  await until('the socket connects', host);
  const survivors = shop.kill(await host());
  await until('the socket moves', async () => survivors.test(await host()));
});

test('the $fetch (ofetch) of the Nuxt plugin fails over', async (t) => {
  const shop = await open(t, { script: `import { $fetch } from 'ofetch';
    Object.assign(window, { $fetch, useRequestHeaders: () => ({}), defineNuxtPlugin: (plugin) => plugin({ vueApp: { use() {} } }) });
    export const { api } = require('./glbp.js').default.provide;` });
  const get = () => tab.evaluate(() => window.app.api('/api/whoami'));
  const survivors = shop.kill(await get());
  assert.match(await get(), survivors);
});

test('uploads: a PUT with progress restarts at another gateway', async (t) => {
  const shop = await open(t, {
    createApp: only(openCors, express.raw({ type: '*/*' })),
    routes: (app, { name }) => app.put('/api/files', ({ body }, response) => response.json([name, body.includes('x'.repeat(70000))])),
    script: "export * from './upload.js'",
  });
  const survivors = shop.kill(await send('/api/whoami'));
  const [name, ...result] = await tab.evaluate(async () => {
    const events = [];
    const file = new File(['x'.repeat(70000)], 'a.txt');
    const data = await window.app.upload({ action: '/api/files', method: 'put', filename: 'file', file, onProgress: (event) => events.push(event) });
    return [...data, events.at(-1).percent];
  });
  assert.match(name, survivors);
  assert.deepEqual(result, [true, 100]);
});

for (const [site, config] of [['the HTTPS setup', plainProxy], ['the setup', (setup) => setup]]) {
  test(`uploads: with the nginx of ${site}, one over the limit gives 413`, async (t) => {
    await open(t, {
      createApp: only(openCors),
      nginx: (setup) => change(config(setup).replace(/client_max_body_size .*/, ''), /server \{/, '$& client_max_body_size 1k;'),
    });
    assert.match(await send('/api/whoami', { method: 'post', data: 'x'.repeat(1000) }), /^bff-/);
    assert.equal(await send('/api/whoami', { method: 'post', data: 'x'.repeat(2000) }), 413);
  });
}
