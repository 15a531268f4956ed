// Real frameworks must see the site that they saw before glbpd, with their protections switched on.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT, withoutHostStep } from '../setup/lib/page.mjs';
import { openAdopted, openOriginal } from './shop.mjs';

const app = (name) => join(ROOT, 'tests/system/stacks/apps', name);

const SHOP = { page: 'shopPage', landing: '/api/me', link: '/api/me', writeRoute: '/api/note' };

const loginGets = (status) => ({ user }) => assert.rejects(user('logIn', 'alice'), { message: new RegExp(`^status ${status}\\b`) });

/** `landing` is where a login redirects to, and `link` the path of a generated URL. `assertBroken` describes a forgotten step. */
const STACKS = {
  'Rails': {
    ...SHOP,
    command: (address) => ['/usr/bin/ruby', '/usr/bin/puma', '-e', 'production', '-b', `tcp://${address}:3000`, app('rails.ru')],
    assertBroken: loginGets(422),
  },
  'Django': {
    ...SHOP,
    command: () => ['/usr/bin/python3', app('django_shop.py')],
    assertBroken: loginGets(400),
  },
  'Hono': {
    ...SHOP,
    command: () => [process.execPath, app('hono.mjs')],
    assertBroken: loginGets(403),
  },
  'Auth.js': {
    page: 'authPage',
    landing: '/api/auth/session',
    link: '/api/auth/callback/github',
    writeRoute: '/api/auth/session',
    command: () => [process.execPath, app('authjs.mjs')],
    assertBroken: async ({ site, user }) => assert.equal(await user('link'), `${site.hosts[0].url}/api/auth/callback/github`),
  },
};

/** Logs in by a redirect, writes, reads that back, and has the app generate a URL, which must have the site's name. */
async function assertWorks({ site, user }, { landing, link }, name) {
  assert.equal(await user('logIn', name), landing);
  assert.equal(await user('write', `tea for ${name}`), 200);
  assert.deepEqual(await user('read'), { user: name, note: `tea for ${name}` });
  assert.equal(await user('link'), `${site.url}${link}`);
}

/** A page at one host's name writes to another's. The browser sends the user's cookies, because that is the same site. */
async function assertRejectsOtherOrigin({ site, tab, open, user }, { writeRoute }) {
  const before = await user('read');
  const [foreign, gateway] = site.hosts;
  await tab.goto(`${foreign.url}/index.html`);
  await tab.evaluate(async (url) => {
    await fetch(url, { method: 'POST', mode: 'no-cors', credentials: 'include', body: new URLSearchParams('note=forged&data=forged') });
  }, `${gateway.url}${writeRoute}`);
  await open();
  assert.deepEqual(await user('read'), before);
}

async function killGateway({ site, user }) {
  const url = await user('gateway');
  const { nginx, bff, agent } = site.hosts.find((host) => host.url === url);
  for (const part of [nginx, bff, agent]) part.kill('SIGKILL');
  await Promise.all([nginx.exited, bff.exited, agent.exited]);
}

for (const [name, stack] of Object.entries(STACKS)) {
  test(`${name} works without glbpd`, async (t) => {
    await assertWorks(await openOriginal(t, stack), stack, 'alice');
  });

  test(`${name} works with glbpd`, async (t) => {
    const shop = await openAdopted(t, stack, { size: 3 });
    await assertWorks(shop, stack, 'alice');

    await t.test('and still rejects a write from another origin', () => assertRejectsOtherOrigin(shop, stack));

    await t.test('and after its gateway is killed', async () => {
      await killGateway(shop);
      assert.deepEqual(await shop.user('read'), { user: 'alice', note: 'tea for alice' });
      await assertWorks(shop, stack, 'bob');
    });
  });

  test(`${name} passes the check, but fails, without the step for the Host line`, async (t) => {
    await stack.assertBroken(await openAdopted(t, stack, { edit: withoutHostStep }));
  });
}

test("Auth.js logs out with a redirect to the site's origin, which has no slash", async (t) => {
  const { user } = await openAdopted(t, STACKS['Auth.js']);
  await user('logIn', 'alice');
  assert.equal(await user('logOut'), '/');
  assert.equal(await user('read'), null);
});

test('Auth.js cannot log in if a cookie gets a Domain and keeps its __Host- prefix', async (t) => {
  const { user } = await openAdopted(t, STACKS['Auth.js'], { env: { KEEP_HOST_PREFIX: '1' } });
  assert.equal(await user('logIn', 'alice'), '/api/auth/signin');
  assert.equal(await user('read'), null);
});
