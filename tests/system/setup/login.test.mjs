// An app with cookies that adopts the client as docs/nginx-cors.md says, in Chromium. The control is the same app without the client.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { until } from '../../support/wait.mjs';
import { siteFile, withoutHostStep } from './lib/page.mjs';
import { startSite } from './lib/site.mjs';
import { createBff, received } from './login/bff.mjs';
import { buildPages } from './login/pages.mjs';

const READ = { fetch: 'alice', request: 'alice', sameOriginMode: 'alice', xhr: 'alice', xhrWithFalse: 'alice', viaFetch: 'alice', events: 'alice' };
const WRITTEN = { xhr: ['tea'], viaFetch: ['tea', 'rice'], withoutToken: 403 };

test('an app that had one origin', async (t) => {
  const site = await startSite(t, { build: buildPages, app: createBff });
  const tab = await launch('chromium');
  t.after(tab.close);
  const shop = (name, ...args) => tab.evaluate((method, given) => window.shop[method](...given), name, args);
  const warnings = () => tab.evaluate(() => window.warnings.filter((text) => text.includes('CORS')));

  async function open(page) {
    await tab.goto(`${site.url}/${page}.html`);
    await until('the app starts', () => tab.evaluate(() => Boolean(window.shop)), 60000);
  }

  for (const [page, how] of [['plain', 'without the client'], ['client', 'with the client']]) {
    await t.test(`logs in, reads, writes and logs out ${how}`, async () => {
      await open(page);
      assert.equal(await shop('logIn'), 'welcome');
      assert.deepEqual(await shop('read'), READ);
      assert.deepEqual(await shop('readAsGuest'), { fetch: 'guest', viaFetch: 'guest' });
      assert.deepEqual(await shop('write'), WRITTEN);
      assert.equal(await shop('visit', '/api/to-path'), '/login');
      assert.equal(await shop('visit', '/api/to-site'), '/login');
      await shop('logOut');
      assert.equal((await shop('read')).fetch, 'guest');
      assert.deepEqual(await warnings(), []);
    });
  }

  await t.test('without the option credentials, its login succeeds and is lost', async () => {
    await open('forgetful');
    assert.equal(await shop('logIn'), 'welcome');
    assert.deepEqual(Object.values(await shop('read')).filter((user) => user === 'alice'), []);
    assert.deepEqual(await shop('write'), { xhr: 403, viaFetch: 403, withoutToken: 403 });
  });

  await t.test("without the step for Host, it cannot follow a redirect to the site's name, and the warning mentions that", async (step) => {
    const restartNginx = (config) => Promise.all(site.hosts.map((host) => host.startNginx(config)));
    await restartNginx(withoutHostStep(siteFile(site.id)));
    step.after(() => restartNginx(siteFile(site.id)).then(() => site.untilOnlyOut()));
    await site.untilOnlyOut();
    await open('client');
    assert.equal(await shop('visit', '/api/to-site'), 'Network Error');
    await until('a warning', async () => (await warnings()).length);
    assert.match((await warnings())[0], /look for a redirect/);
  });

  await t.test('retries a POST that a dying BFF received only if the interceptor marks it as a read', async () => {
    await open('client');
    const post = (path) => tab.evaluate((url) => window.http.post(url).then(({ status }) => status, (error) => error.response?.status), path);
    assert.equal(await post('/api/products/search'), 200);
    assert.equal(new Set(received.get('/api/products/search')).size, 2);
    assert.equal(await post('/api/products'), 502);
    assert.equal(received.get('/api/products').length, 1);
  });

  await t.test("stays logged in when its gateway is killed, but a refresh token's cookie needs a Domain", async () => {
    await open('client');
    await until('the app has a pool', () => tab.evaluate(() => Boolean(window.glbp.pool)), 60000);
    await shop('logIn');
    for (const scope of ['domain', 'host']) {
      await shop('getTokens', scope);
      assert.deepEqual(await shop('useTokens', scope), { access: 200, refresh: 200 });
    }
    const name = await shop('host');
    const { nginx, bff, agent } = site.hosts.find((host) => host.name === name);
    for (const part of [nginx, bff, agent]) part.kill('SIGKILL');
    assert.deepEqual(await shop('read'), READ);
    assert.deepEqual(await shop('write'), WRITTEN);
    assert.notEqual(await shop('host'), name);
    assert.deepEqual(await shop('useTokens', 'domain'), { access: 200, refresh: 200 });
    assert.deepEqual(await shop('useTokens', 'host'), { access: 200, refresh: 401 });
  });
});
