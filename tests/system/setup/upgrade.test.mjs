// A site that followed the setup of an earlier release keeps working, and the steps of docs/upgrades/older.md cure what that setup caused.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Process } from '../../support/cluster/process.mjs';
import { until } from '../../support/wait.mjs';
import { block, change, siteFile, withoutHostStep } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { createBff } from './shapes/bff.mjs';
import { startBrowser } from './shapes/browser.mjs';
import { send, survey } from './shapes/requests.mjs';
import { addInclude, takeHostSteps, useActuator } from './shapes/steps.mjs';

// The owner had closed two prefixes, and the BFF serves the page too. It stands in for Spring Boot with base-path=/.
const OLD_FILE = change(readFileSync(new URL('shop-0.6.0.conf', import.meta.url), 'utf8'), /location \/ \{.*?\}/s,
  'location /api/internal/ { deny all; } location /actuator { deny all; } location / { proxy_pass http://127.0.0.1:3000; }');

/** Removes each paragraph that 0.6.0 marked with ADD, and restores the line that it marked with CHANGE. */
const undoMarkedChanges = (config) => change(change(config, /^( *)# ADD.*\n(\1.+\n)+/gm, ''), /# CHANGE: was "(.*)"\n.*/, '$1 {');

/** A file of an earlier release. It is empty if that release lacked it. */
function fileOf(version, name) {
  const file = new URL(`nginx-${version}/${name}`, import.meta.url);
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** The three files of 0.7.0, in place of the shipped ones. */
const filesOf070 = (_text, name) => fileOf('0.7.0', name);

/** The four files of 0.8.0, whose owner has added a header to the list in glbpd.conf. */
const filesOf080 = (_text, name) => fileOf('0.8.0', name).replace('X-Total-Count', '$&, X-Tenant');

/** The files that the upgrade copies, in its order. */
const NEW_FILES = ['glbpd-maps.conf', 'glbpd.conf', 'glbpd-headers.conf', 'glbpd-proxy.conf'];

/** Replaces each map in the new glbpd.conf with the owner's map of that name. */
const withOwnMaps = (text, old) => text.replace(/^map \S+ (\S+) .*/gm,
  (line, variable) => old.split('\n').find((own) => own.startsWith('map ') && own.split(' ')[2] === variable) ?? line);

/** The files `oldFiles`, of which those in `names` have been replaced. */
const replacing = (oldFiles, names) => (text, name) => {
  if (!names.includes(name)) return oldFiles(text, name);
  return name === 'glbpd.conf' ? withOwnMaps(text, oldFiles(text, name)) : text;
};

/** The files of 0.7.0 after all steps. */
const upgradedFrom070 = (text, name) => replacing(filesOf070, NEW_FILES)(text, name).replace('Host $host;', 'Host $glbpd_host;');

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
    assert.match(await site.run(block(site.id, '--origin')), /nothing is wrong/);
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
    assert.match(await site.run(block(site.id, '--origin')), /nothing is wrong/);
    assert.deepEqual(await seenByBff(first), [first.url, 'same-site']);
  });

  await t.test('upgrades one drained host while the others keep the old files', async (step) => {
    await first.run('glbpctl drain all --wait');
    await assert.rejects(first.startNginx(takeHostSteps(oldSite), filesOf070), /unknown "glbpd_host" variable/, 'the maps come first');
    for (const files of [replacing(filesOf070, NEW_FILES), upgradedFrom070]) {
      await first.startNginx(oldSite, files);
      assert.deepEqual(await statuses(first, ['/api/orders', '/health', '/pool/web']), [200, 200, 200]);
    }
    await first.startNginx(takeHostSteps(oldSite), upgradedFrom070);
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

/** Resolves with the text of the files that an upgrade replaces, as `files` leaves them on the host. */
async function filesOnHost(host, files) {
  await host.startNginx(siteFile(host.site.id), files);
  return Object.fromEntries(NEW_FILES.map((name) => [name, readFileSync(join(host.dir, name), 'utf8')]));
}

/** Restarts nginx with a master process. Resolves with a function that writes files, reloads, and resolves with nginx's error, if any. */
async function startReloadable(host) {
  await host.nginx.end();
  writeFileSync(host.nginxFile, change(readFileSync(host.nginxFile, 'utf8'), 'master_process off;', 'error_log stderr notice;'));
  const nginx = new Process(['nginx', '-e', 'stderr', '-c', host.nginxFile], { log: join(host.dir, 'master.log') });
  host.site.t.after(() => nginx.end());
  await until('nginx starts', () => /start worker process \d/.test(nginx.text()), 60000);
  return async (files) => {
    for (const [name, text] of Object.entries(files)) {
      if (text) writeFileSync(join(host.dir, name), text);
      else rmSync(join(host.dir, name), { force: true });
    }
    const start = nginx.text().length;
    const outcome = () => /\[emerg\] (.*)\n|worker process \d+ exited/.exec(nginx.text().slice(start));
    nginx.kill('SIGHUP');
    await until('the reload ends', outcome, 60000);
    return outcome()[1];
  };
}

test('a site with the four files of 0.8.0', async (t) => {
  const site = new Site(t, { size: 1, app: createBff() });
  const [host] = site.hosts;
  const fresh = await filesOnHost(host, replacing(filesOf080, NEW_FILES));
  const old = await filesOnHost(host, filesOf080);
  const reload = await startReloadable(host);
  const reloadWith = (names) => reload({ ...old, ...Object.fromEntries(names.map((name) => [name, fresh[name]])) });
  await host.startBff();
  host.startAgent();
  await host.untilInRotation(true);

  const fromPage = (path, options) => send(host.url + path, { headers: { 'Origin': site.url, 'Sec-Fetch-Site': 'same-site' }, ...options });
  const observe = async () => ({
    atSite: await survey(site),
    atHost: await Promise.all(['/api/orders', '/api/redirect', '/health'].map((path) => fromPage(path))),
    pool: await statuses(host, ['/pool/web']),
  });
  const before = await observe();
  assert.match(before.atHost[0].headers.join(), /X-Total-Count, X-Tenant/);

  await t.test('with only some new files, it works as before, or nginx rejects the reload and keeps serving', async () => {
    const subsets = NEW_FILES.reduce((all, name) => all.flatMap((names) => [names, [...names, name]]), [[]]);
    for (const names of subsets) {
      const error = await reloadWith(names) ?? 'none';
      if (names.includes('glbpd.conf')) assert.match(error, names.includes('glbpd-maps.conf') ? /^none$/ : /glbpd-maps\.conf" failed/);
      else assert.match(error, /headers|proxy/.test(names.join()) ? /unknown "glbpd_\w+" variable/ : /^none$/);
      assert.deepEqual(await observe(), before, names.join());
    }
  });

  await t.test('nginx rejects the new maps beside the old ones, which would double the CORS headers', async () => {
    assert.match(await reload({ ...fresh, 'glbpd.conf': `${old['glbpd.conf']} include glbpd-maps.conf;` }), /"glbpd_total" is already bound/);
    assert.deepEqual(await observe(), before);
  });

  await t.test('only the new files report an undelivered request', async () => {
    const unsent = async () => (await fromPage('/api/orders', { method: 'POST' })).headers.filter((line) => line.startsWith('GLBP-Unsent'));
    await host.bff.end();
    assert.equal(await reloadWith([]), undefined);
    assert.deepEqual(await unsent(), []);
    assert.equal(await reloadWith(NEW_FILES), undefined);
    assert.deepEqual(await unsent(), ['GLBP-Unsent: POST /api/orders']);
  });
});
