// A live site takes the address and the client in each order, grows and shrinks, while browsers and a plain script keep ordering.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { codeBlocks } from '../../support/manual.mjs';
import { lacks, LAST_RELEASE } from '../../support/releases.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { installSetup } from './first-page.mjs';
import { newBff, oldBff } from './live-bff.mjs';
import { Script } from './live-script.mjs';
import { LiveSite } from './live-site.mjs';
import { replace } from './page.mjs';
import { CURRENT, installLastRelease, installLastSetup, replaceAgent } from './programs.mjs';
import { deployBff, deployBffTo, reconfigure } from './start-hosts.mjs';
import { HTTPS_SITE, onlyOn, readHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const ADDRESS = '10.0.0.101';
const CONFIG = '/etc/glbpd/gateway.json';
const OLD_HOSTS = ['bff-1', 'bff-2', 'bff-3'];
const ALL_HOSTS = [...OLD_HOSTS, 'bff-4'];
const WORKS = /^nothing is wrong$/m;
const { createKey, setupLoop } = readHttps();
const [addressLoop, bothLoop, addLoop, removeLoop] = codeBlocks('setup-hosts', 'both-halves', 'hosts-add', 'hosts-remove');

const HEALTH_ROUTE = "app.get('/health', (request, response) => response.send('ok'))";
/** As in many templates. */
const ANY_ORIGIN = `app.use((request, response, next) => {
  response.set({ 'Access-Control-Allow-Origin': request.get('Origin') ?? '*', 'Access-Control-Allow-Headers': 'Authorization' })
  return request.method === 'OPTIONS' ? response.sendStatus(204) : next()
})`;

const COMMENT = '// Zoë: the rack is in Köln, see "ops" [1],';
const SETTING = '"labels": { "rack": "k1" }, /* for the dashboard */';

/** Each turn of the loop is pasted by itself, because a command has a time limit. Resolves with the last output. */
async function runOn(reader, names, loop) {
  let output;
  for (const name of names) output = await reader.paste(onlyOn(name, loop));
  return output;
}

const hostsNamed = (site, names) => site.hosts.filter(({ name }) => names.includes(name));

async function editAsOwner(site) {
  for (const { root } of hostsNamed(site, OLD_HOSTS)) {
    const file = await root.run(`cat ${CONFIG}`);
    await root.save(replace(replace(file, '"transport"', `${COMMENT}\n  "transport"`), '"name": "web",', `"name": "web", ${SETTING}`), CONFIG);
    await root.run(`chgrp glbpd ${CONFIG}; chmod 640 ${CONFIG}; glbpctl reload`);
  }
}

/** Lets a page at any origin read the pool, as a file that was written by hand may do. */
async function removeCors(site) {
  for (const { root } of hostsNamed(site, OLD_HOSTS)) {
    await root.save(replace(await root.run(`cat ${CONFIG}`), `,\n    "cors": [ "${HTTPS_SITE}" ]`, ''), CONFIG);
    await root.run(`chgrp glbpd ${CONFIG}; chmod 640 ${CONFIG}; glbpctl reload`);
  }
}

async function assertEditsSurvive(site) {
  for (const { root } of hostsNamed(site, OLD_HOSTS)) {
    const file = await root.run(`cat ${CONFIG}`);
    assert.ok(file.includes(`${COMMENT}\n  "transport"`) && file.includes(SETTING), file);
    assert.equal(await root.run(`stat -c '%G %a' ${CONFIG}`), 'glbpd 640\n');
  }
}

async function startUsers(t, users) {
  const tabs = [await users.logIn('ada'), await users.logIn('bob')];
  for (const tab of tabs) tab.work();
  const script = await new Script(users).start();
  t.after(() => script.stop());
  return { users, tabs, script };
}

/** Waits until each of these hosts, and no other, has served the script again. */
async function untilServedBy({ script }, names) {
  const start = script.servedBy.length;
  await eventually(() => assert.deepEqual([[...new Set(script.servedBy.slice(start))].sort(), script.failures], [names, []]), 90_000);
}

async function turnClientOn(live, { tabs }) {
  await live.deployApp();
  for (const tab of tabs) await tab.reload();
  for (const tab of tabs) await tab.untilAtHost();
}

/** A drain now moves both the client's requests and the script's. */
async function growAndShrink({ reader, site }, crowd) {
  assert.match(await runOn(reader, ALL_HOSTS, addLoop), WORKS);
  await untilServedBy(crowd, ALL_HOSTS);
  for (const { name, root } of site.hosts)
    assert.equal((await root.run(`cat ${CONFIG}`)).match(/"10\.0\.0\.\d"/g).length, 3, `the peers of ${name}`);

  const staying = ['bff-1', 'bff-2', 'bff-4'];
  const [drain, loop] = removeLoop.split(' &&\n');
  await reader.paste(drain);
  await runOn(reader, ALL_HOSTS, `hosts='${ALL_HOSTS.join(' ')}'\n${loop}`);
  await untilServedBy(crowd, staying);
  for (const tab of crowd.tabs) assert.notEqual(await tab.untilAtHost(), 'bff-3');
  for (const host of hostsNamed(site, staying)) {
    await host.untilWeights([100, 100, 100]);
    await eventually(async () => assert.match(await host.root.run('glbpctl doctor'), WORKS));
    assert.doesNotMatch(await host.root.run(`cat ${CONFIG} /etc/nginx/glbpd/*`), /10\.0\.0\.3|bff-3/);
  }
}

async function assertUnharmed(t, site, { users, tabs, script }) {
  t.diagnostic(`${await users.assertUnharmed(tabs)} requests of browsers, and ${await script.assertUnharmed()} of the script`);
  await assertEditsSurvive(site);
}

describe('a live site', SIDE_BY_SIDE, () => {
  readerTest('takes the address and then the client, adds a host and removes one', 4, async (reader, site, t) => {
    const live = new LiveSite(reader, { login: 'token' });
    const users = await live.open();
    await deployBff(site, oldBff({ ...live.kind, first: HEALTH_ROUTE }));
    const crowd = await startUsers(t, users);

    await reader.paste(createKey);
    assert.match(await runOn(reader, OLD_HOSTS, addressLoop), WORKS);
    await live.pointNameAt(ADDRESS);
    await editAsOwner(site);
    for (const host of site.hosts) await reconfigure(host, ''); // ends the connections that were opened before the change in DNS

    for (const host of site.hosts) {
      const isMember = OLD_HOSTS.includes(host.name);
      if (isMember) await host.root.run('glbpctl drain all --wait');
      await deployBffTo(host, newBff(live.kind));
      if (isMember) await host.root.run('glbpctl undrain all --wait');
    }
    await reader.paste('rm key');
    await live.prepareHosts();
    assert.match(await runOn(reader, OLD_HOSTS, bothLoop), WORKS);
    await turnClientOn(live, crowd);
    await growAndShrink(live, crowd);
    await assertUnharmed(t, site, crowd);
  });

  readerTest('takes the client and then the address, adds a host and removes one', 4, async (reader, site, t) => {
    const live = new LiveSite(reader);
    const users = await live.open();
    await live.deployBff();
    const crowd = await startUsers(t, users);
    await live.prepareHosts();
    await live.startAgents();
    await turnClientOn(live, crowd);
    await editAsOwner(site);

    assert.match(await runOn(reader, OLD_HOSTS, bothLoop), WORKS);
    await live.pointNameAt(ADDRESS);
    await growAndShrink(live, crowd);
    await assertUnharmed(t, site, crowd);
  });

  readerTest('takes both halves at once, and a drain then moves every user', 3, async (reader, site, t) => {
    const live = new LiveSite(reader, { login: 'token' });
    const users = await live.open();
    await live.deployBff();
    const crowd = await startUsers(t, users);
    await live.prepareHosts();
    assert.match(await runOn(reader, OLD_HOSTS, replace(setupLoop, '--client', `--client --address ${ADDRESS}`)), WORKS);
    await live.pointNameAt(ADDRESS);
    await editAsOwner(site);
    await turnClientOn(live, crowd);

    await reader.paste('ssh bff-1 sudo glbpctl drain all --wait');
    await site.hosts[0].root.run('systemctl stop bff');
    await untilServedBy(crowd, ['bff-2', 'bff-3']);
    const visitor = await users.logIn('carl');
    await visitor.act();
    crowd.tabs.push(visitor);
    await assertUnharmed(t, site, crowd);
  });

  const upgrade = `of ${LAST_RELEASE} upgrades by repeating the command, and no copy of its app then reaches it`;
  if (lacks(LAST_RELEASE)) test(upgrade, { skip: lacks(LAST_RELEASE) });
  else readerTest(upgrade, 3, async (reader, site, t) => {
    const live = new LiveSite(reader, { login: 'token' });
    const users = await live.open();
    await live.deployBff(newBff({ ...live.kind, first: ANY_ORIGIN }));
    await installLastRelease(site);
    await installLastSetup(site);
    await live.prepareHosts();
    await live.startAgents();
    await removeCors(site);
    await editAsOwner(site);
    const crowd = await startUsers(t, users);
    await turnClientOn(live, crowd);
    const devServer = await live.startDevServer(t);
    const control = await users.visit('control', devServer);
    await eventually(async () => assert.match((await control.send('get', '/api/hello')).url, /^https:\/\/bff-/));
    await control.logIn();
    await control.act();
    assert.equal(users.timesApplied(control.orders[0]), 1, 'the control: the copy orders in production');

    for (const host of site.hosts) {
      await installSetup(host);
      await replaceAgent(reader, host, CURRENT);
    }
    assert.match(await runOn(reader, OLD_HOSTS, setupLoop), WORKS);
    const copy = await users.visit('developer', devServer);
    await until('the warning', () => copy.messages.some((text) => /glbp: .*away from production/.test(text)));
    await copy.logIn();
    for (let round = 0; round < 10; round++) await copy.act();
    assert.deepEqual(copy.orders.filter((id) => users.timesApplied(id) > 0), []);

    assert.match(await runOn(reader, OLD_HOSTS, bothLoop), WORKS);
    await live.pointNameAt(ADDRESS);
    await untilServedBy(crowd, OLD_HOSTS);
    await assertUnharmed(t, site, crowd);
  });
});
