// A live site that has followed the manual of 0.20.0 takes the steps of CHANGELOG.md, and rolls its agents back, while its users work in Chromium.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe } from 'node:test';
import { readPage } from '../../support/markdown.mjs';
import { lacks } from '../../support/releases.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { axiosApp } from './live-app.mjs';
import { oldBff } from './live-bff.mjs';
import { followRelease, RELEASE } from './live-release.mjs';
import { LiveSite, SHOP_PATH } from './live-site.mjs';
import { replace } from './page.mjs';
import { CURRENT, LAST, replaceAgent } from './programs.mjs';
import { reconfigure } from './start-hosts.mjs';
import { onlyOn } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

/** The switch reads its file once a minute. */
const SWITCH_MS = 3 * 60_000;
const HANG_MS = 20 * 60_000;

const changelog = readPage('CHANGELOG.md');
const [cookieStep, detourStep, switchStep, includesStep, healthStep, unsentStep] =
  ['`share-cookies.mjs`', '`detour.conf`', '`switch.ts`', "glbpd's five lines in nginx", 'The pasted health route', '`GLBP-Unsent-Host`']
    .map((title) => changelog.section(title));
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

/** Step 3 of "Upgrading" in docs/install.md, or the rollback. */
async function replaceAgents({ site, reader }, folder) {
  for (const host of site.hosts) {
    await replaceAgent(reader, host, folder);
    await eventually(() => host.root.run('glbpctl doctor'));
  }
}

async function copyNginxFiles({ site }) {
  const file = resolve(spanOf(unsentStep, 'deploy/'), spanOf(unsentStep, 'glbpd-errors.conf'));
  for (const host of site.hosts) await reconfigure(host, `cp '${file}' ${spanOf(unsentStep, '/etc/')}`);
}

async function changeToIncludes({ site }) {
  let output = '';
  for (const { root } of site.hosts) {
    const block = (await root.run(`cat ${SHOP_PATH}`))
      .replace(/# add glbpd's five lines(.*\n){6}/, 'include glbpd/server*.conf;\n')
      .replace(/(proxy_pass .*\n) *error_page .*@glbpd;.*\n/, 'include glbpd/api*.conf;\n$1');
    await root.save(block, SHOP_PATH);
    const before = await root.run('cat /etc/glbpd/*');
    output = await root.run(includesStep.code());
    assert.equal(await root.run('cat /etc/glbpd/*'), before);
  }
  assert.match(output, /^nothing is wrong$/m);
}

/** Deploys a BFF with `glbpGateway()`, by the release's loop. */
async function replaceHealthRoute({ site, reader }, { pasted, deployLoop }) {
  const [isReady] = /^async function isReady.*?^\}\n/ms.exec(pasted.health);
  const [trustProxy] = /^app\.set.*\n/m.exec(pasted.cors);
  const call = readPage('docs/health.md').section('Node').code({ containing: 'exitOnSigterm' }).replace(/ready: .*/, `${spanOf(healthStep, 'ready:')},`);
  const code = oldBff({ cookies: trustProxy + isReady + cookieStep.code(), secret: 'second', listen: call });
  for (const { root, name } of site.hosts) {
    await root.save(code, '/run/bff/server.mjs');
    await reader.paste(onlyOn(name, deployLoop));
  }
}

/** Kills the BFF that this tab uses. The order that it sends next must succeed. */
async function crashBffOf({ site, reader, users }, tab) {
  const name = await tab.untilAtHost();
  const { root } = site.hosts.find((host) => host.name === name);
  const id = `crash-${tab.name}-${tab.orders.length}`;
  await root.run('kill -KILL "$(cat /run/bff.pid)"; systemctl stop bff');
  await tab.succeed('post', `/api/orders/${id}`);
  assert.equal(users.timesApplied(id), 1);
  await root.run('systemctl start bff');
  await eventually(() => root.run('curl -fsS http://127.0.0.1:3000/health'));
  await reader.roles();
}

/** A new browser logs in, orders and logs out. */
async function visitOnce(users) {
  const tab = await users.logIn('newcomer');
  await tab.act();
  await tab.logOut();
  await tab.page.context().close();
}

async function upgrade(reader, site, t) {
  const live = new LiveSite(reader);
  const users = await live.open();
  // Carl's tab is older than glbpd. Bob's tab and Ada's second tab keep the old client and the switch. Eve's browser has an original
  // login cookie and its copy.
  const carl = await users.logIn('carl');
  const released = await followRelease(live);
  const [ada, bob, eve] = [await users.logIn('ada'), await users.logIn('bob'), await users.logIn('eve')];
  const oldTab = await users.openBeside(ada);
  const withClient = [ada, bob, oldTab];
  const all = [...withClient, carl];
  for (const tab of [...withClient, eve]) await tab.untilAtHost();

  /** The tabs work during the action, and after it. Their requests may fail only with the statuses `expected`. */
  async function step(title, action, { tabs = all, expected = [] } = {}) {
    const countOrders = () => tabs.reduce((sum, { orders }) => sum + orders.length, 0);
    const before = countOrders();
    const failures = await users.failuresIn(async () => {
      await action();
      const placed = tabs.map(({ orders }) => orders.length);
      await visitOnce(users);
      await until('further orders', () => tabs.every(({ orders }, index) => orders.length > placed[index] + 1));
    }, tabs);
    const counts = expected.map((wanted) => `, ${failures.filter(({ status }) => status === wanted).length} with ${wanted}`);
    t.diagnostic(`${title}: ${2 * (countOrders() - before)} requests, ${failures.length} failed${counts.join('')}`);
    assert.deepEqual(failures.filter(({ status }) => !expected.includes(status)), [], title);
  }

  await step('detour.conf', () => removeDetour(live));

  await step('share-cookies.mjs', () => live.deployBff(released.bffWith(cookieStep.code(), 'second')), { expected: [401, 502] });
  for (const tab of [...all, eve]) assert.equal(await tab.whoIsLoggedIn(), 401);
  assert.ok((await eve.page.context().cookies()).every(({ name }) => name !== 'connect.sid.shop'));
  for (const tab of [ada, bob, carl]) await tab.logIn();
  await eve.logIn('gus');
  await eve.logOut();

  await step('switch.ts and the client', async () => {
    await removeSwitch(live, released.http);
    await ada.reload();
    await untilSwitchIsRead(bob, 'on');
    await bob.logInAgain();
    await oldTab.meanwhile(() => ada.logInAgain());
    await (await users.logIn('dora')).untilAtHost();
  });
  const knowsUnsentHost = (tab) => tab.page.evaluate(async () =>
    (await (await fetch(document.querySelector('script[src]').src)).text()).includes('GLBP-Unsent-Host'));
  assert.deepEqual(await Promise.all(withClient.map(knowsUnsentHost)), [true, false, false], 'only the reloaded tab has the new client');
  await crashBffOf(live, ada);

  await step('the installation', () => replaceAgents(live, CURRENT));
  await step("nginx's files", () => copyNginxFiles(live));
  await crashBffOf(live, bob);
  await step('the includes', () => changeToIncludes(live));
  // Without the client, Carl would notice the restarts, as he did before the upgrade.
  await step('the health route', () => replaceHealthRoute(live, released), { tabs: withClient });
  await step('the rollback', () => replaceAgents(live, LAST));

  for (const tab of withClient) await tab.untilAtHost();
  await eve.reload();
  assert.equal(await eve.whoIsLoggedIn(), 401, 'no login has returned to the shared computer');
  await users.assertUnharmed();

  // The control: without the file, the open tab turns its client off.
  await site.each(({ root }) => root.run('rm /run/shop/use-glbp.txt'));
  await untilSwitchIsRead(bob, 'off');
  await bob.assertAtOrigin();
  await ada.untilAtHost();
}

describe(`a live site of ${RELEASE}`, { skip: lacks(RELEASE) }, () => {
  readerTest('is upgraded and rolled back with one logout, and open tabs keep working', 3, upgrade, HANG_MS);
});
