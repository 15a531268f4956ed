// The installed package under the tools that apps are built and tested with.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { launch } from '../../support/browser/engines.mjs';
import { echo } from './lib/echo.mjs';
import { folder, library, PROJECT, ROOT } from './lib/project.mjs';
import { listen } from './lib/server.mjs';

const FROM_GIT = join(ROOT, 'build/apps/git');
const gateway = await listen(echo);
// Nothing listens at the first URL, and its weight makes it the first choice.
const GATEWAYS = JSON.stringify([{ url: 'http://127.0.0.2:3999', weight: 65535 }, { url: gateway.url, weight: 1 }]);
// The warning about that gateway can come after the response, and Jest fails a test that logs after it has ended.
const CLIENT = `createGlbp({ gateways: ${GATEWAYS}, env: { warn() {} } })`;
const REQUIRE = `const axios = require('axios'), { createGlbp } = require('glbp-client'), { glbpAdapter } = require('glbp-client/axios');`;
const IMPORT = `import axios from 'axios'; import { createGlbp } from 'glbp-client'; import { glbpAdapter } from 'glbp-client/axios';`;
const GET = `axios.create({ adapter: glbpAdapter(${CLIENT}) }).get('/echo')`;
after(gateway.kill);

const run = (cwd, program, ...args) => promisify(execFile)(program, args, { cwd })
  .then(({ stdout }) => stdout.trim(), (error) => assert.fail(`${error.message}${error.stdout}`));
const tool = (name) => join(PROJECT, 'node_modules/.bin', name);
const installed = (project, path) => join(project, 'node_modules/glbp-client', path);

test('the git URL and the tarball give the same package', async () => {
  for (const path of ['dist', 'axios', 'lazy', 'node', 'vite', 'vue', 'virtual.d.ts'])
    assert.equal(await run(ROOT, 'diff', '-r', installed(PROJECT, path), installed(FROM_GIT, path)), '');
  const [tarball, git] = [PROJECT, FROM_GIT].map((project) => library(installed(project, 'package.json')));
  for (const field of ['name', 'version', 'engines', 'main', 'types', 'exports', 'dependencies', 'peerDependencies', 'peerDependenciesMeta'])
    assert.deepEqual(git[field], tarball[field], `"${field}" differs between package.json and client/package.json`);
});

for (const [source, project] of Object.entries({ tarball: PROJECT, 'git URL': FROM_GIT, 'tarball by pnpm': join(ROOT, 'build/apps/pnpm') })) {
  for (const [type, header] of Object.entries({ commonjs: REQUIRE, module: IMPORT })) {
    test(`installed from the ${source}, a ${type} script fails over and exits`, async () => {
      const script = `${header} ${GET}.then(({ data }) => console.log(data.url))`;
      assert.equal(await run(project, 'node', '--no-experimental-require-module', `--input-type=${type}`, '-e', script), '/echo');
    });

    test(`installed from the ${source}, glbp-client/node serves /health in a ${type} script`, async () => {
      const load = type === 'module' ? 'await import' : 'require';
      const script = `const { glbpGateway } = ${load}('glbp-client/node'), { createServer } = ${load}('node:http');
        const server = createServer().listen(0, '127.0.0.1', async () => {
          console.log((await fetch('http://127.0.0.1:' + server.address().port + '/health')).status);
          server.close();
        });
        glbpGateway(server, { site: 'https://shop.example.com' });`;
      assert.equal(await run(project, 'node', '--no-experimental-require-module', `--input-type=${type}`, '-e', script), '200');
    });
  }
}

test('Jest loads it without configuration, in Node and in jsdom', async () => {
  const dir = folder({
    'package.json': '{}',
    'node.test.js': `${REQUIRE} test('request', async () => expect((await ${GET}).status).toBe(200), 60000);`,
    'dom.test.js': `/**
       * @jest-environment jsdom
       * @jest-environment-options {"customExportConditions": ["node"]}
       */
      ${REQUIRE}
      const { createApp } = require('vue'), { createGlbpPlugin, useGLBP } = require('glbp-client/vue');
      test('component', () => {
        const app = createApp({ render: () => useGLBP().gatewayPool.value.length }).use(createGlbpPlugin(${CLIENT}));
        app.mount(document.body);
        expect(document.body.textContent).toBe('2');
        app.unmount();
      });`,
  });
  assert.equal(JSON.parse(await run(dir, tool('jest'), '--runInBand', '--json')).numPassedTests, 2);
});

// TypeScript 7 has no `moduleResolution: node`, which older apps still use.
for (const [compiler, moduleResolution, module] of [
  ['typescript', 'node16', 'node16'],
  ['typescript', 'bundler', 'esnext'],
  ['typescript-5.9', 'node', 'commonjs'],
  ['typescript-5.9', 'node16', 'node16'],
  ['typescript-5.9', 'bundler', 'esnext'],
]) {
  test(`${compiler} finds the types with moduleResolution ${moduleResolution}`, async () => {
    const compilerOptions = { moduleResolution, module, target: 'es2020', types: [], strict: true, esModuleInterop: true, skipLibCheck: true };
    const dir = folder({
      'package.json': '{}',
      'tsconfig.json': JSON.stringify({ compilerOptions }),
      'app.ts': `/// <reference types="glbp-client/virtual" />
        ${IMPORT}
        import plugin from 'glbp-client/vite';
        import { useGLBP } from 'glbp-client/vue';
        import { gateways } from 'virtual:glbp';
        import * as lazy from 'glbp-client/lazy';
        import * as lazyAxios from 'glbp-client/lazy/axios';
        import * as lazyVue from 'glbp-client/lazy/vue';
        const later: lazy.Glbp = lazy.createGlbp({ gateways });
        lazyVue.createGlbpPlugin(later);
        axios.create({ adapter: lazyAxios.glbpAdapter(later) });
        plugin({ config: useGLBP().status.value });
        axios.create({ adapter: glbpAdapter(createGlbp({ gateways })) }).get('/', { glbp: { retry: true } });
        // @ts-expect-error: the options are typed
        createGlbp({ gateways: 1 });`,
    });
    // Both packages provide `tsc`, so the link in node_modules/.bin could lead to either.
    assert.equal(await run(dir, join(PROJECT, 'node_modules', compiler, 'bin/tsc'), '--noEmit'), '');
  });
}

test('in a browser', async (t) => {
  const dir = folder({
    'gateway.json': `{ "frontend": { "gateways": ${GATEWAYS}, }, /* the agent's syntax */ }`,
    'vite.config.js': `import glbp from 'glbp-client/vite';
      export default { plugins: [glbp()], worker: { plugins: () => [glbp()] } };`,
    'index.html': '<script src="/glbp.min.js"></script><script type="module" src="/main.js"></script>',
    'main.js': `const worker = new Worker(new URL('./worker.js', import.meta.url), { type: 'module' });
      window.result = new Promise((resolve) => { worker.onmessage = worker.onerror = (event) => resolve(event.data ?? event.message); });`,
    'worker.js': `import { createGlbp } from 'glbp-client';
      import { gateways } from 'virtual:glbp';
      const glbp = createGlbp({ gateways });
      glbp.start();
      glbp.fetch('/echo').then(({ status }) => status, String).then((result) => postMessage(result));`,
  });
  await run(dir, tool('vite'), 'build');
  const express = library('express');
  const site = await listen(express().use(express.static(join(dir, 'dist')))
    .get('/glbp.min.js', express.static(installed(PROJECT, 'dist'))));
  t.after(site.kill);
  const tab = await launch(process.env.ENGINE);
  t.after(tab.close);
  await tab.goto(site.url);

  await t.test('a Worker built by Vite fails over', async () => {
    assert.equal(await tab.evaluate(() => window.result), 200);
  });

  await t.test('the script file works alone, also as window.fetch', async () => {
    const url = await tab.evaluate(async (gateways) => {
      const glbp = window.GlbpClient.createGlbp({ gateways });
      window.fetch = glbp.fetch;
      glbp.start();
      return (await fetch('/echo')).url;
    }, JSON.parse(GATEWAYS));
    assert.equal(url, `${gateway.url}/echo`);
  });
});
