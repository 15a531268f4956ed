// Follows each recipe of docs/recipes.md, docs/hosts.md and docs/modes/operate.md on real agents, and compares what its commands print with the page.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { sleep } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';
import { followAutoscaling, scaleInWithoutRecipe } from './autoscaling.mjs';
import { startChat, toLocalChat } from './chat.mjs';
import { followCronJob } from './cron-job.mjs';
import { bootHosts, followSetup, paste, pasteAndSucceed } from './first-page.mjs';
import { followMonitoring } from './monitoring.mjs';
import { changeAddress } from './new-address.mjs';
import { buildApp, visit } from './node-app.mjs';
import { configWith, HOSTS, MODES, pathOf, Recipe, replace, stepsOf, TITLES } from './page.mjs';
import { deployDuringOrder, pm2Bff, restartIdleBff } from './pm2.mjs';
import { HEALTH_PORT_CONFIG, NGINX_CONFIG, reloadNginx, startNginx, startPrometheus } from './servers.mjs';
import { PLAIN_CONFIG, Site } from './site.mjs';
import { bootPlainHosts, deployBff, giveNodeEntry, issueCertificate } from './start-hosts.mjs';
import { untilCertificateServed } from './start-https.mjs';
import { Reader } from './start-reader.mjs';
import { shopBffAt } from './start-shop.mjs';

const yaml = createRequire(import.meta.url)('/usr/share/nodejs/js-yaml');
const inRepository = (path) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

const DRAIN_FILE = 'Drain with a file';
const NEW_ADDRESS = "Change a host's IP address";

/** Subsections, and a section without blocks, with a test of their own. */
const BLUE_GREEN = 'Switch from blue to green';
const THREE_AGENTS = 'Run three agents on a laptop';
const FROM_OUTSIDE = 'Watch from outside';
const CLONE = 'Clone or replace a host';
const COMPOSE = 'Compose with variables';

const tested = [];

function recipeTest(title, follow, page) {
  tested.push(title);
  test(title, { timeout: 400_000 }, async (t) => {
    const [recipe, site] = [new Recipe(title, page), new Site()];
    t.after(() => site.remove());
    try {
      await follow(recipe, site, t);
    } catch (error) {
      throw new Error(`${error.stack}\n${site.logs()}`, { cause: error });
    }
    assert.deepEqual(recipe.unused, [], 'the test runs every block of the recipe');
  });
}

const hostsTest = (title, follow) => recipeTest(title, follow, HOSTS);
const modesTest = (title, follow) => recipeTest(title, follow, MODES);

/** Opens that many connections from outside the hosts. Resolves with the names of those that responded. */
async function hostsBehind(site, url, connections) {
  const names = await site.network.client.run('curl', '-sSf', '--noproxy', '*', '-H', 'Connection: close', '-w', '\\n',
    ...Array(connections).fill(`${url}/api/host`));
  return [...new Set(names.trim().split('\n'))].sort();
}

/** One turn of a loop of docs/hosts.md, changed as that page says for a site that has no client. */
function withoutClient(loop, name) {
  const turn = replace(replace(loop, 'in $hosts', `in ${name}`), '--client ', '');
  return replace(turn, '--hosts $hosts', '--hosts 10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4').replace('--remove-host bff-3', '--remove-host 10.0.0.3');
}

/** Follows docs/modes/setup.md on three hosts, adds a fourth, which must get its share of the address, and removes the third. */
async function addHostToSetup(recipe, site) {
  recipe.leave('Add a host by hand'); // to start.test.mjs; both-halves.test.mjs runs the loops with the client
  const hosts = await bootHosts(site, 4);
  await followSetup(site);
  const untilBehindAddress = (names) => eventually(async () => assert.deepEqual(await hostsBehind(site, 'http://10.0.0.101', 60), names));

  const loop = recipe.take('hosts-add');
  await hosts[3].root.run("nft 'add table ip closed; add chain ip closed in { type filter hook input priority 0; }; add rule ip closed in tcp dport 443 reject'");
  const { code, output } = await paste(site, withoutClient(loop, 'bff-1'));
  assert.match(output, /10\.0\.0\.4 .* port 443/);
  assert.equal(code, 1);
  await hosts[3].root.run('nft delete table ip closed');

  for (const { name } of hosts) await pasteAndSucceed(site, withoutClient(loop, name));
  const check = replace(recipe.take('add-host-check'), 'ssh bff-1 sudo ', '');
  const curl = codeBlock('setup-check').replace(/^ssh .*\n/, '');
  await hosts[0].root.type(check);
  await untilBehindAddress(hosts.map(({ name }) => name));
  assert.equal(await pasteAndSucceed(site, curl), '');

  // Only curl finds a firewall that admits just the host's own address.
  await hosts[3].root.run(`nft 'add table ip closed; add chain ip closed in { type filter hook input priority 0; }
    add rule ip closed in iifname != lo ip daddr != 10.0.0.4 tcp dport 443 drop'`);
  await eventually(async () => assert.match((await paste(site, curl)).output, /^curl: \(28\)/));
  await hosts[0].root.type(check);
  await hosts[3].root.run('nft delete table ip closed');

  const [drain, removal] = codeBlock('hosts-remove').split(' &&\n');
  await pasteAndSucceed(site, drain);
  for (const { name } of hosts) await pasteAndSucceed(site, withoutClient(removal, name));
  await untilBehindAddress(['bff-1', 'bff-2', 'bff-4']);
  await hosts[0].untilWeights([100, 100, 100]);
  await eventually(async () => assert.match(await hosts[0].root.run('glbpctl doctor'), /^nothing is wrong$/m));
}

/** The command that the Ansible play of docs/deploys.md runs once the gateway has started. */
function commandAfterStart() {
  const [play] = yaml.load(codeBlock('deploy-ansible'));
  return play.tasks.at(-1).command;
}

/** The lines that doctor prints, except for notes. */
async function findings(shell, glbpctl = 'glbpctl') {
  const { output } = await shell.attempt(`${glbpctl} doctor`);
  return output.trim().split('\n').filter((line) => !line.startsWith('note:'));
}

describe('recipes', SIDE_BY_SIDE, () => {
  recipeTest('Check every 5 s, and fail after three tries', async (recipe, site) => {
    const [bff1] = await site.install(configWith(recipe.take('slow-check-config')));
    await site.start();
    await bff1.untilWeights([100, 100, 100]);
    await bff1.root.run('touch /run/unhealthy');
    await bff1.root.type(recipe.take('slow-check-status'));
    const failures = bff1.gateways.get(3000).text().trim().split('\n').map(Number);
    assert.equal(failures.length, 3);
    assert.ok(failures[2] - failures[0] > 9000, `the failures came at ${failures} ms`);
  });

  recipeTest('Run a cron job on one host', followCronJob);

  modesTest('Close the API in nginx', async (recipe, site) => {
    const [bff1] = await site.install(NGINX_CONFIG);
    await site.each(startNginx);
    await site.start();
    await site.each((host) => host.untilWeights([100, 100, 100]));
    const query = await startPrometheus(bff1);
    const app = await buildApp(site, `import { createGlbp } from 'glbp-client'
      export const glbp = createGlbp({ agents: ['http://bff-1.shop.example.com/pool/web'], sharedSessions: true })
      glbp.start()`);
    const page = bff1.root.start('page', `exec node /run/tools/open-page.mjs '${app}'`);
    const nextResults = async (count) => {
      const results = () => page.text().split('\n').slice(0, -1);
      const inFlight = results().length;
      await eventually(() => assert.ok(results().length > inFlight + count), 90_000);
      return [...new Set(results().slice(inFlight + 1))];
    };
    const fromPage = (options) => bff1.root.run(`curl -si -H 'Origin: https://shop.example.com' ${options} http://bff-2.shop.example.com/api/orders`);
    assert.deepEqual(await nextResults(5), ['200']);

    const [lines, startedAt] = [recipe.take('close-api-nginx'), Date.now()];
    await site.each((host) => reloadNginx(host, lines));
    assert.deepEqual(await nextResults(50), ['503']);
    assert.match(await fromPage(''), /^HTTP\S+ 503 .*^Access-Control-Allow-Origin: https:\/\/shop/ms);
    assert.match(await fromPage("-X OPTIONS -H 'Access-Control-Request-Method: PUT'"), /^HTTP\S+ 204 /);
    await site.each((host) => reloadNginx(host));
    assert.deepEqual(await nextResults(20), ['200']);
    assert.deepEqual(await query(`count_over_time(ALERTS[${Date.now() - startedAt}ms])`), [], 'no alert was even pending');

    // The controls are what the recipe warns of: a 503 that reaches /health too, and stopped BFFs after a drain.
    const untilNoGateway = (alerts) => eventually(async () => assert.equal((await query('ALERTS{alertname="GlbpNoGateway"}')).length, alerts));
    await site.each((host) => reloadNginx(host, `return 503;\n${lines}`));
    await untilNoGateway(1);
    await site.each((host) => reloadNginx(host));
    await untilNoGateway(0);
    await site.each((host) => host.root.run('glbpctl drain all'));
    await site.each((host) => host.stopGateway());
    await untilNoGateway(1);
  });

  recipeTest('Monitor without Prometheus', (recipe, site, t) => {
    recipe.leave(FROM_OUTSIDE);
    return followMonitoring(recipe, site, t);
  });

  recipeTest(FROM_OUTSIDE, async (recipe, site) => {
    const [bff1, bff2, bff3] = await site.install(PLAIN_CONFIG);
    const block = recipe.take('watch-from-outside');
    const [{ command }] = stepsOf(block);
    const fails = async (line) => assert.notEqual((await bff2.root.attempt(line)).code, 0, line);
    await fails(command);
    await site.start();
    await bff2.root.type(block);

    // An unknown group, JSON that is not a pool, an HTML page, and an empty 200.
    await bff2.root.save('<!doctype html>', '/run/index.html');
    for (const url of ['http://bff-1:8080/pool/shop', 'http://bff-1:8080/ready', 'file:///run/index.html', 'http://bff-1:3000/api/orders'])
      await fails(command.replace(/http\S+/, url));

    await bff3.stopGateway();
    await bff1.untilWeights([100, 100, 0]);
    await bff2.root.run(command);
    await bff2.root.run('glbpctl drain all');
    await bff1.untilWeights([100, 0, 0]);
    await fails(command);
    await Promise.all([bff1.stopGateway(), bff2.stopGateway()]);
    await bff1.untilWeights([0, 0, 0]);
    await fails(command);
    for (const path of ['health', 'ready', 'pool']) await bff2.root.run(`curl -fsS http://bff-1:8080/${path}`);
  });

  recipeTest(BLUE_GREEN, async (recipe, site) => {
    const [bff1, bff2, bff3, bff4] = await site.install(configWith(codeBlock('drain-file-config')), 4);
    const [blue, green] = [[bff1, bff2], [bff3, bff4]];
    const preparation = recipe.take('blue-green-prepare');
    const [bringIn, takeOut] = recipe.take('blue-green-switch').trim().split('\n');
    const switchOver = async (from, to) => {
      await Promise.all(to.map((host) => host.root.run(bringIn)));
      await bff1.untilWeights([100, 100, 100, 100]);
      await Promise.all(from.map((host) => host.root.run(takeOut)));
    };
    await Promise.all(blue.map((host) => host.start()));
    await bff1.untilWeights([100, 100]);

    // bff-3 gets its file in time, and is never in rotation. bff-4 takes traffic until it gets one.
    await bff3.root.run(preparation);
    await Promise.all(green.map((host) => host.start()));
    await bff1.untilWeights([100, 100, 0, 100]);
    await eventually(async () => assert.match(await bff1.root.run('glbpctl pool'), /bff-3 +draining/));
    await bff4.root.run(preparation);
    await bff1.untilWeights([100, 100, 0, 0]);
    const log = blue.map((host) => host.agent.text()).join('');
    assert.match(log, /gateway bff-4\b.*(->|:) active( \(|$)/m);
    assert.doesNotMatch(log, /gateway bff-3\b.*(->|:) (active|suspect)( \(|$)/m);
    assert.deepEqual(await hostsBehind(site, 'http://10.0.0.3:3000', 1), ['bff-3']);

    await Promise.all(blue.map((host) => host.stopGateway()));
    await bff1.untilWeights([0, 0, 0, 100]);
    await Promise.all(blue.map((host) => host.startGateway()));
    await bff1.untilWeights([100, 100, 0, 0]);

    await switchOver(blue, green);
    await bff1.untilWeights([0, 0, 100, 100]);
    await switchOver(green, blue);
    await bff1.untilWeights([100, 100, 0, 0]);
  });

  recipeTest(DRAIN_FILE, async (recipe, site) => {
    recipe.leave(BLUE_GREEN);
    const [bff1, bff2] = await site.install(configWith(recipe.take('drain-file-config')));
    await site.start();
    await bff2.untilWeights([100, 100, 100]);
    await bff1.root.run('glbpctl drain all');
    await bff2.untilWeights([0, 100, 100]);
    await bff1.root.run(commandAfterStart());
    await bff2.untilWeights([100, 100, 100]);

    await bff1.root.type(recipe.take('drain-file-commands'));
    await bff1.agent.end();
    await bff1.stopGateway();
    await bff1.start();
    await eventually(async () => assert.match(await bff1.root.run('glbpctl status'), /check health state Up/));
    // The limit is shorter than the default, but long enough for an undrain that works.
    const { code, output } = await bff1.root.attempt(replace(commandAfterStart(), '--wait', '--wait=12'));
    assert.equal(code, 1, output);
    assert.match(output, /drain file exists/);
    await bff2.untilWeights([0, 100, 100]);
    await bff1.root.run('rm /etc/glbpd/drain');
    await bff2.untilWeights([100, 100, 100]);
  });

  hostsTest('Add a host', addHostToSetup);

  hostsTest(CLONE, async (_recipe, site) => {
    const [bff1, bff2, bff3, bff4] = await site.install(PLAIN_CONFIG, 4);
    const untilUrlOfBff3 = (url) =>
      eventually(async () => assert.equal((await bff1.pool()).gateways.find(({ id }) => id === 'bff-3').url, url));
    const restartBff4As = async (name, preparation) => {
      await bff4.agent.end();
      await bff4.root.run(`hostname ${name}; ${preparation}`);
      bff4.startAgent();
    };
    await Promise.all([bff1, bff2, bff3].map((host) => host.start()));
    await bff1.untilWeights([100, 100, 100]);
    await bff4.start();
    await bff1.untilWeights([100, 100, 100, 100]);

    // A new name is all that a clone needs: it ignores the original's state, here a manual weight.
    await bff3.root.run('glbpctl weight web 40');
    await bff4.root.run('glbpctl weight web 1');
    await bff1.untilWeights([100, 100, 40, 1]);
    const image = site.share('state.tar', '');
    await bff3.root.run(`tar -C /var/lib/glbpd -cf '${image}' state`);
    await restartBff4As('bff-4', `tar -C /var/lib/glbpd -xf '${image}'`);
    await bff1.untilWeights([100, 100, 40, 100]);

    // A clone with the original's name stays out, until the original's agent stops. From then on it is a replacement.
    await restartBff4As('bff-3', 'rm /var/lib/glbpd/*');
    await eventually(() => bff1.root.run('glbpctl evict bff-4'));
    await eventually(async () => assert.match(await bff1.root.run('curl -s 127.0.0.1:8081/metrics'), /reason="duplicate_name"\} [1-9]/));
    await bff1.untilWeights([100, 100, 40]);
    await untilUrlOfBff3('http://10.0.0.3:3000');
    await bff3.agent.end();
    await bff3.stopGateway();
    await untilUrlOfBff3('http://10.0.0.4:3000');
    await bff1.untilWeights([100, 100, 100]);

    // A reload gives the hosts the replacement's address.
    for (const host of [bff1, bff2, bff4]) {
      await host.root.save(replace(PLAIN_CONFIG, '"bff-3"', '"10.0.0.4"'));
      assert.match(await host.root.run('glbpctl reload'), /changed: transport\.peers/);
    }
    await bff1.untilWeights([100, 100, 100]);
  });

  recipeTest('Run the agent under pm2', async (recipe, site) => {
    // The other hosts keep the file of the tutorial, so the recipe's file must have the same cluster.
    const [bff1, ...others] = await site.install(configWith('"groups": [ { "name": "web" } ]'));
    for (const host of others) await host.start();
    await giveNodeEntry(site);
    const user = bff1.shell('dev');
    await user.save(recipe.take('pm2-config'));
    await user.save(recipe.take('pm2-ecosystem'));
    await user.save(pm2Bff(recipe.take('pm2-signal')), 'server.js');
    await user.run(`echo ${site.key} >glbpd.key; chmod 400 glbpd.key; pm2 start server.js --name bff`);
    await user.run(recipe.take('pm2-start'));
    await user.type(recipe.take('pm2-pool'));
    await bff1.untilWeights([100, 100, 100]);

    await deployDuringOrder(user, recipe.take('pm2-deploy'));
    await bff1.untilWeights([100, 100, 100]);
    await restartIdleBff(user);
    await bff1.untilWeights([100, 100, 100]);

    // pm2 restarts an agent that crashes, and the drain survives that. The agent writes its state after it has responded.
    await user.run(`cp glbpd-state/state undrained; glbpctl -s glbpd.sock drain all
      while cmp -s glbpd-state/state undrained; do sleep 0.1; done
      kill -KILL "$(cat .pm2/pids/glbpd-*.pid)"`);
    await bff1.untilWeights([0, 100, 100]);
    await user.run('glbpctl -s glbpd.sock undrain all');
    await bff1.untilWeights([100, 100, 100]);

    // A configuration error stops the agent once. Without stop_exit_codes, pm2 would try again every second.
    // The log cannot show that, because pm2 may lose the output of a process that exits at once.
    await user.run('echo "{ broken" >gateway.json; pm2 restart glbpd');
    const agent = async () => JSON.parse(await user.run('pm2 jlist')).find(({ name }) => name === 'glbpd').pm2_env;
    await eventually(async () => assert.equal((await agent()).exit_code, 2));
    const { pm_uptime: startedAt } = await agent();
    await sleep(2500);
    assert.equal((await agent()).pm_uptime, startedAt);
    assert.match(await user.run('glbpctl check-config gateway.json 2>&1 || true'), /gateway\.json:1:/);
  });

  hostsTest('Remove a host', async (recipe, site) => {
    recipe.take('hosts-remove'); // the test that adds a host runs it
    recipe.leave('Remove a dead host'); // to guide.test.mjs
    await bootPlainHosts(site, 4);
    const [bff1, bff2, bff3, bff4] = site.hosts;
    const configure = (hosts, command) => Promise.all(hosts.map(async ({ root }) => {
      await root.save(replace(PLAIN_CONFIG, '[ "bff-1", "bff-2", "bff-3" ]', JSON.stringify(hosts.map(({ number }) => `10.0.0.${number}`))));
      await root.run(command);
    }));
    await site.each((host) => host.install());
    await site.each((host) => host.startGateway());
    await configure(site.hosts, 'systemctl enable --now glbpd');
    await bff3.untilWeights([100, 100, 100, 100]);

    const eviction = recipe.take('remove-host-evict');
    await bff3.root.run(recipe.take('remove-host'));
    await configure([bff1, bff2, bff4], 'glbpctl reload');
    await bff1.root.type(eviction);
    await bff2.untilWeights([100, 100, 100]);

    // A host that is already dead needs only the steps on the others.
    bff4.halt();
    await bff1.untilWeights([100, 100, 0]);
    // Probes take the gateway down before its agent counts as lost.
    await eventually(async () => assert.equal((await bff1.pool()).gateways.find(({ id }) => id === 'bff-4').agent_state, 'silent'));
    await configure([bff1, bff2], 'glbpctl reload');
    await bff1.root.type(replace(eviction, 'bff-3', 'bff-4'));
    await bff2.untilWeights([100, 100]);
    await eventually(() => bff2.root.run('glbpctl doctor'));
  });

  recipeTest(NEW_ADDRESS, (recipe, site) => changeAddress(recipe, site, false));

  test(`${NEW_ADDRESS}, if the URLs have names`, { timeout: 400_000 }, (t) => {
    const site = new Site();
    t.after(() => site.remove());
    return changeAddress(new Recipe(NEW_ADDRESS), site, true);
  });

  recipeTest('Add and remove hosts by autoscaling', followAutoscaling);

  test('without the recipe for autoscaling, removed hosts raise alerts, and a stranger gets requests', { timeout: 400_000 }, (t) => {
    const site = new Site();
    t.after(() => site.remove());
    return scaleInWithoutRecipe(site);
  });

  // The package suite runs the commands that remove the programs.
  hostsTest('Uninstall', async (recipe, site) => {
    const [host] = await site.install(PLAIN_CONFIG, 1);
    await host.root.run('install -D /dev/null /etc/cron.d/glbpd');
    await host.root.run(recipe.take('uninstall'));
    assert.equal(await host.root.run('ls -d /{etc,etc/cron.d,var/lib}/glbp* 2>/dev/null || true; grep glbp /etc/passwd /etc/group || true'), '');
  });

  recipeTest('Validate the configuration in CI', async (recipe, site) => {
    const [runner] = await site.boot(1);
    const user = runner.shell('dev');
    const settings = codeBlock('weight-config');
    const config = configWith(settings);
    const steps = recipe.take('validate-in-ci');
    const rejects = async (command, error) => {
      const { code, output } = await user.attempt(command);
      assert.equal(code, 1, output);
      assert.match(output, error);
    };
    await user.save(config, 'gateway.json');
    await user.type(steps);
    await rejects('WEIGHT=10 glbpctl check-config gateway.json', /"\/etc\/glbpd\/key" cannot be opened/);
    await rejects('glbpctl check-config ci.json', /WEIGHT is not set/);
    await user.save(replace(config, '"weight"', '"wieght"'), 'gateway.json');
    const line = config.split('\n').findIndex((text) => text.includes('"weight"')) + 1;
    await rejects(`rm ci.key; ${stepsOf(steps).map(({ command }) => command).join('; ')}`,
      new RegExp(`^ci\\.json:${line}:\\d+: groups\\[0\\]\\.wieght`, 'm'));

    // A recipe's settings, pasted as the whole file, cannot start an agent without a key.
    await user.save(settings, 'gateway.json');
    await rejects('WEIGHT=10 glbpctl check-config gateway.json', /^gateway\.json:1:/);
  });

  recipeTest('Try it on a laptop', async (recipe, site) => {
    recipe.leave(THREE_AGENTS);

    // The programs are already built, so the first two commands are compared with the project's own.
    const [aptGet, cmake, install] = recipe.take('laptop-build').replace(/\\\n +/, '').split('\n');
    const [, packages, olderLlhttp] = /^sudo apt-get install (.*?) +# on Debian 12, .* (\S+)$/.exec(aptGet);
    const needed = execFileSync('bash', ['-c', '. deploy/lib/packages.sh; echo "${BUILD_PACKAGES[*]}"'], { cwd: inRepository(''), encoding: 'utf8' });
    assert.equal(`${packages}|${olderLlhttp}\n`, replace(needed, 'ninja-build ', ''));
    assert.ok(codeBlock('build-from-source').includes(cmake));

    const [laptop] = await site.boot(1);
    await laptop.root.run(`rm /usr/local/bin/glbp*; ln -s /run/tools build; ${replace(install, 'sudo ', '')}`);
    const user = laptop.shell('dev');
    await laptop.startGateway();
    await user.save(recipe.take('laptop-config'));
    user.start('agent', recipe.take('laptop-start'));
    await user.type(recipe.take('laptop-pool'));
    assert.match(await user.run('curl -sSf http://127.0.0.1:8081'), /<title>/);
    assert.doesNotMatch(await user.run('ss -Hltun src 0.0.0.0'), /:(3222|808\d)/, 'the agent listens on loopback only');
    await eventually(async () => assert.match((await findings(user)).join('\n'), /^.*no peers.*\n.*no other agent.*$/));
    await laptop.stopGateway();
    await laptop.untilWeights([0]);
  });

  recipeTest(THREE_AGENTS, async (recipe, site) => {
    const [laptop] = await site.boot(1);
    const user = laptop.shell('dev');
    await Promise.all([3001, 3002, 3003].map((port) => laptop.startGateway(port)));
    await user.save(recipe.take('three-agents-config'), 'three.json');
    user.start('agents', recipe.take('three-agents-start'));
    await laptop.untilWeights([10, 10, 10]);
    await eventually(async () => assert.match(await user.run('glbpctl -s bff-1.sock doctor'), /^nothing is wrong/));
    await laptop.stopGateway(3002);
    await user.type(recipe.take('three-agents-pool'));
    assert.equal((await laptop.getJson('http://127.0.0.3:8080/pool/web')).members, 3);
  });

  recipeTest('Use another port and health path', async (recipe, site) => {
    const [bff1] = await site.install(configWith(recipe.take('other-port-config')));
    await site.start(4000, '/healthz');
    await bff1.untilWeights([100, 100, 100]);
    await bff1.root.type(recipe.take('other-port-pool'));
    assert.match(await bff1.root.run('curl -sSi "http://bff-2.shop.example.com:8080/nginx/web?addresses"'), /^HTTP\S+ 404 /);
    const visits = await visit(bff1, recipe.take('other-port-client'), { users: 1, requests: 60 });
    assert.deepEqual(visits.flat().sort(), ['bff-1', 'bff-2', 'bff-3']);
  });

  recipeTest('Check a TCP port', async (recipe, site) => {
    const [bff1] = await site.install(configWith(recipe.take('tcp-check-config')));
    await site.start(3000, '/no-health-route');
    await bff1.untilWeights([100, 100, 100]);
    await bff1.stopGateway();
    await bff1.root.type(recipe.take('tcp-check-status'));
    await bff1.untilWeights([0, 100, 100]);
  });

  recipeTest('Serve HTTPS without a proxy', async (recipe, site) => {
    recipe.leave('Move the site behind a proxy'); // to start-move.test.mjs
    await bootPlainHosts(site);
    await site.each((host) => host.install());
    const [reader, [bff1]] = [new Reader(site), site.hosts];
    await deployBff(site, shopBffAt(recipe.take('no-proxy-bff')));
    reader.saveConfig(recipe.take('no-proxy-config'));
    const loop = recipe.take('no-proxy-copy');
    await reader.paste(loop);
    await reader.roles();
    await bff1.root.type(recipe.take('no-proxy-doctor'));
    for (const url of recipe.take('no-proxy-agents').match(/https:[^']+/g)) assert.equal(JSON.parse(await bff1.root.run(`curl -sSf ${url}`)).gateways.length, 3);
    assert.equal(await bff1.root.run('stat -c "%U %a" /etc/glbpd/key.pem'), 'glbpd 400\n');
    assert.match(await bff1.root.run('curl -sSi "https://bff-2.shop.example.com:8443/nginx/web?addresses"'), /^HTTP\S+ 404 /);
    assert.match(await bff1.root.run('curl -sSi https://bff-2.shop.example.com:3000/health'), /^Keep-Alive: timeout=75\b/m);

    await issueCertificate(site);
    await reader.paste(replace(loop, 'gateway.json ', '').replace(/^.*restart.*\n/m, ''));
    await untilCertificateServed(reader, 8443);

    // The hook for certbot writes the files that this recipe's agents read.
    const hook = codeBlock('tls-renewal-hook');
    const [lineage] = /\/etc\/letsencrypt\/live\/\S+/.exec(hook);
    await issueCertificate(site);
    await site.each((host) => host.root.run(`install -D ${site.dir}/admin/cert.pem ${lineage}/fullchain.pem
      install -D ${site.dir}/admin/key.pem ${lineage}/privkey.pem
      RENEWED_LINEAGE=${lineage} sh ${site.share('hook', hook)}`));
    await untilCertificateServed(reader, 8443);
  });

  recipeTest('Give a larger host more traffic', async (recipe, site) => {
    const [bff1] = await site.install(configWith(recipe.take('weight-config')));
    const variables = recipe.take('weight-variables');
    await site.each((host, index) => host.root.save(replace(variables, '10', [10, 5, 2][index])));
    await site.start();
    await bff1.root.type(recipe.take('weight-pool'));
    await bff1.root.run('glbpctl weight web 4');
    await bff1.untilWeights([4, 5, 2]);
    await bff1.root.run('glbpctl weight web auto');
    await bff1.untilWeights([10, 5, 2]);
  });

  recipeTest('Send one user in twenty to a canary', async (recipe, site, t) => {
    const [bff1, bff2, bff3] = await site.install(configWith(recipe.take('canary-config')));
    const client = recipe.take('canary-client');
    await bff3.root.save(recipe.take('canary-variables'));
    await site.start();
    await bff1.root.type(recipe.take('canary-pool'));
    const visits = await visit(bff1, client, { users: 300, requests: 3 });
    const canaries = visits.filter((hosts) => hosts.includes('bff-3'));
    t.diagnostic(`${canaries.length} of 300 users reached the canary`);
    // 15 are expected. Chance leaves this range in fewer than one run in a million.
    assert.ok(canaries.length >= 1 && canaries.length <= 38);
    assert.deepEqual([...new Set(canaries.flat())], ['bff-3'], 'no user sees both versions');

    await Promise.all([bff1, bff2].flatMap((host) => [host.agent.end(), host.stopGateway()]));
    await bff3.untilWeights([0, 0, 10]);
    assert.deepEqual(await visit(bff3, client, { users: 1, requests: 1 }), [['bff-3']], 'a new user finds the last host');
  });

  recipeTest('Keep a backup host', async (recipe, site) => {
    const config = configWith(recipe.take('backup-host-config'));
    const [bff1, bff2, bff3] = await site.install(config);
    await bff3.root.save(recipe.take('backup-host-variables'));
    await site.start();
    await bff1.root.type(recipe.take('backup-host-pool'));
    await eventually(() => bff3.root.run('glbpctl doctor'));

    await site.each(async (host) => {
      await host.root.save(replace(config, '"name": "web",', '"name": "web", "addresses": [ "10.0.0.101" ], "ports": [ 3000 ],'));
      await host.root.run('glbpctl reload');
      host.startForwarder();
    });
    await eventually(async () => {
      const { groups: [group] } = await bff1.getJson('http://127.0.0.1:8081/status');
      assert.deepEqual(group.forwarding_hosts.map(({ node, share }) => `${node} ${Math.sign(share)}`).sort(), ['bff-1 1', 'bff-2 1', 'bff-3 0']);
      assert.deepEqual(await hostsBehind(site, 'http://10.0.0.101:3000', 60), ['bff-1', 'bff-2']);
    });
    await bff1.stopGateway();
    await bff2.root.run('glbpctl drain all');
    await bff3.untilWeights([0, 0, 1]);
    await eventually(async () => assert.deepEqual(await hostsBehind(site, 'http://10.0.0.101:3000', 60), ['bff-3']));
  });

  modesTest('Share one IP address', async (recipe, site) => {
    const [bff1] = await site.install(recipe.take('shared-address-config'));
    await site.start();
    await bff1.untilWeights([100, 100, 100]);
    await site.each((host) => host.startForwarder());
    const request = recipe.take('shared-address-curl');
    await bff1.root.type(replace(request, '$ curl', `$ nsenter --net=/proc/${site.network.console.pid}/ns/net curl`));
    await eventually(async () => assert.deepEqual(await hostsBehind(site, 'http://10.0.0.101:3000', 60), ['bff-1', 'bff-2', 'bff-3']));
    await bff1.stopGateway();
    await eventually(async () => assert.deepEqual(await hostsBehind(site, 'http://10.0.0.101:3000', 60), ['bff-2', 'bff-3']));
  });

  modesTest("Hide a crash with nginx's backups", async (recipe, site) => {
    const [bff1, bff2, bff3] = await site.install(HEALTH_PORT_CONFIG);
    const [reach, upstream, location] = [recipe.take('backups-check'), recipe.take('backups-upstream'), recipe.take('backups-location')];
    const send = async (method, path, count = 1) => (await site.network.client.run('curl', '-s', '--noproxy', '*', '-X', method,
      '-o', '/dev/null', '-w', '%{http_code} ', `http://10.0.0.1${path}?[1-${count}]`)).trim().split(' ');
    const ordersOf = ({ gateways }) => gateways.get(3000).text().match(/^POST .*/gm) ?? [];
    await site.each(startNginx);
    await site.start();
    await bff1.untilWeights([100, 100, 100]);
    const reachable = async () => (await bff2.root.run(reach)).match(/\S+(?= is reachable)/g);
    assert.deepEqual(await reachable(), ['10.0.0.1', '10.0.0.2', '10.0.0.3']);
    await bff1.stopGateway();
    assert.deepEqual(await reachable(), ['10.0.0.2', '10.0.0.3']);
    assert.deepEqual(await send('POST', '/api/order'), ['502'], 'the control has no backups');

    await site.each(async (host) => {
      await host.root.save(upstream, '/etc/nginx/conf.d/bff.conf');
      await reloadNginx(host, '', location);
    });
    await bff3.root.run('glbpctl drain all');
    await bff1.untilWeights([0, 100, 0]);
    assert.deepEqual(await send('POST', '/api/order', 10), Array(10).fill('200'));
    const orders = [bff2, bff3].flatMap(ordersOf);
    assert.deepEqual([orders.length, new Set(orders).size], [10, 10], 'each order is applied once');
    assert.notDeepEqual(ordersOf(bff3), [], 'backups ignore drains');

    // The suite `writes` runs the recipe at a virtual address, with a browser.
    const health = (host) => bff2.root.run(`curl -s -o /dev/null -w '%{http_code}' http://${host.name}:8008/health`);
    assert.equal(await health(bff1), '502');

    await bff1.startGateway();
    assert.deepEqual(await hostsBehind(site, 'http://10.0.0.1', 10), ['bff-1'], 'a BFF that is back gets its requests at once');

    // A POST that crashes its BFF is not sent again, but a GET is.
    assert.deepEqual(await send('POST', '/api/crash'), ['502']);
    assert.deepEqual(await hostsBehind(site, 'http://10.0.0.1', 10), ['bff-2', 'bff-3']);
    await bff1.startGateway();
    assert.deepEqual(await send('GET', '/api/crash'), ['502']);
    await eventually(() => assert.ok(site.hosts.every(({ gateways }) => gateways.get(3000).exit)));
  });

  recipeTest('Prefer one host as the leader', async (recipe, site) => {
    const [bff1, bff2, bff3] = await site.install(configWith(recipe.take('preferred-leader-config')));
    await bff2.root.save(recipe.take('preferred-leader-variables'));
    await site.each((host) => host.startGateway());
    bff1.startAgent();
    bff3.startAgent();
    await bff1.untilWeights([100, 100]);
    bff2.startAgent();
    const leads = recipe.take('preferred-leader-pool');
    await bff1.root.type(leads);

    // Either of the other hosts may be the standby.
    const anyOther = (text) => text.replaceAll('bff-1', 'bff-3');
    const untilLogged = (hosts, block) => eventually(() => {
      const log = anyOther(hosts.map((host) => host.agent.text()).join(''));
      assert.deepEqual(block.trim().split('\n').filter((line) => !log.includes(line)), []);
    });
    await bff2.root.run('glbpctl drain all');
    await untilLogged([bff2], codeBlock('drain-handover-log'));
    await eventually(async () => assert.notEqual((await bff1.pool()).avg, 'bff-2'));
    await bff2.root.run('glbpctl undrain all');
    await bff1.root.type(leads);
    await untilLogged([bff1, bff3], recipe.take('preferred-leader-log'));
  });

  recipeTest('Run two apps on the same hosts', async (recipe, site) => {
    const [bff1] = await site.install(replace(configWith(recipe.take('two-apps-config')), '"id": 0,', '"id": 0, "refresh_ms": 100,')); // shortens --wait
    await site.each((host) => host.startGateway(4000));
    await site.start();
    await bff1.untilWeights([100, 100, 100]);
    await eventually(async () => assert.match(await bff1.root.run('glbpctl pool admin'), /bff-1 +active +100 /));

    // In place of the restart, the deploy of one app prints both pools.
    const deploy = codeBlock('deploy-one-app');
    const pools = await bff1.root.run(replace(deploy, 'systemctl restart bff', 'glbpctl pool web && glbpctl pool admin'));
    assert.match(pools, /bff-1 +draining +0 .*:3000$/m);
    assert.match(pools, /bff-1 +active +100 .*:4000$/m);

    await bff1.root.type(recipe.take('two-apps-drain'));
  });

  recipeTest('Use a second network card', async (recipe, site) => {
    const [bff1] = await site.install(configWith(recipe.take('second-card-config')));
    await site.network.router.ip('link add private up type bridge');
    await site.each(async ({ net, number }) => {
      await site.network.router.ip(`link add private${number} up master private type veth peer name eth1 netns ${net.name}`);
      await net.ip('link set eth1 up', `address add 192.168.7.${number}/24 dev eth1`);
      await net.drop('inet', 'iifname eth0 udp dport 3222');
    });
    await site.start();
    await bff1.root.type(recipe.take('second-card-members'));
    await bff1.untilWeights([100, 100, 100]);
  });

  // Without a container engine: the agent gets the image's configuration and user, and the service's variables.
  recipeTest(COMPOSE, async (recipe, site) => {
    const file = codeBlock('compose-file');
    const { bff, glbpd } = yaml.load(file.replace(/^ {4}volumes:\n(?: {6}.*\n)+/m, recipe.take('compose-variables'))).services;
    const [bff1] = await site.install();
    assert.equal(glbpd.network_mode, 'host');
    assert.equal(`glbpd ${glbpd.image.split(':')[1]}`, /^glbpd \S+/.exec(await bff1.root.run('glbpd --version'))[0]);
    const variables = Object.entries(glbpd.environment).map(([name, value]) => `${name}='${value}'\n`).join('');
    await site.each(async (host) => {
      await host.root.save(readFileSync(inRepository('deploy/image/gateway.json'), 'utf8'), '/etc/glbpd/gateway.json');
      await host.root.save(variables, '/etc/default/glbpd');
    });
    await site.start(Number(bff.ports[0].split(':')[0]));
    await bff1.untilWeights([100, 100, 100]);
    await bff1.shell('glbpd').type(replace(recipe.take('compose-variables-pool'), 'docker compose exec glbpd ', ''));
  }, 'install.md');

  recipeTest('Send a chat message', async (recipe, site) => {
    const [bff1, bff2, bff3] = await site.install(PLAIN_CONFIG);
    const hook = toLocalChat(recipe.take('chat-hook'));
    const { messages, forgetMessages } = await startChat(site);

    const awkward = '"a\\b", $HOME\n中文';
    for (const url of ['oapi.dingtalk.com/robot/send?access_token=X', 'open.feishu.cn/open-apis/bot/v2/hook/X', 'hooks.slack.com/services/X']) {
      await bff1.root.save(hook.replace(/hooks\.slack\.com[^']*/, url));
      await bff1.root.run(`sh ${pathOf(hook)} out web '${awkward}'`);
    }
    assert.deepEqual(messages(), Array(3).fill(`glbpd web: ${awkward} is out of rotation`));

    const installation = recipe.take('chat-hook-install');
    await site.start();
    await site.each(async (host) => {
      await host.root.save(hook);
      await host.root.type(installation);
      await host.untilWeights([100, 100, 100]);
    });
    forgetMessages();
    await site.each(async (host) => {
      host.shell('glbpd').start('notify', `exec glbpctl notify ${pathOf(hook)}`);
      await eventually(() => host.root.run('ss -Hx state established src /run/glbpd/control.sock | grep -q .'));
    });

    // A deploy sends nothing, and a crash sends what the page shows.
    await bff3.root.run('glbpctl drain all');
    await bff1.untilWeights([100, 100, 0]);
    await bff3.stopGateway();
    await bff3.startGateway();
    await bff3.root.run('glbpctl undrain all');
    await bff1.untilWeights([100, 100, 100]);
    await bff2.stopGateway();
    await bff1.untilWeights([100, 0, 100]);
    await bff2.startGateway();
    const expected = recipe.take('chat-messages').trim().split('\n').sort();
    await eventually(() => assert.deepEqual(messages().sort(), expected));

    // An outage of a shared database sends eight messages, so three exceed DingTalk's limit of 20.
    forgetMessages();
    await site.each((host) => host.root.run('touch /run/unhealthy'));
    await eventually(() => assert.ok(messages().includes('glbpd web: no gateway is in rotation')));
    await site.each((host) => host.root.run('rm /run/unhealthy'));
    await eventually(() => assert.equal(messages().length, 8, messages().join('\n')));

    // All hosts drain at once, and the last keeps the traffic. Only its failure leaves the site without a gateway.
    forgetMessages();
    await site.each((host) => host.root.run('glbpctl drain all'));
    await eventually(async () => {
      const { gateways } = await bff1.pool();
      assert.deepEqual(gateways.map(({ state, weight }) => `${state} ${weight}`).sort(), ['draining 0', 'draining 0', 'draining 100']);
    });
    await sleep(2000);
    assert.deepEqual(messages(), []);
    await site.each((host) => host.stopGateway());
    await eventually(() => assert.deepEqual(messages(), ['glbpd web: no gateway is in rotation']));
    await bff3.startGateway();
    await eventually(() => assert.ok(messages().includes('glbpd web: gateways are in rotation again')));

    // With a panic threshold, the failed gateways return to rotation, which must not read like a recovery.
    await Promise.all([bff1, bff2].map((host) => host.startGateway()));
    await site.each((host) => host.root.run(`sed -i 's/"name": "web"/&, "panic_threshold": 50/' /etc/glbpd/gateway.json && glbpctl reload && glbpctl undrain all`));
    await eventually(async () => assert.deepEqual((await bff1.pool()).gateways.map(({ state }) => state), Array(3).fill('active')));
    await bff2.root.run('touch /run/unhealthy');
    await bff1.untilWeights([100, 0, 100]);
    await site.each((host) => host.root.run('touch /run/unhealthy'));
    await eventually(() => assert.match(messages().join('\n'), /bff-2 is in rotation, but may be unhealthy\nglbpd web: panic mode: too few/));
    await site.each((host) => host.root.run('rm /run/unhealthy'));
    await eventually(() => assert.match(messages().join('\n'), /bff-2 is in rotation, but may be unhealthy\n.*\nglbpd web: panic mode has ended/));
  });
});

test('every recipe has a test', () => assert.deepEqual(tested.sort(), [...TITLES, BLUE_GREEN, THREE_AGENTS, FROM_OUTSIDE, CLONE, COMPOSE].sort()));
