// The health route of docs/health.md in the light frameworks, with an agent and the client. ../frameworks/health.test.mjs has Nuxt and Next.
import assert from 'node:assert/strict';
import { exec } from 'node:child_process';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { assertFollowsHealth, startAgent } from '../../support/health-route.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { until } from '../../support/wait.mjs';
import { APPS, startApp } from './health/apps.mjs';

const SESSIONS = `
  import session from 'express-session'
  const store = new session.MemoryStore()
  app.get('/sessions', (request, response) => store.length((error, count) => response.json(count)))
  app.use(session({ store, secret: 'test', resave: false, saveUninitialized: true }))`;

/** What an app sets up for all its controllers. Each would hide the status of a controller for /health. */
const NEST_WITH_TRAPS = APPS.NestJS(`
  import { CacheInterceptor, CacheModule } from '@nestjs/cache-manager'
  import { APP_GUARD, APP_INTERCEPTOR } from '@nestjs/core'
  import { ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler'
  app.useGlobalFilters({ catch: (error, host) => host.switchToHttp().getResponse().status(200).json({ code: 500 }) })
  app.useGlobalGuards({ canActivate: () => false })
  app.setGlobalPrefix('api')`, `
  imports: [CacheModule.register({ ttl: 600000 }), ThrottlerModule.forRoot([{ name: 'long', ttl: 600000, limit: 1 }])],
  providers: [{ provide: APP_INTERCEPTOR, useClass: CacheInterceptor }, { provide: APP_GUARD, useClass: ThrottlerGuard }]`);

const startWithHttp2 = (t, https) => startApp(t, APPS.Fastify('', `http2: true, https: ${https}`).replace('127.0.0.1', '127.0.1.1'),
  { origin: 'https://bff-1-1.shop.test' });

describe('health routes', SIDE_BY_SIDE, () => {
  for (const name of ['Express', 'Koa', 'Fastify'])
    test(name, async (t) => assertFollowsHealth(t, await startApp(t, APPS[name]())));

  test('NestJS with a filter, a guard, a prefix, a cache and a throttler', async (t) => assertFollowsHealth(t, await startApp(t, NEST_WITH_TRAPS)));

  test('Fastify with HTTP/2 and allowHTTP1', async (t) => assertFollowsHealth(t, await startWithHttp2(t, '{ ...tls, allowHTTP1: true }')));

  test('Fastify with HTTP/2 alone never gets traffic', async (t) => {
    const { url } = await startWithHttp2(t, 'tls');
    await (await startAgent(t, url)).stays('out');
  });

  test("the page's curl prints the status", async (t) => {
    const gateway = await startApp(t, APPS.Express());
    const command = codeBlock('health-curl');
    gateway.setReady(false);
    assert.equal((await promisify(exec)(command.replace(/https?:\/\/[^/]+/, gateway.url))).stdout, '503\n');
  });

  test('express-session stores no session for checks', async (t) => {
    const { url } = await startApp(t, APPS.Express(SESSIONS));
    await (await startAgent(t, url)).becomes('in');
    await (await fetch(`${url}/api/echo`)).json();
    assert.equal(await (await fetch(`${url}/sessions`)).json(), 1);
  });

  test("Express sets a secure cookie behind a proxy only with the page's line", async (t) => {
    const secure = SESSIONS.replace('store,', '$& cookie: { secure: true },');
    const setsCookie = async (line) => {
      const { url } = await startApp(t, APPS.Express(line + secure));
      return (await fetch(`${url}/api/echo`, { headers: { 'X-Forwarded-Proto': 'https' } })).headers.has('Set-Cookie');
    };
    assert.equal(await setsCookie(codeBlock('trust-proxy')), true);
    assert.equal(await setsCookie(''), false);
  });

  for (const fault of ['fails', 'never ends']) {
    // The agent repeats a failed check after three times its default pause, so that a busy machine cannot bring the two together.
    test(`one run that ${fault} leaves the gateway in`, async (t) => {
      const gateway = await startApp(t, APPS.Express());
      const agent = await startAgent(t, gateway.url, { checks: [{ url: '/health', fast_interval_ms: 750 }] });
      await agent.becomes('in');
      await gateway.spoilNextRun(fault);
      const runs = gateway.runs();
      await until('two more runs, or an outage', () => gateway.runs() >= runs + 2 || agent.outages() > 0);
      assert.equal(agent.outages(), 0);
    });
  }
});
