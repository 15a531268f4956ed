// The code of docs/health.md in built Nuxt and Next apps. ../setup/health*.test.mjs have the lighter frameworks.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { sleep } from '../../support/cluster/sh.mjs';
import { assertExitsAfterDrain, TAKE_ORDER } from '../../support/drained-exit.mjs';
import { assertFollowsHealth, fileOf, SITE_AND_READY, startAgent, startGateway } from '../../support/health-route.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { until } from '../../support/wait.mjs';
import { buildNuxt, folder, PROJECT } from './lib/servers.mjs';

const exec = promisify(execFile);

test('Nuxt with a login middleware', async (suite) => {
  const code = codeBlock('health-nuxt');
  const file = fileOf(code);
  const server = await buildNuxt({
    [file]: SITE_AND_READY + code,
    'server/routes/order.post.js': `${TAKE_ORDER} export default defineEventHandler(() => takeOrder().then(() => 'taken'))`,
    'app/pages/[...path].vue': '<template>shop</template>',
    'app/middleware/login.global.js': "export default defineNuxtRouteMiddleware(({ path }) => path === '/login' || navigateTo('/login'))",
  });
  const start = (t, env) => startGateway(t, server, { env: { HOST: '127.0.0.1', ...env } });

  await suite.test('the route', async (t) => assertFollowsHealth(t, await start(t)));

  await suite.test('exits after a drain, although a page had a POST running', (t) => assertExitsAfterDrain(t, (env) => start(t, env)));
});

// With trailingSlash, Next would redirect a route of its own.
test('Next with trailingSlash', async (suite) => {
  const code = codeBlock('health-next');
  const file = fileOf(code);
  const advised = readPage('docs/health.md').section('Next').spans.find((span) => span.includes('HOSTNAME')) ?? assert.fail('the page does not set HOSTNAME');
  const dir = folder({
    'next.config.mjs': `export default ${JSON.stringify({ output: 'standalone', outputFileTracingRoot: PROJECT, trailingSlash: true })}`,
    'ready.js': `${SITE_AND_READY} export { site, ready }`,
    [file]: code.replace(/^ *glbpGateway\(/m, "const { site, ready } = await import('./ready.js')\n$&"),
    'app/order/route.js': `${TAKE_ORDER} export const POST = () => takeOrder().then(() => new Response())`,
  });
  await exec(join(PROJECT, 'node_modules/.bin/next'), ['build'], { cwd: dir, env: { ...process.env, NEXT_TELEMETRY_DISABLED: '1' } });
  const start = (t, env, assignment = advised) => startGateway(t, join(dir, '.next/standalone', basename(dir), 'server.js'),
    { env: { ...env, ...Object.fromEntries([assignment.split('=')]) }, started: /Ready in/ });

  await suite.test('the route', async (t) => {
    const gateway = await start(t);
    // Next listens before it runs register().
    await until('the route is there', async () => (await fetch(`${gateway.url}/health`, { redirect: 'manual' })).ok);
    // That request's run of ready() is shared for 200 ms. Probes within that time would cause no run of their own.
    await sleep(250);
    await assertFollowsHealth(t, gateway);
  });

  await suite.test('exits after a drain, although a page had a POST running', (t) => assertExitsAfterDrain(t, (env) => start(t, env)));

  await suite.test("bound to the address of Debian's host name, it never gets traffic", async (t) => {
    const { url } = await start(t, {}, 'HOSTNAME=127.0.1.1');
    await (await startAgent(t, url)).stays('out');
  });
});
