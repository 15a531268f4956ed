// "A report that makes its BFF hang" of client/recipes.md, with three gateways whose event loops really block.
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { folder } from './lib/project.mjs';
import { recipesFor } from './lib/shop.mjs';

/** Well over the 10 s after which the client gives up on a silent gateway. */
const BLOCK_MS = 18000;

/** Runs the recipe after `edit`. Returns its result, and the number of gateways that it blocked. */
async function runReport(t, edit) {
  let blocked = 0;
  const urls = await Promise.all([1, 2, 3].map(async () => {
    const bff = fork(new URL('lib/blocking-bff.mjs', import.meta.url), [String(BLOCK_MS)], { execArgv: [] });
    t.after(() => bff.kill('SIGKILL'));
    const [url] = await once(bff, 'message');
    bff.on('message', () => blocked++);
    return url;
  }));
  const code = edit(recipesFor(1)['report.ts']).replace(/gateways: \[.*?\]/, `gateways: ${JSON.stringify(urls)}`);
  const { patient, report } = await import(join(folder({ 'report.mjs': `${code}\nexport { patient }` }), 'report.mjs'));
  t.after(() => patient.stop());
  return { result: await report().then((response) => response.text(), ({ name }) => name), blocked };
}

describe('a report that blocks its BFF', SIDE_BY_SIDE, () => {
  test('is sent once and completes with the recipe', async (t) => {
    assert.deepEqual(await runReport(t, (code) => code), { result: 'report', blocked: 1 });
  });
  test('blocks other gateways without retry: false', async (t) => {
    const { blocked } = await runReport(t, (code) => code.replace('retry: false', ''));
    assert.ok(blocked > 1, `${blocked} blocked`);
  });
  test('fails without deadAfter', async (t) => {
    assert.deepEqual(await runReport(t, (code) => code.replace(/deadAfter: \w+,/, '')), { result: 'GlbpError', blocked: 1 });
  });
});
