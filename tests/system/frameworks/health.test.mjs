// The routes of docs/health.md in built Nuxt and Next apps. ../setup/health.test.mjs has the lighter frameworks.
import { execFile } from 'node:child_process';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { assertExitsAfterDrain, TAKE_ORDER } from '../../support/drained-exit.mjs';
import { assertFollowsHealth, clientFinds, IS_READY, section, startAgent, startGateway } from '../../support/health-route.mjs';
import { buildNuxt, folder, PROJECT } from './lib/servers.mjs';

const exec = promisify(execFile);

/** Serves the page's route at /health, and the same code for GET alone at /get/health. Returns a function that starts the app. */
async function nuxtWith(config, files) {
  const { route, file } = section('Nuxt');
  const server = await buildNuxt({ [file]: IS_READY + route, 'server/routes/get/health.get.ts': IS_READY + route, ...files }, config);
  return (t) => startGateway(t, server, { env: { HOST: '127.0.0.1' } });
}

test('Nuxt with ssr: false', async (suite) => {
  const start = await nuxtWith({ ssr: false }, { 'app/app.vue': '<template>shop</template>' });

  await suite.test('health.ts', async (t) => assertFollowsHealth(t, await start(t)));

  await suite.test('health.get.ts: the agent sees a 503, which the client misses', async (t) => {
    const gateway = await start(t);
    const url = `${gateway.url}/get`;
    const agent = await startAgent(t, url);
    await agent.becomes('in');
    gateway.setReady(false);
    await agent.becomes('out');
    await clientFinds(url, 'in');
  });
});

test('Nuxt with a login middleware', async (suite) => {
  const start = await nuxtWith({}, {
    'app/pages/[...path].vue': '<template>shop</template>',
    'app/middleware/login.global.js': "export default defineNuxtRouteMiddleware(({ path }) => path === '/login' || navigateTo('/login'))",
  });

  await suite.test('health.ts', async (t) => assertFollowsHealth(t, await start(t)));

  await suite.test('health.get.ts: a healthy gateway gets traffic, which the client denies it', async (t) => {
    const url = `${(await start(t)).url}/get`;
    const agent = await startAgent(t, url);
    await agent.becomes('in');
    await clientFinds(url, 'out');
  });
});

/** Builds the standalone server. Returns a function that starts it with an assignment such as HOSTNAME=0.0.0.0, and further variables. */
async function nextWith(config, files) {
  const { route, file, advice } = section('Next');
  const dir = folder({
    'next.config.mjs': `export default ${JSON.stringify({ output: 'standalone', outputFileTracingRoot: PROJECT, ...config })}`,
    [file]: IS_READY + route,
    ...files,
  });
  await exec(join(PROJECT, 'node_modules/.bin/next'), ['build'],
    { cwd: dir, env: { ...process.env, NEXT_TELEMETRY_DISABLED: '1', UNREADY_FILE: join(dir, 'absent') } });
  return (t, assignment = advice('HOSTNAME'), env = {}) => startGateway(t, join(dir, '.next/standalone', basename(dir), 'server.js'),
    { env: { ...env, ...Object.fromEntries([assignment.split('=')]) }, started: /Ready in/ });
}

// With cacheComponents, Next prerenders every route that it can.
test('Next', async (suite) => {
  const start = await nextWith({ cacheComponents: true });

  await suite.test('the route', async (t) => assertFollowsHealth(t, await start(t)));

  await suite.test("bound to the address of Debian's host name, it never gets traffic", async (t) => {
    const { url } = await start(t, 'HOSTNAME=127.0.1.1');
    await (await startAgent(t, url)).stays('out');
  });
});

test('Next exits after a drain, although a page had a POST running', async (t) => {
  const start = await nextWith({}, {
    'app/order/route.js': `${TAKE_ORDER} export const POST = () => takeOrder().then(() => new Response())`,
    'proxy.js': `import { NextResponse } from 'next/server'
      export const proxy = () => NextResponse.next({ headers: { 'Access-Control-Allow-Origin': '*' } })`,
  });
  await assertExitsAfterDrain(t, (env) => start(t, undefined, env));
});

test('Next with trailingSlash', async (suite) => {
  const start = await nextWith({ trailingSlash: true });
  const path = section('Next').advice('/health');

  await suite.test(`at ${path}`, async (t) => assertFollowsHealth(t, await start(t), { checks: [path], probe: { path } }));

  await suite.test('at /health, it never gets traffic', async (t) => {
    const { url } = await start(t);
    await (await startAgent(t, url)).stays('out');
    await clientFinds(url, 'out');
  });
});
