// What a page loses during a fault, while it sends ten POSTs a second without an idempotency key. Needs root.
//
//   const { failed, twice, longestMs } = await measureWrites({ ...SETUPS.address, group: { hang_grace_ms: 0 } }, hang(20_000));
import { ipv4, Site } from '../addresses/site.mjs';
import { sleep } from '../cluster/sh.mjs';
import { AddressShop, ClientShop, KeepalivedShop, TrackingShop } from './writes/hosts.mjs';
import { Shop } from './writes/shop.mjs';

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
/** How long the page orders after a fault that never ends. Every setup has failed over by then. */
const FAILOVER_MS = 8000;

// A fault has inject(shop), which hits the host that serves the page, and may have prepare(shop).
// With `orderMs`, a BFF works on each order for that long before it applies it.

/** The BFF is killed, and nginx stays up. */
export const crash = {
  async inject({ host }) {
    await host.stop('app', 'SIGKILL');
    await sleep(FAILOVER_MS);
  },
};

/** The BFF stops, and later goes on with the requests that have reached it. */
export const hang = (ms) => ({
  async inject({ host }) {
    host.processes.app.kill('SIGSTOP');
    await sleep(ms);
    host.processes.app.kill('SIGCONT');
  },
});

/** /health returns 503, and the BFF applies its POSTs when the database is back. */
export const databaseHang = (ms) => ({
  async inject({ host }) {
    host.setDatabase('hangs');
    await sleep(ms);
    host.setDatabase();
  },
});

/** As `systemctl restart bff` without a drain. The BFF first finishes its POSTs, which take 2 s. */
export const restart = {
  orderMs: 2000,
  async inject({ host }) {
    await host.restartBff();
    await sleep(FAILOVER_MS / 2);
  },
};

/** Nothing is broken: one more POST, to /api/export, blocks the event loop of the BFF that gets it. */
export const blockingExport = (ms) => ({
  async inject(shop) {
    await Promise.all([shop.page('post', `/api/export?block=${ms}`), sleep(ms)]);
  },
});

export const powerCut = {
  prepare: (shop) => shop.concentrate(),
  async inject({ host }) {
    await host.cutPower();
    await sleep(FAILOVER_MS);
  },
};

/** Restarts each BFF in turn. */
export const deploy = {
  async inject({ site }) {
    for (const host of site.hosts) await host.deploy();
  },
};

/**
 * Runs one fault on a new site. Resolves with all `requests`, those that `failed`, those that were applied `twice` or more,
 * the longest wait, the hosts' `logs`, and whatever inject() returned. A request is { path, sentAt, ms, applied }, with `node` or `error`.
 */
export function measureWrites(setup, fault) {
  return Site.with({ addresses: ipv4(1), clients: [], services: [], ...setup }, async (site) => {
    const shop = new Shop(site);
    await shop.start();
    await fault.prepare?.(shop);
    await shop.page('startOrders', `/api/orders?wait=${fault.orderMs ?? 0}`);
    await sleep(MARGIN_MS + 1000 * Math.random()); // at any phase of the checks and hellos
    const observed = await fault.inject(shop);
    await sleep(MARGIN_MS);
    const requests = await shop.finish();
    return {
      requests,
      failed: requests.filter(({ error }) => error),
      twice: requests.filter(({ applied }) => applied > 1),
      longestMs: Math.max(...requests.map(({ ms }) => ms)),
      logs: shop.logs(),
      ...observed,
    };
  });
}
