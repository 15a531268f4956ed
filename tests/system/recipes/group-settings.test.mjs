// Adds the group's keys that docs/pool.md and docs/guide.md show to the running site of the tutorial.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AGENT_FILE } from '../../support/https-setup.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { startPlainSite } from './plain-site.mjs';

const FILE = '/etc/glbpd/gateway.json';

const CACHE = codeBlock('cache-check');
const OTHERS = [
  codeBlock('panic-threshold'),
  codeBlock('slow-start'),
  codeBlock('fast-timers'),
  codeBlock('two-sites-labels'),
  codeBlock('two-sites-timers'),
];

const parseFile = (file) => JSON.parse(file.replace(/^\/\/.*/, ''));
const parseKeys = (keys) => JSON.parse(`{${keys}}`);

test("a reader who copies the cache's example keeps the checks of either setup", () => {
  const kept = parseKeys(CACHE).checks.filter(({ name }) => name !== 'cache');
  const files = [codeBlock('tutorial-config'), AGENT_FILE];
  for (const file of files) assert.deepEqual(kept, parseFile(file).groups[0].checks);
});

test("a group's keys", { timeout: 180_000 }, async (t) => {
  const site = await startPlainSite(t);
  const [bff1, bff2] = site.hosts;
  const original = parseFile(await bff1.root.run(`cat ${FILE}`));

  async function reloadWith(keys) {
    await bff1.root.save(JSON.stringify({ ...original, groups: [{ ...original.groups[0], ...parseKeys(keys) }] }), FILE);
    await bff1.root.run('glbpctl reload');
  }

  await t.test('a dead cache lowers the weight to 40, also after a restart of the BFF', async () => {
    await reloadWith(CACHE);
    await bff2.untilWeights([40, 100, 100]);
    await bff1.stopGateway();
    await bff2.untilWeights([0, 100, 100]);
    await bff1.startGateway();
    await bff2.untilWeights([40, 100, 100]);
  });

  await t.test('the agent accepts each of the other examples as keys of its group', async () => {
    for (const keys of OTHERS) await reloadWith(keys);
    await bff2.untilWeights([100, 100, 100]);
  });
});
