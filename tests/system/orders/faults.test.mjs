// With the example of docs/idempotency.md, no order fails and none is applied twice. The page also orders from two
// controls, which the same fault hits: one responds with 409 while the first attempt runs, and one ignores keys.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { FAULTS, measureOrders, SETUPS, START_SETUP, withOrderShop } from '../../support/experiments/orders.mjs';
import { until } from '../../support/wait.mjs';

const SITES = { 'in the HTTPS setup': START_SETUP, 'with the client': SETUPS.client, 'at a virtual address': SETUPS.address };
const PATHS = ['/api/orders', '/api/responding-409', '/api/ignoring-keys'];
/** The paths take turns, so this many orders of one host include each path, even if some overtake others. */
const ORDERS_HELD = 2 * PATHS.length;

const COMMITTED = 'SELECT item FROM orders WHERE node = $1 AND id > $2';
const WAITING = "SELECT FROM pg_stat_activity WHERE application_name = $1 AND wait_event = 'advisory'";

/**
 * Holds back orders until one host has some of every path in both states: committed but unanswered, and uncommitted.
 * Resolves with that host, and the IDs of its unanswered orders. Those that wait in one round are committed for the next.
 */
async function holdOrders(shop, query) {
  shop.holdResponses(true);
  const [{ last }] = await query('SELECT max(id) AS last FROM orders');
  return until('a host has orders in both states', async () => {
    await query('SELECT pg_advisory_lock(1)');
    const host = await until('a host has uncommitted orders', async () => {
      for (const each of shop.site.hosts) if ((await query(WAITING, [each.name])).length >= ORDERS_HELD) return each;
    });
    const unanswered = (await query(COMMITTED, [host.name, last])).map(({ item }) => item);
    if (unanswered.length >= ORDERS_HELD) return { host, unanswered };
    await query('SELECT pg_advisory_unlock(1)');
  }, 60_000);
}

/** The fault hits a host with such orders, however busy the machine is. `hit` gets the result of holdOrders(). */
const amidOrders = (fault, hit) => ({
  ...fault,
  inject: (shop) => shop.database.withSession(async (query) => {
    Object.assign(hit, await holdOrders(shop, query));
    shop.host = hit.host;
    const { exited } = shop.host.processes.app;
    await Promise.all([fault.inject(shop), exited.then(async () => {
      shop.holdResponses(false);
      await query('SELECT pg_advisory_unlock(1)');
    })]);
  }),
});

describe('orders during faults', SIDE_BY_SIDE, () => {
  for (const [how, setup] of Object.entries(SITES)) {
    test(how, (t) => withOrderShop(setup, async (shop) => {
      for (const fault of [FAULTS.crash, FAULTS.power]) {
        await t.test(`${fault.title}: each order is applied once, but not by the controls`, async (step) => {
          const hit = {};
          const orders = await measureOrders(shop, amidOrders(fault, hit), PATHS);
          const [example, with409, withoutKeys] = PATHS.map((path) => orders.filter((order) => order.path === path));
          const conflicts = with409.filter(({ error, applied }) => error === '409' && applied === 0);
          const twice = withoutKeys.filter(({ applied }) => applied > 1);
          step.diagnostic(`${example.length} orders for each; with 409, ${conflicts.length} failed; without keys, ${twice.length} were applied twice`);
          assert.deepEqual(example.filter(({ error, applied }) => error || applied !== 1), []);
          const replayed = example.filter(({ id, node }) => hit.unanswered.includes(id) && node !== hit.host.name);
          assert.notEqual(replayed.length, 0, 'no other host responded for an order that the failed host had committed');
          assert.notEqual(conflicts.length, 0, 'the fault hit no uncommitted order');
          assert.notEqual(twice.length, 0, 'the fault lost no response');
        });
      }
    }));
  }
});
