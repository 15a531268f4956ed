// Pages keep using a gateway that is down from an overload, and must not take another kind of outage for one (rule G21).
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { fileURLToPath } from 'node:url';
import { glbpctl } from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { sees } from '../../support/cluster/operator.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { Talker } from '../../support/cluster/process.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { until } from '../../support/wait.mjs';

/** @typedef {import('../../support/cluster/cluster.mjs').Cluster} Cluster */
/** @typedef {Cluster['hosts'][number]} Host */

const PAGES = 18;
const PAGES_HOST = 4;
const SLOW_ROUTE_MS = 250;
const BEYOND_TIMEOUT_MS = 3000;
const STALL_MS = 3000;
/** A page counts a probe's timeout for 10 s. */
const OBSERVED_MS = 15_000;

const OPTIONS = { n: 3, spare: 1, started: false, period: 500, hold: 5000, hello: 250, patch(config) {
  const dir = join(config.state_dir, '..');
  config.groups[0].checks.push({ file: join(dir, 'maintenance') }, { exec: ['/usr/bin/test', '!', '-e', join(dir, 'broken')], timeout_ms: 5000 });
} };

/** @type {Record<string, (host: Host) => unknown>} */
const MAINTENANCE = {
  'weight 0': (host) => glbpctl(host, 'weight', 'web', '0'),
  'a file check': (host) => writeFileSync(join(host.dir, 'maintenance'), ''),
};
/** @type {typeof MAINTENANCE} */
const OUTAGES = { ...MAINTENANCE, 'a failing program': (host) => writeFileSync(join(host.dir, 'broken'), '') };

/** @type {(cluster: Cluster, delayMs: number) => Promise<unknown>} */
const delayAll = ({ hosts }, delayMs) => Promise.all(hosts.map((host) => host.fault({ slow_ms: delayMs })));

/** @type {(cluster: Cluster) => Promise<Talker>} Starts a site whose health routes are slow, and resolves with its pages. */
async function startSlowSite(cluster) {
  await delayAll(cluster, SLOW_ROUTE_MS);
  for (const host of cluster.hosts) host.startAgent();
  await cluster.until(now(), converged(cluster.names), { timeout: 60_000, what: 'the start' });

  const agents = cluster.hosts.map(({ i }) => `http://${ip4(i)}:8080/pool/web`);
  const argv = ['node', fileURLToPath(new URL('pages.mjs', import.meta.url)), String(PAGES), ...agents];
  const pages = new Talker(cluster.net.argv(PAGES_HOST, argv), { log: join(cluster.dir, 'pages.log') });
  cluster.tools.push(pages);
  return pages;
}

/** @type {(pages: Talker, host: Host) => Promise<unknown>} */
function untilUsed(pages, { name }) {
  let served;
  return until(() => `a POST at ${name}, among ${JSON.stringify(served)}`, async () => ({ served } = await pages.ask({})).served[name], 60_000);
}

/** @type {(pages: Talker) => Promise<void>} Resolves when no POST is in flight that a page sent before it knew of the outage. */
async function untilInformed(pages) {
  await until('the new pool in all pages', async () => (await pages.ask({})).informed === PAGES);
  await until('the end of the earlier POSTs', async () => (await pages.ask({})).outdated === 0);
}

/** @type {(pages: Talker, host: Host) => Promise<void>} */
async function assertAvoided(pages, { name }) {
  await pages.ask({});
  await sleep(OBSERVED_MS);
  const { served } = await pages.ask({});
  assert.equal(served[name] ?? 0, 0, JSON.stringify(served));
  assert.notDeepEqual(served, {});
}

describe('pages with slow health routes', SIDE_BY_SIDE, () => {
  for (const [cause, takeOut] of Object.entries(OUTAGES)) {
    clusterTest(`avoid a gateway that is down by ${cause}, after their link has stalled`, OPTIONS, async (cluster) => {
      const [host] = cluster.hosts;
      const pages = await startSlowSite(cluster);
      await untilUsed(pages, host);
      await takeOut(host);
      await untilInformed(pages);

      cluster.net.isolate(PAGES_HOST);
      await sleep(STALL_MS);
      cluster.net.uncut();
      await assertAvoided(pages, host);
    });
  }

  for (const [cause, takeOut] of Object.entries(MAINTENANCE)) {
    clusterTest(`leave a gateway that is down from an overload, once it is in maintenance by ${cause}`, OPTIONS, async (cluster) => {
      const [host, other] = cluster.hosts;
      const pages = await startSlowSite(cluster);
      await untilUsed(pages, host);
      await delayAll(cluster, BEYOND_TIMEOUT_MS);
      await Promise.all(cluster.hosts.map((each) => sees(other, each, 'down')));
      await until('the overload in the pool of all pages', async () => (await pages.ask({})).seesDown === PAGES);
      await untilUsed(pages, host);

      await takeOut(host);
      // The pool's own delay for a changed latency is 30 s.
      await until('the pool to drop the latency', async () => (await other.json('/pool/web', 8080)).gateways[0].latency === null, 15_000);
      await untilInformed(pages);
      await assertAvoided(pages, host);
    });
  }
});
