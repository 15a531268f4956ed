// One gateway fails in each way that gateways fail.
import assert from 'node:assert/strict';
import { hold, inTime, measure, served } from '../lib/measure.mjs';

/** A request may be under way to it when it fails. */
const UNDER_WAY_MS = 300;
const BROWSER_CONNECTIONS = 6;

/** Harms the gateway that the page uses. It served before, and nothing once the fault had been noticed. */
const fault = (act) => async ({ name, world, context }) => {
  let victim, noticed;
  const { requests, acted } = await hold(name, { world, context,
    note: (all) => `afterwards ${Object.entries(served(all, noticed)).map(([node, n]) => `${node} ${n}`).join(', ')}`,
    act: async ([tab]) => {
      victim = await world.usedBy(tab);
      const said = await act(victim, tab);
      noticed = Date.now() + UNDER_WAY_MS;
      return said;
    } });
  assert.ok(served(requests, 0, acted)[victim.name] > 0, `${victim.name} served nothing before the fault`);
  assert.notDeepEqual(served(requests, noticed), {}, 'nothing was served after the fault');
  assert.equal(served(requests, noticed)[victim.name] ?? 0, 0, `${victim.name} served in spite of the fault`);
};

export const gateways = {
  'one BFF killed': fault((node) => void node.bff.kill('SIGKILL')),
  'one BFF stopped (SIGSTOP)': fault((node) => void node.bff.kill('SIGSTOP')),
  'one BFF answers 503': fault((node) => node.fault({ status: 503 }).then(() => '')),
  'one BFF slowed to 3 s': fault((node) => node.fault({ slow_ms: 3000 }).then(() => '')),
  // Probes then wait for a connection, so the client tests the gateway with a WebSocket.
  'one BFF slowed to 3 s, with all connections in use': fault(async (node, tab) => {
    await node.fault({ slow_ms: 3000 });
    await tab.page.evaluate((count) => {
      for (let k = 0; k < count; k++) void window.demo.glbp.fetch('/api/whoami', { cache: 'no-store' });
    }, BROWSER_CONNECTIONS);
  }),
  // The page hears of it at its next poll.
  drain: fault(async (node, tab) => {
    node.ctl('drain', 'web');
    const begun = Date.now();
    const known = tab.page.waitForFunction((url) => window.demo.glbp.pool.gateways.some((one) => one.url === url && one.weight === 0),
      node.url, { timeout: 30000 });
    await inTime('the news of the drain', 7000 - UNDER_WAY_MS, known);
    return `the page knew after ${Date.now() - begun} ms`;
  }),

  'one BFF passes its checks, and its API responds 500': async ({ name, world, context }) => {
    const { failed, requests } = await measure(name, { world, context, part: 0.5,
      act: async ([tab]) => {
        const victim = await world.usedBy(tab);
        await victim.fault({ status: 500 });
        await tab.page.waitForSelector(`[data-gateway="${victim.name}"] [data-test="ejected"]`, { timeout: 20000 });
      } });
    assert.ok(failed.length >= 5 && failed.length <= 18, `${failed.length} of ${requests.length} requests failed`);
  },

  // The counting itself: without a second try faults do cost requests.
  'control: one BFF killed, and only one try': async ({ name, world, context }) => {
    world.configure({ agents: world.agents, gateways: world.gateways, tries: 1 });
    const { failed } = await measure(name, { world, context, part: 0.4,
      act: async ([tab]) => void (await world.usedBy(tab)).bff.kill('SIGKILL') });
    assert.ok(failed.length > 0, 'no request failed though none was tried again');
  },
};
