// The recipe for libraries that reconnect by themselves, with the real libraries, real agents and the nginx of docs/https.md.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { withSite } from '../../support/browser/site.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { bundle, folder } from './lib/project.mjs';
import { change, recipesFor } from './lib/shop.mjs';
import { SocketHost } from './lib/socket-host.mjs';

const tab = await launch(process.env.ENGINE);
after(tab.close);

/** Loads the page. Its client has no static list and is not started, so the libraries have to wait for the first pool. */
async function load(site, edit = (code) => code) {
  const recipes = recipesFor(site.id);
  recipes['reconnect.js'] = edit(recipes['reconnect.js']);
  recipes['http.ts'] = change(recipes['http.ts'], /^ {2}gateways: .*\n/m, '');
  const page = join(process.env.SITE_DIR, 'page');
  writeFileSync(join(page, 'libraries.js'), bundle(folder(recipes), "import './socket-libraries.js'"));
  writeFileSync(join(page, 'libraries.html'), '<!doctype html><script type="module" src="/libraries.js"></script>');
  await site.load(`${site.url}/libraries.html`);
}

/** For each library, the hosts that have sent it a message in the last second. */
const senders = () => tab.evaluate(() => Object.entries(window.received).map(([library, messages]) =>
  [library, [...new Set(messages.filter(({ at }) => Date.now() - at < 1000).map(({ host }) => host))]]));

/** Waits until each library gets messages from one host, which is not `avoided`. Resolves with the names of those hosts. */
const untilSubscribed = (avoided) => eventually(async () => {
  const all = await senders();
  assert.deepEqual(all.filter(([, hosts]) => hosts.length !== 1 || hosts[0] === avoided?.name), []);
  return all.map(([, [host]]) => host);
}, 60_000);

test('VueUse, graphql-ws, STOMP and partysocket', (t) => withSite(tab, 3, async (site) => {
  /** Applies `fault` to one host after another, until each library has suffered it. `repair` brings the host back. */
  async function forEachLibrary(fault, repair) {
    const spared = new Set([0, 1, 2, 3]);
    while (spared.size) {
      const names = await untilSubscribed();
      const host = site.hosts.find(({ name }) => name === names[[...spared][0]]);
      for (const [index, name] of names.entries()) if (name === host.name) spared.delete(index);
      await fault(host, names);
      const startedAt = Date.now();
      await untilSubscribed(host);
      t.diagnostic(`the sockets have left ${host.name} after ${Date.now() - startedAt} ms`);
      if (!repair) return;
      await repair(host);
      await site.untilHealthy();
    }
  }

  await t.test('wait for the first pool', async () => {
    await load(site);
    await sleep(1000);
    assert.deepEqual(await tab.evaluate(() => [window.glbp.gateways, window.errors]), [[], []]);
    await tab.evaluate(() => window.glbp.start());
    await untilSubscribed();
  });

  await t.test('stay at a drained host, and leave it when its BFF exits for a deploy', () => forEachLibrary(async (host, names) => {
    await host.ctl('drain', 'web');
    await until('the client knows of the drain',
      () => tab.evaluate((url) => window.glbp.gateways.some((gateway) => gateway.url === url && gateway.weight === 0), host.url));
    await sleep(3000);
    assert.deepEqual(await untilSubscribed(), names);
    await host.bff.end(5000);
  }, async (host) => {
    await host.startBff();
    await host.ctl('undrain', 'web');
  }));

  await t.test('leave a crashed BFF', () => forEachLibrary((host) => host.bff.kill('SIGKILL'), (host) => host.startBff()));

  await t.test('leave a hung BFF', () => forEachLibrary((host) => host.bff.kill('SIGSTOP'), (host) => host.bff.kill('SIGCONT')));

  await t.test('return after an outage', async () => {
    for (const { bff } of site.hosts) bff.kill('SIGKILL');
    await sleep(20_000);
    assert.deepEqual((await senders()).flatMap(([, hosts]) => hosts), []);
    await Promise.all(site.hosts.map((host) => host.startBff()));
    await untilSubscribed();
    await site.untilHealthy();
  });

  await t.test('have one connection each, and no error', async () => {
    await eventually(async () => {
      const counts = await tab.evaluate(() => Object.values(window.received).map((all) => all.filter(({ at }) => Date.now() - at < 2000).length));
      assert.ok(counts.every((count) => count >= 8 && count <= 11), `messages in 2 s: ${counts}`);
    });
    assert.deepEqual(await tab.evaluate(() => window.errors), []);
  });

  /** Lets the BFF of these sockets hang, and checks that no library gets a message once the client knows of that. */
  async function staySilentInHang(names) {
    const hosts = site.hosts.filter(({ name }) => names.includes(name));
    for (const { bff } of hosts) bff.kill('SIGSTOP');
    await until('the client knows of the hang', () => tab.evaluate((urls) =>
      window.glbp.gateways.every(({ url, alive }) => !alive || !urls.includes(url)), hosts.map(({ url }) => url)));
    await sleep(7000);
    assert.deepEqual((await senders()).flatMap(([, sending]) => sending), []);
    for (const { bff } of hosts) bff.kill('SIGCONT');
    await site.untilHealthy();
  }

  async function reload(edit) {
    await load(site, edit);
    await tab.evaluate(() => window.glbp.start());
    return untilSubscribed();
  }

  await t.test('stay closed after stop(), when their gateway fails', async () => {
    const names = await untilSubscribed();
    await tab.evaluate(() => window.closeAll());
    await staySilentInHang(names);
  });

  await t.test("would not leave a hung BFF without the recipe's call of reconnect()", async () =>
    staySilentInHang(await reload((code) => change(code, /^ +reconnect\(\)\n/m, ''))));

  await t.test('leave a host that has lost power', async () => {
    await reload();
    await forEachLibrary((host) => host.cutPower());
  });
}, { likeStartPage: true, HostClass: SocketHost }));
