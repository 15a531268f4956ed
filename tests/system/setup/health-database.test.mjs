// The health route of glbp-client/node with PostgreSQL and its driver. client/test/node/node-readiness.test.ts has the exact times.
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { startAgent } from '../../support/health-route.mjs';
import { Postgres } from '../../support/postgres.mjs';
import { until } from '../../support/wait.mjs';
import { APPS, startApp } from './health/apps.mjs';
import { change } from './lib/page.mjs';

/** Three times the 2 s that the route may take. */
const LIMIT_MS = 6000;
const postgres = new Postgres(mkdtempSync(join(process.env.SITE_DIR, 'database-')));
before(async () => {
  await postgres.create();
  await postgres.query('CREATE TABLE orders (id text)');
});
after(() => postgres.stop());

const start = (t, query, poolOptions = {}) => startApp(t, `import { createRequire } from 'node:module'
  const { Pool } = createRequire(${JSON.stringify(resolve('deploy/orders/package.json'))})('pg')
  const pool = new Pool(${JSON.stringify(poolOptions)})
  const logged = (error) => { console.log('driver:', error.message); throw error }
  ${change(APPS.Express(), /database\.query\(.*\)/, `pool.query('${query}').catch(logged)`)}`, { env: postgres.env });

const status = ({ url }) => fetch(`${url}/health`, { signal: AbortSignal.timeout(LIMIT_MS) }).then((response) => response.status, String);

function keepProbing(t, gateway) {
  const tabs = setInterval(() => status(gateway), 100);
  t.after(() => clearInterval(tabs));
}

/** No query of the table gets a response while `body` runs. */
const whileSilent = (body) => postgres.withSession(async (query) => {
  await query('BEGIN; LOCK orders');
  await body();
});

test('a silent database gives 503, and 200 when it responds again', async (t) => {
  const gateway = await start(t, 'SELECT FROM orders');
  await whileSilent(async () => assert.equal(await status(gateway), 503));
  assert.match(gateway.log(), /ready\(\) fails: it has not responded/);
  await until('a 200', async () => (await status(gateway)) === 200);
});

test("a silent database still gives 503 in time once the driver's timeouts have begun", async (t) => {
  const timeoutMs = LIMIT_MS + 1000;
  const gateway = await start(t, 'SELECT FROM orders', { query_timeout: timeoutMs, connectionTimeoutMillis: timeoutMs });
  await whileSilent(async () => {
    keepProbing(t, gateway);
    await until('the driver gives up', () => /driver: .*timeout/.test(gateway.log()));
    assert.deepEqual([await status(gateway), await status(gateway)], [503, 503]);
  });
});

test('a database that needs 1.8 s for each query gives 200, and its gateway gets traffic', async (t) => {
  const gateway = await start(t, 'SELECT pg_sleep(1.8)');
  await (await startAgent(t, gateway.url)).becomes('in');
  keepProbing(t, gateway);
  assert.deepEqual([await status(gateway), await status(gateway), await status(gateway)], [200, 200, 200]);
});

// A 503 would hide an overload from the agents and the client.
test('an even slower database gives late responses with 200, while tabs keep probing', async (t) => {
  const gateway = await start(t, 'SELECT pg_sleep(2.5)', { max: 20 });
  keepProbing(t, gateway);
  await until('the first runs have ended', async () => (await status(gateway)) === 200);
  assert.deepEqual([await status(gateway), await status(gateway)], [200, 200]);
});
