// The checklist and the rehearsal of docs/go-live.md, on the live site of ./live-site.mjs. ./adoption.test.mjs has the way there.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { paste } from './first-page.mjs';
import { DATABASE_LOST, newBff, PRINTED } from './live-bff.mjs';
import { FIRST_DEPLOY, LiveSite } from './live-site.mjs';
import { Recipe, replace } from './page.mjs';
import { startPrometheus } from './servers.mjs';
import { appWith, onlyOn, openShop, readHttps, serveHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const https = readHttps();
const page = new Recipe('Go live', 'go-live.md');
for (const title of ['1. Deploy the app with the client turned off', '2. Try the client, and turn it on']) page.leave(title);
const [drainUnit, adminAddresses, prometheusYml] = [page.take('sh'), page.take('sh'), page.take('yaml')];
const [deployLoop, crash, startBff, cutHost, restoreHost] = [page.take('sh'), page.take('sh'), page.take('sh'), page.take('sh'), page.take('sh')];
const [stopAgents, startAgents] = [page.take('sh'), page.take('console')];
const checklist = readPage('docs/go-live.md').section(/^5\. /);
const doctor = startAgents.slice(startAgents.lastIndexOf('$ '));
const [allow] = /^ *allow: .*\n/m.exec(readPage('docs/go-live.md').code({ containing: '// src/http.ts' }));
const clusterLine = readPage('docs/security.md').section('A cluster without a name').spans.find((span) => span.startsWith('"cluster": '));
const [gateways] = /^ *gateways: .*\n/m.exec(readPage('docs/go-live.md').code({ containing: '// src/http.ts' }));

/** Prometheus scrapes every 15 s. */
const SCRAPES_MS = 90_000;

/** @type {(beginning: string) => string} The checklist's inline code that begins so. */
const listed = (beginning) => checklist.spans.find((span) => span.startsWith(beginning)) ?? assert.fail(`the checklist has no "${beginning}"`);

function assertPagesAgree() {
  const health = readPage('docs/health.md');
  assert.ok(PRINTED.health.endsWith(`${health.intro.code()}\n${health.section('Express').code()}`));
  assert.deepEqual(page.unused, [], 'the test takes every block of the page');
}

async function openAdminPorts(reader) {
  const metrics = 'curl -fsS http://10.0.0.2:8081/metrics';
  assert.match((await paste(reader.site, metrics)).output, /^curl: \(7\)/, 'the admin port is closed until step 4');
  await reader.paste(adminAddresses);
  await reader.paste(metrics);
  await reader.roles();
  await reader.type(doctor);
}

/** The database does not respond at all, so the first request gets its 503 only from the route's time limit. */
async function verifyHealthRoute(live) {
  const [{ root }] = live.site.hosts;
  const request = `${listed('curl -I')} -sS -m 30`;
  assert.match(await live.paste(request), /^HTTP\S+ 200/);
  await root.run(`touch ${DATABASE_LOST}; sleep 0.2`);
  assert.match(await live.paste(request), /^HTTP\S+ 503/);
  await eventually(async () => assert.match(await live.paste(listed('ssh bff-1 sudo glbpctl pool')), /bff-1 +down/));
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

/** While Carl calls the site's name, the deploy needs the detour too. Each turn is pasted by itself, because a command has a time limit. */
async function rehearseDeploys(live, ada, carl) {
  const [, drainAndRestart] = /ssh \$host (.*) \|\| exit/.exec(deployLoop);
  ada.work();
  carl.work();
  await live.deployBff(newBff(), replace(FIRST_DEPLOY, 'sudo systemctl restart bff', drainAndRestart));
  await carl.rest();
  await live.deployBff(newBff(), live.site.hosts.map(({ name }) => onlyOn(name, deployLoop).trim()).join(' &&\n'));
  await live.users.assertUnharmed();
}

async function rehearseCrash(live, ada) {
  await live.reader.roles();
  const host = await ada.untilAtHost();
  await live.paste(replace(crash, 'bff-3', host));
  assert.notEqual((await ada.succeed('post', '/api/orders/after-crash')).data.host, host);
  assert.equal(live.users.timesApplied('after-crash'), 1);
  await live.paste(replace(startBff, 'bff-3', host));
}

async function rehearseLossOfHost(live, ada) {
  await live.reader.roles();
  const host = await ada.untilAtHost();
  const other = live.site.hosts.find(({ name }) => name !== host);
  await live.paste(replace(cutHost, 'bff-3', host));
  assert.notEqual((await ada.succeed('get', '/api/me')).data.host, host);
  await eventually(async () => assert.match(await other.root.run('glbpctl pool'), new RegExp(`${host} +down`)));
  await ada.act();
  await live.paste(replace(restoreHost, 'bff-3', host));
  await live.reader.roles();
}

async function rehearseLossOfAgents(live, ada) {
  await live.paste(stopAgents);
  await ada.act();
  const visitor = await live.users.logIn('visitor');
  await visitor.act();
  await live.reader.type(startAgents);
}

/** This page comes from a static host, so its `gateways` cannot list '/'. */
async function visitWithoutAgents(reader) {
  const { app } = reader;
  await reader.paste(stopAgents);
  await app.open();
  assert.doesNotMatch(await app.press(), /^Hello/, 'the control: without `gateways`, the app fails for a new visitor');

  await app.build(appWith(https.clientLines + replace(gateways, "'/', ", '')));
  await app.open();
  await app.greet();
  await reader.type(startAgents);
}

async function narrowAllow({ app }) {
  await app.build(appWith(https.clientLines + replace(allow, '*', 'bff-1')));
  app.warnings.length = 0;
  await app.open();
  const isLeftOut = (name) => app.warnings.some((warning) => warning.includes('left out of the pool') && warning.includes(`"https://${name}.`));
  await eventually(() => assert.deepEqual(['bff-1', 'bff-2', 'bff-3'].map(isLeftOut), [false, true, true], app.warnings.join('\n')));
}

/** The agents lose their `url_allow`, and list bff-3 at another port, where it works. So only `allow` keeps the browser away. */
async function listForeignUrl(reader) {
  const { app, site } = reader;
  const foreign = 'https://bff-3.example.com:8443';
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
  await app.build(appWith(https.clientLines + allow));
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
  reader.saveConfig(replace(unnamed, '"expand_env"', `${clusterLine} "expand_env"`));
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
  readerTest('a live site passes the checklist and the rehearsal, and then removes the switch', 3, async (reader) => {
    assertPagesAgree();
    const live = new LiveSite(reader);
    const users = await live.open();
    const carl = await users.logIn('carl');
    await live.adopt();
    await reader.paste(drainUnit);
    await openAdminPorts(reader);
    await verifyHealthRoute(live);
    await verifyAlerts(reader);

    const ada = await users.logIn('ada');
    await rehearseDeploys(live, ada, carl);
    await rehearseCrash(live, ada);
    await rehearseLossOfHost(live, ada);
    await rehearseLossOfAgents(live, ada);

    await live.removeSwitch();
    await reader.app.checkTypes();
    await ada.reload();
    for (const tab of [ada, await users.logIn('newcomer')]) {
      await tab.untilAtHost();
      await tab.act();
    }
    await users.assertUnharmed();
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
