// CORS from glbp-client/node, as Chromium sees it, and the entry beside the libraries that also get between Node and the app.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { until } from '../../support/wait.mjs';
import { APPS, startApp } from './health/apps.mjs';
import { change } from './lib/page.mjs';

const PARTNER = 'https://partner.example.com';
const SOCKET_IO_CLIENT = readFileSync(new URL('node_modules/socket.io-client/dist/socket.io.js', import.meta.url));

async function listen(listener) {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${server.address().port}`, close: () => server.close().closeAllConnections() };
}

const withoutEntry = (source) => change(source, /^ *import \{ glbpGateway .*/m, 'const glbpGateway = () => {}');

/** Resolves with all that a caller gets, except the date. Unlike fetch, it can send any header. */
async function send(url, options) {
  const [response] = await once(request(url, { ...options, agent: false }).end(), 'response');
  return { status: response.statusCode, headers: { ...response.headers, date: undefined }, body: await text(response) };
}

describe('in Chromium', () => {
  let site, tab;
  const start = (t, source) => startApp(t, source, { env: { SITE: site.url } });
  before(async () => {
    site = await listen((_request, response) => response.writeHead(200, { 'Content-Type': 'text/html', 'Set-Cookie': 'user=alice' })
      .end(`<script>${SOCKET_IO_CLIENT}</script>`));
    tab = await launch('chromium');
    await tab.goto(site.url);
  });
  after(() => Promise.all([site.close(), tab.close()]));

  const fetchInPage = (url, init) => tab.evaluate((...values) => fetch(values[0], { credentials: 'include', ...values[1] })
    .then(async (response) => ({ status: response.status, headers: Object.fromEntries(response.headers), body: await response.text() }), String), url, init);

  async function assertActsAsOwnOrigin({ url }) {
    const { headers: sent } = await send(`${url}/api/echo`);
    for (const method of ['GET', 'POST', 'PUT', 'PATCH', 'DELETE']) {
      const { headers, body } = await fetchInPage(`${url}/api/echo?${method}`, { method, headers: { 'X-Tenant': 'a', Authorization: 'Bearer b' } });
      assert.deepEqual(JSON.parse(body), { method, tenant: 'a', cookie: 'user=alice' });
      assert.equal(headers['x-total-count'], '7');
      assert.deepEqual(Object.keys(sent).filter((name) => !(name in headers) && !/^(connection|access-control-.*)$/.test(name)), []);
    }
    assert.equal((await fetchInPage(`${url}/api/missing`, { method: 'PROPFIND' })).status, 404);
    assert.equal((await fetchInPage(`${url}/health`, { method: 'HEAD' })).status, 200);
  }

  for (const [name, app] of Object.entries(APPS))
    test(`${name}: the page sends every method and header, and reads every header`, async (t) => assertActsAsOwnOrigin(await start(t, app())));

  test('without the entry, or from another origin, the page reads nothing', async (t) => {
    const gateways = await Promise.all([start(t, withoutEntry(APPS.Express())), startApp(t, APPS.Express(), { env: { SITE: PARTNER } })]);
    for (const { url } of gateways) assert.match(await fetchInPage(`${url}/api/echo`), /TypeError/);
  });

  for (const options of ['', `{ origin: '${PARTNER}', methods: 'GET', allowedHeaders: 'X-Key', exposedHeaders: 'X-Quota' }`]) {
    test(`beside the app's cors(${options})`, async (t) =>
      assertActsAsOwnOrigin(await start(t, APPS.Express(`import cors from 'cors'\napp.use(cors(${options}))`))));
  }

  test('a 304 hides no header of the cached response, and a page reads the 304 that it asks for', async (t) => {
    const gateway = await start(t, APPS.Express(`app.get('/list', ({ headers }, response) => {
      console.log('asked with', headers['if-none-match'])
      response.set({ ETag: '"1"', 'Cache-Control': 'no-cache' })
      if (headers['if-none-match']) response.status(304).end()
      else response.set(HEADERS).json([])
    })`));
    const list = (init) => fetchInPage(`${gateway.url}/list`, init);
    await list();
    assert.equal((await list()).headers['x-total-count'], '7');
    assert.match(gateway.log(), /asked with "1"/);
    const { status, headers } = await list({ headers: { 'If-None-Match': '"1"' } });
    assert.deepEqual([status, headers.etag], [304, '"1"']);
  });

  const ATTACH = "new Server(server).on('connection', (socket) => socket.on('double', (number, reply) => reply(2 * number)))";
  for (const [order, source] of Object.entries({ before: APPS.NestJS(ATTACH), after: APPS.Express() + ATTACH })) {
    test(`socket.io, attached ${order} the call`, async (t) => {
      const gateway = await start(t, `import { Server } from 'socket.io'\n${source}`);
      for (const transport of ['polling', 'websocket']) {
        assert.equal(await tab.evaluate((url, transports) => {
          const socket = window.io(url, { transports, forceNew: true, withCredentials: true, extraHeaders: { 'X-Tenant': 'a' } });
          return socket.timeout(30_000).emitWithAck('double', 21).finally(() => socket.close());
        }, gateway.url, [transport]), 42);
      }
      await assertActsAsOwnOrigin(gateway);
    });
  }
});

describe('other origins get what they get without the entry, apart from Vary', SIDE_BY_SIDE, () => {
  const WITH_CORS = APPS.Express(`import cors from 'cors'\napp.use(cors({ origin: '${PARTNER}' }))`);
  for (const [name, source] of [...Object.entries(APPS).map(([key, app]) => [key, app()]), ["Express with the app's cors", WITH_CORS]]) {
    test(name, async (t) => {
      const gateways = await Promise.all([source, withoutEntry(source)].map((app) => startApp(t, app)));
      const origins = [PARTNER, 'null', 'http://shop.example.com', 'https://shop.example.com.other.test'].map((origin) => ({ origin }));
      for (const origin of [{}, ...origins]) {
        for (const [method, path] of [['GET', '/api/echo'], ['OPTIONS', '/api/echo'], ['POST', '/missing']]) {
          const headers = { ...origin, 'access-control-request-method': 'PUT' };
          const [got, control] = await Promise.all(gateways.map(({ url }) => send(url + path, { method, headers })));
          const vary = [...new Set([...control.headers.vary?.split(', ') ?? [], 'Origin'])].join(', ');
          assert.deepEqual(got, { ...control, headers: { ...control.headers, vary } });
        }
      }
    });
  }
});

describe('instrumentation', SIDE_BY_SIDE, () => {
  const SITE = 'https://shop.example.com';

  async function assertServes({ url }) {
    const { headers } = await send(`${url}/api/echo`, { headers: { origin: SITE } });
    assert.equal(headers['access-control-allow-origin'], SITE);
    assert.equal((await send(`${url}/health`)).status, 200);
  }

  const SENTRY = `import * as Sentry from '@sentry/node'
    Sentry.init({ dsn: process.env.DSN, tracesSampleRate: 1 })`;
  const FAILS = `app.get('/fails/:user', async ({ params: { user } }, response) => {
    const Sentry = await import('@sentry/node')
    Sentry.setTag('user', user)
    await new Promise((resolve) => setTimeout(resolve, 100))
    Sentry.captureException(new Error(user))
    response.end()
  })`;

  for (const isEarly of [true, false]) {
    const when = isEarly ? 'before' : 'after';
    const startWith = (t, library, source, env) => startApp(t, source + (isEarly ? '' : library), { preload: isEarly ? library : '', env });

    test(`Sentry, started ${when} the call, reports each error with its own request`, async (t) => {
      const items = [];
      const sentry = await listen(async (envelope, response) => {
        items.push(...(await text(envelope)).split('\n').filter(Boolean).map((line) => JSON.parse(line)));
        response.end();
      });
      t.after(sentry.close);
      const gateway = await startWith(t, SENTRY, APPS.Express(FAILS), { DSN: `${sentry.url.replace('//', '//key@')}/1` });
      await assertServes(gateway);
      await Promise.all(['alice', 'bob'].map((user) => send(`${gateway.url}/fails/${user}`)));
      const errors = () => items.filter(({ exception }) => exception).map(({ exception, tags, request: { url } }) =>
        `${exception.values[0].value} ${tags.user} ${new URL(url).pathname}`).sort();
      await until('Sentry has both errors', () => errors().length >= 2);
      assert.deepEqual(errors(), ['alice alice /fails/alice', 'bob bob /fails/bob']);
      await assertServes(gateway);
    });

    test(`OpenTelemetry, started ${when} the call, has one span for each of the app's requests`, async (t) => {
      const gateway = await startWith(t, `import { createRequire } from 'node:module'
        import * as api from '@opentelemetry/api'
        import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
        import { W3CTraceContextPropagator } from '@opentelemetry/core'
        import { HttpInstrumentation } from '@opentelemetry/instrumentation-http'
        import { SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace'
        const print = (spans, done) => done({ code: 0 }, spans.forEach((span) => console.log('span', span.spanContext().traceId)))
        api.context.setGlobalContextManager(new AsyncLocalStorageContextManager())
        api.propagation.setGlobalPropagator(new W3CTraceContextPropagator())
        api.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter: { export: print } })] }))
        new HttpInstrumentation()
        createRequire(import.meta.url)('http')`, APPS.Express(`import { trace } from '@opentelemetry/api'
        app.get('/trace', (request, response) => response.send(trace.getActiveSpan()?.spanContext().traceId))`));
      await assertServes(gateway);
      const traceId = 'ab'.repeat(16);
      const { body } = await send(`${gateway.url}/trace`, { headers: { origin: SITE, traceparent: `00-${traceId}-${'cd'.repeat(8)}-01` } });
      assert.equal(body, traceId);
      await until('the span is exported', () => gateway.log().includes(`span ${traceId}`));
      assert.equal(gateway.log().match(/^span /gm).length, 2);
    });
  }
});
