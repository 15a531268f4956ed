// What a page loses during a fault, while it sends ten POSTs a second without an idempotency key. Needs root.
//
//   const { failed, twice, longestMs } = await measureWrites({ ...SETUPS.address, group: { hang_grace_ms: 0 } }, hang(20_000));
import { ipv4, Site } from '../addresses/site.mjs';
import { sleep } from '../cluster/sh.mjs';
import { AddressShop, ClientShop, KeepalivedShop, TrackingShop } from './writes/hosts.mjs';
import { Shop } from './writes/shop.mjs';

export * from './writes/faults.mjs';

/** Options of Site. `backups` adds nginx's backup servers, `location` adds lines to the API's location, and `group` settings to the agents' group. */
export const SETUPS = {
  keepalived: { HostClass: KeepalivedShop, config: [], backups: true },
  track_script: { HostClass: TrackingShop, config: [] },
  address: { HostClass: AddressShop },
  backups: { HostClass: AddressShop, backups: true },
  client: { HostClass: ClientShop },
};

/** The page orders for this long before a fault and after it. */
const MARGIN_MS = 1500;

async function runFault(shop, fault) {
  await shop.start({ outOfStep: fault.outOfStep });
  await fault.prepare?.(shop);
  if (fault.crowd) await shop.startCrowd();
  await fault.awaitOrders?.();
  if (fault.maxWaiting) await shop.page('setMaxWaiting', fault.maxWaiting);
  if (fault.isPaced) await shop.page('setPaced');
  await shop.page('startOrders', `/api/orders?wait=${fault.orderMs ?? 0}`);
  await sleep(MARGIN_MS);
  await (fault.awaitStart?.(shop) ?? sleep(1000 * Math.random())); // at any phase of the checks and hellos
  const earlierReloads = shop.reloads();
  const observed = await fault.inject(shop);
  await sleep(MARGIN_MS);
  const requests = await shop.finish();
  return {
    requests,
    failed: requests.filter(({ error }) => error),
    twice: requests.filter(({ applied }) => applied > 1),
    longestMs: Math.max(...requests.map(({ ms }) => ms)),
    reloads: shop.reloads() - earlierReloads,
    ...fault.crowd && await shop.crowdShares(),
    logs: shop.logs(),
    ...observed,
  };
}

/**
 * Runs one fault on a new site. Resolves with all `requests`, those that `failed`, those that were applied `twice` or more,
 * the longest wait, the `reloads` of all nginxes since the fault began, the hosts' `logs`, and whatever inject() returned.
 * A request is { path, sentAt, ms, applied }, with `node` or `error`. With a crowd, the result also has the number of its
 * clients that have `moved` to another host or are `stranded` without responses, and the `largestShare` that one host has in the end.
 */
export function measureWrites(setup, fault) {
  return Site.with({ addresses: ipv4(1), clients: [], services: [], ...setup }, async (site) => {
    const shop = new Shop(site);
    try {
      return await runFault(shop, fault);
    } finally {
      await shop.stop();
    }
  });
}
