// Follows the plain setup of docs/tutorial.md, variants.md and compose.md, with the BFF in Express and the app in Chromium. Then it adds a fourth host and deploys, as their links say.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { paste } from './first-page.mjs';
import { HOSTS, Recipe, replace } from './page.mjs';
import { deployBff } from './start-hosts.mjs';
import {
  addProxy, allowOnlyPort443, appWith, assertAddressesHidden, assertForwardedHeadersReplaced, crashBff, deploy, HTTPS_SITE, onlyOn,
  readHttps, renewCertificate, stopBffDuringOrder,
} from './start-https.mjs';
import { BFF_STARTED, BFF_STOPPED, LEADER_STARTED, LEADER_STOPPED, POOL_OVER_HTTP } from './start-logs.mjs';
import { addClient, readerTest } from './start-reader.mjs';
import { Customer } from './start-shop.mjs';

const yaml = createRequire(import.meta.url)('/usr/share/nodejs/js-yaml');
const page = readPage('docs/tutorial.md').section('The plain setup');

const DEV_SERVER = 'http://localhost:5173';

/** Puts the hosts of this run in place of those that the page names. */
const rename = (text, names) => text.replaceAll(/bff-\d/g, (name) => names[name] ?? name);

/** Only the agent's user may read these files. */
async function assertPrivate(host, owner, files) {
  assert.equal(await host.root.run(`cd /etc/glbpd; find ${files} ! -perm 400 -o ! -user ${owner}`), '');
}

async function assertFails(reader, script, message) {
  const { code, output } = await reader.attempt(script);
  assert.match(output, message);
  assert.equal(code, 1);
}

/** `reason` is what the log gives for the failed check. */
async function stopBff(reader, step, reason = 'connection refused)') {
  await reader.roles();
  await reader.app.untilGateways(3);
  await reader.clearJournals();
  await reader.app.greet();
  const hasLeftFailedGateway = await reader.app.watchNextSwitch();
  const names = { 'bff-3': await reader.app.hostInUse() };
  await reader.paste(rename(step.take('tutorial-stop-bff'), names));
  assert.notEqual(await reader.app.greet(), names['bff-3']);
  await reader.app.untilGateways(2);
  assert.equal(await hasLeftFailedGateway(), true, 'the stop hit the gateway in use');
  await reader.type(rename(replace(BFF_STOPPED, 'connection refused)', reason), names));
  await reader.type(rename(BFF_STARTED, names));
}

async function stopLeader(reader) {
  const names = await reader.roles();
  await reader.clearJournals();
  await reader.type(rename(LEADER_STOPPED, names));
  await reader.app.greet();
  await reader.app.open();
  await reader.app.untilGateways(3);
  await reader.app.greet();
  await reader.type(rename(LEADER_STARTED, names));
}

async function addHttps(reader, https, sources) {
  const { site } = reader;
  const exported = '/nginx/web?addresses';
  assert.match(await reader.paste(`curl -sSi 'http://10.0.0.1:8080${exported}'`), /^HTTP\S+ 200 /, "the plain setup's pool has the same addresses");

  await addProxy(reader, https, 'nginx');

  // A mistake in either file stops its loop at the first host.
  reader.saveConfig(replace(https.nginx, 'listen', 'lisen'));
  await assertFails(reader, https.loops.nginx, /unknown directive "lisen"/);
  assert.doesNotMatch(await reader.paste('ssh bff-2 cat /etc/nginx/conf.d/bff.conf'), /lisen/);
  reader.saveConfig(https.nginx);
  await reader.paste(https.loops.nginx);
  reader.saveConfig(replace(https.config, '"listen"', '"lisen"'));
  await assertFails(reader, https.agentsLoop, /glbpd\.service failed/);
  await reader.paste('curl -fsS http://10.0.0.2:8080/pool http://10.0.0.3:8080/pool');

  // docs/modes/tools.md says where a consumer gets the exports now.
  const setting = readPage('docs/modes/tools.md').spans.find((span) => span.startsWith('"admin_listen": '));
  reader.saveConfig(https.config.replace(/"admin_listen": "[^"]*"/, setting));
  await reader.paste(onlyOn('bff-1', https.agentsLoop));
  await eventually(async () => assert.match(await reader.paste(`curl -fsS 'http://10.0.0.1:8081${exported}'`), /10\.0\.0\.2/));

  reader.saveConfig(https.config);
  await reader.paste(https.agentsLoop);
  await deployBff(site, https.bff);
  await reader.type(https.check);
  await assertAddressesHidden(reader);
  await assertForwardedHeadersReplaced(reader);

  // The control: the tutorial's app cannot reach its ports from an office.
  await allowOnlyPort443(site);
  assert.match((await paste(site, 'curl -sS -m 1 http://10.0.0.1:3000/health')).output, /^curl: \(28\)/);

  await reader.app.build(appWith(https.clientLines, sources), https.hints);
  await reader.app.checkTypes();
  await reader.app.open(HTTPS_SITE);
}

/**
 * The faults hit whichever host serves the page, so one host can have had three. Doctor then rightly reports that it is flapping.
 * The agents keep outages only in memory, so their restart stands in for the days that pass before a reader adds a host.
 */
async function forgetOutages(reader, https) {
  await reader.paste(https.agentsLoop);
  await reader.roles();
  await reader.app.untilGateways(3);
}

/** The page is open before bff-4 comes, and does not list its agent. `adapt` changes the recipe's commands. */
async function addHost(reader, adapt = (commands) => commands) {
  const recipe = new Recipe('Add a host by hand', HOSTS);
  await reader.app.untilGateways(3);
  await reader.paste(adapt(recipe.take('add-host')));
  await reader.type(adapt(codeBlock('add-host-check')));
  assert.deepEqual(recipe.unused, []);
  await reader.app.untilGateways(4);
}

const withCompose = (commands) =>
  commands.replace('systemctl restart glbpd', 'docker compose up -d').replaceAll('glbpctl', 'docker compose exec glbpd glbpctl');

/** There is no container engine, so a stand-in runs the agents as the Compose file and the image would. */
async function moveToCompose(reader, section) {
  const { site } = reader;
  const [, image] = /docker save (\S+)/.exec(section.take('compose-load-image'));
  const file = section.take('compose-file');
  const { glbpd } = yaml.load(file).services;
  const [, version] = /^glbpd (\S+)/.exec(await site.hosts[0].root.run('glbpd --version'));
  assert.deepEqual([image, glbpd.image, glbpd.network_mode], [`glbpd:${version}`, image, 'host']);
  assert.ok(glbpd.volumes.includes('/etc/glbpd:/etc/glbpd:ro'));
  assert.equal(glbpd.pull_policy, 'never', 'the image is in no registry, so `docker compose pull` must skip it');

  await site.each(async (host) => {
    await host.root.run('systemctl stop glbpd; rm -r /etc/glbpd /run/glbpd /var/lib/glbpd');
    await host.root.save(file);
  });
  await reader.paste(section.take('compose-start'));
  await assertPrivate(site.hosts[0], 3222, 'key');
  await reader.roles();
  await reader.type(withCompose('$ ssh bff-1 sudo glbpctl doctor\nnothing is wrong'));
  await reader.app.open();
  await reader.app.untilGateways(3);
  await reader.app.greet();
}

/** Adds bff-4 to the peers. */
async function changeConfigWithCompose(reader, section) {
  const [original, command] = ['up ', 'exec '].map((start) =>
    section.spans.find((span) => span.startsWith(start)) ?? assert.fail(`docs/compose.md has no "${start}"`));
  const loop = replace(replace(codeBlock('compose-start'), original, command), 'in key ', 'in ');

  // A mistake in the file stops the loop at the first host.
  const config = await reader.paste('cat gateway.json');
  reader.saveConfig(replace(config, '"listen"', '"lisen"'));
  await assertFails(reader, loop, /lisen/);
  assert.doesNotMatch(await reader.paste('ssh bff-2 sudo cat /etc/glbpd/gateway.json'), /lisen/);

  reader.saveConfig(replace(config, '"10.0.0.3"', '"10.0.0.3", "10.0.0.4"'));
  const printed = await reader.paste(loop);
  assert.deepEqual(printed.trim().split('\n'), Array(3).fill('changed: transport.peers'));
  await reader.type(withCompose('$ ssh bff-1 sudo glbpctl doctor\nnothing is wrong'));
}

readerTest('the plain setup leads from three hosts to a failover in a browser, a fourth host and a deploy', 4, async (reader, site) => {
  const sections = page.headings.filter(({ level }) => level === 3).map(({ title }) => new Recipe(title, 'tutorial.md'));
  const [install, bff, agents, check, client, bffFault] = sections;
  const compose = new Recipe('Run the agents with Compose', 'compose.md');

  // tests/system/installation runs this block.
  assert.equal(install.take('tutorial-install'), codeBlock('setup-install'));

  const { name, version } = createRequire(import.meta.url)('../../../client/package.json');
  for (const commands of [bff.take('tutorial-bff-package'), client.take('tutorial-app-package')]) assert.ok(commands.includes(`./${name}-${version}.tgz`));

  await deployBff(site, bff.take('tutorial-bff'));
  reader.saveConfig(agents.take('tutorial-config'));
  await reader.paste(agents.take('tutorial-start-agents'));
  await assertPrivate(site.hosts[0], 'glbpd', 'key');
  const pool = check.take('tutorial-pool');
  const names = await reader.roles();
  await reader.type(pool.replace(/AVG is .*/, (line) => rename(line, names)));
  await reader.type(POOL_OVER_HTTP);

  const [withVariable, withoutVariable] = addClient(client);
  await reader.app.build(withVariable);
  await reader.app.checkTypes();
  await reader.app.start();

  // The control: an origin that the BFF does not list.
  await reader.app.open(DEV_SERVER.replace('localhost', '127.0.0.1'));
  assert.equal(await reader.app.press(), 'Network Error');

  await reader.app.open(DEV_SERVER);
  await stopBff(reader, bffFault);
  await stopLeader(reader);

  const https = readHttps();
  await addHttps(reader, https, withoutVariable);
  await stopBff(reader, new Recipe('Stop a BFF', 'tutorial.md'), '502');
  await stopLeader(reader);

  const customer = new Customer(reader);
  await customer.logIn();
  await crashBff(customer);
  await stopBffDuringOrder(customer);
  await forgetOutages(reader, https);
  await renewCertificate(reader, customer, https);
  await deploy(customer, site.hosts.slice(0, 3));

  reader.saveConfig(replace(https.nginx, 'bff-3.shop.example.com', 'bff-3.shop.example.com bff-4.shop.example.com'));
  await reader.paste(onlyOn('bff-4', https.loops.nginx));
  await addHost(reader);
  await assertPrivate(site.hosts[3], 'glbpd', 'key');

  await moveToCompose(reader, compose);
  await addHost(reader, withCompose);
  await customer.logIn();
  await deploy(customer, [await customer.order()], codeBlock('deploy-compose'));
  await changeConfigWithCompose(reader, readPage('docs/compose.md'));
  assert.deepEqual([...sections, compose].flatMap(({ unused }) => unused), [], 'the test takes every block of the pages');
});

readerTest('the plain setup works for a BFF on port 8080, also with public names', 3, async (reader, site) => {
  const ports = codeBlock('gateway-on-8080');
  const [agentPort, bffPort] = ports.match(/\d{4}/g);
  assert.equal(bffPort, '8080');
  const withPorts = (text) => text.replaceAll('8080', agentPort).replaceAll('3000', bffPort);
  const agents = page.section('Start the agents');
  const config = withPorts(codeBlock('tutorial-config'));
  const url = withPorts(agents.spans.find((span) => span.startsWith('"url": ')));
  const [createKey, loop] = codeBlock('tutorial-start-agents').split(/(?=^\(for )/m);
  const pool = withPorts(codeBlock('tutorial-pool').replace(/ *AVG is .*\n/, '') + POOL_OVER_HTTP);
  const server = withPorts(codeBlock('tutorial-bff'));

  // The agents start before the BFFs, as they may at a boot.
  reader.saveConfig(config);
  await reader.paste(createKey + loop);
  await deployBff(site, server, bffPort);
  await reader.type(pool);

  const publicConfig = replace(config, `"port": ${bffPort}`, url);
  reader.saveConfig(publicConfig);
  await reader.paste(loop);
  await reader.type(pool.replaceAll(new RegExp(`10\\.0\\.0\\.(\\d):${bffPort}`, 'g'), `bff-$1.shop.example.com:${bffPort}`));
  assert.match(await reader.paste(`curl -sSi 'http://10.0.0.1:${agentPort}/nginx/web?addresses'`), /^HTTP\S+ 404 /);

  // The control, and the limit that docs/config.md states: with a `url`, an agent that keeps port 8080 takes it from the BFF.
  const [bff1] = site.hosts;
  await bff1.root.save(replace(publicConfig, agentPort, bffPort), '/etc/glbpd/gateway.json');
  await bff1.root.run('systemctl stop bff; systemctl restart glbpd; systemctl start bff');
  assert.match(await bff1.root.run(`ss -Hltnp sport = ${bffPort}`), /"glbpd"/);
});

readerTest('the BFF of the tutorial finishes a POST after SIGTERM, and then exits, only with exitOnSigterm', 1, async (reader, site) => {
  const server = replace(codeBlock('tutorial-bff'), 'glbpGateway(app', `
    app.post('/api/orders', (request, response) => {
      process.kill(process.pid, 'SIGTERM')
      setTimeout(() => response.send('ordered'), 500)
    })
    setInterval(() => {}, 1000) // keeps the process alive, as a connection to a database would
    glbpGateway(app`);
  // Like a page, curl sends a heartbeat on the order's connection, three seconds after the order.
  const orderAndHeartbeat = async () =>
    (await paste(site, 'curl -sS --rate 20/m -X POST http://10.0.0.1:3000/api/orders --next -sS http://10.0.0.1:3000/health')).output;

  await deployBff(site, replace(server, 'exitOnSigterm: true,', ''));
  assert.match(await orderAndHeartbeat(), /^curl: \(52\)/, 'the control without the option');

  await deployBff(site, server);
  assert.match(await orderAndHeartbeat(), /^orderedcurl: \(7\)/);
  await eventually(() => site.hosts[0].root.run('! systemctl is-active bff'));
});
