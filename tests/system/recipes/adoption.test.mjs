// A live site follows docs/https.md and docs/go-live.md, while its logged-in users keep reading and ordering in Chromium.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { paste } from './first-page.mjs';
import { newBff, OLD_BFF, PRINTED } from './live-bff.mjs';
import { FIRST_DEPLOY, LiveSite, OLD_POLICY } from './live-site.mjs';
import { replace, stepsOf } from './page.mjs';
import { readHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const DOCTOR = stepsOf(readHttps().check).at(-1).command;

/** Ada and Bob will load the new app. Carl will not, and nor will Ada's second tab. */
async function openWithUsers(reader) {
  const live = new LiveSite(reader);
  const users = await live.open();
  const [ada, bob, carl] = [await users.logIn('ada'), await users.logIn('bob'), await users.logIn('carl')];
  const oldTab = await users.openBeside(ada);
  for (const tab of users.tabs) tab.work();
  return { live, users, ada, bob, carl, oldTab };
}

/** Deploys the app, which must leave the client off for users who load it. */
async function deployAppTurnedOff(live, tabs) {
  await live.deployApp();
  for (const tab of tabs) {
    await tab.reload();
    await tab.assertAtOrigin();
    assert.deepEqual([...tab.contacted], []);
  }
}

/** Follows the steps with a mistake, up to the trial. Only the developer may notice it. */
async function tryWithMistake(reader, { policy, bff }, assertTrialFails) {
  const { live, users, ada, bob } = await openWithUsers(reader);
  const customers = [...users.tabs];
  await live.prepareProxies(policy);
  await live.deployBff(bff);
  await live.startAgents();
  await ada.succeed('post', '/api/cart');
  await deployAppTurnedOff(live, [ada, bob]);

  await assertTrialFails(await live.beginTrial());
  await ada.reload();
  await ada.assertAtOrigin();
  await users.assertUnharmed(customers);
  return { live, users, ada, customers };
}

describe('a live site', SIDE_BY_SIDE, () => {
  readerTest('adopts glbpd and goes back, with no failed request and no logout', 3, async (reader, site, t) => {
    const { live, users, ada, bob, carl } = await openWithUsers(reader);
    const dora = await users.logIn('dora');
    await dora.page.goto('about:blank');

    await live.prepareProxies();
    await Promise.all([live.deployBff(), carl.logInAgain()]);
    await live.startAgents();
    await live.checkServers();
    assert.equal((await reader.paste(DOCTOR)).trim(), 'nothing is wrong');

    // The BFF sets Ada's session cookie again, but not Bob's.
    await ada.succeed('post', '/api/cart');
    await deployAppTurnedOff(live, [ada, bob]);
    await reader.app.checkTypes();

    const developer = await live.beginTrial();
    await developer.untilAtHost();
    await developer.act();
    await developer.logInAgain();
    await developer.act();
    assert.deepEqual(developer.messages.filter((text) => /glbp|blocked|Policy/i.test(text)), []);
    await ada.assertAtOrigin();

    // Dora was away all the time, and returns to the new app.
    await live.turnOn();
    for (const tab of [ada, bob, dora]) await tab.reload();
    dora.work();
    await ada.untilAtHost();
    await bob.assertAtOrigin();
    await bob.logInAgain();
    await bob.reload();
    await bob.untilAtHost();

    // This login exists only in the copies of the cookies.
    await bob.logInAgain();
    await live.turnOff();
    await bob.untilAtOrigin();
    await ada.untilAtOrigin();
    await live.rollBackApp();
    for (const tab of [ada, bob, dora]) await tab.reload();

    // Once the logins from that time have ended, the old BFF can return too.
    await bob.logInAgain();
    await ada.meanwhile(() => ada.succeed('post', '/api/cart'));
    await live.deployBff(OLD_BFF);
    for (const tab of [ada, bob, dora]) await tab.reload();
    t.diagnostic(`${await users.assertUnharmed()} requests`);
  });

  readerTest('fails requests in a plain restart, which is the control for the detour', 3, async (reader) => {
    const { live, users } = await openWithUsers(reader);
    await live.prepareProxies();
    await live.deployBff(newBff(), FIRST_DEPLOY.replaceAll(/detour bff-\d bff-\d && | && end_detour bff-\d/g, ''));
    await until('a request fails', () => users.tabs.some(({ failures }) => failures.length > 0));
  });

  readerTest('that forgets its Content-Security-Policy learns that from doctor and the trial', 3, async (reader) => {
    const { live, users, ada, customers } = await tryWithMistake(reader, { policy: OLD_POLICY }, async (developer) => {
      assert.match(await reader.paste(DOCTOR), /^note: .*Content-Security-Policy blocks requests to https:\/\/bff-1\.example\.com/m);
      await developer.act();
      await eventually(() => assert.match(developer.messages.join('\n'), /glbp: .*Content-Security-Policy/));
      await developer.assertAtOrigin();
    });

    // Even with the client on, the page's own origin in `gateways` keeps the app working.
    await live.turnOn();
    await ada.reload();
    ada.work();
    await until('the client meets the policy', () => ada.messages.some((text) => /glbp: .*Content-Security-Policy/.test(text)));
    await ada.meanwhile(() => ada.act());
    await users.assertUnharmed(customers);
  });

  readerTest('that forgets CORS learns that from doctor and the trial', 3, async (reader, site) => {
    const withoutCors = newBff({ cors: PRINTED.cors.replace(/^app\.use\(cors.*\n/m, '') });
    await tryWithMistake(reader, { bff: withoutCors }, async (developer) => {
      const { code, output } = await paste(site, DOCTOR);
      assert.deepEqual([code, /CORS/.test(output)], [1, true], output);
      await developer.act();
      await eventually(() => assert.match(developer.messages.join('\n'), /blocked by CORS policy/));
    });
  });

  readerTest('keeps its users at a neighbour if the new BFF is broken', 3, async (reader, site) => {
    const { live, users } = await openWithUsers(reader);
    await live.prepareProxies();
    const before = await site.hosts[1].root.run('cat /run/bff.pid');
    await site.each(({ root }) => root.save("throw new Error('broken')", '/run/bff/server.mjs'));
    const impatient = replace(readPage('docs/https.md').code({ containing: 'detour() {' }), 'sleep 30', 'sleep 3').replace('--retry 60', '--retry 2');
    await assert.rejects(live.paste(`${impatient}\n(${FIRST_DEPLOY})`), /curl: \(7\)/);
    assert.equal(await site.hosts[1].root.run('cat /run/bff.pid'), before);

    // The BFF of bff-1 is down, so no detour may lead there.
    await assert.rejects(live.paste('detour bff-3 bff-1 || false'));
    assert.deepEqual(await site.each(({ root }) => root.run('find /run -maxdepth 1 -name "detour-*"')), ['/run/detour-shop.example.com-to-bff-2\n', '', '']);

    await live.deployBff();
    await users.assertUnharmed();
  });
});
