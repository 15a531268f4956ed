// Which results the assertions of lib/orders.mjs accept.
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { assertEachAppliedOnce, assertHandedOver, assertSomeDoubled, LAST_REQUESTS } from './lib/orders.mjs';

const SERVED = { applied: 1 };
const REFUSED = { error: '502', applied: 0 };
const CLOSED = { error: 'Failed to fetch', applied: 0 };
const RECOVERY = Array(LAST_REQUESTS).fill(SERVED);

const resultOf = (requests) =>
  ({ requests, failed: requests.filter(({ error }) => error), twice: requests.filter(({ applied }) => applied > 1), logs: '' });

const accepts = (requests, allowed) => assertHandedOver(resultOf(requests), allowed);
const rejects = (requests, allowed, message) => assert.throws(() => accepts(requests, allowed), { name: 'AssertionError', message });

test('a handover may fail the allowed requests, if the last ones succeed', () => {
  accepts(RECOVERY);
  accepts([CLOSED, ...RECOVERY]);
  accepts([SERVED, REFUSED, REFUSED, CLOSED, CLOSED, ...RECOVERY], { statuses: ['502'], reloads: 2 });
});

test('a page that sent too few requests was not handed over', () => {
  rejects([], {}, /sent only 0 requests/);
  rejects(RECOVERY.slice(1), {}, /sent only/);
});

test('no allowance covers the last requests', () => {
  rejects(Array(500).fill(REFUSED), { statuses: ['502'] }, /of the last/);
  rejects(Array(500).fill(CLOSED), { reloads: Infinity }, /of the last/);
  rejects([...RECOVERY, REFUSED], { statuses: ['502'] }, /1 of the last/);
  rejects([...RECOVERY, CLOSED, ...RECOVERY.slice(1)], {}, /1 of the last/);
});

test('a recovery excuses no request that was doubled, lost, or failed beyond the allowance', () => {
  rejects([{ applied: 2 }, ...RECOVERY], {}, /1 were applied twice/);
  rejects([{ applied: 0 }, ...RECOVERY], {}, /applied: 0/);
  rejects([REFUSED, ...RECOVERY], { statuses: ['503'] }, /502/);
  rejects([CLOSED, CLOSED, ...RECOVERY], {}, /Failed to fetch/);
  rejects([{ ...CLOSED, applied: 1 }, ...RECOVERY], {}, /Failed to fetch/);
});

test('"each applied once" needs a request, and allows no other outcome', () => {
  assertEachAppliedOnce([SERVED]);
  for (const requests of [[], [SERVED, { ...REFUSED, applied: 1 }], [SERVED, { applied: 0 }], [SERVED, { applied: 2 }]])
    assert.throws(() => assertEachAppliedOnce(requests), assert.AssertionError);
});

test('a control needs a request that was doubled', () => {
  const t = { diagnostic: mock.fn() };
  assertSomeDoubled(t, resultOf([{ applied: 2 }]));
  for (const requests of [[], RECOVERY]) assert.throws(() => assertSomeDoubled(t, resultOf(requests)), assert.AssertionError);
});
