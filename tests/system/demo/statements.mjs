// The page says what is true now.
import assert from 'node:assert/strict';
import { eventually } from '../../support/wait.mjs';
import { NODES } from './running-demo.mjs';

const PHONE = { width: 360, height: 740 };
const OUTAGE = 'no gateway is available';
const RECOVERY = 'a gateway is available again';

async function pressForAll(visitor, label) {
  for (const node of NODES) await visitor.press(node, label);
}

async function showsNoOldFacts(visitor) {
  await visitor.tab.shows('degraded');
  await visitor.page.locator('[data-test=no-agent]').waitFor();
  await visitor.showsRoles({});
  await eventually(async () => {
    for (const node of NODES) {
      const text = (await visitor.card(node).innerText()).replaceAll(/\s+/g, ' ');
      assert.match(text, /last weight \d+ latency – .* 0 % of pages/);
      assert.doesNotMatch(text, /active|in use/);
    }
    assert.doesNotMatch(await visitor.page.locator('.strip').innerText(), /leader|in use/);
  });
}

/** Runs in the page. Collects the signs of health that it ever shows while `condition` matches an element. */
function recordHealth(condition) {
  window.signsOfHealth = new Set();
  new MutationObserver(() => {
    if (!document.querySelector(condition)) return;
    for (const { className } of document.querySelectorAll('.badge.ok, .state.good, .best')) window.signsOfHealth.add(className);
  }).observe(document, { subtree: true, childList: true, attributes: true });
}

const signsOfHealth = (visitor) => visitor.page.evaluate(() => [...window.signsOfHealth]);
const showsAllActive = (visitor) => eventually(async () => assert.deepEqual(await visitor.page.locator('.state.good').allInnerTexts(), NODES.map(() => 'active')));

export const statements = {
  async 'an election moves the marks on the cards, and its event names both leaders'({ demo, open }) {
    const visitor = await open();
    const { avg: leader, standby } = await demo.untilWhole();
    await visitor.showsRoles({ leader, standby });
    await visitor.press(leader, 'Power off');
    await visitor.showsRoles({ leader: standby, standby: NODES.find((node) => ![leader, standby].includes(node)) });
    await visitor.logs(`the leader changed from ${leader} to ${standby}`);
    await visitor.card(leader).getByText('0 % of pages', { exact: true }).waitFor();
  },

  async 'the events call a gateway by its name'({ open }) {
    const visitor = await open();
    const victim = await visitor.inUse();
    await visitor.press(victim, 'Kill');
    await visitor.logs(`${victim} fails its probes`);
    await visitor.press(victim, 'Restore');
    await visitor.logs(`${victim} is back`);
    assert.deepEqual((await visitor.events()).filter((text) => /:3000(?!\/)|AVG/.test(text)), []);
  },

  async 'with API 500 on all gateways, the page says that requests fail, and why'({ open }) {
    const visitor = await open();
    await visitor.page.setViewportSize(PHONE);
    await pressForAll(visitor, 'API 500');
    const banner = visitor.page.locator('[data-test=failure]');
    await visitor.tab.shows('failing');
    assert.match(await banner.innerText(), /^Requests fail: bff-\d responds with status 500/);
    await visitor.logs(/requests fail: bff-\d responds with status 500/);
    await visitor.page.locator('[data-test=refusal]').waitFor();
    for (const place of ['header', 'footer']) {
      await visitor.page.locator(place).scrollIntoViewIfNeeded();
      const { y, height } = await banner.boundingBox();
      assert.ok(y >= 0 && y + height <= PHONE.height, `the banner is out of view at the ${place}`);
    }
    assert.ok(await visitor.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'the page is too wide');

    await visitor.press('all', 'Restore all');
    await visitor.tab.shows('ok');
    assert.equal(await banner.count(), 0);
    assert.match((await visitor.events()).find((text) => text.startsWith('requests ')), /^requests succeed again/);
  },

  async 'the page says that requests are slow, and drops a reason that is out of date'({ open }) {
    const visitor = await open();
    await pressForAll(visitor, '+3 s');
    await visitor.page.locator('[data-test=slow], [data-test=banner]').waitFor();
    assert.notEqual(await visitor.tab.status(), 'ok');
    await visitor.press('all', 'Restore all');
    await visitor.tab.shows('ok');

    await pressForAll(visitor, '503');
    const reason = visitor.page.locator('.notices', { hasText: 'responds with status 503' });
    await reason.waitFor();
    await pressForAll(visitor, 'Freeze');
    await reason.waitFor({ state: 'detached' });
  },

  async 'an event that repeats becomes the newest'({ open }) {
    const visitor = await open();
    // With the date fixed, the two outages are within 10 s of each other on a slow machine too.
    await visitor.page.clock.setFixedTime(Date.now());
    await pressForAll(visitor, 'Kill');
    await visitor.tab.shows('degraded');
    await visitor.press('bff-1', 'Restore');
    await visitor.tab.shows('ok');
    await visitor.press('bff-1', 'Kill');
    await visitor.tab.shows('degraded');
    const events = await visitor.events();
    assert.match(events.find((text) => text.startsWith(OUTAGE) || text.startsWith(RECOVERY)), new RegExp(`^${OUTAGE} × \\d`));
    await eventually(async () => assert.match((await visitor.events()).find((text) => text.startsWith('requests ')), /^requests fail/));
  },

  async 'after All off, the page names no leader and no share, also after a reload'({ demo, open }) {
    const visitor = await open();
    await visitor.inUse();
    await visitor.press('all', 'All off');
    await showsNoOldFacts(visitor);
    await visitor.reload();
    await showsNoOldFacts(visitor);

    await visitor.press('top', 'Restore all');
    await eventually(async () => {
      const { avg: leader, standby } = await demo.untilWhole();
      await visitor.assertRoles({ leader, standby });
    });
    await visitor.tab.shows('ok');
    assert.doesNotMatch(await visitor.page.getByRole('region', { name: 'Gateways' }).innerText(), /No agent|last weight/);
  },

  async 'without requests, nothing looks healthy after All off, or after a reload'({ open }) {
    const visitor = await open('?rate=0');
    await showsAllActive(visitor);
    await visitor.page.evaluate(recordHealth, '[data-test=no-agent]');
    await visitor.press('all', 'All off');
    await visitor.page.locator('[data-test=no-agent]').waitFor();
    assert.deepEqual(await signsOfHealth(visitor), []);

    await visitor.page.addInitScript(recordHealth, 'body');
    await visitor.reload();
    await visitor.tab.shows('degraded');
    assert.deepEqual(await signsOfHealth(visitor), []);

    await visitor.press('all', 'Restore all');
    await visitor.tab.shows('ok');
  },

  async 'gateways that respond look healthy without any agent'({ demo, open }) {
    const visitor = await open();
    await showsAllActive(visitor);
    for (const node of NODES) process.kill(demo.pid(node, 'agent'), 'SIGKILL');
    await visitor.reload();
    await visitor.page.locator('[data-test=no-agent]').waitFor();
    await visitor.tab.shows('ok');
    await visitor.inUse();
    await showsAllActive(visitor);
  },

  async 'a drained card says that the page has not yet fetched the new pool'({ open }) {
    const visitor = await open('?rate=0');
    const node = await visitor.inUse();
    // Otherwise, the client might fetch the pool right after the drain.
    await visitor.page.evaluate(() => window.demo.glbp.stop());
    const note = visitor.page.locator('[data-test=unfetched]');
    assert.equal(await note.count(), 0);
    await visitor.press(node, 'Drain');
    await visitor.card(node).getByText('The agents now list it as draining. This page has not yet fetched the new pool.').waitFor();
    assert.equal(await note.count(), 1);
    assert.equal(await visitor.card(node).locator('.state.good').count(), 0);

    await visitor.page.evaluate(() => window.demo.glbp.start());
    await visitor.card(node).locator('.state', { hasText: 'draining' }).waitFor();
    assert.equal(await note.count(), 0);
  },

  async "each card links to its agent's status page, whose links reach the gateways"({ open }) {
    const visitor = await open();
    for (const [k, node] of NODES.entries()) {
      const opened = visitor.page.waitForEvent('popup');
      await visitor.card(node).getByRole('link', { name: 'status page' }).click();
      const page = await opened;
      await page.getByRole('heading', { name: `${node} – glbpd` }).waitFor();
      await page.getByRole('link', { name: `http://127.0.0.${k + 1}:3000` }).click();
      await page.getByRole('heading', { name: `The gateway of ${node}` }).waitFor();
      await page.getByRole('link', { name: '/api/whoami' }).click();
      await page.getByText(`"node":"${node}"`).waitFor();
      await page.close();
    }
    await visitor.press('bff-1', 'Power off');
    assert.deepEqual(await Promise.all(NODES.map((node) => visitor.card(node).getByRole('link').count())), [0, 1, 1]);
  },

  async 'a host that returns alone does not make the page name a dead leader'({ demo, open }) {
    const visitor = await open();
    const { avg: leader, standby } = await demo.untilWhole();
    const third = NODES.find((node) => ![leader, standby].includes(node));
    await visitor.showsRoles({ leader, standby });
    await visitor.press('all', 'All off');
    await visitor.logs('no agent responds');
    await visitor.press(third, 'Restore');
    await visitor.logs(`the leader changed from ${leader} to ${third}`);
    const events = await visitor.events();
    const later = events.slice(0, events.findIndex((text) => text.startsWith('no agent responds')));
    assert.deepEqual(later.filter((text) => / is the (leader|standby)/.test(text)), []);
  },

  async 'a bad ?rate= is named, and replaced by the default'({ open }) {
    for (const [rate, used] of [['abc', 20], ['-1', 20], ['Infinity', 20], ['1e-9', 20], ['0', 0], ['7', 7]]) {
      const visitor = await open(`?rate=${rate}`);
      assert.equal(await visitor.page.getByLabel('requests per second').inputValue(), String(used));
      assert.equal((await visitor.events()).some((text) => text.startsWith('?rate= must be')), used === 20, rate);
      await visitor.tab.close();
    }
  },
};
