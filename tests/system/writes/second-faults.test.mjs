// The handover does no harm when something else is wrong too, or when the cluster is unusual.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { sleep } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { databaseHang, SETUPS } from '../../support/experiments/writes.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { assertHandedOver, conditionOf, measure, pageMoves, pageSends, servedBy } from './lib/orders.mjs';

/** Outlasts the grace period after which a 503 would reset the connections. */
const FAULT_MS = 12_000;
/** Long enough for several POSTs to become due. */
const STALL_MS = 1000;
const PILED_UP_REQUESTS = 5;

const gatewaysInRotation = async (host) => (await host.status()).groups[0].gateways.filter(({ weight }) => weight > 0).length;

const ordersSeenBy = (host) => readFileSync(join(host.dir, 'access.log'), 'utf8').split('"POST ').length - 1;

/** A page that keeps sending has 160 requests waiting by its end. */
const nginxHang = {
  async inject({ host }) {
    process.kill(-host.processes.nginx.pid, 'SIGSTOP');
    try {
      await Promise.all([until('the agent warns', () => conditionOf(host, 'handover_failing'), 40_000), sleep(FAULT_MS + 4000)]);
    } finally {
      process.kill(-host.processes.nginx.pid, 'SIGCONT');
    }
    await until('the warning ends', async () => !await conditionOf(host, 'handover_failing'));
  },
};

/** A drain reloads nginx while Chromium's network process gets no CPU time, as on a busy machine. The stall lasts until `wait` resolves. */
const drainInStall = (wait) => ({
  orderMs: 6000, // keeps the old connection open
  async inject(shop) {
    const { host } = shop;
    const earlierReloads = host.reloads();
    await shop.page('signalNetwork', 'SIGSTOP');
    try {
      await host.ctl('drain', 'all');
      await until('nginx reloads', () => host.reloads() > earlierReloads);
      await wait(shop);
    } finally {
      await shop.page('signalNetwork', 'SIGCONT');
    }
    await pageMoves(shop);
  },
});

describe('the handover and a second fault', SIDE_BY_SIDE, () => {
  test("if nginx's configuration is invalid, a reset moves the page, and the agent warns until nginx has reloaded", async () => {
    await measure(SETUPS.address, {
      async inject(shop) {
        const { host } = shop;
        appendFileSync(join(host.dir, 'nginx.conf'), 'no_such_directive;\n');
        host.setDatabase('fails');
        await pageMoves(shop);
        // The reload counts as failed only half a second before the reset, so the warning may come second.
        assert.match((await until('the agent warns', () => conditionOf(host, 'handover_failing'))).remedy, /nginx -t/);
        await eventually(() => assert.match(host.log('agent'), /HANDOVER: nginx did not reload/));
        host.writeNginxConfig();
        await host.net.run(...host.nginx, '-s', 'reload');
        await until('the warning ends', async () => !await conditionOf(host, 'handover_failing'));
      },
    });
  });

  test('a page that returns while all gateways are down moves again when one recovers', async () => {
    const result = await measure({ ...SETUPS.address, hosts: 2 }, {
      async inject(shop) {
        const { site, host: first } = shop;
        first.setDatabase('fails');
        const second = await pageMoves(shop);
        second.setDatabase('fails');
        await until('no gateway is in rotation', async () => await gatewaysInRotation(first) === 0);

        // The holder of the address now gets all new connections.
        await second.stop('forwarder');
        await site.vacated(second);
        second.start('forwarder');
        const before = ordersSeenBy(first);
        await second.net.run(...second.nginx, '-s', 'reload');
        await until('the page is back at the host that has reloaded', () => ordersSeenBy(first) > before + 5);
        second.setDatabase();
        await servedBy(shop, (host) => host === second);
      },
    });
    assertHandedOver(result, { statuses: ['503'], reloads: 3 });
  });

  test('if the service dies with the BFF, the reset comes at once', async () => {
    await measure(SETUPS.address, {
      async inject(shop) {
        const { host } = shop;
        await Promise.all(['handover', 'app'].map((service) => host.stop(service, 'SIGKILL')));
        const isOut = async () => (await host.status()).groups[0].forwarding_hosts.some(({ local, in_ring: inRing }) => local && !inRing);
        await until('the gateway is down', async () => await gatewaysInRotation(host) === 2);
        await until('its host has left the ring, well before a grace period would end', isOut, 5000);
        assert.doesNotMatch(host.log('agent'), /asking nginx/, 'the closed connection shows at once that the service has died');
        await pageMoves(shop);
      },
    });
  });

  test('an agent that has just restarted hands the page over', async () => {
    assertHandedOver(await measure(SETUPS.address, {
      async inject(shop) {
        const { host } = shop;
        await host.restart('agent');
        await until('the agent knows the pool and the service', async () => (await host.status().catch(() => {}))?.groups[0].handover_pending);
        await Promise.all([databaseHang(FAULT_MS).inject(shop), pageMoves(shop)]);
      },
    }));
  });

  test('a database that hangs for all hosts doubles none', async () => {
    assertHandedOver(await measure(SETUPS.address, {
      async inject({ site }) {
        await Promise.all(site.hosts.map((host) => databaseHang(FAULT_MS).inject({ host })));
        for (const host of site.hosts) assert.match(host.log('agent'), /Up -> Down/, `the check of ${host.name} did not notice the hang`);
        // Until then, a late host may still be reloaded.
        await until('all gateways are in rotation', async () => await gatewaysInRotation(site.hosts[0]) === site.hosts.length);
      },
    }), { reloads: 4 });
  });

  test('with two hosts, a database that hangs doubles none, and the page moves', async () => {
    assertHandedOver(await measure({ ...SETUPS.address, hosts: 2 }, {
      inject: (shop) => Promise.all([databaseHang(FAULT_MS).inject(shop), pageMoves(shop)]),
    }));
  });

  test('if nginx hangs, the page waits, and the agent reports the reload until it has happened', async () => {
    assertHandedOver(await measure(SETUPS.address, nginxHang));
  });

  test('if nginx hangs until the browser queues requests, none is doubled, and those that fail are not applied', async () => {
    assertHandedOver(await measure(SETUPS.address, { ...nginxHang, maxWaiting: undefined }), { reloads: Infinity });
  });

  test('if the browser stalls during the reload, a page that waits for it is handed over', async () => {
    assertHandedOver(await measure(SETUPS.address, drainInStall(() => sleep(STALL_MS))));
  });

  test('if the browser stalls until requests pile up, none is doubled, and those that fail are not applied', async () => {
    const fault = drainInStall((shop) => pageSends(shop, PILED_UP_REQUESTS));
    assertHandedOver(await measure(SETUPS.address, { ...fault, isPaced: false }), { reloads: Infinity });
  });
});
