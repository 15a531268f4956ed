// The step on cookies of docs/https.md and the switch of docs/go-live.md, in Chromium and Firefox. ../recipes/adoption.test.mjs has them on real hosts.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { withoutMarkedLines } from '../../support/switch.mjs';
import { eventually } from '../../support/wait.mjs';
import { LOGINS, RENAMING } from './cookies/bffs.mjs';
import { Site } from './cookies/site.mjs';

const everywhere = (site) => site.readAt([site.page, ...site.hosts.slice(0, 3)]);
const allAre = (value) => Array(4).fill(value);

/** Ada logs in at the new BFF, and gets the client. */
async function adopt(site, options) {
  site.deployCopyingBff(options);
  await site.logIn('ada');
  await site.turn('on');
  await site.untilClientIsOn();
}

const WITH_EACH_LOGIN = {
  async 'an earlier login stays valid at the origin, and the next login reaches every host'(site) {
    await site.logIn('ada');
    site.deployCopyingBff();
    await site.turn('on');
    await site.assertClientIsOff();
    assert.deepEqual([await site.write(), await site.write('oldHttp')], ['ada', 'ada']);

    await site.logOut();
    await site.logIn('bob');
    await site.load();
    await site.untilClientIsOn();
    assert.deepEqual([await site.write(), await site.write('oldHttp')], ['bob', 'bob']);
    assert.deepEqual(await everywhere(site), allAre('bob'));
  },

  async 'a logout at a host counts everywhere, also after a rollback'(site) {
    await adopt(site);
    await site.logOut();
    assert.deepEqual(await everywhere(site), allAre(401));
    site.deployBff();
    assert.deepEqual(await everywhere(site), allAre(401));
  },

  async 'old and new BFFs take turns, as in a rolling deploy'(site) {
    const turns = [() => site.deployCopyingBff(), () => site.deployBff()];
    for (const [first, second] of [turns, turns.toReversed(), turns]) {
      for (const user of ['ada', 'bob']) {
        first();
        await site.logIn(user);
        second();
        assert.equal(await site.write(), user);
      }
      await site.logOut();
      first();
      assert.equal(await site.write(), 401);
    }
  },

  async 'the way back keeps a login that a host has made, in the new app and in the old one'(site) {
    await adopt(site);
    await site.logIn('bob');
    await site.turn('off');
    await site.assertClientIsOff();
    assert.deepEqual([await site.write(), await site.write('oldHttp')], ['bob', 'bob']);
  },

  async 'after a login at a host, an old tab fails one write at most'(site) {
    await adopt(site);
    await site.logIn('bob');
    assert.deepEqual([await site.write('oldHttp'), await site.write('oldHttp')], [403, 'bob']);
  },

  async 'a rollback of the BFF locks nobody out, and nor does the next deploy'(site) {
    await adopt(site);
    await site.logIn('bob');
    await site.turn('off');
    site.deployBff();
    assert.equal(await site.write(), 401, 'the logout that docs/go-live.md states');
    for (const user of ['carl', 'dora']) {
      await site.logIn(user);
      assert.equal(await site.write(), user);
    }

    site.deployCopyingBff();
    await site.turn('on');
    assert.equal(await site.write(), 'dora');
    await site.logOut();
    await adopt(site);
    assert.deepEqual(await everywhere(site), allAre('ada'));
  },

  async 'a wrong domain locks nobody out, and leaves the client off'(site) {
    site.deployCopyingBff({ domain: 'example.org' });
    await site.logIn('ada');
    await site.turn('on');
    await site.assertClientIsOff();
    assert.equal(await site.write(), 'ada');
  },

  async 'renaming logs a user out once'(site) {
    site.deployBff({ hasXsrf: false });
    site.deployApp(withoutMarkedLines);
    await site.logIn('ada');
    site.deployBff({ hasXsrf: false, name: RENAMING.name + site.suffix, cookie: { ...RENAMING.cookie, domain: 'shop.test' } });
    assert.equal(await site.write(), 401);

    await site.logIn('ada');
    await site.turn('on');
    await site.untilClientIsOn();
    assert.deepEqual(await everywhere(site), allAre('ada'));
    await site.logOut();
    assert.deepEqual(await everywhere(site), allAre(401));
  },
};

const WITH_STORE = {
  async 'the control: a Domain under the old name prevents every further login'(site) {
    const name = `sid${site.suffix}`;
    site.deployBff({ hasXsrf: false, name });
    await site.logIn('ada');
    site.deployBff({ hasXsrf: false, name, cookie: { secure: true, domain: 'shop.test' } });
    await site.logOut();
    await site.logIn('ada');
    assert.equal(await site.write(), 401);
  },

  async 'a switch that hangs or fails keeps its last position, and requests do not wait for it'(site) {
    await adopt(site);
    for (const fault of [() => undefined, (response) => response.writeHead(502).end(), (response) => response.destroy()]) {
      site.serveSwitch = fault;
      await site.load();
      await site.untilClientIsOn();
      assert.equal(await site.write(), 'ada');
    }
  },

  async "a site's index.html in place of the switch means off"(site) {
    await adopt(site);
    site.serveSwitch = (response) => response.end('<!doctype html>on');
    await site.load();
    await site.assertClientIsOff();
  },

  async 'an API at another host follows docs/adapt.md'(site) {
    const api = site.hosts[3];
    site.deployApp((file) => file.replace("['/',", `['${api}',`).replace('const withClient = {', "$& baseURL: '',")
      .replace('http = axios.create()', `http = axios.create({ baseURL: '${api}', withCredentials: true })`));
    site.deployBff({ hasXsrf: false });
    await site.load();
    await site.logIn('ada');
    site.deployCopyingBff({ hasXsrf: false });
    await site.turn('on');
    assert.deepEqual(await site.send('post', '/api/user'), { status: 200, data: 'ada', origin: api });

    await adopt(site, { hasXsrf: false });
    await site.logIn('bob');
    await site.turn('off');
    assert.deepEqual(await site.send('post', '/api/user'), { status: 200, data: 'bob', origin: api });
  },
};

for (const engine of ['chromium', 'firefox']) {
  describe(engine, () => {
    let tab;
    before(async () => { tab = await launch(engine); });
    after(() => tab?.close());
    const siteTest = (title, login, follow) => test(`${engine}, with ${login}: ${title}`, async (t) => follow(await new Site(tab, login).start(t)));

    for (const login of Object.keys(LOGINS))
      for (const [title, follow] of Object.entries(WITH_EACH_LOGIN)) siteTest(title, login, follow);
    for (const [title, follow] of Object.entries(WITH_STORE)) siteTest(title, 'a session store', follow);

    siteTest('a cookie that grows too long for two copies keeps its user logged in everywhere', 'a self-contained cookie', async (site) => {
      await adopt(site);
      const long = 'x'.repeat(3000);
      for (const user of [long, 'ada', long]) {
        await site.logIn(user);
        assert.deepEqual(await everywhere(site), allAre(user));
      }
      await site.logOut();
      assert.deepEqual(await everywhere(site), allAre(401));
    });

    siteTest('a login ends on time at every host, although its user stays active', 'a self-contained cookie', async (site) => {
      await adopt(site);
      site.deployCopyingBff({ cookie: { secure: true, maxAge: 1000 } });
      await site.logIn('bob');
      await eventually(async () => assert.deepEqual(await everywhere(site), allAre(401)));
    });
  });
}
