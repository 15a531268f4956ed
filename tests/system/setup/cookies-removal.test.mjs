// The step of CHANGELOG.md that removes share-cookies.mjs, for the logins that this file has kept alive. ../recipes/upgrade.test.mjs has real hosts.
import assert from 'node:assert/strict';
import { mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { readPage } from '../../support/markdown.mjs';
import { fileOf, lacks } from '../../support/releases.mjs';
import { OLD_COOKIES } from '../../support/renaming.mjs';
import { LOGINS } from './cookies/bffs.mjs';
import { launchBrowser, Site } from './cookies/site.mjs';

const RELEASE = '0.20.0';
const STEP = readPage('CHANGELOG.md').section('`share-cookies.mjs`').code();

/** As a reader did, it copies the file into a BFF that has its dependency. */
async function loadMiddleware() {
  const dir = mkdtempSync(join(process.env.SITE_DIR, 'bff-'));
  writeFileSync(join(dir, 'share-cookies.mjs'), fileOf(RELEASE, 'deploy/install/share-cookies.mjs'));
  symlinkSync(resolve('tests/system/setup/node_modules'), join(dir, 'node_modules'));
  const { shareCookies } = await import(join(dir, 'share-cookies.mjs'));
  return shareCookies({ domain: 'example.com', suffix: '.shop', names: ['connect.sid'], xsrf: 'XSRF-TOKEN' });
}

describe(`a site with the share-cookies.mjs of ${RELEASE}`, { skip: lacks(RELEASE) }, () => {
  let browser;
  before(async () => { browser = await launchBrowser(); });
  after(() => browser?.close());

  /** Ada's login has ended at the site's name, but her browser still has its copy. */
  async function startWithStaleCopy(t) {
    const site = await new Site({ login: LOGINS['a login cookie of 1,200 characters'] }).start(t, browser);
    site.deployBff(OLD_COOKIES, { first: await loadMiddleware() });
    await site.logIn('ada');
    assert.deepEqual(await site.everywhere(), ['ada']);
    site.deployBff(OLD_COOKIES);
    await site.read();
    await site.logOut();
    assert.equal(await site.read(), 401);
    return site;
  }

  test('revives no login with the step, and serves tabs that read any of the three XSRF cookies', async (t) => {
    const site = await startWithStaleCopy(t);
    site.deployBff(STEP);
    assert.deepEqual(await site.everywhere(), [401]);
    for (const [xsrfCookieName, enabled] of [['XSRF-TOKEN', false], ['XSRF-TOKEN.shop', true], ['shop.xsrf', true]]) {
      await site.load({ xsrfCookieName, enabled });
      await site.logIn('bob');
      assert.deepEqual([await site.write(), await site.everywhere()], ['bob', ['bob']]);
      await site.logOut();
      assert.deepEqual(await site.everywhere(), [401]);
    }
    site.deployBff(OLD_COOKIES, { first: await loadMiddleware() });
    assert.deepEqual(await site.everywhere(), [401], 'after a rollback');
  });

  test("the control: the copy's name revives the login", async (t) => {
    const site = await startWithStaleCopy(t);
    site.deployBff(STEP.replaceAll('shop.sid', 'connect.sid.shop'));
    assert.equal(await site.read(), 'ada');
  });
});
