// README.md: runs its configuration on three hosts, and compiles its Vue code.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { codeBlocks } from '../../support/manual.mjs';
import { replace } from './page.mjs';
import { Site } from './site.mjs';

const [config, commands, vueCode] = codeBlocks('readme-config', 'readme-commands', 'readme-vue');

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
