// Existing sites adopt glbpd by step 1 of docs/nginx-cors.md, and behave as before.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SIDE_BY_SIDE } from '../../../support/concurrency.mjs';
import { startBrowser } from './browser.mjs';
import { without } from './steps.mjs';
import { tryShape } from './trial.mjs';

/** Tests each of these rows of table.mjs or names.mjs with all of its steps, and without each step or line that it needs. */
export function testShapes(shapes) {
  test('an existing site', SIDE_BY_SIDE, async (t) => {
    const visit = await startBrowser(t);
    await Promise.all(Object.entries(shapes).flatMap(([name, shape]) => {
      const { steps = [], needs = {}, otherwise } = shape;
      const fails = (omitted, taken, error) =>
        t.test(`${name}: fails without ${omitted}`, (trial) => assert.rejects(tryShape(trial, shape, taken, visit), error));
      return [
        t.test(name, (trial) => tryShape(trial, shape, steps, visit)),
        ...steps.map((_, index) => fails(`the owner's step ${index + 1}`, steps.toSpliced(index, 1), otherwise)),
        ...Object.entries(needs).map(([line, error]) => fails(`our ${line}`, [...steps, without(line)], error)),
      ];
    }));
  });
}
