// The renaming of cookies in docs/https.md and docs/client.md, in Chromium. Each rule has a control that leaves it out.
// ../recipes/adoption.test.mjs has the renaming on real hosts.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { sleep } from '../../support/cluster/sh.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { OLD_COOKIES, RENAMED_COOKIES, renamedAgain } from '../../support/renaming.mjs';
import { replace } from '../recipes/page.mjs';
import { GUARDS, LOGINS, refreshLogin, tokenLogin } from './cookies/bffs.mjs';
import { HOSTS, launchBrowser, Site } from './cookies/site.mjs';

const OFF = { enabled: false, xsrfCookieName: 'shop.xsrf' };
const ON = { ...OFF, enabled: true };
const [STORE, LONG] = [LOGINS['a session store'], LOGINS['a login cookie of 1,200 characters']].map((login) => ({ login }));
const TOKEN_FUNCTIONS = codeBlock('token-cookie-functions');

let browser;
before(async () => { browser = await launchBrowser(); });
after(() => browser?.close());
const siteTest = (title, settings, follow) => test(title, async (t) => follow(await new Site(settings).start(t, browser)));

/** Ada is logged in when the BFF changes, and her tab notices that. */
async function rename(site, code = RENAMED_COOKIES) {
  await site.logIn('ada');
  site.deployBff(code);
  assert.equal(await site.read(), 401, 'the one logout');
}

async function rollBack(site, options) {
  await site.load();
  site.deployBff(OLD_COOKIES, options);
}

for (const [kind, login] of Object.entries(LOGINS)) {
  siteTest(`${kind}: the control, which keeps its cookies, has its login only at the site's name`, { login }, async (site) => {
    await site.logIn('ada');
    site.deployBff(OLD_COOKIES);
    assert.deepEqual(await site.everywhere(), ['ada', 401]);
  });

  siteTest(`${kind}: after one logout, a login holds in the old app, and with the client off and on`, { login }, async (site) => {
    await rename(site);
    await site.logIn('ada');
    assert.equal(await site.write(), 'ada');
    for (const app of [OFF, ON, OFF]) {
      await site.load(app);
      assert.equal(await site.write(), 'ada');
      assert.equal((await site.send('get', '/api/user')).url.startsWith('https://bff-'), app.enabled);
    }
    assert.deepEqual(await site.everywhere(), ['ada']);
    assert.deepEqual(await site.cookiesFor('https://blog.example.com'), []);
  });

  siteTest(`${kind}: a logout at a host counts everywhere, and a rollback revives neither of a browser's users`, { login }, async (site) => {
    await rename(site);
    await site.load(ON);
    for (const user of ['ada', 'bob']) {
      await site.logIn(user);
      assert.deepEqual([await site.write(), await site.everywhere()], [user, [user]]);
      await site.logOut();
      assert.deepEqual(await site.everywhere(), [401]);
    }
    await site.logIn('bob');
    await rollBack(site);
    assert.equal(await site.read(), 401);
    await site.logIn('bob');
    assert.equal(await site.write(), 'bob');
  });

  siteTest(`${kind}: the control, which leaves the old cookie, gives the second user the first one's account in a rollback`, { login }, async (site) => {
    await rename(site, replace(RENAMED_COOKIES, "response.clearCookie('connect.sid')", ';'));
    await site.logIn('bob');
    await rollBack(site);
    assert.equal(await site.read(), 'ada');
  });

  for (const [secret, result] of [['second', 401], ['first', 'ada']]) {
    siteTest(`${kind}: in a browser that has called only the hosts, a rollback with the ${secret} secret gives ${result}`, { login }, async (site) => {
      await site.logIn('ada');
      site.deployBff(RENAMED_COOKIES);
      await site.load(ON);
      await site.logIn('bob');
      await rollBack(site, { secret });
      assert.equal(await site.read(), result);
    });
  }
}

siteTest('the control: a Domain under the old name prevents a login', STORE, async (site) => {
  await site.logIn('ada');
  site.deployBff(replace(RENAMED_COOKIES, "response.clearCookie('connect.sid')", ';').replaceAll('shop.sid', 'connect.sid'));
  await site.read();
  await site.logOut();
  await site.logIn('ada');
  assert.equal(await site.read(), 401);
});

siteTest('the control: without the old XSRF cookie, nobody can log in until the app is deployed', STORE, async (site) => {
  await rename(site, replace(RENAMED_COOKIES, ".cookie('XSRF-TOKEN', token)", ''));
  assert.equal((await site.send('post', '/api/login/ada')).status, 403);
});

siteTest('the control: a logout without the Domain leaves the user logged in', LONG, async (site) => {
  await rename(site, replace(RENAMED_COOKIES, "clearCookie('shop.sid', shared)", "clearCookie('shop.sid')"));
  await site.load(ON);
  await site.logIn('ada');
  await site.logOut();
  assert.deepEqual(await site.everywhere(), ['ada']);
});

for (const [names, code, result] of [['other names', RENAMED_COOKIES.replaceAll('shop.sid', 'fresh.sid'), 401], ['the same names', RENAMED_COOKIES, 'ada']]) {
  siteTest(`after a rollback, a second renaming with ${names} gives the next user ${result}`, STORE, async (site) => {
    await rename(site);
    await site.logIn('ada');
    await rollBack(site);
    await site.logIn('bob');
    site.deployBff(code);
    assert.equal(await site.read(), result);
  });
}

const withTokens = (code) => code.replaceAll('connect.sid', 'token').replaceAll('shop.sid', 'shop.token');
const inApp = (site, call) => site.tab.evaluate(`{ ${TOKEN_FUNCTIONS}\n${call} }`);

for (const isWrittenByApp of [false, true]) {
  siteTest(`a token cookie that the app ${isWrittenByApp ? 'writes and ' : ''}deletes ends its login with each BFF`, { login: tokenLogin({ isWrittenByApp }) }, async (site) => {
    for (const [code, app, places] of [[OLD_COOKIES, {}, [401]], [RENAMED_COOKIES, {}, []], [RENAMED_COOKIES, ON, []], [OLD_COOKIES, {}, [401]]]) {
      await site.load(app);
      site.deployBff(withTokens(code));
      assert.equal(await site.read(), 401);
      await site.logIn('ada');
      if (isWrittenByApp) await inApp(site, "writeToken('ada', 3600)");
      assert.deepEqual([await site.write(), await site.everywhere()], ['ada', ['ada', ...places]]);
      await inApp(site, 'deleteToken()');
      assert.deepEqual(await site.everywhere(), [401]);
    }
  });
}

for (const [mistake, deletion] of [['the new name', 'token='], ['the Domain', 'shop.token=']]) {
  siteTest(`the control: an app that deletes its token cookie without ${mistake} stays logged in`, { login: tokenLogin({}) }, async (site) => {
    site.deployBff(withTokens(RENAMED_COOKIES));
    await site.logIn('ada');
    await site.tab.evaluate(`document.cookie = '${deletion}; Path=/; Max-Age=0'`);
    assert.deepEqual(await site.everywhere(), ['ada']);
  });
}

async function refresh(site) {
  await site.profile.clearCookies({ name: /\.sid$/ });
  await site.send('post', '/api/auth/refresh');
  return site.read();
}

for (const [keepsOldCookie, result] of [[false, 401], [true, 'ada']]) {
  const title = keepsOldCookie ? 'the control: a refresh cookie that no login deletes returns' : 'a refresh cookie with a Path works at the hosts, and does not return';
  siteTest(`${title} in a rollback`, { login: refreshLogin({ keepsOldCookie }) }, async (site) => {
    await rename(site);
    await site.logIn('bob');
    await site.load(ON);
    assert.deepEqual([await refresh(site), await site.everywhere()], ['bob', ['bob']]);
    await site.logOut();
    assert.equal(await refresh(site), 401);
    await rollBack(site);
    assert.equal(await refresh(site), result);
  });
}

for (const [title, guard, result] of [
  ["with csurf's secret from before the renaming, the first write of each page load works", GUARDS.csurf, 'ada'],
  ["the control: if csurf's secret keeps its name, a write at a host gets 403", GUARDS.csurfWithOldSecret, 403],
]) {
  siteTest(title, { ...STORE, guard }, async (site) => {
    await rename(site);
    await site.logIn('ada');
    for (const [app, expected] of [[{}, 'ada'], [OFF, 'ada'], [ON, result]]) {
      await site.load(app);
      assert.equal(await site.write(), expected);
    }
  });
}

siteTest('a rolling session lasts while its user is active, and expires in an idle tab that has the client', { login: LOGINS['rolling sessions'] }, async (site) => {
  const maxAge = 4000;
  site.deployBff(RENAMED_COOKIES, { cookie: { maxAge } });
  await site.load(ON);
  await site.logIn('ada');
  for (const end = Date.now() + 1.5 * maxAge; Date.now() < end; await sleep(200)) assert.equal(await site.read(), 'ada');
  const { probes } = site;
  await sleep(1.5 * maxAge);
  assert.ok(site.probes > probes, 'the client has sent probes meanwhile');
  assert.deepEqual(await site.everywhere(), [401]);
});

const WIDE = replace(RENAMED_COOKIES, "'shop.example.com'", "'example.com'");

/** Ada logs in with a cookie that the blog gets too. */
async function useWideDomain(site) {
  site.deployBff(WIDE);
  await site.load(ON);
  await site.logIn('ada');
  assert.deepEqual(await site.cookiesFor('https://blog.example.com'), ['shop.sid', 'shop.xsrf']);
}

for (const [kind, login] of Object.entries(LOGINS)) {
  siteTest(`${kind}: a site that narrows its Domain with fresh names logs out once, and hides its login from other subdomains`, { login }, async (site) => {
    await useWideDomain(site);
    site.deployBff(renamedAgain({ login: 'shop.sid', xsrf: 'shop.xsrf', domain: 'example.com' }));
    assert.equal(await site.read(), 401);
    await site.logIn('bob');
    assert.equal(await site.write(), 'bob');
    await site.load({ enabled: true, xsrfCookieName: 'fresh.xsrf' });
    assert.deepEqual([await site.write(), await site.everywhere()], ['bob', ['bob']]);
    assert.deepEqual(await site.cookiesFor('https://blog.example.com'), ['shop.xsrf']);
    assert.ok((await site.cookiesFor(HOSTS[0])).includes('fresh.sid'));
    await site.logOut();
    assert.deepEqual(await site.everywhere(), [401]);
    site.deployBff(WIDE);
    assert.deepEqual(await site.everywhere(), [401]);
  });
}

siteTest('the control: a site that narrows its Domain under the same names cannot log its user out', LONG, async (site) => {
  await useWideDomain(site);
  site.deployBff(RENAMED_COOKIES);
  await site.logOut();
  assert.deepEqual(await site.everywhere(), ['ada']);
});
