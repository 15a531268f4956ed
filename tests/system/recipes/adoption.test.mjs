// A live site follows docs/https.md, and then the way back, while its logged-in users keep reading and ordering in Chromium.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { oldBff } from './live-bff.mjs';
import { LiveSite } from './live-site.mjs';
import { onlyOn, readHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const { setupLoop } = readHttps();
const KINDS = ['cookies', 'token'].flatMap((login) => ['axios', 'fetch'].map((caller) => ({ login, caller })));

const work = (tabs) => tabs.forEach((tab) => tab.work());
const statusesOf = (failures) => new Set(failures.map(({ status, message }) => status ?? message));

/** Deploys a BFF while the tabs work. Only a restart may fail their requests, and with `logsOut` the logout, after which they log in again. */
async function deployUnder(live, tabs, code, logsOut) {
  const failures = await live.users.failuresIn(() => live.deployBff(code), tabs);
  assert.deepEqual([...statusesOf(failures)].filter((status) => status !== 502 && !(logsOut && status === 401)), []);
  for (const tab of tabs) assert.equal(await tab.whoIsLoggedIn(), logsOut ? 401 : tab.user);
  if (logsOut) for (const tab of tabs) await tab.logIn();
  work(tabs);
  return failures.filter(({ status }) => status === 502).length;
}

/** For users who load it, the app must neither use nor contact the hosts' names. */
async function assertClientIsOff(tabs) {
  for (const tab of tabs) {
    await tab.reload();
    await tab.assertAtOrigin();
    assert.deepEqual([...tab.contacted], []);
  }
}

async function passTrial(live) {
  const developer = await live.beginTrial();
  await developer.logIn();
  await developer.untilAtHost();
  await developer.act();
  await developer.logInAgain();
  await developer.act();
  assert.deepEqual(developer.messages.filter((text) => /glbp|blocked|Policy/i.test(text)), []);
}

/** The user's login must hold at another host too. */
async function moveByDrain(live, tab) {
  const host = await tab.untilAtHost();
  await live.reader.paste(`ssh ${host} sudo glbpctl drain all`);
  await eventually(async () => assert.notEqual(await tab.untilAtHost(), host));
  await live.reader.paste(`ssh ${host} sudo glbpctl undrain all`);
}

/**
 * Ada and Bob load each new app. Carl never does, and nor does Ada's second tab. Dora is away until the client is on, and Fay then takes
 * over her browser. Eve leaves a shared computer at the deploy of the BFF, and Gus logs in there and out again.
 */
async function adoptAndGoBack(live, t) {
  const { kind, reader } = live;
  const hasCookies = kind.login === 'cookies';
  const users = await live.open();
  const [ada, bob, carl, dora, eve] = await Promise.all(['ada', 'bob', 'carl', 'dora', 'eve'].map((user) => users.logIn(user)));
  await dora.page.goto('about:blank');

  const inControl = await deployUnder(live, [ada, bob, carl], oldBff(kind), false);
  assert.ok(inControl > 0, 'the control: without glbpd, the same deploy fails requests');
  const oldTab = await users.openBeside(ada);
  const inAdoption = await deployUnder(live, [ada, bob, carl], undefined, hasCookies);
  oldTab.work();
  assert.equal(await eve.whoIsLoggedIn(), hasCookies ? 401 : 'eve');
  assert.ok((await eve.page.context().cookies()).every(({ name }) => name !== 'connect.sid'));

  await live.prepareHosts();
  await live.startAgents();
  await live.deployApp('trial');
  await assertClientIsOff([ada, bob]);
  await reader.app.checkTypes();
  await passTrial(live);
  await ada.assertAtOrigin();

  await live.deployApp('on');
  for (const tab of [ada, bob, dora, eve]) await tab.reload();
  await moveByDrain(live, ada);
  await bob.untilAtHost();
  await bob.logInAgain();
  assert.equal(await dora.whoIsLoggedIn(), hasCookies ? 401 : 'dora');
  await dora.logIn('fay');
  await eve.logIn('gus');
  await eve.untilAtHost();
  await eve.logOut();

  await live.deployApp('off');
  await assertClientIsOff([ada, bob, dora]);
  await live.rollBackApp();
  for (const tab of [ada, bob, dora, eve]) await tab.reload();
  await oldTab.rest();
  await deployUnder(live, [ada, bob, carl, dora], oldBff({ ...kind, secret: 'second' }), hasCookies);
  assert.equal(await eve.whoIsLoggedIn(), 401, 'no login has returned to the shared computer');
  await oldTab.act();
  t.diagnostic(`${await users.assertUnharmed()} requests; the restarts failed ${inControl} in the control, and ${inAdoption} in the adoption`);
}

/** The users of a site with tokens, which no step logs out. */
async function openWithCustomers(reader) {
  const live = new LiveSite(reader, { login: 'token' });
  const users = await live.open();
  return { live, users, customers: [await users.logIn('ada'), await users.logIn('bob')] };
}

describe('a live site', SIDE_BY_SIDE, () => {
  for (const kind of KINDS)
    readerTest(`with ${kind.login} and ${kind.caller} adopts glbpd and goes back`, 3, (reader, site, t) => adoptAndGoBack(new LiveSite(reader, kind), t));

  readerTest('that forgets its Content-Security-Policy learns that from the command and the trial', 3, async (reader, site) => {
    const { live, users, customers } = await openWithCustomers(reader);
    const [ada] = customers;
    await live.deployBff();
    work(customers);
    await live.prepareHosts({ forgetsPolicy: true });
    let output = '';
    for (const { name } of site.hosts) output += await reader.paste(onlyOn(name, setupLoop));
    assert.match(output, /Content-Security-Policy blocks requests to https:\/\/bff-\d\.shop\.example\.com/);

    await live.deployApp('trial');
    await assertClientIsOff(customers);
    const developer = await live.beginTrial();
    await developer.logIn();
    await eventually(() => assert.match(developer.messages.join('\n'), /glbp: .*Content-Security-Policy/));

    // Even with the client on, the page's own origin in `gateways` keeps the app working.
    await live.deployApp('on');
    await ada.reload();
    await until('the client meets the policy', () => ada.messages.some((text) => /glbp: .*Content-Security-Policy/.test(text)));
    await ada.meanwhile(() => ada.act());
    await users.assertUnharmed(customers);
  });

  readerTest('that forgets to change its BFF learns that from the command, and can repeat it', 3, async (reader, site) => {
    const { live, users, customers } = await openWithCustomers(reader);
    work(customers);
    await live.prepareHosts();
    const { code, output } = await reader.attempt(setupLoop);
    assert.deepEqual([code, /^problem: .*\/health/m.test(output)], [1, true], output);
    assert.equal((await site.hosts[0].root.attempt('systemctl is-active glbpd || test -e /etc/nginx/glbpd')).code, 1);

    await deployUnder(live, customers, undefined, false);
    await live.startAgents();
    await users.assertUnharmed();
  });
});
