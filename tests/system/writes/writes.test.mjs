// Whatever happens to a BFF, the site of docs/modes/setup.md applies no POST twice. The same faults without the handover are the controls.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { sleep } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { blockingExport, crash, databaseHang, deploy, hang, restart, SETUPS } from '../../support/experiments/writes.mjs';
import { until } from '../../support/wait.mjs';
import {
  assertEachAppliedOnce, assertHandedOver, assertSomeDoubled, conditionOf, measure, pageMoves, pageSends, WITHOUT_HANDOVER,
} from './lib/orders.mjs';

/** Outlasts the 10 s after which the client gives up on a dead host, and the 12 s after which a 503 or `hang_grace_ms: 0` resets. */
const HANG_MS = 20_000;

/** So many requests at the end of an experiment show where the page has settled. */
const RECENT_REQUESTS = 50;

/** Like a hang of 90 s with the defaults: nginx's timeout is shorter than hang_grace_ms, and the hang is longer than both. */
const SHORT_TIMERS = { setup: { location: 'proxy_read_timeout 4s;' }, group: { hang_grace_ms: 10_000 } };

/** Adds the requirement that the page moves while the fault lasts. */
const andThePageMoves = (fault) => ({
  ...fault,
  async inject(shop) {
    const ended = fault.inject(shop).then(() => Date.now());
    await pageMoves(shop);
    const movedAt = Date.now();
    assert.ok(movedAt < await ended, 'the page moved only after the fault');
  },
});

/** The POSTs must still be in progress when the check has failed, even on a busy machine. */
const slowRestart = { ...restart, orderMs: 6000 };

const hangThen503 = (observe) => ({
  async inject(shop) {
    shop.host.setDatabase('fails');
    shop.host.processes.app.kill('SIGSTOP');
    await until('the pool has the hang', () => conditionOf(shop.host, 'check_down'));
    await sleep(1000); // for the hello with flag 2048
    shop.host.processes.app.kill('SIGCONT');
    await observe(shop);
  },
});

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

/** The backups serve the page until it has moved. The pool must see the crash all the same. */
const crashWithSlowOrders = {
  orderMs: 500,
  async inject(shop) {
    await Promise.all([crash.inject(shop), pageSends(shop, RECENT_REQUESTS)]);
    const [{ gateways }] = (await shop.host.status()).groups;
    return { crashed: gateways.find(({ node }) => node === shop.host.name) };
  },
};

function assertOnlyWaited({ requests, longestMs }) {
  assertEachAppliedOnce(requests);
  assert.ok(longestMs > HANG_MS / 2, `no request waited for the BFF: the longest took ${longestMs} ms`);
}

function assertExportRanOnce({ requests }) {
  const [{ error, applied, ms }] = requests.filter(({ path }) => path.startsWith('/api/export'));
  assert.deepEqual({ error, applied }, { error: undefined, applied: 1 });
  assert.ok(ms >= HANG_MS);
}

describe('POSTs without a key', SIDE_BY_SIDE, () => {
  test('a rolling deploy needs no reload or pause of its own', async () => {
    assertHandedOver(await measure(SETUPS.address, deploy), { reloads: 3 });
  });

  test('a database that hangs doubles none, and the page moves', async () => {
    assertHandedOver(await measure(SETUPS.address, andThePageMoves(databaseHang(HANG_MS))));
  });

  test('control: without the handover, that database doubles some', async (t) => {
    assertSomeDoubled(t, await measure(WITHOUT_HANDOVER, databaseHang(HANG_MS)));
  });

  test('a graceful restart doubles none', async () => {
    assertHandedOver(await measure(SETUPS.address, slowRestart), { statuses: ['502'] });
  });

  test('control: without the handover, that restart doubles some', async (t) => {
    assertSomeDoubled(t, await measure(WITHOUT_HANDOVER, slowRestart));
  });

  test('a hang doubles none, and the page moves', async () => {
    assertHandedOver(await measure(SETUPS.address, andThePageMoves(hang(HANG_MS))));
  });

  test('without the handover, a hang doubles none, and the page waits', async () => {
    assertOnlyWaited(await measure(WITHOUT_HANDOVER, hang(HANG_MS)));
  });

  test('control: with hang_grace_ms 0 as well, that hang doubles some', async (t) => {
    assertSomeDoubled(t, await measure(WITHOUT_HANDOVER, hang(HANG_MS), { hang_grace_ms: 0 }));
  });

  test('a hang that outlasts hang_grace_ms doubles none', async () => {
    const result = await measure({ ...SETUPS.address, ...SHORT_TIMERS.setup }, hang(HANG_MS + 5000), SHORT_TIMERS.group);
    assertHandedOver(result, { statuses: ['504'] });
  });

  test('control: without the handover, that long hang doubles some', async (t) => {
    assertSomeDoubled(t, await measure({ ...WITHOUT_HANDOVER, ...SHORT_TIMERS.setup }, hang(HANG_MS + 5000), SHORT_TIMERS.group));
  });

  test('after a hang that turns into 503, the page moves', async () => {
    assertHandedOver(await measure(SETUPS.address, hangThen503(pageMoves)), { statuses: ['503'] });
  });

  test('control: without the handover, the page stays with those 503s', async () => {
    const { requests } = await measure(WITHOUT_HANDOVER, hangThen503((shop) => Promise.all([sleep(10_000), pageSends(shop, RECENT_REQUESTS)])));
    assert.deepEqual(new Set(requests.slice(-RECENT_REQUESTS).map(({ error }) => error)), new Set(['503']));
  });

  test('a crash doubles none, the page moves, and the log and doctor name the 502', async () => {
    const result = await measure(SETUPS.address, {
      async inject(shop) {
        await shop.host.stop('app', 'SIGKILL');
        await pageMoves(shop);
        return { log: shop.host.log('agent'), doctor: await shop.host.ctl('doctor').catch(String) };
      },
    });
    assertHandedOver(result, { statuses: ['502'] });
    assert.match(result.log, /Down.*502/);
    assert.match(result.doctor, /502/);
    assert.doesNotMatch(result.doctor, /hang|time(d )?out/);
  });

  test('an export that makes the BFF hang runs once', async () => {
    const result = await measure(SETUPS.address, blockingExport(HANG_MS));
    assertExportRanOnce(result);
    assertHandedOver(result);
  });

  test("with nginx's backups, a crash doubles none, and fails only those that the BFF had", async () => {
    const result = await measure(SETUPS.backups, crashWithSlowOrders);
    assertHandedOver(result, { statuses: ['502'] });
    assert.equal(result.crashed.state, 'down');
    assertEachAppliedOnce(result.requests.slice(-RECENT_REQUESTS));
  });

  test('with the client, an export that makes the BFF hang gets its response', async () => {
    const result = await measure(SETUPS.client, blockingExport(HANG_MS));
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
