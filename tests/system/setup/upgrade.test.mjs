// A site that followed the setup of an earlier release keeps working, and the changelog's upgrade steps cure what that setup caused.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { block, change, siteFile, withoutHostStep } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { createBff } from './shapes/bff.mjs';
import { startBrowser } from './shapes/browser.mjs';
import { send } from './shapes/requests.mjs';
import { addInclude, HOST_STEPS, useActuator } from './shapes/steps.mjs';

// The owner had closed two prefixes, and the BFF serves the page too. It stands in for Spring Boot with base-path=/.
const OLD_FILE = change(readFileSync(new URL('shop-0.6.0.conf', import.meta.url), 'utf8'), /location \/ \{.*?\}/s,
  'location /api/internal/ { deny all; } location /actuator { deny all; } location / { proxy_pass http://127.0.0.1:3000; }');

/** Removes each paragraph that 0.6.0 marked with ADD, and restores the line that it marked with CHANGE. */
const undoMarkedChanges = (config) => change(change(config, /^( *)# ADD.*\n(\1.+\n)+/gm, ''), /# CHANGE: was "(.*)"\n.*/, '$1 {');

const takeHostSteps = (config) => HOST_STEPS.reduce((text, step) => step.site(text), config);

/** A file of an earlier release. It is empty if that release lacked it. */
function fileOf(version, name) {
  const file = new URL(`nginx-${version}/${name}`, import.meta.url);
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** The three files of 0.7.0, in place of the shipped ones. */
const filesOf070 = (_text, name) => fileOf('0.7.0', name);

/** Those files with the first `count` of the upgrade's edits. */
function upgradedFiles(count) {
  const [maps] = /^# EDIT: the name at which.*?\$glbpd_redirect_host \{.*?^\}\n/ms.exec(fileOf('0.8.0', 'glbpd.conf'));
  const edits = Object.fromEntries([
    ['glbpd.conf', (old) => old + maps],
    ['glbpd-server.conf', (old) => change(old, 'Host $host;', 'Host $glbpd_host;')],
    ['glbpd-proxy.conf', () => fileOf('0.8.0', 'glbpd-proxy.conf')],
  ].slice(0, count));
  return (text, name) => edits[name]?.(filesOf070(text, name)) ?? filesOf070(text, name);
}

/** Resolves with what the BFF learns from the page's request to `host`. */
async function seenByBff({ url, site }) {
  const { headers } = await send(`${url}/api/orders`, { headers: { 'Origin': site.url, 'Sec-Fetch-Site': 'same-site' } });
  const received = new URLSearchParams(/^X-Received: (.*)/m.exec(headers.join('\n'))[1]);
  return [`https://${received.get('host')}`, received.get('sec-fetch-site')];
}

const statuses = (host, paths) => Promise.all(paths.map(async (path) => (await send(host.url + path)).status));

test('a site with the nginx file of 0.6.0', async (t) => {
  const site = new Site(t, { app: createBff() });
  const [first] = site.hosts;
  await Promise.all(site.hosts.flatMap((host) => [host.startBff(), host.startNginx(OLD_FILE, null)]));
  for (const host of site.hosts) host.startAgent();
  await site.untilOnlyOut();

  await t.test('passes doctor, and has the open route that the upgrade steps describe', async () => {
    assert.match(await site.run(block(5, site.id, 'doctor')), /nothing is wrong/);
    assert.deepEqual(await statuses(first, ['/api/internal/users']), [200]);
  });

  await t.test('serves the client, and loses the weight of a dead BFF', async (step) => {
    const visit = await startBrowser(step);
    const { app, routes } = await visit({ site, origin: first.url });
    assert.deepEqual(routes, { stream: 'pool', pool: 200, probe: 200 });
    assert.deepEqual([app.read.status, app.outage], [200, 502]);
    assert.match(app.write.body, /"PUT".*"session=alice".*"north"/);
    await site.untilOnlyOut(first);
    await first.startBff();
    await site.untilOnlyOut();
  });

  await t.test('upgrades one drained host while the others keep the old file', async () => {
    await first.run('glbpctl drain all --wait');
    first.healthPath = '/actuator/health';
    assert.deepEqual(await statuses(first, ['/health']), [404], 'Spring\'s setting cannot change without nginx');
    await first.startNginx(takeHostSteps(addInclude(undoMarkedChanges(OLD_FILE))), useActuator.shipped);
    assert.deepEqual(await statuses(first, ['/api/internal/users', '/actuator/env', '/api/orders', '/health']), [403, 403, 200, 200]);
    await first.run('glbpctl undrain all --wait');
    await site.untilOnlyOut();
    await first.run(`glbpctl doctor ${first.url}/pool/web --origin ${site.url}`);
  });
});

test('a site with the three files of 0.7.0', async (t) => {
  const site = new Site(t, { app: createBff() });
  const [first, second] = site.hosts;
  const oldSite = withoutHostStep(siteFile(site.id));
  await Promise.all(site.hosts.flatMap((host) => [host.startBff(), host.startNginx(oldSite, filesOf070)]));
  for (const host of site.hosts) host.startAgent();
  await site.untilOnlyOut();

  await t.test("passes doctor, and its BFF sees the host's name", async () => {
    assert.match(await site.run(block(5, site.id, 'doctor')), /nothing is wrong/);
    assert.deepEqual(await seenByBff(first), [first.url, 'same-site']);
  });

  await t.test('upgrades one drained host while the others keep the old files', async (step) => {
    await first.run('glbpctl drain all --wait');
    await assert.rejects(first.startNginx(takeHostSteps(oldSite), filesOf070), /unknown "glbpd_host" variable/, 'the maps come first');
    for (const count of [1, 2, 3]) {
      await first.startNginx(oldSite, upgradedFiles(count));
      assert.deepEqual(await statuses(first, ['/api/orders', '/health', '/pool/web']), [200, 200, 200]);
    }
    await first.startNginx(takeHostSteps(oldSite), upgradedFiles(3));
    await first.run('glbpctl undrain all --wait');
    await site.untilOnlyOut();
    await first.run(`glbpctl doctor ${first.url}/pool/web --origin ${site.url}`);
    assert.deepEqual(await seenByBff(first), [site.url, 'same-origin']);
    assert.deepEqual(await seenByBff(second), [second.url, 'same-site']);

    const visit = await startBrowser(step);
    const { app } = await visit({ site, origin: first.url });
    assert.deepEqual([app.read.status, app.write.status, app.redirect.status], [200, 200, 200]);
  });

  await t.test("works with today's files, although its owner forgot the step for Host", async () => {
    await second.startNginx(oldSite);
    assert.deepEqual(await statuses(second, ['/api/orders', '/health', '/pool/web']), [200, 200, 200]);
    assert.deepEqual(await seenByBff(second), [second.url, 'same-site']);
  });
});
