// The example of docs/idempotency.md, started by the page's commands, with a real database.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Process } from '../../support/cluster/process.mjs';
import { codeBlock, codeBlocks } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { Postgres } from '../../support/postgres.mjs';
import { eventually, until } from '../../support/wait.mjs';

const EXAMPLE = 'deploy/orders';
const page = readPage('docs/idempotency.md');
const [createTables, startServer] = codeBlock('orders-start').trim().split('\n');
const dir = mkdtempSync(join(tmpdir(), 'glbp-orders-'));
const database = new Postgres(dir);
const bffs = [];
let bff;

function launch(command) {
  const options = { log: join(dir, `${randomUUID()}.log`), env: { ...database.env, PORT: '0' } };
  return new Process(['sh', '-c', `cd ${EXAMPLE} && exec ${command}`], options);
}

async function startBff() {
  const started = launch(startServer);
  bffs.push(started);
  [started.url] = await until(() => `the BFF listens: ${started.text()}`, () => /http:\S+(?=\n)/.exec(started.text()), 90_000);
  return started;
}

async function post(path, item, { key = item, user = 'ada', at = bff, body = JSON.stringify({ item }) } = {}) {
  const headers = { 'Content-Type': 'application/json', 'X-User': user, ...key !== null && { 'Idempotency-Key': key } };
  const response = await fetch(at.url + path, { method: 'POST', headers, body });
  return { status: response.status, text: await response.text() };
}

const order = (item, options) => post('/api/orders', item, options);
const rowsOf = async (item, table = 'orders') => (await database.query(`SELECT FROM ${table} WHERE item = $1`, [item])).length;
const restock = (item, available) =>
  database.query('INSERT INTO stock VALUES ($1, $2) ON CONFLICT (item) DO UPDATE SET available = $2', [item, available]);
const waitingSessions = async () => (await database.query("SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'")).length;
const health = async () => (await fetch(`${bff.url}/health`)).status;

async function newItem(available = 10) {
  const item = randomUUID();
  await restock(item, available);
  return item;
}

/** Orders of the item stay inside their transactions while `body` runs. It gets a function that waits for that many sessions. */
const whileLocked = (item, body) => database.withSession(async (query) => {
  await query('BEGIN');
  await query('SELECT FROM stock WHERE item = $1 FOR UPDATE', [item]);
  return body((count) => until(`${count} sessions wait`, async () => await waitingSessions() >= count));
});

/** A stall of this machine can exceed the example's timeouts, so a 503 is retried, as the page would. */
async function settled(response, item, options) {
  const first = await response;
  return first.status !== 503 ? first : eventually(async () => {
    const next = await order(item, options);
    assert.notEqual(next.status, 503);
    return next;
  });
}

before(async () => {
  await database.create();
  const creating = launch(createTables);
  assert.equal((await creating.exited).code, 0, creating.text());
  bff = await startBff();
});

after(async () => {
  await Promise.all(bffs.map((each) => each.end()));
  await database.stop();
  rmSync(dir, { recursive: true });
});

test("the page's code is the example's", () => {
  const files = ['schema.sql', ...readdirSync(join(EXAMPLE, 'src')).map((name) => `src/${name}`)];
  const sources = files.map((file) => readFileSync(join(EXAMPLE, file), 'utf8'));
  // pgbouncer.test.mjs runs the code for PgBouncer.
  const forPgBouncer = codeBlocks('pgbouncer-config', 'pgbouncer-role');
  const blocks = [...page.codes('ts'), ...page.codes('sql')].filter((code) => !forPgBouncer.includes(code));
  assert.deepEqual(blocks, codeBlocks('orders-once', 'orders-place-order', 'orders-database-pool', 'orders-client', 'orders-form', 'orders-schema'));
  assert.deepEqual(blocks.filter((code) => !sources.some((source) => source.includes(code))), []);
});

test("the page's request prints the same order twice", async () => {
  const command = codeBlock('orders-request').replace('http://127.0.0.1:3000', bff.url);
  const send = () => execFileSync('sh', ['-c', command], { encoding: 'utf8', env: { PATH: process.env.PATH } });
  assert.deepEqual([send(), send()], Array(2).fill(codeBlock('orders-response').trim()));
  assert.deepEqual(await database.query("SELECT available FROM stock WHERE item = 'tea'"), [{ available: 99 }]);
});

for (const table of ['preorders', 'orders']) {
  const send = (item, options) => post(`/api/${table}`, item, options);

  test(`${table}: repeats get the first result, also at the same time, and a new key is a new order`, async () => {
    const item = await newItem();
    const [first, ...repeats] = [...await Promise.all([send(item), send(item), send(item)]), await send(item)];
    assert.equal(first.status, 201);
    assert.deepEqual([repeats, await rowsOf(item, table)], [[first, first, first], 1]);
    assert.notEqual((await send(item, { key: randomUUID() })).text, first.text);
    assert.equal(await rowsOf(item, table), 2);
  });

  test(`${table}: a missing, empty or oversized key gets 400, and so does a bad body`, async () => {
    const item = await newItem();
    for (const key of [null, '', 'k'.repeat(256)])
      assert.deepEqual(await send(item, { key }), { status: 400, text: '{"error":"send an Idempotency-Key of 1 to 255 characters"}' });
    for (const body of ['', '{', '{"item":1}', '{"item":"\\u0000"}']) assert.equal((await send(item, { body })).status, 400);
    assert.equal(await rowsOf(item, table), 0);
    assert.equal((await send(item, { key: 'k'.repeat(255) })).status, 201);
  });

  test(`${table}: the same key with another body gets 422, and the first result stays`, async () => {
    const [item, other] = [await newItem(), await newItem()];
    const first = await send(item);
    assert.equal((await send(other, { key: item })).status, 422);
    assert.deepEqual([await rowsOf(other, table), await send(item)], [0, first]);
  });

  test(`${table}: a user who sends another's key neither reads that result nor learns of it`, async () => {
    const [item, other] = [await newItem(), await newItem()];
    const results = [await send(item), await send(item, { user: 'bob' }), await send(other, { key: item, user: 'eve' })];
    assert.deepEqual(results.map(({ status }) => status), [201, 201, 201]);
    assert.equal(new Set(results.map(({ text }) => text)).size, 3);
    assert.deepEqual([await send(item), await send(item, { user: 'bob' })], results.slice(0, 2));
    assert.equal((await send(item, { user: '' })).status, 401);
  });
}

test('the same key with another URL gets 422', async () => {
  const item = await newItem();
  assert.deepEqual([(await order(item)).status, (await post('/api/orders?gift', item)).status], [201, 422]);
});

test('a rejected order keeps its status, is rolled back, and stays rejected for its key', async () => {
  const item = await newItem(0);
  const rejection = { status: 410, text: '{"error":"sold out"}' };
  assert.deepEqual(await order(item), rejection);
  await restock(item, 1);
  assert.deepEqual([await order(item), await rowsOf(item)], [rejection, 0]);
  assert.equal((await order(item, { key: randomUUID() })).status, 201);
});

test("an error in the app's SQL gets 500, and leaves the key free", async () => {
  const item = await newItem();
  await database.query(`ALTER TABLE stock ADD CONSTRAINT bug CHECK (item <> '${item}') NOT VALID`);
  assert.deepEqual([(await order(item)).status, await rowsOf(item)], [500, 0]);
  await database.query('ALTER TABLE stock DROP CONSTRAINT bug');
  assert.equal((await order(item)).status, 201);
});

test('a BFF deletes the keys that are older than a day, and no others', async () => {
  const [old, recent] = [await newItem(), await newItem()];
  for (const [item, age] of [[old, '25 hours'], [recent, '23 hours']]) {
    await order(item);
    await database.query('UPDATE requests SET created_at = now() - $2::interval WHERE key = $1', [item, age]);
  }
  await startBff();
  await until('the old key is gone', async () => (await database.query('SELECT FROM requests WHERE key = $1', [old])).length === 0);
  for (const item of [old, recent]) await order(item);
  assert.deepEqual([await rowsOf(old), await rowsOf(recent)], [2, 1]);
});

test('a repeat waits for the first attempt, and gets its result', async () => {
  const item = await newItem();
  const pending = await whileLocked(item, async (untilWaiting) => {
    const both = [order(item), order(item)];
    await untilWaiting(2);
    return both;
  });
  const [first, repeat] = await Promise.all(pending.map((response) => settled(response, item)));
  assert.deepEqual([first.status, repeat, await rowsOf(item)], [201, first, 1]);
});

test('a repeat takes over from a BFF that hangs, which survives that and applies nothing', async () => {
  const [item, hung] = [await newItem(), await startBff()];
  const [first] = await whileLocked(item, async (untilWaiting) => {
    const response = order(item, { at: hung });
    await untilWaiting(1);
    hung.kill('SIGSTOP');
    return [response];
  });
  const repeat = await settled(order(item), item);
  hung.kill('SIGCONT');
  assert.deepEqual([repeat.status, (await first).status], [201, 503]);
  assert.deepEqual([await order(item, { at: hung }), await rowsOf(item)], [repeat, 1]);
});

test('an order that waits too long for a lock gets 503, and leaves no session waiting', async () => {
  const item = await newItem();
  await whileLocked(item, async () => {
    assert.equal((await order(item)).status, 503);
    await until('no session waits', async () => await waitingSessions() === 0);
  });
  assert.deepEqual([(await settled(order(item), item)).status, await rowsOf(item)], [201, 1]);
});

test('while the database is down, orders and /health get 503', async () => {
  const item = await newItem();
  await eventually(async () => assert.equal(await health(), 200));
  await database.stop();
  assert.deepEqual([(await order(item)).status, (await post('/api/preorders', item)).status, await health()], [503, 503, 503]);
  await database.start();
  await eventually(async () => assert.equal(await health(), 200));
  assert.deepEqual([(await order(item)).status, await rowsOf(item)], [201, 1]);
});
