// Rows that share a site stay independent of each other.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

/** Runs a file with the rows a, b and c, in which that step fails once. Returns the steps with the numbers of their sites, and the failed rows. */
function runRows(failingStep, concurrency = 1) {
  const script = `import { describe, test } from 'node:test';
    import { shareSite } from './tests/support/shared-site.mjs';
    let sites = 0, failing = '${failingStep}';
    const step = (name) => async (site) => {
      console.error(name + site);
      await new Promise(setImmediate);
      if (name !== failing) return;
      failing = '';
      throw new Error(name);
    };
    const onSite = shareSite({ create: () => ++sites, start: step('start'), restore: step('restore'), remove: step('remove') });
    describe('rows', { concurrency: ${concurrency} }, () => { for (const row of 'abc') test(row, () => onSite(step(row))); });`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--test-reporter=tap', '--input-type=module', '--eval', script], { encoding: 'utf8', env: {} });
  return [stderr.trim().replaceAll('\n', ' '), stdout.match(/(?<=^ +not ok \d - )\w$/gm) ?? []];
}

for (const [name, failingStep, steps, failedRows] of [
  ['rows share one site, which is restored after each', '', 'start1 a1 restore1 b1 restore1 c1 restore1 remove1', []],
  ['after a failed row, the next gets a new site', 'b', 'start1 a1 restore1 b1 remove1 start2 c2 restore2 remove2', ['b']],
  ['a row fails if its site cannot be restored', 'restore', 'start1 a1 restore1 remove1 start2 b2 restore2 c2 restore2 remove2', ['a']],
  ['a site that does not start fails one row', 'start', 'start1 remove1 start2 b2 restore2 c2 restore2 remove2', ['a']],
]) {
  test(name, () => assert.deepEqual(runRows(failingStep), [steps, failedRows]));
}

test('rows that run side by side have a site each', () => {
  const [steps, failedRows] = runRows('', 3);
  assert.deepEqual([steps.match(/\b[abc]\d/g), steps.match(/remove/g).length, failedRows], [['a1', 'b2', 'c3'], 3, []]);
});
