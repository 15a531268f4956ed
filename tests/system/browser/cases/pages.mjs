// What happens to the page itself.
import assert from 'node:assert/strict';
import { sleep } from '../../../support/cluster/sh.mjs';
import { BareTab } from '../lib/bare-tab.mjs';
import { withoutStorage } from '../lib/browser.mjs';
import { hold, inTime, measure, missedLimits, served } from '../lib/measure.mjs';
import { until } from '../../../support/wait.mjs';
import { ELSEWHERE } from '../lib/world.mjs';

const AWAY_MS = 3000;
const BACK_MS = 6000;

/** Overrides what the page sees of itself, as a window does that goes behind another one. */
const setVisible = (tab, state) => tab.page.evaluate((value) => {
  Object.defineProperty(document, 'visibilityState', { configurable: true, get: () => value });
  Object.defineProperty(document, 'hidden', { configurable: true, get: () => value === 'hidden' });
  document.dispatchEvent(new Event('visibilitychange'));
}, state);

const lastProbe = (tab, { url }) => tab.page.evaluate((one) => window.demo.glbp.gateways.find((other) => other.url === one).lastProbe, url);

async function killBff({ bff }) {
  bff.kill('SIGKILL');
  assert.equal((await bff.exited).signal, 'SIGKILL');
}

export const pages = {
  async 'page hidden and shown'({ name, world, context }) {
    let hidden, shown, probed;
    const { requests } = await hold(name, { world, context, act: async ([tab]) => {
      const used = await world.usedBy(tab);
      const [idle] = world.nodes.filter((node) => node !== used);
      hidden = Date.now();
      await setVisible(tab, 'hidden');
      await sleep(300);
      const before = await lastProbe(tab, idle);
      idle.bff.kill('SIGKILL');
      await sleep(AWAY_MS);
      probed = await lastProbe(tab, idle) !== before;
      shown = Date.now();
      await setVisible(tab, 'visible');
      await inTime('the next probe', 1000, until('it probes again', async () => await lastProbe(tab, idle) !== before));
      used.bff.kill('SIGKILL');
      return 'one BFF killed while hidden, another one when seen again';
    } });
    // A late response starts a probe, and the other gateways are its controls.
    const late = requests.some(({ at, end, ms }) => ms >= 100 && end > hidden && at < shown);
    if (probed && late) missedLimits.push('a response to the hidden page took over 100 ms');
    else assert.ok(!probed, 'a hidden page probed a gateway that it does not use');
  },

  async 'page frozen and thawed'({ name, world, context }) {
    let hidden, frozen, thawed;
    const { requests } = await hold(name, { world, open: (url) => BareTab.open(context.browser(), url),
      // A page that stands still takes its time.
      excuse: ({ at, end }) => at < thawed && end > hidden,
      act: async ([tab]) => {
        const used = await world.usedBy(tab);
        hidden = Date.now();
        await tab.hide();
        await tab.page.waitForFunction(() => document.visibilityState === 'hidden');
        await tab.page.evaluate(() => document.addEventListener('freeze', () => { window.isFrozen = true; }));
        await tab.page.send('Page.setWebLifecycleState', { state: 'frozen' });
        await tab.page.waitForFunction(() => window.isFrozen);
        frozen = Date.now();
        await killBff(used);
        await sleep(AWAY_MS);
        thawed = Date.now();
        await tab.page.send('Page.setWebLifecycleState', { state: 'active' });
        await tab.show();
        return 'one BFF killed while frozen';
      } });
    const still = requests.filter(({ at }) => at > frozen + 200 && at < thawed).length;
    assert.equal(still, 0, 'it was not frozen');
    assert.ok(requests.some(({ at }) => at > thawed), 'it did not go on');
  },

  async 'eight tabs at once'({ name, world, context }) {
    // With answers of 60 ms, tabs whose requests went one by one would fall behind.
    await Promise.all(world.nodes.map((node) => node.fault({ work_ms: 60 })));
    // 160 requests a second would measure how much two cores can do: one costs Chromium 16 ms of them.
    let victim;
    const { requests, acted } = await hold(name, { world, context, tabs: 8, rate: 5, act: async ([tab]) => {
      victim = await world.usedBy(tab);
      victim.bff.kill('SIGKILL');
      return 'one BFF killed; 5 requests a second in each';
    } });
    // The tabs of a browser keep to one gateway, so either survivor may serve them all.
    assert.ok(served(requests)[victim.name] > 0, `${victim.name} served nothing before the fault`);
    assert.ok(Object.keys(served(requests, acted)).some((node) => node !== victim.name), 'the others served nothing');
  },

  async 'offline and back'({ name, world, context }) {
    let gone, back;
    const { requests, failed } = await measure(name, { world, context,
      excuse: ({ end, at }) => end >= gone && at <= (back ?? Infinity),
      act: async ([tab]) => {
        gone = Date.now();
        await context.setOffline(true);
        await inTime('status offline', 3000, tab.shows('offline'));
        await sleep(AWAY_MS);
        const on = Date.now();
        await context.setOffline(false);
        await inTime('status ok', BACK_MS, tab.shows('ok'));
        back = Date.now();
        const dead = await tab.page.evaluate(() => window.demo.glbp.gateways.filter(({ alive }) => !alive).length);
        assert.equal(dead, 0, 'a gateway was blamed for the missing network');
        return `served again ${back - on} ms after the network was back`;
      } });
    assert.ok(requests.some(({ error }) => error !== undefined), 'nothing failed without a network');
    assert.deepEqual(failed, [], 'failed before or after');
    assert.ok(requests.some(({ error, at }) => error === undefined && at > back), 'nothing was served afterwards');
  },

  async 'storage forbidden'({ name, world }) {
    await withoutStorage((context) => hold(name, { world, context, act: async ([tab]) => {
      const access = await tab.page.evaluate(() => {
        try {
          return typeof window.localStorage;
        } catch (error) {
          return error.name;
        }
      });
      assert.equal(access, 'SecurityError', 'storage was not forbidden');
      await killBff(await world.usedBy(tab));
      return 'one BFF killed';
    } }));
  },

  async 'one gateway with wrong CORS'({ name, world, context }) {
    const [, node] = world.nodes;
    await node.bff.end();
    node.allow(ELSEWHERE);
    await node.startBff();
    await until('all gateways serve', () => world.isWhole());
    const { requests, tabs: [tab] } = await hold(name, { world, context, part: 0.6 });
    assert.equal(served(requests)['bff-2'] ?? 0, 0, 'an answer was read without CORS');
    const hints = tab.warnings.filter((text) => /CORS/.test(text) && text.includes(node.url));
    assert.equal(hints.length, 1, `hints: ${JSON.stringify(tab.warnings)}`);
  },

  async 'wrong CORS everywhere'({ name, world, context }) {
    for (const node of world.nodes) {
      await node.end();
      node.allow(ELSEWHERE);
      await node.start();
    }
    const { requests, tabs: [tab] } = await measure(name, { world, context, part: 0.6, excuse: () => true,
      act: async ([page]) => {
        await inTime('the banner', 5000, page.banner().filter({ hasText: 'CORS' }).waitFor());
        const { sent } = await page.page.evaluate(() => {
          window.recoveries = 0;
          window.demo.glbp.on('recovered', () => window.recoveries++);
          return { ...window.demo.traffic.counts };
        });
        await page.page.waitForFunction((count) => window.demo.traffic.counts.done > count, sent + 20);
        assert.equal(await page.page.evaluate(() => window.recoveries), 0, 'the status flaps');
        return 'the page says CORS';
      } });
    assert.deepEqual(served(requests), {}, 'an answer was read without CORS');
    const [{ url }] = world.nodes;
    for (const what of [url, world.agents[0].replace('/pool/web', '')])
      assert.ok(tab.warnings.some((text) => text.includes(what) && /CORS/.test(text)), `no hint for ${what}: ${tab.warnings.join('\n')}`);
    assert.ok(tab.warnings.length <= 12, `it says it too often: ${tab.warnings.length} warnings`);
  },
};
