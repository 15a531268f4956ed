// Runs the commands of docs/guide.md and the recipe for a dead host, and compares their output with the pages.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';
import { stepsOf } from './page.mjs';
import { startPlainSite } from './plain-site.mjs';

/**
 * Removes what differs between runs. The slots, and so the order of the rows, follow the order in which the hosts joined.
 * So does the first leader, and after it has resigned, either of the two other hosts can become the standby (rule C7).
 */
const withoutRunValues = (lines) => lines.map((line) => line.replace(/^\d+ +|table \S+/, '').replace(/\d+ ms +/, '')
  .replace(/(AVG is (bff-\d), standby is) (?!\2)bff-\d/, '$1 another host')).sort();

/** Types the block's commands, with the hosts of this run in place of those that the page names. */
async function follow(code, host, hosts) {
  const block = code.replaceAll(/(bff-|10\.0\.0\.)(\d)/g, (_, prefix, number) => prefix + hosts[number - 1].number);
  for (const { command, output } of stepsOf(block)) {
    const attempt = async () => {
      const printed = await host.root.run(command);
      assert.deepEqual(withoutRunValues(printed.trimEnd().split('\n')), withoutRunValues(output));
    };
    await (command === 'glbpctl pool' ? eventually(attempt) : attempt());
  }
}

/** Resolves, once the standby is ready, with the hosts in the page's order: a follower, the standby, the leader. */
function roles(site) {
  return eventually(async () => {
    const states = await site.each(async (host) => JSON.parse(await host.root.run('glbpctl status --json')).groups[0].state);
    assert.deepEqual([...states].sort(), ['Active', 'Listen', 'Standby']);
    return ['Listen', 'Standby', 'Active'].map((state) => site.hosts[states.indexOf(state)]);
  });
}

async function assertRefused(host, command, reason) {
  const { code, output } = await host.root.attempt(command);
  assert.equal(code, 1, output);
  assert.match(output, reason);
}

test('Commands', { timeout: 180_000 }, async (t) => {
  const site = await startPlainSite(t);

  await t.test('the overview is what glbpctl help prints', async () => {
    const [{ command, output }] = stepsOf(codeBlock('glbpctl-help'));
    assert.deepEqual((await site.hosts[0].root.run(command)).trimEnd().split('\n'), output);
  });

  await t.test('resign makes the standby the leader, and changes no weight', async () => {
    const hosts = await roles(site);
    await assertRefused(hosts[0], 'glbpctl resign web', /not the AVG/);
    await follow(codeBlock('resign-commands'), hosts[2], hosts);
  });

  await t.test('forget removes a dead host, but no working one', async () => {
    const [dead, standby, leader] = await roles(site);
    await assertRefused(leader, `glbpctl forget ${dead.name}`, /still in rotation/);
    dead.halt();
    await leader.untilWeights(site.hosts.map((host) => host === dead ? 0 : 100));
    await eventually(async () => assert.match((await leader.root.attempt('glbpctl doctor')).output, /glbpctl forget/));
    await follow(codeBlock('remove-dead-host'), leader, [dead, leader, standby]);
  });
});
