// Follows docs/start.md, https.md and go-live.md with their files alone, and then runs the last page's checklist and rehearsal.
import assert from 'node:assert/strict';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { paste } from './first-page.mjs';
import { pathOf, Recipe, replace } from './page.mjs';
import { startPrometheus } from './servers.mjs';
import { deployBff } from './start-hosts.mjs';
import { addProxy, appWith, onlyOn, openShop, readHttps, serveHttps, stopBffDuringOrder } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const start = readPage('docs/start.md');
const https = readHttps();
const page = new Recipe('Go live', 'go-live.md');
const [config, agentsLoop, route, handler] = [page.take('jsonc'), page.take('sh'), page.take('js'), page.take('js')];
const [drainUnit, httpTs, adminAddresses, prometheusYml] = [page.take('sh'), page.take('ts'), page.take('sh'), page.take('yaml')];
const [deployLoop, crash, startBff, stopAgents, startAgents] = [page.take('sh'), page.take('sh'), page.take('sh'), page.take('sh'), page.take('console')];
const checklist = readPage('docs/go-live.md').section(/^6\. /);

const sources = { ...appWith(https.clientLines), [pathOf(httpTs)]: httpTs };
const doctor = startAgents.slice(startAgents.lastIndexOf('$ '));

/** The reader's database, which a file makes unreachable. */
const BLOCKED = '/run/bff/database-blocked';
const DATABASE = `import { existsSync } from 'node:fs'
const database = { async query() { if (existsSync('${BLOCKED}')) throw new Error('the database is blocked') } }\n`;

/** Prometheus scrapes every 15 s. */
const SCRAPES_MS = 90_000;

/** @type {(file: string) => string} */
const withoutMarkedLines = (file) => file.replaceAll(/^.*\/\/ (add|and) this\n/gm, '');

/** @type {(beginning: string) => string} The checklist's inline code that begins so. */
const listed = (beginning) => checklist.spans.find((span) => span.startsWith(beginning)) ?? assert.fail(`the checklist has no "${beginning}"`);

/** Each step keeps what the earlier pages wrote, and has one version of the code that two pages print. */
function assertPagesAgree() {
  const clusterOf = (file) => /"cluster": "(.*?)"/.exec(file)[1];
  assert.equal(clusterOf(config), clusterOf(start.section(/^3\. /).code({ language: 'jsonc' })));
  assert.equal(withoutMarkedLines(config), https.config);
  assert.equal(withoutMarkedLines(httpTs), appWith(https.clientLines)[pathOf(httpTs)]);
  const health = readPage('docs/health.md');
  assert.ok(route.endsWith(`${health.intro.code()}\n${health.section('Express').code()}`));
  assert.ok(https.bff.endsWith(handler));
  assert.deepEqual(page.unused, [], 'the test takes every block of the page');
}

async function followEarlierPages(reader) {
  await deployBff(reader.site, start.section(/^2\. /).code());
  reader.saveConfig(start.section(/^3\. /).code({ language: 'jsonc' }));
  await reader.paste(start.section(/^3\. /).code({ language: 'sh' }));
  await addProxy(reader, https, 'nginx');
  reader.saveConfig(https.config);
  await reader.paste(https.agentsLoop);
  await reader.type(https.check);
}

async function configureAgents(reader, file) {
  reader.saveConfig(file);
  await reader.paste(agentsLoop);
  await reader.roles();
}

/** Steps 1 to 5, up to the agents' part. Resolves with a customer who has logged in. */
async function finishSite(reader) {
  const { app, site } = reader;
  await configureAgents(reader, config);
  await deployBff(site, https.bff.replace(/^app\.get\('\/health'.*\n/m, () => DATABASE + route));
  await reader.paste(drainUnit);
  const customer = await openShop(reader, https, sources);
  await app.checkTypes();

  const metrics = 'curl -fsS http://10.0.0.2:8081/metrics';
  assert.match((await paste(site, metrics)).output, /^curl: \(7\)/, 'the admin port is closed until step 5');
  await reader.paste(adminAddresses);
  await reader.paste(metrics);
  await reader.roles();
  await reader.type(doctor);
  return customer;
}

async function verifyAgents(reader) {
  const pool = await reader.paste(listed('ssh bff-1 sudo glbpctl pool'));
  assert.deepEqual(pool.match(/(?<=^\d+ +)\S+/gm).sort(), ['bff-1', 'bff-2', 'bff-3']);
  await reader.paste(listed('ssh bff-1 systemctl is-active'));

  const [{ root }] = reader.site.hosts;
  await root.save(config.replace(/(?<="name": "web", "url": ")[^"]*/, listed('https://example.org')), 'copy.json');
  const { code, output } = await root.attempt(`${listed('sudo glbpctl check-config')} copy.json`);
  assert.equal(code, 1);
  assert.ok(output.includes(listed('is not allowed')), output);
}

async function verifyHealthRoute(reader) {
  const [{ root }] = reader.site.hosts;
  const request = `${listed('curl -I')} -sS --resolve bff-1.example.com:443:10.0.0.1`;
  assert.match(await reader.paste(request), /^HTTP\S+ 200/);
  await root.run(`touch ${BLOCKED}`);
  await eventually(async () => assert.match(await reader.paste(request), /^HTTP\S+ 503/));
  await eventually(async () => assert.match(await root.run('glbpctl pool'), /bff-1 +down/));
  await root.run(`rm ${BLOCKED}`);
  await reader.roles();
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

/** Each turn of the loop is pasted by itself, because a command has a time limit. */
async function rehearseDeploy(reader, customer) {
  const pids = () => reader.site.each(({ root }) => root.run('cat /run/bff.pid'));
  const [before, failedBefore] = [await pids(), reader.app.failedAttempts];
  const { hosts, failed } = await customer.orderDuring(async () => {
    for (const { name } of reader.site.hosts) await reader.paste(onlyOn(name, deployLoop));
  });
  assert.deepEqual((await pids()).filter((pid) => before.includes(pid)), [], 'every BFF has restarted');
  assert.ok(hosts.size > 1, 'the page moved');
  assert.deepEqual([failed, reader.app.failedAttempts], [[], failedBefore]);
}

async function rehearseCrash(reader, customer) {
  await reader.app.untilGateways(3);
  const host = await customer.order();
  await reader.paste(replace(crash, 'bff-3', host.name));
  assert.notEqual(await customer.order(), host);
  await reader.app.untilGateways(2);
  await reader.paste(replace(startBff, 'bff-3', host.name));
  await reader.app.untilGateways(3);
}

async function rehearseLossOfAgents(reader, customer) {
  const { app } = reader;
  await reader.paste(stopAgents);
  await customer.order();

  await app.build(appWith(https.clientLines), https.hints);
  await app.open();
  assert.doesNotMatch(await app.press(), /^Hello/, 'the control: the app of docs/https.md fails for a new visitor');

  await app.build(sources, https.hints);
  await app.open();
  await customer.logIn();
  await customer.order();
  await reader.type(startAgents);
}

/** The agents lose their `url_allow`, and list bff-3 at another port, where it works. So only `allow` keeps the browser away. */
async function listForeignUrl(reader) {
  const { app, site } = reader;
  const foreign = 'https://bff-3.example.com:8443';
  const unrestricted = config.replace(/^.*"url_allow".*\n/m, '');
  await site.hosts[2].root.run("sed -i 's/listen 443 ssl http2;/& listen 8443 ssl http2;/' /etc/nginx/conf.d/bff.conf; systemctl reload nginx");
  await configureAgents(reader, unrestricted);
  reader.saveConfig(unrestricted.replace(/(?<="name": "web", "url": ")[^"]*/, foreign));
  await reader.paste(onlyOn('bff-3', agentsLoop));
  await site.each(({ root }) => eventually(async () => assert.match(await root.run('glbpctl pool'), new RegExp(`bff-3 +active .* ${foreign}`))));

  const origins = () => app.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => new URL(name).origin));
  await app.build(sources);
  await app.open();
  await app.untilGateways(2);
  assert.notEqual(await app.greet(), 'bff-3');
  assert.ok(app.warnings.some((warning) => warning.includes(`"${foreign}" is not in \`allow\``)), app.warnings.join('\n'));
  assert.ok(!(await origins()).includes(foreign));

  await app.build({ ...sources, [pathOf(httpTs)]: httpTs.replace(/^ *allow: .*\n/m, '') });
  await app.open();
  await eventually(async () => assert.ok((await origins()).includes(foreign), 'the control: without `allow`, the browser goes there'));
}

async function verifyAllow({ app }) {
  await app.build({ ...sources, [pathOf(httpTs)]: replace(httpTs, 'https://*.example.com', listed('https://bff-1')) });
  app.warnings.length = 0;
  await app.open();
  const isLeftOut = (name) => app.warnings.some((warning) => warning.includes(listed('left out')) && warning.includes(`"https://${name}.`));
  await eventually(() => assert.deepEqual(['bff-1', 'bff-2', 'bff-3'].map(isLeftOut), [false, true, true], app.warnings.join('\n')));
}

/** The step for a site without `cluster` splits the pool, as the page says, but no order fails. */
async function nameCluster(reader, customer) {
  await reader.roles();
  reader.saveConfig(config);
  const leaders = () => reader.site.each(async ({ root }) => JSON.parse(await root.run('glbpctl pool web --json')).avg);
  const { hosts, failed } = await customer.orderDuring(async () => {
    await reader.paste(onlyOn('bff-1', agentsLoop));
    await eventually(async () => {
      const [named, unnamed] = await leaders();
      assert.equal(named, 'bff-1');
      assert.match(unnamed, /^bff-[23]$/);
    });
    await configureAgents(reader, config);
  });
  assert.ok(hosts.size > 0);
  assert.deepEqual(failed, []);
  await reader.type(doctor);
}

readerTest('the three pages of the setup lead to a site that passes the rehearsal of docs/go-live.md', 3, async (reader) => {
  assertPagesAgree();
  await followEarlierPages(reader);
  const customer = await finishSite(reader);

  await verifyAgents(reader);
  await verifyHealthRoute(reader);
  await stopBffDuringOrder(customer);
  await verifyAlerts(reader);

  await rehearseDeploy(reader, customer);
  await rehearseCrash(reader, customer);
  await rehearseLossOfAgents(reader, customer);
});

readerTest('a live site gets its `cluster` from docs/go-live.md, and the app ignores a URL outside `allow`', 3, async (reader) => {
  await serveHttps(reader, { ...https, config: https.config.replace(/^.*"cluster".*\n/m, '') }, 'nginx');
  await nameCluster(reader, await openShop(reader, https));
  await verifyAllow(reader);
  await listForeignUrl(reader);
});
