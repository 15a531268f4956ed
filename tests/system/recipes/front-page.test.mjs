// "The whole idea" of README.md: runs its configuration on three hosts, and compiles its Vue code.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { converged, oneAvg, weighs } from '../../support/cluster/predicates.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { readPage } from '../../support/markdown.mjs';
import { stepsOf } from './page.mjs';

const [config, poolBlock, logBlock, plugin, component] =
  readPage('README.md').section(/^The whole idea/).codes().map((code) => code.replaceAll('10.0.0.', '10.77.0.'));

const pick = (object, like) => Object.fromEntries(Object.keys(like).map((key) => [key, object[key]]));
const withoutRunValues = (text) => text.replaceAll(/silent for \d+ ms|term \d+/g, '...');

clusterTest('the configuration gives the pool and the log lines that the page shows', { n: 3, started: false }, async (cluster) => {
  const { hosts, names } = cluster;
  const until = (what, predicate) => cluster.until(now(), predicate, { timeout: 30000, what });
  for (const host of hosts) {
    // The test hosts share one host name and one file system.
    const { node, state_dir, control } = host.config;
    host.config = { ...JSON.parse(config), node, state_dir, control };
    host.startAgent();
    await until(`the start of ${node}`, converged(names.slice(0, host.i)));
  }
  // Starting in turn has fixed the slots. Now bff-3 takes over, and keeps the leadership when the others return.
  for (const host of hosts.slice(0, 2)) {
    host.expectExit = true;
    await host.agent.end();
  }
  await until('the leadership of bff-3', oneAvg(['bff-3']));
  hosts[1].startAgent();
  await until('the standby', converged(['bff-2', 'bff-3']));
  hosts[0].startAgent();
  await until('the return of bff-1', converged(names));
  await hosts[0].fault({ status: 503 });
  await until('the failed check', weighs(names, 'bff-1', 0, 'down'));

  const [{ command, output }] = stepsOf(poolBlock);
  const shown = JSON.parse(output.join('\n'));
  const [program, ...args] = hosts[1].argv(command.split(' '));
  const printed = spawnSync(program, args, { encoding: 'utf8', env: { ...process.env, no_proxy: '*' } }).stdout;
  for (const served of [JSON.parse(printed), ...await Promise.all(hosts.map((host) => host.json('/pool', 8080)))]) {
    const gateways = served.gateways.map((gateway) => pick(gateway, shown.gateways[0]));
    assert.deepEqual({ ...pick(served, shown), gateways }, shown);
  }

  const earlier = hosts[1].agentLog().length;
  hosts[2].crash();
  const [{ output: lines }] = stepsOf(logBlock);
  assert.equal(lines.length, 3);
  for (const line of lines)
    await until(line, () => withoutRunValues(hosts[1].agentLog().slice(earlier)).includes(withoutRunValues(line)));
});

test('the plugin call and the component compile', (t) => {
  const example = resolve('client/example');
  mkdirSync(join(example, 'build'), { recursive: true });
  const dir = mkdtempSync(join(example, 'build/readme-'));
  t.after(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'tsconfig.json'), JSON.stringify({ extends: '../../tsconfig.json', include: ['.'] }));
  writeFileSync(join(dir, 'App.vue'), component);
  writeFileSync(join(dir, 'main.ts'), `
    import { createApp } from 'vue'
    import { createGlbpPlugin } from 'glbp-client/vue'
    import App from './App.vue'
    const app = createApp(App)
    ${plugin}`);
  const { status, stdout } = spawnSync(join(example, 'node_modules/.bin/vue-tsc'), ['--noEmit', '-p', dir], { encoding: 'utf8' });
  assert.equal(status, 0, stdout);
});
