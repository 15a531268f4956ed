// A site that has HTTPS, a Content-Security-Policy and users, and the steps of docs/https.md and docs/go-live.md that add glbpd to it.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readPage } from '../../support/markdown.mjs';
import { withoutSwitch } from '../../support/switch.mjs';
import { eventually } from '../../support/wait.mjs';
import { newBff, OLD_BFF } from './live-bff.mjs';
import { Users } from './live-users.mjs';
import { pathOf, replace, stepsOf } from './page.mjs';
import { deployBff, installNginx, reconfigure } from './start-hosts.mjs';
import { copyCertificate, readHttps } from './start-https.mjs';

const https = readPage('docs/https.md');
const goLive = readPage('docs/go-live.md');
const { fiveLines, limits } = readHttps();
const [prepare, existing, agents, check] = [/^1\. /, 'An existing nginx site', /^4\. /, /^5\. /].map((title) => https.section(title));
const [addClient, tryClient] = [/^1\. /, /^2\. /].map((title) => goLive.section(title));

/** The hosts have no /var/www of their own. */
const inRun = (text) => replace(text, '/var/www', '/run');
const SHOP = inRun(existing.code({ containing: '# shop.conf' }));
const SHOP_PATH = '/etc/nginx/conf.d/shop.conf';
const withPolicy = (block, policy) => replace(block, 'server {\n', `server {\nadd_header Content-Security-Policy "${policy}";\n`);
export const OLD_POLICY = "default-src 'self'";
const NEW_POLICY = prepare.spans.find((span) => span.startsWith(`${OLD_POLICY};`)) ?? assert.fail('docs/https.md prints no policy');

/** No request of these users takes longer than a second, so the detour waits less than the page says. */
const FUNCTIONS = replace(https.code({ containing: 'detour() {' }), 'sleep 30', 'sleep 3');
export const FIRST_DEPLOY = https.code({ containing: 'end_detour bff-3' });
const SWITCH_LOOP = inRun(tryClient.code({ language: 'sh' }));

const OLD_WORKER_MS = 300_000;

const OLD_APP = { 'src/http.ts': "import axios from 'axios'\nexport const http = axios.create()\n", 'src/main.ts': "import './http'\n" };
const NEW_APP = { ...OLD_APP, ...Object.fromEntries(addClient.codes('ts').map((file) => [pathOf(file), file])) };

/** The site's name leads to one host after another, connection by connection. */
const SITE_ADDRESS = '10.9.0.254';
const ROUND_ROBIN = `table ip site { chain incoming { type nat hook prerouting priority -100;
  ip daddr ${SITE_ADDRESS} tcp dport 443 dnat to numgen inc mod 3 map { 0: 10.0.0.1, 1: 10.0.0.2, 2: 10.0.0.3 }; }; }`;
/** The administrator's machine has no DNS. */
const RESOLVE = 'curl() { command curl --resolve bff-1.example.com:443:10.0.0.1 "$@"; }';

export class LiveSite {
  constructor(reader) {
    Object.assign(this, { reader, site: reader.site });
  }

  /** Starts the site as it is before glbpd. Resolves with its users. */
  async open() {
    const { reader, site } = this;
    const block = site.share('shop.conf', withPolicy(replace(SHOP.replaceAll(/^.*# add this\n/gm, ''), fiveLines, ''), OLD_POLICY));
    await copyCertificate(site, SHOP);
    await site.each(async (host) => {
      await installNginx(host);
      await host.root.run(`mkdir /run/shop; echo 10.0.0.${host.number} shop.example.com >>/etc/hosts`);
      await reconfigure(host, `cp ${block} ${SHOP_PATH}`);
    });
    await deployBff(site, OLD_BFF);
    await this.deployApp(OLD_APP);
    await site.network.router.run('nft', ROUND_ROBIN);
    this.users = new Users(site, await reader.app.launch(SITE_ADDRESS));
    return this.users;
  }

  /** Pastes a script into the shell in which the reader has defined the page's functions. */
  paste(script) {
    return this.reader.paste([RESOLVE, FUNCTIONS, check.code({ language: 'sh' }), script].join('\n'));
  }

  /** Steps 1 and 2. The hosts already have the agent's files, and tests/system/installation runs the block that installs them. */
  async prepareProxies(policy = NEW_POLICY) {
    assert.equal(prepare.code({ language: 'sh' }), readPage('docs/modes/setup.md').section(/^1\. /).code({ language: 'sh' }));
    const [copy, reload] = existing.codes('sh');
    this.reader.saveConfig(existing.code({ containing: '# detour.conf' }));
    await this.paste(copy);
    await this.site.each(async ({ root }) => {
      await root.run(Object.values(limits).join('\n'));
      await root.save(withPolicy(SHOP, policy), SHOP_PATH);
    });
    await this.paste(reload);
    // nginx 1.22 leaves a connection that arrives during a reload at the old worker, for 1,000 requests. A reader edits the BFF meanwhile.
    await this.site.each(({ root }) => eventually(() => root.run('test "$(pgrep -c -P "$(cat /run/nginx.pid)")" = 1'), OLD_WORKER_MS));
  }

  /** Step 3. */
  async deployBff(code = newBff(), command = FIRST_DEPLOY) {
    const pids = () => this.site.each(({ root }) => root.run('cat /run/bff.pid'));
    const before = await pids();
    await this.site.each(async ({ root }) => {
      await root.run(`cp '${resolve('deploy/install/share-cookies.mjs')}' /run/bff`);
      await root.save(code, '/run/bff/server.mjs');
    });
    // Each host's line is pasted by itself, because a command has a time limit.
    for (const line of command.trim().split(/ &&\n/)) await this.paste(line);
    assert.deepEqual((await pids()).filter((pid) => before.includes(pid)), [], 'every BFF has restarted');
  }

  /** Step 4, without its check. */
  async startAgents() {
    this.reader.saveConfig(agents.code({ language: 'jsonc' }));
    await this.paste(agents.code({ language: 'sh' }));
    await this.reader.roles();
  }

  /** The checks of steps 4 and 5. */
  async checkServers() {
    await this.reader.type(agents.code({ language: 'console' }));
    for (const { command, output } of check.codes('console').flatMap(stepsOf)) {
      const printed = await this.paste(command);
      if (command.startsWith('headers')) assert.deepEqual(printed.trim().split(/\s*\n/), output, command);
    }
  }

  /** Step 1 of Go live. */
  async deployApp(sources = NEW_APP) {
    await this.reader.app.build(sources, sources === OLD_APP ? '' : addClient.code({ language: 'html' }));
    await this.site.each(({ root }) => root.run(`cp -r ${this.site.dir}/shop/dist/. /run/shop`));
  }

  rollBackApp() {
    return this.deployApp(OLD_APP);
  }

  /** The start of step 2. Resolves with the developer's tab. */
  async beginTrial() {
    const tab = await this.users.logIn('developer');
    await tab.page.evaluate(tryClient.code({ language: 'js' }));
    await tab.reload();
    return tab;
  }

  turnOn() {
    return this.paste(SWITCH_LOOP);
  }

  turnOff() {
    return this.paste(replace(SWITCH_LOOP, 'echo on', tryClient.spans.find((span) => span.startsWith('echo '))));
  }

  /** Step 7. */
  removeSwitch() {
    rmSync(join(this.site.dir, 'shop/src/switch.ts'));
    return this.deployApp({ ...OLD_APP, 'src/http.ts': withoutSwitch(NEW_APP['src/http.ts']) });
  }

  /** All steps up to the rehearsal. */
  async adopt() {
    await this.prepareProxies();
    await this.deployBff();
    await this.startAgents();
    await this.deployApp();
    await this.turnOn();
  }
}
