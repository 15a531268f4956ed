// What a page loses during faults, while it sends ten orders a second to the example of docs/idempotency.md. Needs root.
//
//   await withOrderShop(SETUPS.client, async (shop) => console.log(await measureOrders(shop, FAULTS.crash)));
import { ipv4, Site } from '../addresses/site.mjs';
import { sleep } from '../cluster/sh.mjs';
import { OrderShop } from './orders/shop.mjs';

export { FAULTS } from './orders/faults.mjs';
export { SETUPS, START_SETUP } from './orders/hosts.mjs';

/** The page orders for this long before a fault and after it. */
const MARGIN_MS = 1500;

/** Runs `body` with a new site that has a database and an open page. */
export function withOrderShop(setup, body) {
  return Site.with({ addresses: ipv4(1), clients: [], services: [], ...setup }, async (site) => {
    const shop = new OrderShop(site);
    try {
      await shop.start();
      return await body(shop);
    } finally {
      await shop.stop();
    }
  });
}

/**
 * Runs one fault on a new page, and repairs it once every order has ended. The orders take turns among the `paths`.
 * Resolves with all orders, as { id, path, ms, applied } with `node` or `error`. `applied` counts an order's rows in the database.
 */
export async function measureOrders(shop, fault, paths = ['/api/orders']) {
  await shop.openPage();
  await fault.prepare?.(shop);
  await shop.page('startOrders', paths);
  await sleep(MARGIN_MS + 1000 * Math.random()); // at any phase of the checks and hellos
  await fault.inject(shop);
  await sleep(MARGIN_MS);
  const orders = await shop.finish();
  await fault.repair?.(shop);
  return orders;
}
