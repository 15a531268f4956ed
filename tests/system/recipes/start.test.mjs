// Follows docs/start.md on three hosts, with its BFF in Express and its app in Chromium.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { pasteAndSucceed } from './first-page.mjs';
import { pathOf, Recipe, shows, stepsOf } from './page.mjs';
import { Site } from './site.mjs';
import { App } from './start-app.mjs';
import { bootPlainHosts, deployBff } from './start-hosts.mjs';

const yaml = createRequire(import.meta.url)('/usr/share/nodejs/js-yaml');
const page = readPage('docs/start.md');

const DEV_SERVER = 'http://localhost:5173';
const HTTPS_SITE = 'https://shop.example.com';

/** Puts the hosts of this run in place of those that the page names. */
const rename = (text, names) => text.replaceAll(/bff-\d/g, (name) => names[name] ?? name);

/** Removes from a log what differs between runs, and a check's URL, which differs with HTTPS. */
const withoutRunValues = (text) => text.replaceAll(/(slot|term|table|check) \S*\w/g, '$1');

/** The reader of the page. */
class Reader {
  constructor(site) {
    this.site = site;
    this.app = new App(site);
  }

  saveConfig(file) {
    writeFileSync(join(this.site.dir, 'admin', pathOf(file)), file);
  }

  paste(script) {
    return pasteAndSucceed(this.site, script);
  }

  /** Runs a console block. A reader takes seconds for each step, so a command with output is repeated until that matches. */
  async type(block) {
    for (const { command, output } of stepsOf(block)) {
      const attempt = async () => {
        const printed = await this.paste(command);
        const lines = output.filter(Boolean).map(withoutRunValues);
        assert.ok(shows(withoutRunValues(printed), lines), `${command}\nexpected:\n${output.join('\n')}\nprinted:\n${printed}`);
      };
      await (output.length > 0 ? eventually(attempt) : attempt());
    }
  }

  /** Resolves, once all agents agree on a pool of three active gateways, with the hosts in the page's order: leader, standby, other. */
  roles() {
    return eventually(async () => {
      const pools = await this.site.each(async (host) => JSON.parse(await host.root.run('glbpctl pool web --json')));
      const [{ avg, standby }] = pools;
      assert.ok(avg && standby);
      for (const pool of pools)
        assert.deepEqual([pool.avg, pool.standby, pool.gateways.map(({ state }) => state)], [avg, standby, Array(3).fill('active')]);
      const other = this.site.hosts.find(({ name }) => name !== avg && name !== standby).name;
      return { 'bff-1': avg, 'bff-2': standby, 'bff-3': other };
    });
  }

  /** An earlier fault must not provide the lines of the next. */
  clearJournals() {
    return this.site.each((host) => host.root.run(`truncate --size 0 /run/logs/${host.name}-glbpd.log`));
  }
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
  await deployBff(reader.site, server.replace('app.listen(3000)\n', section.take('js')));
  reader.saveConfig(section.take('jsonc'));
  await reader.paste(section.take('sh'));
  await reader.app.build({ ...sources, 'src/http.js': sources['src/http.js'].replace(/^ *agents: .*\n/m, section.take('js')) });
  await reader.type(section.take('console'));
  await reader.app.open(HTTPS_SITE);
}

/** There is no container engine, so the agents run as the Compose file and the image would run them. */
async function moveToCompose(reader, section) {
  const { site } = reader;
  const [, image] = /docker save (\S+)/.exec(section.take('sh'));
  const { glbpd } = yaml.load(section.take('yaml')).services;
  const [, version] = /^glbpd (\S+)/.exec(await site.hosts[0].root.run('glbpd --version'));
  assert.deepEqual([image, glbpd.image, glbpd.network_mode], [`glbpd:${version}`, image, 'host']);
  assert.ok(glbpd.volumes.includes('/etc/glbpd:/etc/glbpd:ro'));

  await site.each((host) => host.root.run(`systemctl stop glbpd
    rm -r /etc/glbpd /run/glbpd /var/lib/glbpd; install -d -m 777 /run/glbpd /var/lib/glbpd`));
  await reader.paste(section.take('sh').replace(/.* docker compose up -d\n/, ''));
  for (const host of site.hosts) host.root.start('container', 'exec setpriv --reuid=3222 --regid=3222 --clear-groups glbpd');
  await reader.roles();
  await eventually(async () => assert.match(await site.hosts[0].root.run('glbpctl doctor'), /^nothing is wrong$/m));
  await reader.app.open();
  await reader.app.untilGateways(3);
  await reader.app.greet();
}

test('docs/start.md leads from three hosts to a failover in a browser', { timeout: 400_000 }, async (t) => {
  const sections = page.headings.filter(({ level }) => level === 2).map(({ title }) => new Recipe(title, 'start.md'));
  const [install, bff, agents, check, client, bffFault, leaderFault, https, compose] = sections;
  const site = new Site();
  const reader = new Reader(site);
  t.after(async () => {
    await reader.app.close();
    await site.remove();
  });

  try {
    // tests/system/installation runs this block.
    assert.equal(install.take('sh'), readPage('docs/setup.md').section(/^1\. /).code({ language: 'sh' }));
    await bootPlainHosts(site);

    const server = bff.take('js');
    await deployBff(site, server);
    reader.saveConfig(agents.take('jsonc'));
    await reader.paste(agents.take('sh'));
    const pool = check.take('console');
    const names = await reader.roles();
    await reader.type(pool.replace(/AVG is .*/, (line) => rename(line, names)));

    const { name, version } = createRequire(import.meta.url)('../../../client/package.json');
    assert.ok(client.take('sh').includes(`./${name}-${version}.tgz`));
    const scripts = [client.take('js'), client.take('js')].map((code) => [pathOf(code), code]);
    const sources = { ...Object.fromEntries(scripts), 'src/App.vue': client.take('vue') };
    await reader.app.build(sources);
    await reader.app.start();

    // The control: an origin that the BFF does not list.
    await reader.app.open(DEV_SERVER.replace('localhost', '127.0.0.1'));
    assert.equal(await reader.app.press(), 'Network Error');

    await reader.app.open(DEV_SERVER);
    await stopBff(reader, bffFault);
    await stopLeader(reader, leaderFault);

    await addHttps(reader, https, server, sources);
    await stopBff(reader, new Recipe(/^6\. /, 'start.md'));
    await stopLeader(reader, new Recipe(/^7\. /, 'start.md'));

    await moveToCompose(reader, compose);
  } catch (error) {
    throw new Error(`${error.stack}\n${site.logs()}`, { cause: error });
  }
  assert.deepEqual(sections.flatMap(({ unused }) => unused), [], 'the test takes every block of the page');
});
