// The table of a busy site.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printSummary } from './report.mjs';

test("a busy site's row gives the median of five or more runs, and compares each run with nginx's of the same seed", (t) => {
  const systems = [{ name: 'tree' }, { name: 'nginx' }];
  const log = t.mock.method(console, 'log', () => {});
  function rowOf(runs) {
    printSummary(['busy-80'], systems, runs.flatMap((medians, seed) => medians.map((medianMs, k) =>
      ({ row: 'busy-80', system: systems[k], seed, result: { medianMs, extraShare: 0, cpu: { machine: 0 }, sent: 1 } }))));
    return log.mock.calls.map((call) => call.arguments[0]).findLast((line) => line.startsWith('| 80 % busy'));
  }
  const runs = [[600, 1000], [800, 400], [750, 500], [1800, 600], [700, 700]];
  assert.equal(rowOf(runs), '| 80 % busy | 0.75 s (0.60 to 1.80); 0.0 % | 0.60 s (0.40 to 1.00); 0.0 % | 1.5 (0.6 to 3.0) |');
  assert.equal(rowOf(runs.slice(0, 3)), '| 80 % busy | 0.60 to 0.80 s; 0.0 % | 0.40 to 1.00 s; 0.0 % | 0.6 to 2.0 |');
});
