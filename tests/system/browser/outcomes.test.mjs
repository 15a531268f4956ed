// What the user ends up with in the HTTPS setup, in Chromium. client/test/simulation/outcomes checks the same promises in many more stories.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { until } from '../../support/wait.mjs';
import { withLoadingSite } from './lib/loading-site.mjs';

const edit = (http) => `${http}\nwindow.glbp = glbp\n`;
const KINDS = [{ entry: 'ordinary', caller: 'fetch', login: 'token', edit }, { entry: 'lazy', caller: 'axios', login: 'cookie', edit }];
const PAUSE_MS = 400;
const HANG_MS = 6000;
const STALL_MS = 3000;
let tab;

before(async () => {
  tab = await launch('chromium');
});
after(() => tab?.close());

const siteTest = (name, body) => test(name, { timeout: 600_000 }, () => withLoadingSite(tab, body));

const assertServed = (results, what) => assert.deepEqual(results.filter(({ node }) => !node), [], what);

/** Opens the app as a new user, and waits until its client uses the pool. */
async function open(shop, app) {
  assertServed(await shop.load(app, [shop.request('GET')]), app.name);
  if (app.entry !== 'none') await shop.untilClientRuns();
}

async function hostInUse(shop) {
  const { node } = await shop.send(shop.request('GET'));
  return shop.site.hosts.find(({ name }) => name === node);
}

/** Drains these hosts and no others, and waits until the open app knows. */
async function drainOnly({ site }, drained) {
  for (const host of site.hosts.filter((one) => !drained.includes(one))) await host.ctl('undrain', 'all');
  for (const host of drained) await host.ctl('drain', 'all');
  const states = () => tab.evaluate(() => Object.fromEntries(window.glbp.pool.gateways.map(({ url, state }) => [url, state])));
  await until('the client knows which hosts are drained', async () => {
    const known = await states();
    return site.hosts.every((host) => known[host.url] === (drained.includes(host) ? 'draining' : 'active'));
  }, 60_000);
}

/** The app sends these requests at a steady pace, and awaits none before the next. Each result gets the `ms` that it took. */
const sendSteadily = (requests) => tab.evaluate((all, pauseMs) => Promise.all(all.map(async (request, index) => {
  await new Promise((resolve) => setTimeout(resolve, index * pauseMs));
  const start = performance.now();
  return { ...await window.send(...request), ms: performance.now() - start };
})), requests, PAUSE_MS);

const longest = (results) => Math.max(...results.map(({ ms }) => ms));

/** Saves eight drafts during a fault of the host in use. All must succeed, and no draft may be stored over a newer one. */
async function autosave(shop, app, fault) {
  await open(shop, app);
  const url = `/api/draft?${app.folder}`;
  assertServed([await shop.send(['PUT', url, { draft: 0 }])], app.name);
  const drafts = [1, 2, 3, 4, 5, 6, 7, 8];
  const { ended } = await fault(await hostInUse(shop));
  const results = await sendSteadily(drafts.map((draft) => ['PUT', url, { draft }]));
  await ended;

  assertServed(results, app.name);
  assert.ok(longest(results) > 2 * PAUSE_MS, `${app.name}: the fault has held up a save`);
  const stored = shop.site.journal().filter((entry) => entry.url === url).map(({ body }) => JSON.parse(body).draft);
  assert.deepEqual(stored, [0, ...drafts], app.name);
}

async function hang({ bff }) {
  bff.kill('SIGSTOP');
  await bff.stopped();
  return { ended: sleep(HANG_MS).then(() => bff.kill('SIGCONT')) };
}

siteTest('an autosave stores the newest draft when its BFF hangs, as it does without glbpd', async (shop) => {
  for (const app of await shop.buildAll([{ entry: 'none' }, ...KINDS])) {
    await autosave(shop, app, hang);
    await shop.site.untilHealthy();
  }
});

for (const kind of KINDS)
  siteTest(`an autosave with ${kind.caller} stores the newest draft when its host loses power`, async (shop) => {
    await autosave(shop, await shop.build(kind), (host) => ({ ended: host.cutPower() }));
  });

// The BFF's CORS settings allow no header that the app does not send itself.
for (const kind of KINDS)
  siteTest(`a cart that ${kind.caller} has changed during a deploy is new when the page returns to its host`, async (shop) => {
    await open(shop, await shop.build(kind));
    const read = ['GET', '/api/cart'];
    const home = await hostInUse(shop);
    const before = [await shop.send(read), await shop.send(read)];
    assert.deepEqual(before.map(({ node, writes }) => [node, writes]), [[home.name, 0], [home.name, 0]]);
    assert.equal(shop.timesApplied(read), 1, 'the browser caches the cart');

    await drainOnly(shop, [home]);
    const written = await shop.send(['PUT', read[1], { item: 1 }]);
    assertServed([written]);
    assert.notEqual(written.node, home.name);

    await drainOnly(shop, shop.site.hosts.filter((host) => host !== home));
    const { node, writes, error } = await shop.send(read);
    assert.deepEqual({ node, writes, error }, { node: home.name, writes: 1, error: undefined });
  });

for (const kind of KINDS)
  siteTest(`a drained host gets no request of ${kind.caller} when the user's link stalls, until all others have crashed`, async (shop) => {
    const { site } = shop;
    // The site's own name leads to the first host.
    const drained = site.hosts.at(-1);
    await open(shop, await shop.build(kind));
    await drainOnly(shop, [drained]);
    const entries = site.journal().length;

    for (let stalls = 0; stalls < 3; stalls++) {
      const requests = Array.from({ length: 20 }, (_, index) => shop.request(index % 2 ? 'POST' : 'GET'));
      const [results] = await Promise.all([sendSteadily(requests), sleep(2 * PAUSE_MS).then(() => site.stallLink(STALL_MS))]);
      assert.deepEqual(site.journal().slice(entries).filter(({ node }) => node === drained.name), []);
      assertServed(results);
      assert.ok(longest(results) > STALL_MS / 2, 'the stall has held up a request');
    }

    for (const { bff } of site.hosts.filter((host) => host !== drained)) await bff.end();
    await until('the drained host serves a read', async () => (await hostInUse(shop)) === drained);
  });
