// What the tests of a page's POSTs share.
import assert from 'node:assert/strict';
import { sleep } from '../../../support/cluster/sh.mjs';
import { measureWrites, SETUPS } from '../../../support/experiments/writes.mjs';
import { ResettingShop } from '../../../support/experiments/writes/hosts.mjs';
import { until } from '../../../support/wait.mjs';

/** The control: the site of docs/modes/setup.md, with the handover service stopped. */
export const WITHOUT_HANDOVER = { ...SETUPS.address, HostClass: ResettingShop };

/** Far less than the default hang_grace_ms, whose reset would also move the page. */
const MOVE_MS = 40_000;

/** nginx's default. Chromium queues any further requests, and a reload can fail those with a network error, unapplied. */
const MAX_CONCURRENT_STREAMS = 128;

/** So many requests at the end of an experiment show whether the site has recovered. */
export const LAST_REQUESTS = 10;

/** Waits until the page has sent `count` more requests. */
export async function pageSends(shop, count) {
  const countSent = async () => (await shop.page('requests')).length;
  const wanted = await countSent() + count;
  await until('the page goes on ordering', async () => await countSent() >= wanted || sleep(300));
}

/**
 * Runs the fault. However slow the page is, it sends its last requests only after inject() has ended. The page is paced,
 * because a reload can fail all the requests that have piled up while Chromium's network process had no CPU time.
 */
export const measure = (setup, fault, group) => measureWrites({ ...setup, group }, {
  maxWaiting: MAX_CONCURRENT_STREAMS,
  isPaced: true,
  ...fault,
  async inject(shop) {
    const observed = await fault.inject(shop);
    await pageSends(shop, LAST_REQUESTS);
    return observed;
  },
});

/** Waits until a host for which `isWanted` holds has served a request that the page sent after this call. Resolves with that host. */
export async function servedBy(shop, isWanted) {
  const since = Date.now();
  return until('the right host serves the page', async () => {
    const nodes = (await shop.page('requests')).filter(({ sentAt }) => sentAt >= since).map(({ node }) => node);
    return shop.site.hosts.find((host) => nodes.includes(host.name) && isWanted(host)) ?? sleep(300);
  }, MOVE_MS);
}

export const pageMoves = (shop) => servedBy(shop, (host) => host !== shop.host);

/** There are requests, and each got 200 and was applied exactly once. */
export function assertEachAppliedOnce(requests) {
  assert.notEqual(requests.length, 0, 'the page sent no request');
  assert.deepEqual(requests.filter(({ error, applied }) => error || applied !== 1), []);
}

/**
 * None was applied twice, and all got 200 but those that failed with one of `statuses`. With or without glbpd, Chromium
 * can also fail a request that begins just as nginx closes its HTTP/2 connection, so `reloads` of those are allowed.
 * Neither excuse holds for the last requests.
 */
export function assertHandedOver({ requests, failed, twice, logs }, { statuses = [], reloads = 1 } = {}) {
  assert.equal(twice.length, 0, `${twice.length} were applied twice\n${logs}`);
  assert.ok(requests.length >= LAST_REQUESTS, `the page sent only ${requests.length} requests\n${logs}`);
  const lastErrors = requests.slice(-LAST_REQUESTS).map(({ error }) => error).filter(Boolean);
  assert.equal(lastErrors.length, 0, `${lastErrors.length} of the last ${LAST_REQUESTS} requests failed: ${lastErrors.join(', ')}\n${logs}`);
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
