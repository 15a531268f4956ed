// The checklist and the rehearsal of docs/go-live.md, on the live site of ./live-site.mjs. ./adoption.test.mjs has the way there.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { DEPLOY_LOOP, deployToAll, prepareRelease } from './deploy-loop.mjs';
import { paste } from './first-page.mjs';
import { DATABASE_LOST, newBff } from './live-bff.mjs';
import { LiveSite } from './live-site.mjs';
import { Recipe, replace, stepsOf } from './page.mjs';
import { startPrometheus } from './servers.mjs';
import { appWith, onlyOn, openShop, readHttps, serveHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const https = readHttps();
const page = new Recipe('Go live', 'go-live.md');
const [adminAddresses, prometheusYml, deployLoop] = [page.take('alerts-admin-address'), page.take('alerts-prometheus'), page.take('deploy-loop')];
const [headersFunction, withStoppedBff] = [page.take('headers-function'), page.take('rehearse-stopped-bff')];
const [crash, startBff, cutHost, restoreHost] = [page.take('rehearse-crash'), page.take('rehearse-crash-end'), page.take('rehearse-lost-host'), page.take('rehearse-lost-host-end')];
const [stopAgents, startAgents] = [page.take('rehearse-lost-agents'), page.take('rehearse-lost-agents-end')];
const checklist = readPage('docs/go-live.md').section(/^2\. /);
const doctor = startAgents.slice(startAgents.lastIndexOf('$ '));
const clusterLine = readPage('docs/security.md').section('A cluster without a name').spans.find((span) => span.startsWith('"cluster": '));

const BAD_RELEASE = replace(https.bff, 'if (!request.session.user) return response.sendStatus(401)', 'return response.sendStatus(500)');
const PLACE_ORDER = 'curl -fsS -o /dev/null -c cookies -X POST "$1/api/login"\ncurl -fsS -o /dev/null -b cookies -X POST "$1/api/orders/test"';

/** Prometheus scrapes every 15 s. */
const SCRAPES_MS = 90_000;

/** @type {(beginning: string) => string} The checklist's inline code that begins so. */
const listed = (beginning) => checklist.spans.find((span) => span.startsWith(beginning)) ?? assert.fail(`the checklist has no "${beginning}"`);

async function openAdminPorts(reader) {
  const metrics = 'curl -fsS http://10.0.0.2:8081/metrics';
  assert.match((await paste(reader.site, metrics)).output, /^curl: \(7\)/, 'the admin port is closed until step 1');
  await reader.paste(adminAddresses);
  await reader.paste(metrics);
  await reader.roles();
  await reader.type(doctor);
}

/** The database does not respond at all, so the first request gets its 503 only from the route's time limit. */
async function verifyHealthRoute(live) {
  const [{ root }] = live.site.hosts;
  const request = `${listed('curl -I')} -sS -m 30`;
  assert.match(await live.reader.paste(request), /^HTTP\S+ 200/);
  await root.run(`touch ${DATABASE_LOST}; sleep 0.2`);
  assert.match(await live.reader.paste(request), /^HTTP\S+ 503/);
  await eventually(async () => assert.match(await live.reader.paste(listed('ssh bff-1 sudo glbpctl pool')), /bff-1 +down/));
  await root.run(`rm ${DATABASE_LOST}`);
  await live.reader.roles();
}

async function verifyAlerts(reader) {
  const [bff1, bff2] = reader.site.hosts;
  const query = await startPrometheus(bff1, `global: { evaluation_interval: 1s }\n${prometheusYml}`);
  await bff2.root.run('systemctl stop glbpd');
  await eventually(async () => {
    const alerts = await query(`ALERTS{alertname="${listed('Glbp')}"}`);
    assert.deepEqual(alerts.map(({ metric }) => metric.instance), ['10.0.0.2:8081']);
  }, SCRAPES_MS);
  await bff2.root.run('systemctl start glbpd');
  await reader.roles();
}

async function rehearseDeploy(live, ada) {
  const pids = () => live.site.each(({ root }) => root.run('cat /run/bff.pid'));
  const before = await pids();
  await ada.untilAtHost();
  ada.work();
  const output = await deployToAll(live.reader, prepareRelease(live.reader, newBff(), 'curl -fsS -o /dev/null "$1/api/hello"'));
  await live.users.assertUnharmed();
  assert.deepEqual((await pids()).filter((pid) => before.includes(pid)), [], 'every BFF has restarted');
  assert.doesNotMatch(output, /warning|error|fail|curl:|unhealthy|stopped/i, 'a good deploy prints no alarming line');
}

async function checkWithStoppedBff({ reader }) {
  for (const { command, output } of stepsOf(withStoppedBff)) {
    const printed = await reader.paste(headersFunction + command);
    if (command.startsWith('headers')) assert.deepEqual(printed.trim().split(/\s*\n/), output, command);
  }
}

async function rehearseCrash(live, ada) {
  await live.reader.roles();
  const host = await ada.untilAtHost();
  await live.reader.paste(replace(crash, 'bff-3', host));
  assert.notEqual((await ada.succeed('post', '/api/orders/after-crash')).data.host, host);
  assert.equal(live.users.timesApplied('after-crash'), 1);
  await live.reader.paste(replace(startBff, 'bff-3', host));
}

async function rehearseLossOfHost(live, ada) {
  await live.reader.roles();
  const host = await ada.untilAtHost();
  const other = live.site.hosts.find(({ name }) => name !== host);
  await live.reader.paste(replace(cutHost, 'bff-3', host));
  assert.notEqual((await ada.succeed('get', '/api/me')).data.host, host);
  await eventually(async () => assert.match(await other.root.run('glbpctl pool'), new RegExp(`${host} +down`)));
  await ada.act();
  await live.reader.paste(replace(restoreHost, 'bff-3', host));
  await live.reader.roles();
}

async function rehearseLossOfAgents(live, ada) {
  await live.reader.paste(stopAgents);
  await ada.act();
  const visitor = await live.users.logIn('visitor');
  await visitor.act();
  await live.reader.type(startAgents);
}

/** This page comes from a static host, so its `gateways` lists the hosts. */
async function visitWithoutAgents(reader) {
  const { app } = reader;
  await reader.paste(stopAgents);
  await app.open();
  assert.doesNotMatch(await app.press(), /^Hello/, 'the control: without `gateways`, the app fails for a new visitor');

  await app.build(appWith(https.clientLines + https.gatewaysLine));
  await app.open();
  await app.greet();
  await reader.type(startAgents);
}

async function narrowAllow({ app }) {
  await app.build(appWith(https.clientLines + replace(https.allowLine, '*', 'bff-1')));
  app.warnings.length = 0;
  await app.open();
  const isLeftOut = (name) => app.warnings.some((warning) => warning.includes('left out of the pool') && warning.includes(`"https://${name}.`));
  await eventually(() => assert.deepEqual(['bff-1', 'bff-2', 'bff-3'].map(isLeftOut), [false, true, true], app.warnings.join('\n')));
}

/** The agents lose their `url_allow`, and list bff-3 at another port, where it works. So only `allow` keeps the browser away. */
async function listForeignUrl(reader) {
  const { app, site } = reader;
  const foreign = 'https://bff-3.shop.example.com:8443';
  const withForeignUrl = (config) => config.replace(/(?<="name": "web", "url": ")[^"]*/, foreign);
  await site.hosts[2].root.save(withForeignUrl(https.config), 'copy.json');
  assert.match((await site.hosts[2].root.attempt('glbpctl check-config copy.json')).output, /is not allowed by url_allow/);

  const unrestricted = https.config.replace(/^.*"url_allow".*\n/m, '');
  await site.hosts[2].root.run("sed -i 's/listen 443 ssl http2;/& listen 8443 ssl http2;/' /etc/nginx/conf.d/bff.conf; systemctl reload nginx");
  reader.saveConfig(unrestricted);
  await reader.paste(https.agentsLoop);
  await reader.roles();
  reader.saveConfig(withForeignUrl(unrestricted));
  await reader.paste(onlyOn('bff-3', https.agentsLoop));
  await site.each(({ root }) => eventually(async () => assert.match(await root.run('glbpctl pool'), new RegExp(`bff-3 +active .* ${foreign}`))));

  const origins = () => app.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => new URL(name).origin));
  await app.build(appWith(https.clientLines + https.allowLine));
  await app.open();
  await app.untilGateways(2);
  assert.notEqual(await app.greet(), 'bff-3');
  assert.ok(app.warnings.some((warning) => warning.includes(`"${foreign}" is not in \`allow\``)), app.warnings.join('\n'));
  assert.ok(!(await origins()).includes(foreign));

  await app.build(appWith(https.clientLines));
  await app.open();
  await eventually(async () => assert.ok((await origins()).includes(foreign), 'the control: without `allow`, the browser goes there'));
}

/** The step for a site without `cluster` splits the pool, as docs/security.md says, but no order fails. */
async function nameCluster(reader, customer, unnamed) {
  await reader.roles();
  reader.saveConfig(replace(unnamed, '"auth"', `${clusterLine} "auth"`));
  const leaders = () => reader.site.each(async ({ root }) => JSON.parse(await root.run('glbpctl pool web --json')).avg);
  const { hosts, failed } = await customer.orderDuring(async () => {
    await reader.paste(onlyOn('bff-1', https.agentsLoop));
    await eventually(async () => {
      const [first, second] = await leaders();
      assert.equal(first, 'bff-1');
      assert.match(second, /^bff-[23]$/);
    });
    await reader.paste(https.agentsLoop);
    await reader.roles();
  });
  assert.ok(hosts.size > 0);
  assert.deepEqual(failed, []);
  await reader.type(doctor);
}

describe('Go live', SIDE_BY_SIDE, () => {
  readerTest('a live site passes the checklist and the rehearsal', 3, async (reader) => {
    assert.deepEqual([deployLoop, page.unused], [DEPLOY_LOOP, []], 'the test takes every block of the page');
    const live = new LiveSite(reader);
    const users = await live.open();
    await live.adopt();
    await openAdminPorts(reader);
    await verifyHealthRoute(live);
    await verifyAlerts(reader);

    const ada = await users.logIn('ada');
    await rehearseDeploy(live, ada);
    await checkWithStoppedBff(live);
    await rehearseCrash(live, ada);
    await rehearseLossOfHost(live, ada);
    await rehearseLossOfAgents(live, ada);
    await users.assertUnharmed();
  });

  readerTest("a release whose orders get 500 reaches no user, but only with the reader's own test", 3, async (reader, site, t) => {
    await serveHttps(reader, https, 'nginx');
    const customer = await openShop(reader, https);
    const badLoop = prepareRelease(reader, BAD_RELEASE, PLACE_ORDER);
    const hostsWithBadRelease = () => site.each(async ({ root }) => (await root.run('cat /run/bff/server.mjs')) === BAD_RELEASE);

    const guarded = await customer.orderDuring(async () => {
      const { code, output } = await reader.attempt(badLoop);
      assert.match(output, /error: 500\nThe deploy has stopped at bff-1\.\n$/);
      assert.equal(code, 1);
      assert.deepEqual(await hostsWithBadRelease(), [true, false, false]);
      await site.hosts[1].untilWeights([0, 100, 100]);
      await deployToAll(reader, prepareRelease(reader, https.bff, PLACE_ORDER));
    });
    assert.deepEqual(guarded.failed, []);
    assert.ok(guarded.hosts.size > 1, 'the page moved');
    await reader.roles();

    const control = await customer.orderDuring(() => deployToAll(reader, prepareRelease(reader, BAD_RELEASE, 'true')));
    assert.deepEqual(await hostsWithBadRelease(), [true, true, true]);
    assert.ok(control.failed.some(({ status }) => status === 500));
    t.diagnostic(`failed orders: ${guarded.failed.length} of ${guarded.count} with the test, ${control.failed.length} of ${control.count} without it`);
  });

  readerTest('a running cluster gets a name, a new visitor needs no agent, and the app ignores a URL outside `allow`', 3, async (reader) => {
    const unnamed = https.config.replace(/^.*"cluster".*\n/m, '');
    await serveHttps(reader, { ...https, config: unnamed }, 'nginx');
    await nameCluster(reader, await openShop(reader, https), unnamed);
    await visitWithoutAgents(reader);
    await narrowAllow(reader);
    await listForeignUrl(reader);
  });
});
