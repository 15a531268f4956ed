// The routes of docs/health.md in the light frameworks. Each trap is tried with the page's advice, and without it.
// ../frameworks/health.test.mjs has Nuxt and Next.
import assert from 'node:assert/strict';
import { exec } from 'node:child_process';
import { mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { assertExitsAfterDrain, TAKE_ORDER } from '../../support/drained-exit.mjs';
import { assertFollowsHealth, IS_READY, section, startAgent, startGateway } from '../../support/health-route.mjs';
import { readPage } from '../../support/markdown.mjs';
import { until } from '../../support/wait.mjs';

const { SITE_DIR } = process.env;
const LISTEN = "await app.listen(Number(process.env.PORT), () => console.log('listening'))";

function start(t, source, options) {
  const dir = mkdtempSync(join(SITE_DIR, 'bff-'));
  symlinkSync(fileURLToPath(new URL('node_modules', import.meta.url)), join(dir, 'node_modules'));
  const { code } = transformSync(IS_READY + source,
    { loader: 'ts', tsconfigRaw: { compilerOptions: { experimentalDecorators: true } } });
  writeFileSync(join(dir, 'bff.mjs'), code);
  return startGateway(t, join(dir, 'bff.mjs'), options);
}

const SESSIONS = "app.use(session({ store, secret: 'test', resave: false, saveUninitialized: true }))";
const express = (...lines) => `
  import express from 'express'
  import session from 'express-session'
  const app = express()
  const store = new session.MemoryStore()
  app.get('/sessions', (request, response) => store.length((error, count) => response.json(count)))
  ${lines.join('\n')}
  ${LISTEN}`;
const countSessions = async ({ url }) => (await fetch(`${url}/sessions`)).json();

const LONGER_SHARING = {
  'for 2 s': { fault: 'fails', edit: (route) => route.replace('>= 200', '>= 2000') },
  'until it ends': {
    fault: 'never ends',
    edit: (route) => route.replace(/^ *setTimeout\(.*\n/m, '').replace('startedAt = performance.now()', 'startedAt = Infinity')
      .replace('.then(Boolean)', '.finally(() => { startedAt = -Infinity })'),
  },
};

const koa = `
  import Router from '@koa/router'
  import Koa from 'koa'
  const router = new Router()
  ${section('Koa').route}
  const app = new Koa().use(router.routes())
  ${LISTEN}`;

const fastify = (options = '') => `
  import { readFileSync } from 'node:fs'
  import Fastify from 'fastify'
  const tls = { key: readFileSync('${SITE_DIR}/site.key'), cert: readFileSync('${SITE_DIR}/site.pem') }
  const app = Fastify({ ${options} })
  ${section('Fastify').route}
  await app.listen({ host: '0.0.0.0', port: Number(process.env.PORT) })
  console.log('listening')`;
const OVER_TLS = { origin: 'https://bff-1-1.shop.test' };

// Each trap is something that an app sets up for all its controllers. `statuses` are those of a controller that is ready, and then is not.
const NEST_TRAPS = {
  'a filter that sends every exception with 200': {
    setup: 'app.useGlobalFilters({ catch: (error, host) => host.switchToHttp().getResponse().status(200).json({ code: 500 }) })',
    statuses: [200, 200],
  },
  'a cache': {
    imports: 'CacheModule.register({ ttl: 600000 })',
    providers: '{ provide: APP_INTERCEPTOR, useClass: CacheInterceptor }',
    statuses: [200, 200],
  },
  'a named throttler': {
    imports: "ThrottlerModule.forRoot([{ name: 'long', ttl: 600000, limit: 1 }])",
    providers: '{ provide: APP_GUARD, useClass: ThrottlerGuard }',
    statuses: [200, 429],
  },
  'a guard': { setup: 'app.useGlobalGuards({ canActivate: () => false })', statuses: [403, 403] },
  'a prefix': { setup: "app.setGlobalPrefix('api')", statuses: [404, 404] },
};

/** An app with these traps, and with /health either as `route` or, without one, as a controller. */
function nest(traps, route) {
  const all = (part, separator) => traps.flatMap((trap) => trap[part] ?? []).join(separator);
  return `
    import 'reflect-metadata'
    import { CacheInterceptor, CacheModule } from '@nestjs/cache-manager'
    import { Controller, Get, Module, ServiceUnavailableException } from '@nestjs/common'
    import { APP_GUARD, APP_INTERCEPTOR, NestFactory } from '@nestjs/core'
    import { SkipThrottle, ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler'
    @SkipThrottle()
    @Controller('health')
    class HealthController {
      @Get()
      async check() {
        if (!await isReady()) throw new ServiceUnavailableException()
        return 'ready' // an empty response would not be cached
      }
    }
    @Module({ imports: [${all('imports', ',')}], providers: [${all('providers', ',')}], controllers: [${route ? '' : 'HealthController'}] })
    class AppModule {}
    const app = await NestFactory.create(AppModule)
    ${all('setup', '\n')}
    ${route ?? ''}
    ${LISTEN}`;
}

/** What the page's curl prints while the gateway is ready, and then while it is not. */
async function statusesOf(gateway) {
  const command = readPage('docs/health.md').code({ language: 'sh', containing: 'curl' });
  const curl = async () => Number((await promisify(exec)(command.replace(/https?:\/\/[^/]+/, gateway.url))).stdout);
  const ready = await curl();
  gateway.setReady(false);
  return [ready, await curl()];
}

/** The agent repeats a failed check after three times its default pause, so that a busy machine cannot bring the two together. */
async function isTakenOutByOneRun(t, route, fault) {
  const gateway = await start(t, express(route));
  const agent = await startAgent(t, gateway.url, { checks: [{ url: '/health', fast_interval_ms: 750 }] });
  await agent.becomes('in');
  await gateway.spoilNextRun(fault);
  const runs = gateway.runs();
  await until('two more runs, or an outage', () => gateway.runs() >= runs + 2 || agent.outages() > 0);
  return agent.outages() > 0;
}

describe('health routes', SIDE_BY_SIDE, () => {
  test('Express', async (t) => assertFollowsHealth(t, await start(t, express(section('Express').route, SESSIONS))));

  test('a database that does not respond gives 503 to the first request', async (t) => {
    const gateway = await start(t, express(section('Express').route));
    const spoiled = gateway.spoilNextRun('never ends');
    assert.equal((await fetch(`${gateway.url}/health`, { signal: AbortSignal.timeout(30_000) })).status, 503);
    await spoiled;
    assert.match(gateway.log(), /isReady\(\) does not respond/);
  });

  // A 503 would hide an overload from the agents and the client.
  test('a database that is only slow gives late responses with 200, while tabs keep probing', async (t) => {
    const slow = section('Express').route.replace('.then(isReady)', '.then(() => new Promise((resolve) => setTimeout(resolve, 2500, true)))');
    const gateway = await start(t, express(slow));
    const status = () => fetch(`${gateway.url}/health`).then((response) => response.status, String);
    const tabs = setInterval(status, 100);
    t.after(() => clearInterval(tabs));
    await until('the first runs have ended', async () => (await status()) === 200);
    assert.deepEqual([await status(), await status()], [200, 200]);
  });

  test('Express stores sessions for checks only if the route comes after express-session', async (t) => {
    const { route } = section('Express');
    const [before, after] = await Promise.all([express(route, SESSIONS), express(SESSIONS, route)].map((source) => start(t, source)));
    await Promise.all([before, after].map(async ({ url }) => (await startAgent(t, url)).becomes('in')));
    await until('sessions pile up', async () => (await countSessions(after)) >= 3);
    assert.equal(await countSessions(before), 0);
  });

  for (const [name, { fault, edit }] of Object.entries(LONGER_SHARING)) {
    test(`one run that ${fault} leaves the gateway in, unless it is shared ${name}`, async (t) => {
      const { route } = section('Express');
      assert.equal(await isTakenOutByOneRun(t, route, fault), false);
      assert.equal(await isTakenOutByOneRun(t, edit(route), fault), true);
    });
  }

  test('Koa', async (t) => assertFollowsHealth(t, await start(t, koa)));

  test('Fastify', async (t) => assertFollowsHealth(t, await start(t, fastify())));

  test('Fastify with HTTP/2 and allowHTTP1', async (t) =>
    assertFollowsHealth(t, await start(t, fastify('http2: true, https: { ...tls, allowHTTP1: true }'), OVER_TLS)));

  test('Fastify with HTTP/2 alone never gets traffic', async (t) => {
    const { url } = await start(t, fastify('http2: true, https: tls'), OVER_TLS);
    await (await startAgent(t, url)).stays('out');
  });

  test('NestJS with every trap', async (t) =>
    assertFollowsHealth(t, await start(t, nest(Object.values(NEST_TRAPS), section('NestJS').route))));

  test('NestJS sends the CORS headers of enableCors() with the route', async (t) => {
    const { route, advice } = section('NestJS');
    const { url } = await start(t, nest([{ setup: advice('enableCors') }], route));
    assert.equal((await fetch(`${url}/health`)).headers.get('access-control-allow-origin'), '*');
  });

  test('NestJS exits after a drain, although a page had a POST running', (t) => {
    const { route, advice } = section('NestJS');
    const order = "app.getHttpAdapter().post('/order', (request, response) => takeOrder().then(() => response.send()))";
    const source = TAKE_ORDER + nest([{ setup: advice('enableCors') }, { setup: 'app.enableShutdownHooks()' }, { setup: order }], route);
    return assertExitsAfterDrain(t, (env) => start(t, source, { env }));
  });

  test('a NestJS controller reports its health while the app has no trap', async (t) => {
    assert.deepEqual(await statusesOf(await start(t, nest([]))), [200, 503]);
  });

  for (const [name, trap] of Object.entries(NEST_TRAPS)) {
    test(`${name} hides the health of a NestJS controller`, async (t) => {
      assert.deepEqual(await statusesOf(await start(t, nest([trap]))), trap.statuses);
    });
  }

  test('a throttled NestJS controller gets traffic although it is not ready', async (t) => {
    const gateway = await start(t, nest([NEST_TRAPS['a named throttler']]));
    gateway.setReady(false);
    await (await startAgent(t, gateway.url)).stays('in');
  });
});
