// With the files of docs/nginx-cors.md, the client retries a write that nginx could not deliver, and no other.
import { test } from 'node:test';
import { siteWith } from './shapes/site-file.mjs';
import { addInclude, takeHostSteps } from './shapes/steps.mjs';
import { CASES, ROUTES } from './unsent/cases.mjs';
import { Shop } from './unsent/shop.mjs';
import { startTrial } from './unsent/trial.mjs';

const FILE = takeHostSteps(addInclude(siteWith(ROUTES)));

test('GLBP-Unsent', async (t) => {
  const check = await startTrial(t, new Shop(t, { file: FILE }));
  for (const [name, row] of Object.entries(CASES)) await t.test(name, () => check(row));
});
