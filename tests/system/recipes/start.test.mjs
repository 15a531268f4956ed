// Follows docs/start.md, with its BFF in Express and its app in Chromium. Then it adds a fourth host and deploys, as the page's links say.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { paste } from './first-page.mjs';
import { pathOf, Recipe, replace } from './page.mjs';
import { Site } from './site.mjs';
import { bootPlainHosts, deployBff, issueCertificate } from './start-hosts.mjs';
import { Reader } from './start-reader.mjs';

const yaml = createRequire(import.meta.url)('/usr/share/nodejs/js-yaml');
const page = readPage('docs/start.md');
const deploys = readPage('docs/deploys.md');

const DEV_SERVER = 'http://localhost:5173';
const HTTPS_SITE = 'https://shop.example.com';

/** Puts the hosts of this run in place of those that the page names. */
const rename = (text, names) => text.replaceAll(/bff-\d/g, (name) => names[name] ?? name);

/** The files of a new app that step 5 edits. With Pinia or the router, its main.ts has the variable `app`. */
const NEW_MAIN = "import { createApp } from 'vue'\nimport App from './App.vue'\n\n";
const NEW_APP = '<script setup lang="ts">\n</script>\n\n<template>\n  <h1>Shop</h1>\n</template>\n';

function readerTest(title, hosts, follow) {
  test(title, { timeout: 600_000 }, async (t) => {
    const site = new Site();
    const reader = new Reader(site);
    t.after(async () => {
      await reader.app.close();
      await site.remove();
    });
    try {
      await bootPlainHosts(site, hosts);
      await follow(reader, site);
    } catch (error) {
      throw new Error(`${error.stack}\n${site.logs()}`, { cause: error });
    }
  });
}

/** Returns the app's files after step 5: one set for each form of main.ts. */
function addClient(step) {
  const [http, forMain, lastLine, forApp] = [step.take('ts'), step.take('ts'), step.take('ts'), step.take('ts')];
  const [imports, use] = forMain.split('\n\n');
  const [, component] = /Save this component as `(.*?)`/.exec(step.text);
  const [, element] = /add `(.*?)` to the template/.exec(step.text);
  const sources = {
    [pathOf(http)]: http,
    [component]: step.take('vue'),
    'src/App.vue': NEW_APP.replace('</script>', `${forApp}$&`).replace('</template>', `${element}$&`),
  };
  return [`const app = createApp(App)\n${use}app.mount('#app')\n`, lastLine]
    .map((end) => ({ ...sources, 'src/main.ts': `${imports}\n${NEW_MAIN}${end}` }));
}

/** Only the agent's user may read these files. */
async function assertPrivate(host, owner, files) {
  assert.equal(await host.root.run(`cd /etc/glbpd; find ${files} ! -perm 400 -o ! -user ${owner}`), '');
}

async function stopBff(reader, step) {
  await reader.roles();
  await reader.app.untilGateways(3);
  const names = { 'bff-3': await reader.app.greet() };
  await reader.clearJournals();
  await reader.paste(rename(step.take('sh'), names));
  assert.notEqual(await reader.app.greet(), names['bff-3']);
  await reader.app.untilGateways(2);
  await reader.type(rename(step.take('console'), names));
  await reader.type(rename(step.take('console'), names));
}

async function stopLeader(reader, step) {
  const names = await reader.roles();
  await reader.clearJournals();
  await reader.type(rename(step.take('console'), names));
  await reader.app.greet();
  await reader.app.open();
  await reader.app.untilGateways(3);
  await reader.app.greet();
  await reader.type(rename(step.take('console'), names));
}

async function addHttps(reader, section, server, sources) {
  const { site } = reader;
  const exported = '/nginx/web?addresses';
  assert.match(await reader.paste(`curl -fsS 'http://10.0.0.1:8080${exported}'`), /10\.0\.0\.2/, 'the control');

  await deployBff(site, replace(server, 'app.listen(3000)\n', section.take('js')));
  const [config, loop] = [section.take('jsonc'), section.take('sh')];

  // A mistake in the file stops the loop at the first host.
  reader.saveConfig(replace(config, '"listen"', '"lisen"'));
  assert.match((await paste(site, loop)).output, /glbpd\.service failed/);
  await reader.paste('curl -fsS http://10.0.0.2:8080/pool http://10.0.0.3:8080/pool');

  reader.saveConfig(config);
  await reader.paste(loop);
  await assertPrivate(site.hosts[0], 'glbpd', 'key key.pem');
  await reader.app.build({ ...sources, 'src/http.ts': sources['src/http.ts'].replace(/^ *agents: .*\n/m, section.take('ts')) });
  await reader.type(section.take('console'));
  await reader.app.open(HTTPS_SITE);

  const request = (path) => reader.paste(`curl -sSi --resolve bff-1.example.com:8443:10.0.0.1 'https://bff-1.example.com:8443${path}'`);
  assert.match(await request(exported), /^HTTP\S+ 404 /);
  const pool = await request('/pool');
  assert.match(pool, /bff-2\.example\.com/);
  assert.doesNotMatch(pool, /10\.0\.0\./);

  // docs/tools.md says where a consumer gets the exports now.
  const [, setting] = /Add `("admin_listen": .*?)` to its `http`/.exec(readPage('docs/tools.md').text);
  reader.saveConfig(replace(config, '"http": {', `"http": { ${setting},`));
  await reader.paste(replace(loop, 'bff-1 bff-2 bff-3', 'bff-1'));
  await eventually(async () => assert.match(await reader.paste(`curl -fsS 'http://10.0.0.1:8081${exported}'`), /10\.0\.0\.2/));
  reader.saveConfig(config);
}

/** The page is open before bff-4 comes, and does not list its agent. `adapt` changes the recipe's commands. */
async function addHost(reader, adapt = (commands) => commands) {
  const recipe = new Recipe('Add a host');
  await reader.app.untilGateways(3);
  await reader.paste(adapt(recipe.take('sh')));
  await reader.type(adapt(recipe.take('console')));
  assert.deepEqual(recipe.unused, []);
  await reader.app.untilGateways(4);
}

/** Deploys to the host that serves the page, while its user keeps pressing the button. */
async function deploy(reader, command) {
  const name = await reader.app.greet();
  const host = reader.site.hosts.find((candidate) => candidate.name === name);
  const bffProcess = () => host.root.run('cat /run/bff.pid');
  const [before, refusedBefore, replies] = [await bffProcess(), reader.app.refused, new Set([name])];
  let deploying = true;
  const keepGreeting = async () => {
    while (deploying) replies.add(await reader.app.greet());
  };
  await Promise.all([keepGreeting(), host.root.run(command).finally(() => { deploying = false; })]);
  assert.notEqual(await bffProcess(), before);
  assert.ok(replies.size > 1, 'the page moved');
  assert.equal(reader.app.refused, refusedBefore, 'no request met the stopped BFF');
  await reader.app.untilGateways(4);
}

const withCompose = (commands) =>
  commands.replace('systemctl restart glbpd', 'docker compose up -d').replaceAll('glbpctl', 'docker compose exec glbpd glbpctl');

/** There is no container engine, so a stand-in runs the agents as the Compose file and the image would. */
async function moveToCompose(reader, section) {
  const { site } = reader;
  const [, image] = /docker save (\S+)/.exec(section.take('sh'));
  const file = section.take('yaml');
  const { glbpd } = yaml.load(file).services;
  const [, version] = /^glbpd (\S+)/.exec(await site.hosts[0].root.run('glbpd --version'));
  assert.deepEqual([image, glbpd.image, glbpd.network_mode], [`glbpd:${version}`, image, 'host']);
  assert.ok(glbpd.volumes.includes('/etc/glbpd:/etc/glbpd:ro'));

  await site.each(async (host) => {
    await host.root.run('systemctl stop glbpd; rm -r /etc/glbpd /run/glbpd /var/lib/glbpd');
    await host.root.save(file);
  });
  await reader.paste(section.take('sh'));
  await assertPrivate(site.hosts[0], 3222, 'key key.pem');
  await reader.roles();
  await reader.type(withCompose('$ ssh bff-1 sudo glbpctl doctor\nnothing is wrong'));
  await reader.app.open();
  await reader.app.untilGateways(3);
  await reader.app.greet();
}

/** Renews the certificate, and adds bff-4 to the peers. */
async function changeFilesWithCompose(reader, section) {
  const [, command, original] = /Write `(.*?)` for `(.*?)`/.exec(section.text);
  const loop = replace(section.code({ language: 'sh', containing: original }), original, command);
  const loopFor = (files) => replace(loop, 'key gateway.json cert.pem key.pem', files);

  await issueCertificate(reader.site);
  await reader.paste(loopFor('cert.pem key.pem'));
  const serial = await reader.paste('openssl x509 -noout -serial -in cert.pem');
  for (const address of ['10.0.0.1', '10.0.0.2', '10.0.0.3']) {
    const served = () => reader.paste(`openssl s_client -connect ${address}:8443 </dev/null 2>/dev/null | openssl x509 -noout -serial`);
    await eventually(async () => assert.equal(await served(), serial));
  }

  // A mistake in the file stops the loop at the first host.
  const config = await reader.paste('cat gateway.json');
  reader.saveConfig(replace(config, '"listen"', '"lisen"'));
  assert.match((await paste(reader.site, loopFor('gateway.json'))).output, /lisen/);
  assert.doesNotMatch(await reader.paste('ssh bff-2 sudo cat /etc/glbpd/gateway.json'), /lisen/);

  reader.saveConfig(replace(config, '"10.0.0.3"', '"10.0.0.3", "10.0.0.4"'));
  const printed = await reader.paste(loopFor('gateway.json'));
  assert.deepEqual(printed.trim().split('\n'), Array(3).fill('changed: transport.peers'));
  await reader.type(withCompose('$ ssh bff-1 sudo glbpctl doctor\nnothing is wrong'));
}

readerTest('docs/start.md leads from three hosts to a failover in a browser, a fourth host and a deploy', 4, async (reader, site) => {
  const sections = page.headings.filter(({ level }) => level === 2).map(({ title }) => new Recipe(title, 'start.md'));
  const [install, bff, agents, check, client, bffFault, leaderFault, https, compose] = sections;

  // tests/system/installation runs this block.
  assert.equal(install.take('sh'), readPage('docs/setup.md').section(/^1\. /).code({ language: 'sh' }));

  const server = bff.take('js');
  await deployBff(site, server);
  reader.saveConfig(agents.take('jsonc'));
  agents.take('jsonc'); // the next test runs the lines with `url`
  await reader.paste(agents.take('sh'));
  await assertPrivate(site.hosts[0], 'glbpd', 'key');
  const pool = check.take('console');
  const names = await reader.roles();
  await reader.type(pool.replace(/AVG is .*/, (line) => rename(line, names)));

  const { name, version } = createRequire(import.meta.url)('../../../client/package.json');
  assert.ok(client.take('sh').includes(`./${name}-${version}.tgz`));
  const [withVariable, withoutVariable] = addClient(client);
  await reader.app.build(withVariable);
  await reader.app.start();

  // The control: an origin that the BFF does not list.
  await reader.app.open(DEV_SERVER.replace('localhost', '127.0.0.1'));
  assert.equal(await reader.app.press(), 'Network Error');

  await reader.app.open(DEV_SERVER);
  await stopBff(reader, bffFault);
  await stopLeader(reader, leaderFault);

  await addHttps(reader, https, server, withoutVariable);
  await stopBff(reader, new Recipe(/^6\. /, 'start.md'));
  await stopLeader(reader, new Recipe(/^7\. /, 'start.md'));
  await addHost(reader);
  await assertPrivate(site.hosts[3], 'glbpd', 'key key.pem');
  await deploy(reader, deploys.intro.code({ language: 'sh', containing: 'drain all --wait' }));

  await moveToCompose(reader, compose);
  await addHost(reader, withCompose);
  await deploy(reader, deploys.section('Compose').code({ language: 'sh' }));
  await changeFilesWithCompose(reader, page.section('Run the agents with Compose'));
  assert.deepEqual(sections.flatMap(({ unused }) => unused), [], 'the test takes every block of the page');
});

readerTest('docs/start.md works for a BFF on port 8080, also with public names', 3, async (reader, site) => {
  const [, agentPort, bffPort] = /write (\d+) wherever this page has 8080, and then (\d+) wherever it has 3000/.exec(page.text);
  const withPorts = (text) => text.replaceAll('8080', agentPort).replaceAll('3000', bffPort);
  const agents = page.section(/^3\. /);
  const [config, withUrl] = agents.codes('jsonc').map(withPorts);
  const [createKey, loop] = agents.code({ language: 'sh' }).split(/(?=^for )/m);
  const pool = withPorts(page.section(/^4\. /).code().replace(/ *AVG is .*\n/, ''));
  const server = withPorts(page.section(/^2\. /).code());

  // The agents start before the BFFs, as they may at a boot.
  reader.saveConfig(config);
  await reader.paste(createKey + loop);
  await deployBff(site, server, bffPort);
  await reader.type(pool);

  const publicConfig = config.replace(/^ *"groups": .*\n/m, () => withUrl);
  reader.saveConfig(publicConfig);
  await reader.paste(loop);
  await reader.type(pool.replaceAll(new RegExp(`10\\.0\\.0\\.(\\d):${bffPort}`, 'g'), `bff-$1.example.com:${bffPort}`));

  // The control, and the limit that step 3 states: with a `url`, an agent that keeps port 8080 takes it from the BFF.
  const [bff1] = site.hosts;
  await bff1.root.save(replace(publicConfig, agentPort, bffPort), '/etc/glbpd/gateway.json');
  await bff1.root.run('systemctl stop bff; systemctl restart glbpd; systemctl start bff');
  assert.match(await bff1.root.run(`ss -Hltnp sport = ${bffPort}`), /"glbpd"/);
});

readerTest('the BFF of docs/start.md finishes a POST after SIGTERM only with the line of docs/deploys.md', 1, async (reader, site) => {
  const handler = deploys.intro.spans.find((span) => span.includes('SIGTERM'));
  const server = replace(page.section(/^2\. /).code(), 'app.listen(3000)', `
    app.post('/api/orders', (request, response) => {
      process.kill(process.pid, 'SIGTERM')
      setTimeout(() => response.send('ordered'), 500)
    })
    setInterval(() => {}, 1000) // keeps the process alive, as a connection to a database would
    const server = app.listen(3000)`);
  const order = async () => (await paste(site, 'curl -sS -X POST http://10.0.0.1:3000/api/orders')).output;

  await deployBff(site, server);
  assert.match(await order(), /^curl: \(52\)/, 'the control');

  await deployBff(site, server + handler);
  assert.equal(await order(), 'ordered');
  await eventually(() => site.hosts[0].root.run('! systemctl is-active bff'));
});
