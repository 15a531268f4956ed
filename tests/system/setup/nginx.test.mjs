// The steps of docs/nginx-cors.md, as written and with a /health that misses the BFF.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { get } from 'node:https';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { launch } from '../../support/browser/engines.mjs';
import { codeBlock, codeBlocks } from '../../support/manual.mjs';
import { until } from '../../support/wait.mjs';
import { shippedNginxFiles, withSiteNames } from '../../support/nginx.mjs';
import { buildApp } from './lib/build-app.mjs';
import { change, clientConfig, firstConfig, siteFile } from './lib/page.mjs';
import { Site, startSite } from './lib/site.mjs';

const HEALTH_LOCATION = /^location = \/health \{.*?^\}/ms;

/** The rehearsal's commands: one that stops a BFF, and one that starts it again. */
const rehearsal = (site) => withSiteNames(codeBlock('setup-stop-bff'), site.id).split('\n');

/** Stops the BFF, and resolves with the status's line about the check. */
async function rehearse(site) {
  const output = await site.run(rehearsal(site)[0]);
  await site.untilOnlyOut(site.hosts[0]);
  return /^ *Track check .*/m.exec(output)[0];
}

async function killBffUnderApp(t, site) {
  const tab = await launch('chromium');
  t.after(tab.close);
  const results = () => tab.evaluate(() => [...document.querySelectorAll('li')].map((item) => item.textContent));
  const finished = async () => (await results()).filter((result) => result !== 'pending');

  await tab.goto(`${site.url}/orders/42`);
  await until('the app has a pool and ten responses', async () =>
    (await finished()).length >= 10 && tab.evaluate(() => Boolean(window.glbp.pool)), 60000);
  await until('the browser can read the probes of all gateways', () =>
    tab.evaluate(() => window.glbp.gateways.filter(({ latency }) => latency !== null).length === 3), 60000);
  for (const { url } of site.hosts)
    assert.equal(await tab.evaluate(async (target) => (await fetch(target, { method: 'HEAD' })).status, `${url}/health`), 200);

  const inUse = (await finished()).at(-1);
  const victim = site.hosts.find(({ name }) => name === inUse);
  assert.ok(victim, inUse);
  victim.bff.kill('SIGKILL');
  await site.untilOnlyOut(victim);
  await until('the app has the new pool', () =>
    tab.evaluate((name) => window.glbp.pool.gateways.find(({ id }) => id === name).weight === 0, victim.name), 60000);
  const count = (await results()).length + 10;
  await until('ten more requests finish', async () => {
    const all = await results();
    return all.length >= count && !all.slice(0, count).includes('pending');
  });
  const served = (await results()).slice(0, count);
  assert.deepEqual(served.filter((result) => !site.hosts.some(({ name }) => name === result)), []);
  assert.ok(!served.slice(-10).includes(victim.name));

  // The control: without the client, a request to that host fails. This one needs a preflight, and the page can read nginx's 502.
  assert.equal(await tab.evaluate(async (url) =>
    (await fetch(url, { method: 'PUT', credentials: 'include', headers: { 'Idempotency-Key': '1' } })).status,
  `${victim.url}/api/orders`), 502);
}

test('the lines that the page shows are the marked lines of the shipped files', () => {
  for (const [name, text] of Object.entries(shippedNginxFiles)) {
    const marked = [...text.matchAll(/# EDIT.*\n *(.*\n)/g)].map(([, line]) => line).join('');
    const shown = codeBlocks('setup-health-nginx', 'setup-client-glbpd-conf', 'setup-client-server-conf').find((code) => code.startsWith(`# in ${name}`)) ?? '';
    assert.equal(shown.replace(/.*\n/, ''), marked);
  }
});

test("the finished gateway.json differs from the first page's only by the four changes that the page names", () => {
  const [expected, finished] = [firstConfig(), clientConfig()];
  const [[group], [{ url, checks }]] = [expected.groups, finished.groups];
  expected.transport.peers.unshift('10.0.0.1');
  Object.assign(expected.http, { url: finished.http.url, cors: finished.http.cors });
  delete group.port;
  group.url = url;
  group.checks[0] = checks[0];
  assert.deepEqual(finished, expected);
});

test('the page as written', async (t) => {
  const site = await startSite(t, { build: buildApp });

  await t.test('doctor finds nothing', async () => {
    assert.match(await site.run(withSiteNames(codeBlock('setup-client-doctor'), site.id)), /nothing is wrong/);
  });

  await t.test('curl prints what the page shows', async () => {
    const { stdout } = await promisify(execFile)('bash', ['-ec', withSiteNames(codeBlock('setup-client-cors-check'), site.id)]);
    assert.equal(stdout.replaceAll(/ ?\r/g, ''), withSiteNames(codeBlock('setup-client-cors-output'), site.id));
  });

  await t.test('in the rehearsal, the check goes Down, and the host comes back', async () => {
    const shown = withSiteNames(codeBlock('setup-stop-bff-output'), site.id);
    const withoutNumbers = (line) => line.replace(/[\d.]+ ms.*/s, '');
    assert.equal(withoutNumbers(await rehearse(site)), withoutNumbers(shown));
    await site.run(rehearsal(site)[1]);
    await site.untilOnlyOut();
  });

  await t.test('a built Vue app loses no GET when its BFF is killed', (step) => killBffUnderApp(step, site));
});

test('a different /health on each host', async (t) => {
  const locations = { 'bff-1': 'location = /health { return 200; }', 'bff-2': '', 'bff-3': '$&' };
  const site = await startSite(t, { editShipped: (text, _file, { name }) => text.replace(HEALTH_LOCATION, locations[name]) });
  const [, unrouted, shipped] = site.hosts;

  await t.test('without /health, doctor objects while all is well', async () => {
    const { status, output } = await unrouted.ctl('doctor');
    assert.match(output, /the check .* gets an HTML page/);
    assert.equal(status, 1);
  });

  await t.test('of two dead BFFs, the one with the shipped location loses its weight, and the one without /health keeps it', async () => {
    for (const { bff } of [unrouted, shipped]) bff.kill('SIGKILL');
    await site.untilOnlyOut(shipped);
    await shipped.startBff();
    await site.untilOnlyOut();
  });

  await t.test('with a fixed 200, the rehearsal shows the check Up, although the weight is 0', async () => {
    assert.match(await rehearse(site), /state Up/);
  });
});

test('the limits of the site and of the pool leave each other, polls and the check alone', async (t) => {
  const site = new Site(t, { size: 1 });
  const [host] = site.hosts;
  const limited = change(siteFile(site.id), 'location /api/',
    'limit_conn site 1; proxy_ignore_client_abort on; location = /events { proxy_pass http://127.0.0.1:3000; proxy_buffering off; } $&');
  await Promise.all([host.startBff(), host.startNginx(`limit_conn_zone $server_name zone=site:1m; ${limited}`)]);
  host.startAgent();
  await host.untilInRotation(true);
  const open = (path) => new Promise((resolve, reject) => {
    const request = get(host.url + path, { agent: false }, resolve).on('error', reject);
    t.after(() => request.destroy());
  });
  const status = async (path) => (await open(path)).statusCode;

  const streams = await Promise.all(Array.from({ length: 30 }, () => open('/events/web')));
  assert.equal(streams.filter(({ statusCode }) => statusCode === 200).length, 25);
  assert.equal(await status('/events'), 200);
  assert.deepEqual(await Promise.all(['/api/orders', '/health', '/pool/web'].map(status)), [503, 200, 200]);

  for (const stream of streams) stream.destroy();
  await until('closed streams free their places', async () => (await status('/events/web')) === 200, 10000);
});
