// Runs the plain fetch of docs/internals/writing-a-client.md against real agents.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Recipe, stepsOf } from './page.mjs';
import { startPlainSite } from './plain-site.mjs';

const TITLE = 'Fetch the pool without the client';
const CHOICES = 10_000;

/** Follows the page's code, and prints how often it chooses each gateway. */
const COUNT = `
const counts = {};
for (let k = 0; k < ${CHOICES}; k++) {
  const { id } = chooseGateway(pool);
  counts[id] = (counts[id] ?? 0) + 1;
}
console.log(JSON.stringify(counts));`;

/** The reason in a warning is worded by Node. */
const withoutReason = (line) => line.split(': ')[0];

test(TITLE, { timeout: 180_000 }, async (t) => {
  const recipe = new Recipe('An example', 'internals/writing-a-client.md');
  const code = recipe.take('own-client');
  const [{ command, output }] = stepsOf(recipe.take('own-client-output'));
  const site = await startPlainSite(t);
  const [bff1, bff2, bff3] = site.hosts;
  const user = bff3.shell('dev');
  await user.save(code, 'pool.mjs');
  await user.save(code + COUNT, 'count.mjs');

  const untilWeights = (weights, hosts = site.hosts) => Promise.all(hosts.map((host) => host.untilWeights(weights)));

  /** A share of 0 must be exact. The others may be off by six standard deviations. Resolves with the warnings. */
  async function assertShares(shares) {
    const lines = (await user.run('node count.mjs 2>&1')).trim().split('\n');
    const counts = JSON.parse(lines.pop());
    assert.match(lines.pop(), /^http:\/\/10\.0\.0\.\d:3000\/api\/hello 200$/);
    for (const [k, { name }] of site.hosts.entries())
      assert.ok(Math.abs((counts[name] ?? 0) / CHOICES - shares[k]) <= (shares[k] && 0.03), `${name}: ${JSON.stringify(counts)}`);
    return lines;
  }

  await t.test('it follows the weights, and warns of nothing while all is well', async () => {
    await bff2.root.run('glbpctl weight web 50');
    await untilWeights([100, 50, 100]);
    assert.deepEqual(await assertShares([0.4, 0.2, 0.4]), []);
  });

  await t.test('it uses every gateway while all checks fail', async () => {
    await site.each((host) => host.root.run('touch /run/unhealthy'));
    await untilWeights([0, 0, 0]);
    await assertShares([1 / 3, 1 / 3, 1 / 3]);
    await site.each((host) => host.root.run('rm /run/unhealthy'));
  });

  await t.test('it never chooses a gateway of weight 0 while another has weight', async () => {
    await bff2.root.run('glbpctl drain web');
    await untilWeights([100, 0, 100]);
    await assertShares([0.5, 0, 0.5]);
  });

  await t.test('it passes a hung agent, and prints what the page shows', async () => {
    await bff1.stopGateway();
    bff1.agent.kill('SIGSTOP');
    await untilWeights([0, 0, 100], [bff2, bff3]);
    const printed = (await user.run(`${command} 2>&1`)).trim().split('\n');
    assert.deepEqual(printed.map(withoutReason), output.map(withoutReason));
  });

  await t.test('it passes a dead agent too', async () => {
    bff2.agent.kill('SIGKILL');
    await bff2.agent.exited;
    const warnings = await assertShares([0, 0, 1]);
    assert.deepEqual(warnings.map((line) => new URL(withoutReason(line)).hostname), ['10.0.0.1', '10.0.0.2']);
  });

  await t.test('it fails with a clear error when no agent responds', async () => {
    await bff3.agent.end();
    const result = await user.attempt(command);
    assert.equal(result.code, 1);
    assert.match(result.output, /^Error: no agent has served the pool$/m);
  });
});
