// The probes of many pages must not overload a slow database. Each BFF has one session of PostgreSQL, for both its orders and
// the route of docs/health.md. A page is the real client in Node, with the environment of a visible tab.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { connect } from 'node:http2';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, test } from 'node:test';
import { sleep } from '../../support/cluster/sh.mjs';
import { withCrowdSite } from '../../support/experiments/crowd.mjs';
import { createGlbp } from '../../support/health-route.mjs';
import { Postgres } from '../../support/postgres.mjs';
import { until } from '../../support/wait.mjs';

const PAGES = 45;
const ORDERS_PER_PAGE = 3;
const ORDER_EVERY_MS = 10_000;
const TIMEOUT_MS = 5000;
const CHEAP_HANDSHAKE = { ecdhCurve: 'X25519', minVersion: 'TLSv1.3' };
const UNHARMED = { failed: 0, applied: PAGES * ORDERS_PER_PAGE, doubled: 0, takenOut: 0 };

const ROUTE_OF_0_13_0 = `
app.get('/health', async (request, response) => {
  const ready = await Promise.resolve().then(isReady).catch(console.error)
  response.sendStatus(ready ? 200 : 503)
})`;

/** `testPool` is the source of the pool that isReady() uses. */
const database = (testPool) => `
import { createRequire } from 'node:module'
const { Pool } = createRequire(${JSON.stringify(resolve('deploy/orders/package.json'))})('pg')
const session = new Pool({ max: 1 })
const testPool = ${testPool}
const database = {
  test: () => testPool.query('SELECT pg_sleep(seconds) FROM slowness'),
  store: (id) => session.query('INSERT INTO orders SELECT $1 FROM slowness, pg_sleep(seconds)', [id]),
}`;

/** A fetch that keeps one HTTP/2 connection to each host, as a browser does. Node's own would open a new one after every HEAD. */
async function connectTo({ hosts }) {
  const sessions = new Map(hosts.map(({ url }) => [url, connect(url, CHEAP_HANDSHAKE).on('error', () => undefined)]));
  await Promise.all([...sessions.values()].map((session) => once(session, 'connect')));
  return async (url, { method = 'GET', headers, body, signal }) => {
    const { origin, pathname } = new URL(url);
    const stream = sessions.get(origin).request({ ...Object.fromEntries(new Headers(headers)), ':method': method, ':path': pathname }, { signal });
    const [{ ':status': status, ...received }] = await once(stream.end(body), 'response');
    return new Response(await text(stream) || null, { status, headers: Object.entries(received) });
  };
}

/** Resolves with the fetch of a new page. Without glbpd, the pages are spread evenly over the hosts. */
async function openPage(t, site, index, fetch) {
  const host = site.hosts[index % site.hosts.length];
  if (!host.agent) return (path, init) => fetch(host.url + path, init);
  const ownBrowser = { fetch, page: {}, channel: () => new BroadcastChannel(`browser-${index}`) };
  const glbp = createGlbp({ agents: site.urls.agents, sharedSessions: true, env: ownBrowser });
  glbp.start();
  t.after(() => glbp.stop());
  await until('the page has a pool', () => glbp.pool);
  return glbp.fetch;
}

/** Resolves with whether the order succeeded. */
const order = (send, id) => send('/api/orders', {
  method: 'POST',
  headers: { 'Content-Type': 'application/json' },
  body: JSON.stringify({ id }),
  signal: AbortSignal.timeout(TIMEOUT_MS),
}).then(({ ok }) => ok, () => false);

async function shop(send, index) {
  await sleep(index / PAGES * ORDER_EVERY_MS);
  return Promise.all(Array.from({ length: ORDERS_PER_PAGE }, async (_, round) => {
    await sleep(round * ORDER_EVERY_MS);
    return order(send, `${index}-${round}`);
  }));
}

async function shopWithSlowDatabase(t, { queryMs = 150, testPool = 'session', ...options }) {
  const postgres = new Postgres(mkdtempSync(join(process.env.SITE_DIR, 'database-')));
  t.after(() => postgres.stop());
  await postgres.create();
  await postgres.query('CREATE TABLE orders (id text); CREATE TABLE slowness AS SELECT 0::float AS seconds');

  return withCrowdSite({ ...options, database: database(testPool), env: postgres.env }, async (site) => {
    // One process plays all pages, so on a busy machine the start of one would delay the orders of the others.
    const [fetches, pages] = [[], []];
    while (fetches.length < PAGES) fetches.push(await connectTo(site));
    for (const [index, fetch] of fetches.entries()) pages.push(await openPage(t, site, index, fetch));

    await postgres.query('UPDATE slowness SET seconds = $1', [queryMs / 1000]);
    const outcomes = (await Promise.all(pages.map(shop))).flat();
    const [stored] = await postgres.query('SELECT count(*)::int AS applied, (count(*) - count(DISTINCT id))::int AS doubled FROM orders');
    const result = { failed: outcomes.filter((ok) => !ok).length, ...stored, takenOut: site.hosts.filter((host) => host.wasOut).length };
    t.diagnostic(JSON.stringify({ ...result, hosts: await Promise.all(site.hosts.map((host) => host.counts())) }));
    return result;
  });
}

describe('45 active pages, and queries that take 150 ms', () => {
  test('without glbpd, no order fails', async (t) => {
    assert.deepEqual(await shopWithSlowDatabase(t, { withGlbpd: false }), UNHARMED);
  });

  test("with the manual's route, no order fails", async (t) => {
    assert.deepEqual(await shopWithSlowDatabase(t, {}), UNHARMED);
  });

  test("with 0.13.0's route, orders fail and all gateways are taken out", async (t) => {
    const { failed, takenOut } = await shopWithSlowDatabase(t, { route: ROUTE_OF_0_13_0 });
    assert.ok(failed > 0);
    assert.equal(takenOut, 3);
  });
});

describe('45 active pages, and queries that take 300 ms, which is longer than a run is shared', () => {
  test("if isReady() uses the app's session, orders fail", async (t) => {
    assert.ok((await shopWithSlowDatabase(t, { queryMs: 300 })).failed > 0);
  });

  test('if isReady() has its own pool, no order fails', async (t) => {
    assert.deepEqual(await shopWithSlowDatabase(t, { queryMs: 300, testPool: 'new Pool()' }), UNHARMED);
  });
});
