// A site that has HTTPS, a Content-Security-Policy and users, and the steps of docs/https.md that add glbpd to it.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Process } from '../../support/cluster/process.mjs';
import { SHOP_WITH_INCLUDES } from '../../support/https-setup.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { newApp, oldApp } from './live-app.mjs';
import { newBff, oldBff } from './live-bff.mjs';
import { Users } from './live-users.mjs';
import { replace } from './page.mjs';
import { BFF_MODULES, deployBff, deployBffTo, installNginx, reconfigure } from './start-hosts.mjs';
import { copyCertificate, readHttps, runSetup } from './start-https.mjs';

const page = readPage('docs/https.md');
const { limits, createKey, setupLoop } = readHttps();
const prepare = page.section(/^1\. /);

/** The hosts have no /var/www of their own. */
const SHOP = replace(SHOP_WITH_INCLUDES, '/var/www', '/run');
export const SHOP_PATH = '/etc/nginx/conf.d/shop.conf';
const OLD_POLICY = "default-src 'self'";
const NEW_POLICY = prepare.spans.find((span) => span.startsWith(`${OLD_POLICY};`)) ?? assert.fail('docs/https.md prints no policy');

/** The site's name leads to one host after another, connection by connection. */
export const SITE_ADDRESS = '10.9.0.254';
const ROUND_ROBIN = `table ip site { chain incoming { type nat hook prerouting priority -100;
  ip daddr ${SITE_ADDRESS} tcp dport 443 dnat to numgen inc mod 3 map { 0: 10.0.0.1, 1: 10.0.0.2, 2: 10.0.0.3 }; }; }`;

const DEV_ORIGIN = 'http://localhost:5173';
const DEV_SERVER = `import express from '${BFF_MODULES}/express/index.js'
  express().use(express.static(process.argv[1])).use('/api', (request, response) => response.json({})).listen(5173, '127.0.0.1')`;

export class LiveSite {
  /** `login` and `caller` are those of ./live-app.mjs. `edit` makes the site's nginx file differ from the example's. */
  constructor(reader, { login = 'cookies', caller = 'axios', edit = (file) => file } = {}) {
    Object.assign(this, { reader, site: reader.site, kind: { login, caller }, edit });
  }

  #nginxFile(block, policy) {
    return this.edit(replace(block, 'server {\n', `server {\nadd_header Content-Security-Policy "${policy}";\n`));
  }

  /** Starts the site as it is before glbpd. Resolves with its users. */
  async open() {
    const { reader, site } = this;
    const file = site.share('shop.conf', this.#nginxFile(SHOP.replaceAll(/^.*# add this\n/gm, ''), OLD_POLICY));
    await copyCertificate(site, SHOP);
    await site.each(async (host) => {
      await installNginx(host);
      await host.root.run(`mkdir /run/shop; echo 10.0.0.${host.number} shop.example.com >>/etc/hosts`);
      await reconfigure(host, `cp ${file} ${SHOP_PATH}`);
    });
    await deployBff(site, oldBff(this.kind));
    await this.rollBackApp();
    await site.network.router.run('nft', ROUND_ROBIN);
    this.users = new Users(site, await reader.app.launch(SITE_ADDRESS));
    return this.users;
  }

  /** Step 2, with this site's usual deploy: a plain restart on one host after another. */
  async deployBff(code = newBff(this.kind)) {
    for (const host of this.site.hosts) await deployBffTo(host, code);
  }

  /** The policy of step 1, and step 3 up to its loop. The hosts already have the agent's files; tests/system/installation installs the archive. */
  async prepareHosts({ forgetsPolicy = false } = {}) {
    await this.site.each(async ({ root }) => {
      await root.run(Object.values(limits).join('\n'));
      await root.save(this.#nginxFile(SHOP, forgetsPolicy ? OLD_POLICY : NEW_POLICY), SHOP_PATH);
    });
    await this.reader.paste(createKey);
  }

  /** The loop of step 3. */
  async startAgents() {
    await this.users.duringReload(() => runSetup(this.reader, setupLoop));
    await this.reader.roles();
  }

  /** The site's name now leads to this address, as after a change in DNS. Open connections stay where they are. */
  async pointNameAt(address) {
    const { router } = this.site.network;
    // The router is also the switch. Its NAT must not see the segments that one host relays to another.
    await router.run('sysctl', '-eqw', 'net.bridge.bridge-nf-call-iptables=0');
    await router.run('nft', `flush chain ip site incoming; add rule ip site incoming ip daddr ${SITE_ADDRESS} dnat to ${address}`);
  }

  /** Deploys the app with these files. */
  async publish(sources) {
    await this.reader.app.build(sources);
    await this.site.each(({ root }) => root.run(`cp -r ${this.site.dir}/shop/dist/. /run/shop`));
  }

  /** Serves the app that was deployed last on the users' machine, with an API that accepts anything. Resolves with its origin. */
  async startDevServer(t) {
    const { dir, network: { client } } = this.site;
    const argv = client.argv(process.execPath, '--input-type=module', '--eval', DEV_SERVER, `${dir}/shop/dist`);
    const server = new Process(argv, { log: join(dir, 'dev-server.log') });
    t.after(() => server.end());
    await eventually(() => client.run('curl', '-sf', '--noproxy', '*', DEV_ORIGIN));
    return DEV_ORIGIN;
  }

  /** Steps 4 and 5. `stage` is 'trial', 'on' or 'off'. */
  deployApp(stage = 'on') {
    return this.publish(newApp(this.kind, stage));
  }

  rollBackApp() {
    return this.publish(oldApp(this.kind));
  }

  /** The start of step 5. Resolves with the developer's tab. */
  async beginTrial() {
    const tab = await this.users.visit('developer');
    await tab.page.evaluate(codeBlock('https-trial-cookie'));
    await tab.reload();
    return tab;
  }

  /** All steps. They log out a user who has cookies. */
  async adopt() {
    await this.deployBff();
    await this.prepareHosts();
    await this.startAgents();
    await this.deployApp();
  }
}
