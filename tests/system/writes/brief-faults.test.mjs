// A brief fault moves nobody, and a host that pauses doubles no POST. The wait before a reload must do no harm of its own.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { sleep } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { flapping, hostPause, oneStaysStalled, SETUPS, sharedHiccup } from '../../support/experiments/writes.mjs';
import { assertEachAppliedOnce, assertHandedOver, measure } from './lib/orders.mjs';

const assertAllWereDown = ({ logs }) => assert.match(logs, /gateways in rotation: 3[^]*gateways in rotation: 0/);

describe('brief faults', SIDE_BY_SIDE, () => {
  test("a shared database's hiccup reloads nothing and moves nobody, although one BFF recovers 2 s early", async () => {
    const result = await measure(SETUPS.address, sharedHiccup({ lateMs: 2000 }));
    assertAllWereDown(result);
    assert.deepEqual({ reloads: result.reloads, moved: result.moved }, { reloads: 0, moved: 0 }, result.logs);
    assertHandedOver(result, { statuses: ['503'], reloads: 0 });
  });

  // The pause outlasts both hold_ms and the short grace period.
  test('a host whose processes all pause doubles none', async () => {
    const { requests, logs } = await measure(SETUPS.address, hostPause(12_000));
    assert.match(logs, /is lost/, 'the other hosts did not notice the pause');
    assertEachAppliedOnce(requests);
  });

  test('if one host stays stalled after a shared stall, its slow reload still precedes the reset', async () => {
    const result = await measure(SETUPS.address, oneStaysStalled(20_000));
    assertAllWereDown(result);
    assertHandedOver(result);
    assert.notEqual(result.reloads, 0, result.logs);
  });

  test('the page leaves a BFF that returns 503 for 1 s in every 2.3 s', async () => {
    const result = await measure(SETUPS.address, {
      async inject(shop) {
        const hasLeft = async () => (await shop.page('requests')).some(({ node }) => node && node !== shop.host.name);
        for (let flaps = 0; !await hasLeft(); flaps++) {
          assert.ok(flaps < 30, shop.logs());
          await flapping(1).inject(shop);
          await sleep(1300);
        }
      },
    });
    assertHandedOver(result, { statuses: ['503'], reloads: result.reloads });
  });
});
