// A live site that has followed the manual of 0.20.0 removes the detour, share-cookies.mjs and the switch, as CHANGELOG.md says.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { readPage } from '../../support/markdown.mjs';
import { lacks } from '../../support/releases.mjs';
import { axiosApp } from './live-app.mjs';
import { followRelease, RELEASE } from './live-release.mjs';
import { LiveSite, SHOP_PATH } from './live-site.mjs';
import { replace } from './page.mjs';
import { readerTest } from './start-reader.mjs';

/** The switch reads its file once a minute. */
const SWITCH_MS = 3 * 60_000;

const changelog = readPage('CHANGELOG.md');
const [cookieStep, detourStep, switchStep] = ['`share-cookies.mjs`', '`detour.conf`', '`switch.ts`'].map((title) => changelog.section(title));
const spanOf = (step, start) => step.spans.find((span) => span.startsWith(start)) ?? assert.fail(`${step.name} has no "${start}"`);

/** A detour that was never ended leads from bff-1 to bff-2. */
async function removeDetour({ site, reader }) {
  const servedBy = async () => JSON.parse(await reader.paste('curl -sS --resolve shop.example.com:443:10.0.0.1 https://shop.example.com/api/hello')).host;
  await site.hosts[0].root.run('touch /run/detour-shop.example.com-to-bff-2');
  assert.equal(await servedBy(), 'bff-2');
  for (const { root } of site.hosts) {
    await root.run(`sed -i '/${spanOf(detourStep, 'include ')}/d' ${SHOP_PATH}\n${detourStep.code()}`);
    assert.equal(await root.run('nginx -tq; find /etc/nginx /run -maxdepth 1 -name "detour*"'), '');
  }
  assert.equal(await servedBy(), 'bff-1');
}

async function removeSwitch(live, http) {
  rmSync(join(live.site.dir, 'shop/src/switch.ts'));
  const renamed = replace(http, "xsrfCookieName: 'XSRF-TOKEN.shop'", spanOf(cookieStep, 'xsrfCookieName'));
  await live.publish(axiosApp(renamed.replace(/^import \{ addSwitch.*\n/m, '').replace(/^addSwitch.*/m, spanOf(switchStep, 'Object.assign'))));
  await live.reader.app.checkTypes();
}

/** Resolves when the tab has read the switch's file again, and has stored that position. */
async function untilSwitchIsRead({ page }, position) {
  await page.waitForResponse((response) => response.url().endsWith('/use-glbp.txt'), { timeout: SWITCH_MS });
  await page.waitForFunction((cookie) => document.cookie.split('; ').includes(cookie), `glbp=${position}`);
}

describe(`a live site of ${RELEASE}`, { skip: lacks(RELEASE) }, () => {
  // Carl's tab is older than glbpd, and Bob's keeps the switch. Eve's browser has an original login cookie and its copy.
  readerTest('removes its three pieces with one logout, and open tabs keep working', 3, async (reader, site, t) => {
    const live = new LiveSite(reader);
    const users = await live.open();
    const carl = await users.logIn('carl');
    const { bffWith, http } = await followRelease(live);
    const [ada, bob, eve] = [await users.logIn('ada'), await users.logIn('bob'), await users.logIn('eve')];
    const tabs = [ada, bob, carl];
    for (const tab of tabs) tab.work();
    for (const tab of [ada, bob, eve]) await tab.untilAtHost();

    await removeDetour(live);

    const failures = await users.failuresIn(() => live.deployBff(bffWith(cookieStep.code(), 'second')), tabs);
    for (const tab of [...tabs, eve]) assert.equal(await tab.whoIsLoggedIn(), 401);
    assert.ok((await eve.page.context().cookies()).every(({ name }) => name !== 'connect.sid.shop'));
    for (const tab of tabs) {
      await tab.logIn();
      tab.work();
    }

    await removeSwitch(live, http);
    await ada.reload();
    await untilSwitchIsRead(bob, 'on');
    for (const tab of [ada, bob, await users.logIn('newcomer')]) {
      await tab.untilAtHost();
      await tab.logInAgain();
      await tab.meanwhile(() => tab.act());
    }
    t.diagnostic(`${await users.assertUnharmed()} requests, of which ${failures.length} met the deploy or the logout`);

    // The control: without the file, the open tab turns its client off.
    await site.each(({ root }) => root.run('rm /run/shop/use-glbp.txt'));
    await untilSwitchIsRead(bob, 'off');
    await bob.assertAtOrigin();
    await ada.untilAtHost();
  });
});
