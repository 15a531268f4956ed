// When tests/bench/writes.mjs --against marks a cell as worse.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { figuresOf, findWorse } from '../../support/experiments/writes/verdict.mjs';

const CALM = { failed: 0, twice: 0, slow: 0, longestMs: 100, reloads: 0, largestShare: 20, stranded: 0 };

/** Each run is what the old and the new release had, beyond CALM. All of them must be used. */
async function worseIn(...runs) {
  const { worse } = await findWorse(async () => runs.shift().map((figures) => ({ ...CALM, ...figures })));
  assert.deepEqual(runs, []);
  return worse;
}

const thrice = (before, after) => worseIn([before, after], [before, after], [before, after]);

test('a cell that is the same or better runs once, and is not marked', async () => {
  assert.deepEqual(await worseIn([{}, {}]), []);
  assert.deepEqual(await worseIn([{ twice: 12, reloads: 4, largestShare: 60 }, {}]), []);
});

test('each figure is marked just beyond its margin, and not within it', async () => {
  for (const [name, before, limit] of [
    ['failed', 0, 5], ['failed', 100, 115], ['twice', 0, 0], ['twice', 12, 15], ['slow', 20, 27],
    ['longestMs', 20_000, 22_500], ['reloads', 3, 3], ['largestShare', 30, 36], ['stranded', 0, 3],
  ]) {
    assert.deepEqual(await worseIn([{ [name]: before }, { [name]: limit }]), []);
    assert.deepEqual(await thrice({ [name]: before }, { [name]: limit + 1 }), [name]);
  }
});

test('a figure that improved does not excuse one that got worse', async () => {
  assert.deepEqual(await thrice({ twice: 20 }, { reloads: 4, largestShare: 60 }), ['reloads', 'largestShare']);
});

test('only a figure that is worse in all three runs is marked', async () => {
  assert.deepEqual(await worseIn([{}, { twice: 1 }], [{}, {}]), []);
  assert.deepEqual(await worseIn([{}, { twice: 1 }], [{}, { failed: 9 }]), []);
  assert.deepEqual(await worseIn([{}, { twice: 1, reloads: 1 }], [{}, { twice: 1, reloads: 1 }], [{}, { reloads: 1 }]), ['reloads']);
});

test('a figure is not marked if the old release has done as badly in another run', async () => {
  assert.deepEqual(await worseIn([{ reloads: 1 }, { reloads: 2 }], [{ reloads: 2 }, { reloads: 3 }]), []);
  assert.deepEqual(await worseIn([{ failed: 3 }, { failed: 18 }], [{ failed: 13 }, { failed: 28 }], [{ failed: 8 }, { failed: 23 }]), ['failed']);
});

test('the figures count the requests of a result', () => {
  const requests = [{ ms: 1000, error: '502' }, { ms: 1001, applied: 2 }, { ms: 3000, applied: 2 }, { ms: 2000 }];
  const result = { requests, failed: requests.slice(0, 1), twice: requests.slice(1, 3), longestMs: 3000, reloads: 4, largestShare: 60, stranded: 5 };
  assert.deepEqual(figuresOf(result), { failed: 1, twice: 2, slow: 3, longestMs: 3000, reloads: 4, largestShare: 60, stranded: 5 });
});
