// The recipe for VueUse, with the versions that handle a replaced socket differently. socket-libraries.test.mjs has the other faults.
// A call of close() before the client knows a gateway has no effect, because VueUse opens the socket whenever its URL changes.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { withSite } from '../../support/browser/site.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { bundle, folder, ROOT } from './lib/project.mjs';
import { change, recipesFor } from './lib/shop.mjs';
import { SocketHost } from './lib/socket-host.mjs';

const PACKAGES = { 10.11: 'vueuse-10.11', 12.8: 'vueuse-12.8', 13.9: 'vueuse-13.9', 14.2: 'vueuse-14.2', newer: '@vueuse/core' };
const VERSIONS = Object.keys(PACKAGES);
/** VueUse's default pause before it reconnects. */
const PAUSE_MS = 1000;
const tab = await launch(process.env.ENGINE);
after(tab.close);

/** For each version: VueUse's `status`, and the origins of its sockets that are not closed. */
const states = () => tab.evaluate(() => window.apps.map(({ version, live, origins }) => ({ version, status: live.status.value, origins: origins() })));

/** Each version must have one socket, over which a message gets one echo. */
async function assertWorks(message) {
  await eventually(async () => assert.deepEqual((await states()).filter(({ status, origins }) => status !== 'OPEN' || origins.length !== 1), []));
  await tab.evaluate((text) => window.apps.forEach(({ live }) => live.send(text)), message);
  await eventually(async () =>
    assert.deepEqual(await tab.evaluate(() => window.apps.map(({ echoes }) => echoes.at(-1))), VERSIONS.map(() => `echo ${message}`)));
}

/** Loads the page. Resolves with the hosts that its sockets use. */
async function load(site, edit = (code) => code) {
  await site.untilHealthy();
  const files = recipesFor(site.id);
  for (const [index, version] of VERSIONS.entries()) {
    files[`vueuse-${index}.js`] = change(change(edit(files['vueuse.js']), /@vueuse\/core/, PACKAGES[version]), /'\/live'/, `'/live?${version}'`);
  }
  const script = `${VERSIONS.map((_, index) => `import { useLive as use${index} } from './vueuse-${index}.js'`).join('\n')}
    import { begin } from './vueuse-versions.js'
    begin({ ${VERSIONS.map((version, index) => `'${version}': use${index}`)} })`;
  const page = join(process.env.SITE_DIR, 'page');
  writeFileSync(join(page, 'vueuse.js'), bundle(folder(files), script));
  writeFileSync(join(page, 'vueuse.html'), `<!doctype html><script type="module" src="/vueuse.js?${Date.now()}"></script>`);
  await site.load(`${site.url}/vueuse.html?${Date.now()}`);
  await assertWorks('before the fault');
  const used = (await states()).flatMap(({ origins }) => origins);
  return site.hosts.filter(({ url }) => used.includes(url));
}

const untilKnownDown = (hosts) => until('the client knows of the fault', () => tab.evaluate((urls) =>
  window.glbp.gateways.every(({ url, alive }) => !alive || !urls.includes(url)), hosts.map(({ url }) => url)));

async function hangUntilKnown(hosts) {
  for (const { bff } of hosts) bff.kill('SIGSTOP');
  await untilKnownDown(hosts);
  for (const { bff } of hosts) bff.kill('SIGCONT');
}

test('the oldest version here is the one that the recipe names', () => {
  assert.ok(readFileSync(join(ROOT, 'client/recipes.md'), 'utf8').includes(`VueUse ${VERSIONS[0]} or later`));
});

test(`a socket of VueUse ${VERSIONS.join(', ')}`, (t) => withSite(tab, 3, async (site) => {
  await t.test("works after its BFF has hung, also when the old socket's close event comes last", async () => {
    const hosts = await load(site);
    const isLeft = (origin) => hosts.some(({ url }) => url === origin);
    for (const { bff } of hosts) bff.kill('SIGSTOP');
    await until('the new sockets are open',
      async () => (await states()).every(({ status, origins }) => status === 'OPEN' && !origins.every(isLeft)))
      .finally(() => hosts.forEach(({ bff }) => bff.kill('SIGCONT')));
    await until('the old sockets are closed', async () => !(await states()).flatMap(({ origins }) => origins).some(isLeft));
    await sleep(2 * PAUSE_MS);
    await assertWorks('after the hang');
  });

  await t.test("is not doubled if the client learns of a crash during VueUse's own pause", async () => {
    const pauseMs = 10 * PAUSE_MS;
    const hosts = await load(site, (code) => change(code, /autoReconnect: true/, `autoReconnect: { delay: ${pauseMs} }`));
    const crashedAt = Date.now();
    for (const { bff } of hosts) bff.kill('SIGKILL');
    await untilKnownDown(hosts);
    const remainingMs = crashedAt + pauseMs - Date.now();
    await Promise.all(hosts.map((host) => host.startBff()));
    assert.ok(remainingMs > 0, 'the client has learnt of the crash during the pause');
    await sleep(remainingMs + 2 * PAUSE_MS);
    await assertWorks('after the crash');
  });

  await t.test('stays closed after close(), when its gateway fails', async () => {
    const hosts = await load(site);
    await tab.evaluate(() => window.apps.forEach(({ live }) => live.close()));
    await hangUntilKnown(hosts);
    await sleep(2 * PAUSE_MS);
    assert.deepEqual(await states(), VERSIONS.map((version) => ({ version, status: 'CLOSED', origins: [] })));
  });

  await t.test('opens again at open(), and then reconnects after an outage', async () => {
    await load(site);
    await tab.evaluate(() => window.apps.forEach(({ live }) => live.close()));
    await until('the sockets are closed', async () => (await states()).every(({ origins }) => !origins.length));
    await tab.evaluate(() => window.apps.forEach(({ live }) => live.open()));
    await assertWorks('after open()');
    for (const { bff } of site.hosts) bff.kill('SIGKILL');
    await untilKnownDown(site.hosts);
    await Promise.all(site.hosts.map((host) => host.startBff()));
    await until('the sockets are open', async () => (await states()).every(({ status }) => status === 'OPEN'));
  });
}, { likeStartPage: true, HostClass: SocketHost }));
