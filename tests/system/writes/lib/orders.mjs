// What the tests of a page's POSTs share.
import assert from 'node:assert/strict';
import { sleep } from '../../../support/cluster/sh.mjs';
import { measureWrites, SETUPS } from '../../../support/experiments/writes.mjs';
import { ResettingShop } from '../../../support/experiments/writes/hosts.mjs';
import { until } from '../../../support/wait.mjs';

/** The control: the default setup, with the handover service stopped. */
export const WITHOUT_HANDOVER = { ...SETUPS.address, HostClass: ResettingShop };

/** Far less than the default hang_grace_ms, whose reset would also move the page. */
const MOVE_MS = 40_000;

/** Settings for a fault that must not look like a hang, even on a busy machine. */
export const PATIENT = { checks: [{ url: 'http://127.0.0.1:8008/health', timeout_ms: 20_000 }] };

/** nginx's default. Chromium queues any further requests, and a reload can fail those: see docs/handover.md. */
const MAX_CONCURRENT_STREAMS = 128;

/** On a busy machine, an agent that is falsely declared down would lose its connections, which is not the subject here. */
export const measure = (setup, fault, group) =>
  measureWrites({ ...setup, group: { timers: { hold_ms: 4000 }, ...group } }, { maxWaiting: MAX_CONCURRENT_STREAMS, ...fault });

/** Waits until a host for which `isWanted` holds has served a request that the page sent after this call. Resolves with that host. */
export async function servedBy(shop, isWanted) {
  const since = Date.now();
  return until('the right host serves the page', async () => {
    const nodes = (await shop.page('requests')).filter(({ sentAt }) => sentAt >= since).map(({ node }) => node);
    return shop.site.hosts.find((host) => nodes.includes(host.name) && isWanted(host)) ?? sleep(300);
  }, MOVE_MS);
}

export const pageMoves = (shop) => servedBy(shop, (host) => host !== shop.host);

/** Every request got 200, and was applied exactly once. */
export function assertEachAppliedOnce(requests) {
  assert.deepEqual(requests.filter(({ error, applied }) => error || applied !== 1), []);
}

/**
 * None was applied twice, and all got 200 but those that failed with one of `statuses`. With or without glbpd, Chromium
 * can also fail a request that begins just as nginx closes its HTTP/2 connection, so `reloads` of those are allowed.
 */
export function assertHandedOver({ requests, failed, twice, logs }, { statuses = [], reloads = 1 } = {}) {
  assert.equal(twice.length, 0, `${twice.length} were applied twice\n${logs}`);
  assertEachAppliedOnce(requests.filter(({ error }) => !error));
  const others = failed.filter(({ error }) => !statuses.includes(error));
  assert.ok(others.length <= reloads && others.every(({ error, applied }) => error === 'Failed to fetch' && !applied), `${JSON.stringify(others)}\n${logs}`);
}

export function assertSomeDoubled(t, { twice, logs }) {
  t.diagnostic(`${twice.length} were applied twice`);
  assert.notEqual(twice.length, 0, logs);
}

/** The condition with that code on a host, if it has one. */
export const conditionOf = async (host, code) => (await host.status()).conditions.find((condition) => condition.code === code);
