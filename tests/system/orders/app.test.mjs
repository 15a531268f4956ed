// The example of docs/idempotency.md inside an ordinary app: with interceptors, a login in PostgreSQL, payments, a cart and a form.
// The page's code runs in Node here, and in Chromium in faults.test.mjs.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { isReady } from '../../../deploy/orders/dist/database.js';
import { until } from '../../support/wait.mjs';
import { App, PAGES } from './lib/app.mjs';

const POOL_SIZE = 20;
const app = new App();
const statusOf = (request) => request.then(({ status }) => status, (error) => error.response?.status ?? error.code);
const never = () => new Promise(() => {});

before(() => app.start());
after(() => app.stop());

for (const [how, setup] of Object.entries(PAGES)) {
  describe(how, () => {
    test('an interceptor that returns response.data runs once, though the order is retried', async (t) => {
      const { writes } = app.openPage(t, setup);
      const item = await app.newItem();
      writes.interceptors.response.use((response) => response.data);
      const lost = app.loseResponses(item, setup.attemptsPerTry);
      const result = await writes.post('/api/orders', { item });
      assert.deepEqual([[result], lost.left], [await app.orders(item), 0]);
    });

    test('an interceptor that adds a timestamp runs once, though the order is retried', async (t) => {
      const { writes } = app.openPage(t, setup);
      const item = await app.newItem();
      writes.interceptors.request.use((config) => ({ ...config, params: { at: performance.now() } }));
      const lost = app.loseResponses(item, setup.attemptsPerTry);
      const { data } = await writes.post('/api/orders', { item });
      assert.deepEqual([[data], lost.left], [await app.orders(item), 0]);
    });

    test('a resend after a token refresh keeps the key', async (t) => {
      const { writes } = app.openPage(t, setup);
      const item = await app.newItem();
      writes.interceptors.response.use(undefined, async (error) => {
        assert.equal(error.response.status, 401);
        await app.logIn();
        return writes(error.config);
      });
      app.loseResponses(item, 1, () => app.logOut());
      const { data } = await writes.post('/api/orders', { item });
      assert.deepEqual([[data], app.statusesFor(item)[0]], [await app.orders(item), 401]);
    });

    test('a bug after the payment gets 500, which is not retried', async (t) => {
      const { writes } = app.openPage(t, setup);
      const item = await app.newItem();
      const payments = app.onPayment(t, () => Promise.reject(new TypeError('a bug')));
      assert.equal(await statusOf(writes.post('/api/paid-orders', { item })), 500);
      assert.deepEqual([payments.length, await app.orders(item)], [1, []]);
    });

    test("orders outlast a restart of the login's database", async (t) => {
      const { writes } = app.openPage(t, setup);
      const items = await Promise.all(Array.from({ length: 50 }, () => app.newItem()));
      await app.database.stop();
      const statuses = Promise.all(items.map((item) => statusOf(writes.post('/api/orders', { item }))));
      await until('the login has failed for every order', () => items.every((item) => app.statusesFor(item).length > 0))
        .finally(() => app.database.start());
      assert.deepEqual(await statuses, items.map(() => 201));
      for (const item of items) assert.equal((await app.orders(item)).length, 1);
    });
  });
}

test('an order gets eleven attempts, also when it is resent', async (t) => {
  const { writes } = app.openPage(t);
  const item = await app.newItem(0);
  const { config } = await writes.post('/api/orders', { item }).catch((error) => error);
  const lost = app.loseResponses(item, 12);
  assert.deepEqual([await statusOf(writes(config)), lost.left], ['ECONNRESET', 1]);
});

test('an order that is cancelled between two attempts is not sent again', async (t) => {
  const { writes } = app.openPage(t, PAGES['with the client']);
  const item = await app.newItem();
  const cancel = new AbortController();
  const send = t.mock.fn(writes.defaults.adapter);
  writes.defaults.adapter = (config) => send(config).finally(() => cancel.abort());
  app.loseResponses(item, Infinity);
  assert.equal(await statusOf(writes.post('/api/orders', { item }, { signal: cancel.signal })), 'ERR_CANCELED');
  assert.equal(send.mock.callCount(), 1);
});

describe('payments', () => {
  test('those that hang give their connections back, and write nothing when they end', async (t) => {
    const { writes } = app.openPage(t);
    const [item, other] = [await app.newItem(POOL_SIZE), await app.newItem()];
    let endPayments;
    const ended = new Promise((resolve) => (endPayments = resolve));
    t.after(() => endPayments());
    const payments = app.onPayment(t, () => ended);
    const cancel = new AbortController();
    for (let k = 0; k < POOL_SIZE; k++) statusOf(writes.post('/api/paid-orders', { item }, { signal: cancel.signal }));
    await until('payments hold every connection', () => payments.length >= POOL_SIZE).finally(() => cancel.abort());
    assert.equal(await statusOf(writes.post('/api/orders', { item: other })), 201);
    await until('PostgreSQL has ended their transactions', async () => await app.openTransactions() === 0);
    endPayments();
    await until('the routes have ended', () => app.paidOrdersRunning === 0);
    assert.deepEqual([await app.orders(item), (await app.orders(other)).length], [[], 1]);
  });

  test('a slow one is called again by the next attempt, with the same key', async (t) => {
    const { writes } = app.openPage(t);
    const item = await app.newItem();
    const payments = app.onPayment(t, () => (payments.length === 1 ? never() : undefined));
    const { data, config } = await writes.post('/api/paid-orders', { item });
    assert.deepEqual([[data], payments], [await app.orders(item), Array(2).fill(config.headers.get('Idempotency-Key'))]);
  });
});

describe('a cart whose items are ordered with Promise.all', () => {
  async function orderCart(t, stock) {
    const items = await Promise.all(stock.map((available) => app.newItem(available)));
    const status = await statusOf(app.openPage(t).writes.post('/api/carts', { items }));
    const rows = await Promise.all(items.map(async (item) => (await app.orders(item)).length));
    return { status, rows, stock: await Promise.all(items.map((item) => app.available(item))) };
  }

  test('is applied as a whole', async (t) => {
    assert.deepEqual(await orderCart(t, [5, 5, 5]), { status: 201, rows: [1, 1, 1], stock: [4, 4, 4] });
  });

  for (const stock of [[0, 5, 5], [5, 0, 5], [5, 5, 0]]) {
    test(`leaves nothing if item ${stock.indexOf(0) + 1} is sold out`, async (t) => {
      assert.deepEqual(await orderCart(t, stock), { status: 410, rows: [0, 0, 0], stock });
    });
  }

  test('cannot write after its response, when its session may belong to another order', async (t) => {
    await orderCart(t, [5]);
    const item = randomUUID();
    await assert.rejects(app.lastCartQuery("INSERT INTO orders (owner, item) VALUES ('ada', $1)", [item]), /has ended/);
    assert.deepEqual(await app.orders(item), []);
  });
});

describe('a form', () => {
  test('makes one order of a double click, however fast the response is, and a new form makes another', async (t) => {
    const { openOrderForm } = app.openPage(t);
    const item = await app.newItem();
    const submit = openOrderForm();
    const responses = [...await Promise.all([submit(item), submit(item)]), await submit(item)];
    const orders = await app.orders(item);
    assert.deepEqual([orders.length, responses.map(({ data }) => data)], [1, Array(3).fill(orders[0])]);
    await openOrderForm()(item);
    assert.equal((await app.orders(item)).length, 2);
  });

  test('keeps its key after a 401, since an earlier attempt may have been applied', async (t) => {
    const submit = app.openPage(t).openOrderForm();
    const item = await app.newItem();
    app.loseResponses(item, 1, () => app.logOut());
    assert.equal(await statusOf(submit(item)), 401);
    await app.logIn();
    const { data } = await submit(item);
    assert.deepEqual(await app.orders(item), [data]);
  });

  test("retries with its key after a proxy's 502, which can follow an applied order", async (t) => {
    const submit = app.openPage(t).openOrderForm();
    const item = await app.newItem();
    app.replaceResponses(item, 1, 502);
    const { data } = await submit(item);
    assert.deepEqual([await app.orders(item), app.statusesFor(item)], [[data], [502, 201]]);
  });

  test('can order another item after "sold out", and a late "sold out" does not renew that key', async (t) => {
    const { writes, openOrderForm } = app.openPage(t);
    const [soldOut, item] = [await app.newItem(0), await app.newItem()];
    const held = [];
    writes.interceptors.response.use(undefined, (error) => new Promise((_resolve, reject) => held.push(() => reject(error))));
    const submit = openOrderForm();
    const clicks = [submit(soldOut), submit(soldOut)].map(statusOf);
    await until('both clicks are rejected', () => held.length === 2);
    writes.interceptors.response.clear();
    held[0]();
    await Promise.race(clicks);
    const { data } = await submit(item);
    held[1]();
    assert.deepEqual(await Promise.all(clicks), [410, 410]);
    await submit(item);
    assert.deepEqual(await app.orders(item), [data]);
  });
});

test('the health check passes however many pages probe at once', async () => {
  await until('the check passes', isReady);
  const results = await Promise.all(Array.from({ length: 50_000 }, isReady));
  assert.equal(results.filter((isUp) => !isUp).length, 0);
});
