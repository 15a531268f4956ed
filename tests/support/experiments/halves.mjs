// How long users wait for a lazy route, a reload, a GET and a POST during a fault: with a virtual address, the client, or both. Needs root.
//
//   await withHalvesShop(SETUPS.both, await buildApps(dir), async (shop) => {
//     await shop.open();
//     console.log(await measureWaits(shop, FAULTS.power));
//   });
import assert from 'node:assert/strict';
import { ipv4, Site } from '../addresses/site.mjs';
import { sleep } from '../cluster/sh.mjs';
import { HalvesShop } from './halves/shop.mjs';

export { buildApps } from './halves/app.mjs';
export { SETUPS } from './halves/hosts.mjs';

/** How long the users go on after a fault that never ends. */
const FAILOVER_MS = 5000;
/** How long a BFF is down in a deploy. */
const RESTART_MS = 2000;
/** How long the users go on after that, while the address returns. */
const RETURN_MS = 1000;

/** `inject(shop, act)` hits the users' host, and calls `act()` at the moment when their actions are to begin. */
export const FAULTS = {
  power: {
    title: 'power cut',
    async inject({ site, host }, act) {
      await site.network.unplug(host.number);
      await Promise.all([act(), host.cutPower(), sleep(FAILOVER_MS)]);
    },
  },
  crash: {
    title: 'crash',
    async inject({ host }, act) {
      await host.stop('app', 'SIGKILL');
      await Promise.all([act(), sleep(FAILOVER_MS)]);
    },
  },
  deploy: {
    title: 'deploy',
    async inject({ host }, act) {
      await act();
      await host.drain?.(); // keepalived needs none, because nginx's backups serve meanwhile.
      await host.restartBff(RESTART_MS);
      await host.setDrained(false);
      await sleep(RETURN_MS);
    },
  },
};

/** Runs `body` with a new site and its browser. Each fault needs a `shop.open()` before it, and a `shop.close()` before the next. */
export function withHalvesShop(setup, apps, body) {
  return Site.with({ addresses: ipv4(1), clients: [], services: [], ...setup }, async (site) => {
    const shop = new HalvesShop(site);
    await shop.start(apps);
    return body(shop);
  });
}

/**
 * Runs one fault. Resolves with the `attempts` of the actions route, reload, get and post, each as { ms } or { error }, all `posts`,
 * each with `applied` and any `node` or `error`, the waits for the `healthyClicks` before the fault, its time `faultAt`, and the hosts' `logs`.
 */
export async function measureWaits(shop, fault) {
  const healthyClicks = await shop.page('clickWhileHealthy');
  await shop.page('startOrders', shop.host.name);
  await sleep(400 + 1000 * Math.random()); // at any phase of the checks, hellos and adverts
  if (shop.site.addresses.length > 0) assert.equal((await shop.holder()).name, shop.host.name, 'the address has moved before the fault');
  const faultAt = new Date();
  await fault.inject(shop, () => shop.page('startActions'));
  return { ...await shop.finish(), healthyClicks, faultAt, logs: shop.logs() };
}
