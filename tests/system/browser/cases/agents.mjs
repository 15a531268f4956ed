// Hosts go, one at a time and all at once.
import assert from 'node:assert/strict';
import { hold, inTime, measure, served } from '../lib/measure.mjs';
import { until } from '../../../support/wait.mjs';

const DOWN_MS = 4000;
const SAYS_SO_MS = 3000;
const RECOVERS_MS = 6000;

export const agents = {
  async 'an agent killed with its host'({ name, world, context }) {
    let victim, killed;
    const { requests, acted } = await hold(name, { world, context, act: async ([tab]) => {
      victim = await world.usedBy(tab);
      await victim.crash();
      killed = Date.now();
      return victim.name;
    } });
    assert.ok(served(requests, 0, acted)[victim.name] > 0, 'it served nothing before');
    assert.equal(served(requests, killed + 300)[victim.name] ?? 0, 0, 'it served though it was dead');
  },

  async 'rolling restart of all three'({ name, world, context }) {
    const { requests } = await hold(name, { world, context, act: async () => {
      const begun = Date.now();
      for (const node of world.nodes) {
        await node.end();
        await node.start();
        await until(`${node.name} is back`, () => world.isWhole());
      }
      return `took ${((Date.now() - begun) / 1000).toFixed(1)} s`;
    } });
    assert.ok(Object.keys(served(requests)).length > 1, 'no other one served');
  },

  async 'one leaves the pool, then the others die'({ name, world, context }) {
    const [left, ...others] = world.nodes;
    await left.agent.end();
    left.leaves = true;
    left.startAgent();
    await until('all three gateways serve', () => world.isWhole());
    const { requests, acted } = await hold(name, { world, context, act: async ([tab]) => {
      await left.agent.end();
      await tab.page.waitForFunction(() => window.demo.glbp.pool.gateways.length === 2, null, { timeout: 20000 });
      await Promise.all(others.map((node) => node.crash()));
      return `${left.name} serves`;
    } });
    const last = requests.filter(({ at }) => at > acted).slice(-10).map(({ node }) => node);
    assert.deepEqual(new Set(last), new Set([left.name]), 'others served though they were dead');
  },

  async 'all down and back'({ name, world, context }) {
    let down, up, back;
    let degradedMs;
    const { requests, failed } = await measure(name, { world, context,
      // From the kill to the page's word that all is well again nobody can serve for sure.
      excuse: ({ at, end }) => end >= down && at <= back,
      act: async ([tab]) => {
        down = Date.now();
        await Promise.all(world.nodes.map((node) => node.crash()));
        await inTime('the banner', SAYS_SO_MS, tab.banner().waitFor());
        assert.equal(await tab.status(), 'degraded');
        degradedMs = Date.now() - down;
        await new Promise((done) => setTimeout(done, DOWN_MS - Math.min(DOWN_MS, degradedMs)));
        const starts = world.nodes.map((node) => node.start());
        await Promise.any(starts);
        up = Date.now();
        await Promise.all(starts);
        await inTime('status ok', RECOVERS_MS, tab.shows('ok'));
        back = Date.now();
        return `degraded after ${degradedMs} ms, recovered ${back - up} ms after the first was back`;
      } });
    assert.ok(requests.some(({ error, at }) => error !== undefined && at > down), 'nothing failed though nobody served');
    assert.deepEqual(failed, [], 'failed before or after');
    assert.ok(requests.some(({ error, at }) => error === undefined && at > back), 'nothing was served afterwards');
  },
};
