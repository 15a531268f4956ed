// README.md: follows its election as an ordinary user, runs its configuration on three hosts, and compiles its Vue code.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { readPage } from '../../support/markdown.mjs';
import { replace, stepsOf } from './page.mjs';
import { Site } from './site.mjs';

const page = readPage('README.md');
const [config, commands, vueCode] = page.section('Use it').codes();

const pick = (object, like) => Object.fromEntries(Object.keys(like).map((key) => [key, object[key]]));
const withoutRunValues = (text) => text.replaceAll(/silent for \d+ ms/g, '...');

test('the election prints what the page shows, and leaves no agent running', { timeout: 120_000 }, async (t) => {
  const site = new Site();
  t.after(() => site.remove());
  const [file, session] = page.section('Watch an election').codes();
  const steps = stepsOf(session);
  const [, readPool, killLeader] = steps;
  const [laptop] = await site.boot(1);
  const user = laptop.shell('dev');
  await user.run('ln -s /run/tools build');
  await user.save(file, 'three.json');

  // One shell runs all steps, since they share a variable. Nothing listens at its proxy.
  const setProxy = 'export http_proxy=http://127.0.0.1:3128';
  await user.run([setProxy, ...steps.map(({ command }, index) => `{ ${command}; } >step-${index}`), 'wait'].join('\n'));
  const printedBy = (step) => user.run(`cat step-${steps.indexOf(step)}`);

  const shown = JSON.parse(readPool.output.join('\n'));
  const served = JSON.parse(await printedBy(readPool));
  const gateways = served.gateways.map((gateway) => pick(gateway, shown.gateways[0]));
  assert.deepEqual({ ...pick(served, shown), gateways }, shown);

  const log = withoutRunValues(await printedBy(killLeader));
  assert.deepEqual(log.match(/%GLBP.*\)/g), killLeader.output.map(withoutRunValues));
  assert.equal(await user.run('ss -Hlun sport = 3222'), '');
});

test("the configuration serves the pool at the app's URLs, and takes a failed gateway out", { timeout: 120_000 }, async (t) => {
  const site = new Site();
  t.after(() => site.remove());
  const [bff1] = await site.install(`// /etc/glbpd/gateway.json\n${config}`);
  await site.start();
  await bff1.untilWeights([10, 10, 10]);
  await bff1.root.type(replace(commands, 'sudo ', ''));
  await bff1.root.run('touch /run/unhealthy');
  await site.each((host) => host.untilWeights([0, 10, 10]));

  for (const agent of vueCode.match(/http:[^']+/g)) {
    const { gateways } = await bff1.getJson(agent);
    assert.deepEqual(gateways.map(({ url, state }) => `${url} ${state}`).sort(),
      ['http://10.0.0.1:3000 down', 'http://10.0.0.2:3000 active', 'http://10.0.0.3:3000 active']);
  }
});

test('the Vue code compiles', (t) => {
  const example = resolve('client/example');
  mkdirSync(join(example, 'build'), { recursive: true });
  const dir = mkdtempSync(join(example, 'build/readme-'));
  t.after(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'tsconfig.json'), JSON.stringify({ extends: '../../tsconfig.json', include: ['.'] }));
  writeFileSync(join(dir, 'main.ts'), `
    import { createApp } from 'vue'
    const app = createApp({})
    ${vueCode}
    export { loadOrders }`);
  const { status, stdout } = spawnSync(join(example, 'node_modules/.bin/vue-tsc'), ['--noEmit', '-p', dir], { encoding: 'utf8' });
  assert.equal(status, 0, stdout);
});
