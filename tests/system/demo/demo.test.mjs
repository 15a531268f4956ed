// The page of the real deploy/demo in Chromium. Each case starts its own demo.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { Chromium } from '../browser/lib/browser.mjs';
import { buttons } from './buttons.mjs';
import { NODES, RunningDemo } from './running-demo.mjs';
import { statements } from './statements.mjs';
import { Visitor } from './visitor.mjs';

function demoTest(name, run) {
  test(name, async (t) => {
    const demo = new RunningDemo();
    const browser = new Chromium();
    const visitors = [];
    t.after(async () => {
      await browser.stop();
      await demo.stop();
    });
    await Promise.all([demo.start(), browser.start()]);
    const open = async (query) => {
      const visitor = await Visitor.open(browser, query);
      visitors.push(visitor);
      return visitor;
    };
    await run({ t, demo, open });
    assert.deepEqual(visitors.flatMap(({ tab }) => tab.errors), []);
  });
}

for (const [name, run] of Object.entries({ ...buttons, ...statements })) demoTest(name, run);

demoTest('quitting ends the hosts that the page has started, and disables its buttons', async ({ demo, open }) => {
  const visitor = await open();
  await visitor.press('all', 'All off');
  await visitor.press('all', 'Restore all');
  demo.type('q');
  assert.deepEqual(await demo.closed, [0, null]);
  assert.ok(!existsSync(demo.dir));
  for (const node of NODES) assert.deepEqual([(await demo.request(node, '/health')).status, await demo.pool(node)], ['refused', undefined]);
  await visitor.complaint.getByText('The demo does not respond').waitFor();
  for (const row of ['top', 'all', ...NODES]) await visitor.offers(row, []);
});
