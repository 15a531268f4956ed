// The faults that measureWrites() runs. A fault has inject(shop), which hits the host that serves the page. It may also have:
//
//   prepare(shop)      runs once the page is open
//   awaitOrders()      resolves when the page is to begin ordering; by default, that is at once
//   awaitStart(shop)   resolves when the fault is to begin; by default, that is at a random time
//   orderMs            a BFF works on each order for that long before it applies it
//   maxWaiting         the page sends nothing while that many requests have no response
//   isPaced            the page sends nothing while Chromium's network process is stalled
//   outOfStep          the hosts' checks are spread evenly over their interval
//   crowd              60 keep-alive clients ask once a second, and start with equal shares of the hosts
import { sleep } from '../../cluster/sh.mjs';

/** How long the page orders after a fault that never ends. Every setup has failed over by then. */
const FAILOVER_MS = 8000;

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

/** The page's host loses its link, and keeps running. */
export const cutCable = {
  prepare: (shop) => shop.concentrate(),
  async inject({ site, host }) {
    await site.network.unplug(host.number);
    await sleep(FAILOVER_MS);
  },
};

/** /health and the API return 503. */
export const databaseError = (ms) => ({
  async inject({ host }) {
    host.setDatabase('fails');
    await sleep(ms);
    host.setDatabase();
  },
});

/** The BFF is killed, and started again after `ms`. */
export const briefCrash = (ms) => ({
  async inject({ host }) {
    await host.stop('app', 'SIGKILL');
    await sleep(ms);
    await host.startBff();
  },
});

/** The page goes on ordering after a fault, for as long as a late reload or reset may take. */
export const watched = (fault, ms = FAILOVER_MS) => ({
  ...fault,
  async inject(shop) {
    await fault.inject(shop);
    await sleep(ms);
  },
});

/** The fault hits the same host again and again, with a pause between. */
export const repeated = (fault, { times, pauseMs }) => ({
  ...fault,
  async inject(shop) {
    await fault.inject(shop);
    for (let i = 1; i < times; i++) {
      await sleep(pauseMs);
      await fault.inject(shop);
    }
  },
});

/**
 * The fault hits all hosts, `apartMs` after each other, and their checks are out of step. It must use nothing of the shop but `host`.
 * The page's host gets the fault `own`, and is the first.
 */
export const everywhere = (fault, { own = fault, apartMs = 0 } = {}) => ({
  ...fault,
  outOfStep: true,
  async inject({ site, host: first }) {
    await Promise.all([first, ...site.others(first)].map(async (host, i) => {
      await sleep(i * apartMs);
      await (host === first ? own : fault).inject({ host });
    }));
  },
});

/** All processes of the host stop, as when it swaps. Its kernel still answers pings and accepts connections. */
export const hostPause = (ms = 2000) => watched({ inject: ({ host }) => host.pause(host.services, ms) });

/** A shared database fails, so every BFF returns 503 for `ms`. With `lateMs`, all but the page's BFF recover that much later. */
export const sharedHiccup = ({ ms = 3000, lateMs = 0 } = {}) => watched({
  ...everywhere(databaseError(ms + lateMs), { own: databaseError(ms) }),
  crowd: true,
});

/** The database hangs for `ms`, and at its start the agent stops for `lateMs`. */
export const stallWithLateAgent = (ms, lateMs = 1500) => ({
  async inject(shop) {
    await Promise.all([databaseHang(ms).inject(shop), shop.host.pause(['agent'], lateMs)]);
  },
});

/** The database hangs for all hosts for 3 s, but for the page's host for `ms`. Its nginx takes `reloadMs` for a reload. */
export const oneStaysStalled = (ms, reloadMs = 3000) => everywhere(databaseHang(3000), {
  own: { inject: ({ host }) => host.withSlowReloads(reloadMs, () => databaseHang(ms).inject({ host })) },
});

/** The BFF returns 503 for 1 s in every 2.3 s. */
export const flapping = (times = 8) => repeated(databaseError(1000), { times, pauseMs: 1300 });

/** The agent and the BFF are killed, and nginx stays up. */
export const crashWithAgent = watched({
  inject: ({ host }) => Promise.all(['agent', 'app'].map((service) => host.stop(service, 'SIGKILL'))),
});

/** The agent is killed, and the BFF then returns 503 for `ms`. */
export const errorWithoutAgent = (ms) => ({
  async inject(shop) {
    await shop.host.stop('agent', 'SIGKILL');
    await databaseError(ms).inject(shop);
  },
});
