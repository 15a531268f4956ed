// A stalled BFF doubles no POST, and a crashed one fails none. The cases mostly wait, so they run at the same time.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { sleep } from '../../support/cluster/sh.mjs';
import { blockingExport, crash, measureWrites, SETUPS, stall } from '../../support/experiments/writes.mjs';
import { until } from '../../support/wait.mjs';

/** Outlasts the 10 s after which the client gives up on a dead host, and the 12 s after which a 503 or `hang_grace_ms: 0` resets. */
const STALL_MS = 20_000;

/** On a busy machine, an agent that is falsely declared down would lose its connections, which is not the subject here. */
const measure = (setup, fault, group) => measureWrites({ ...setup, group: { timers: { hold_ms: 4000 }, ...group } }, fault);

/** A POST in flight may fail, and would move the client before its next one. So the page pauses for the crash. */
const crashBetweenOrders = {
  async inject(shop) {
    await shop.finish();
    await shop.host.stop('app', 'SIGKILL');
    await shop.page('startOrders', '/api/orders');
    await until('20 more POSTs', async () => (await shop.page('requests')).length >= 20);
    return { accessLog: readFileSync(join(shop.host.dir, 'access.log'), 'utf8') };
  },
};

/** The backups serve the page for longer than a 503's grace period. The pool must see the crash all the same. */
const crashWithSlowOrders = {
  orderMs: 500,
  async inject(shop) {
    await crash.inject(shop);
    const [{ gateways }] = (await shop.host.status()).groups;
    return { crashed: gateways.find(({ node }) => node === shop.host.name) };
  },
};

/** The wait ends before hang_grace_ms does, so only a reload can move the page. */
const stallUntilThePageMoves = {
  async inject(shop) {
    shop.host.processes.app.kill('SIGSTOP');
    const isElsewhere = ({ node }) => node && node !== shop.host.name;
    await until('another host serves the page', async () => (await shop.page('requests')).some(isElsewhere) || sleep(500), 50_000);
    shop.host.processes.app.kill('SIGCONT');
  },
};

/** Every request got 200, and was applied exactly once. */
function assertEachAppliedOnce(requests) {
  assert.deepEqual(requests.filter(({ error, applied }) => error || applied !== 1), []);
}

function assertOnlyWaited({ requests, longestMs }) {
  assertEachAppliedOnce(requests);
  assert.ok(longestMs > STALL_MS / 2, `no request waited for the BFF: the longest took ${longestMs} ms`);
}

function assertExportRanOnce({ requests }) {
  const [{ error, applied, ms }] = requests.filter(({ path }) => path.startsWith('/api/export'));
  assert.deepEqual({ error, applied }, { error: undefined, applied: 1 });
  assert.ok(ms >= STALL_MS);
}

describe('POSTs without a key', { concurrency: true, timeout: 300_000 }, () => {
  test('at a virtual address, an export that blocks the BFF runs once', async () => {
    const result = await measure(SETUPS.address, blockingExport(STALL_MS));
    assertExportRanOnce(result);
    assertOnlyWaited(result);
  });

  test('at a virtual address, a stall doubles none', async () => {
    assertOnlyWaited(await measure(SETUPS.address, stall(STALL_MS)));
  });

  test('control: with hang_grace_ms 0, the same stall doubles some', async (t) => {
    const { twice } = await measure(SETUPS.address, stall(STALL_MS), { hang_grace_ms: 0 });
    t.diagnostic(`${twice.length} were applied twice`);
    assert.notEqual(twice.length, 0);
  });

  test("with nginx's backups, a crash doubles none, and fails only those that the BFF had", async () => {
    const { requests, failed, twice, crashed } = await measure(SETUPS.backups, crashWithSlowOrders);
    assert.deepEqual(twice, []);
    assert.deepEqual(failed.filter(({ error }) => error !== '502'), []);
    assert.equal(crashed.state, 'down');
    assertEachAppliedOnce(requests.slice(-50));
  });

  test('with the recipe that reloads nginx, a page leaves a hung BFF and repeats none', async () => {
    const { requests, failed } = await measure(SETUPS.reload, stallUntilThePageMoves);
    assertEachAppliedOnce(requests.filter(({ error }) => !error));
    // With or without glbpd, Chromium can fail a request that begins just as nginx closes its HTTP/2 connection.
    assert.ok(failed.length <= 1 && failed.every(({ error, applied }) => error === 'Failed to fetch' && !applied), JSON.stringify(failed));
  });

  test('with the client, an export that blocks the BFF gets its response', async () => {
    const result = await measure(SETUPS.client, blockingExport(STALL_MS));
    assertExportRanOnce(result);
    assertOnlyWaited(result);
  });

  test('with the client, a crash fails none that was not in flight', async () => {
    // A routine probe or poll could find the crash before a POST does.
    const setup = { ...SETUPS.client, client: { probe: { intervalMs: 600_000 } } };
    const { requests, accessLog } = await measure(setup, crashBetweenOrders, { refresh_ms: 60_000 });
    assertEachAppliedOnce(requests);
    assert.match(accessLog, /"POST [^"]+" 502 /, 'no POST went to the crashed BFF, so none had to be retried');
  });
});
