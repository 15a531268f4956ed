// The retry that the cluster and forward suites share must excuse a missed time limit, and nothing else.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retryIfSlow, within } from '../../support/cluster/testing.mjs';

const [FAST, SLOW] = [10, 1000];

/** Runs a test whose attempts take these times and then call `check`. Resolves with the number of attempts, and the error. */
async function runAttempts(times, check = () => {}) {
  const t = { name: 'sample', diagnostic() {} };
  let attempts = 0;
  const error = await retryIfSlow(t, () => {
    check(within(t, 'the move', times[attempts++], FAST));
  }).catch(({ message }) => message);
  return { attempts, error };
}

test('a test that missed only a time limit is retried once', async () => {
  assert.deepEqual(await runAttempts([FAST]), { attempts: 1, error: undefined });
  assert.deepEqual(await runAttempts([SLOW, FAST]), { attempts: 2, error: undefined });
  assert.deepEqual(await runAttempts([SLOW, SLOW, FAST]), { attempts: 2, error: 'the move: 1000 ms, over 3 x 10 ms' });
});

test('a failure after a missed time limit is not retried', async () => {
  assert.deepEqual(await runAttempts([SLOW, FAST], () => assert.fail('lost a request')), { attempts: 1, error: 'lost a request' });
});

test('no test passes without an assertion that it makes only when it is in time', async () => {
  const check = (isInTime) => isInTime && assert.fail('an address moved');
  assert.deepEqual(await runAttempts([SLOW, FAST], check), { attempts: 2, error: 'an address moved' });
  assert.deepEqual(await runAttempts([SLOW, SLOW], check), { attempts: 2, error: 'the move: 1000 ms, over 3 x 10 ms' });
});
