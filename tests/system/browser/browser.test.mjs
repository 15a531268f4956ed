// The example app in Chromium, on real agents and BFFs: what its users notice of a fault.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { retryMissedLimits } from '../../support/retry.mjs';
import { agents } from './cases/agents.mjs';
import { gateways } from './cases/gateways.mjs';
import { labels } from './cases/labels.mjs';
import { operator } from './cases/operator.mjs';
import { pages } from './cases/pages.mjs';
import { starts } from './cases/starts.mjs';
import { Chromium } from './lib/browser.mjs';
import { missedLimits, printTable } from './lib/measure.mjs';
import { World } from './lib/world.mjs';

const world = new World();
const browser = new Chromium();
let failed = false;

before(async () => {
  await Promise.all([world.start(), browser.start()]);
});

after(async () => {
  printTable();
  await browser.stop();
  await world.stop(failed);
});

async function runOnce(name, run) {
  missedLimits.length = 0;
  const context = await browser.context();
  try {
    await run({ name, world, context });
  } finally {
    await context.close();
    await world.mend();
  }
  return missedLimits;
}

for (const [name, run] of Object.entries({ ...gateways, ...agents, ...starts, ...pages, ...labels, ...operator }))
  test(name, { timeout: 240000 }, async (t) => {
    try {
      assert.deepEqual(await retryMissedLimits(t, () => runOnce(name, run)), []);
    } catch (error) {
      failed = true;
      throw error;
    }
  });
