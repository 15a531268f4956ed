// A site in this process, whose app has the files of docs/go-live.md, and whose BFF a test can replace. To be run under tests/support/browser/isolate.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join, resolve } from 'node:path';
import { buildSync } from 'esbuild';
import session from 'express-session';
import { readPage } from '../../../support/markdown.mjs';
import { eventually } from '../../../support/wait.mjs';
import { COPYING, createBff } from './bffs.mjs';

const { SITE_DIR } = process.env;
const TLS = { key: readFileSync(join(SITE_DIR, 'site.key')), cert: readFileSync(join(SITE_DIR, 'site.pem')) };
const [HTTP_TS, SWITCH_TS] = readPage('docs/go-live.md').section(/^1\. /).codes('ts');
/** `oldHttp` stands for a tab of the same browser that still runs the old app. */
const MAIN = "import axios from 'axios'\nimport { http } from './http'\nObject.assign(window, { http, oldHttp: axios.create() })\n";
let sites = 0;

export class Site {
  /** Responds to the request for the switch. */
  serveSwitch = (response) => response.writeHead(404).end();
  #id = ++sites;
  #store = new session.MemoryStore();
  #servers = [];
  #bff;
  #bundle;

  constructor(tab, login) {
    Object.assign(this, { tab, login });
    this.page = `https://www-${this.#id}.shop.test`;
    this.hosts = [1, 2, 3, 4].map((number) => `https://bff-${number}-${this.#id}.shop.test`);
    // All sites of a browser share their domain.
    this.suffix = `${COPYING.suffix}${this.#id}`;
  }

  async start(t) {
    t.after(() => this.#stop());
    this.deployBff();
    this.deployApp();
    for (const host of [1, 2, 3, 4, 100]) {
      const server = createServer(TLS, (request, response) => this.#serve(request, response));
      this.#servers.push(server);
      await once(server.listen(443, `127.0.${this.#id}.${host}`), 'listening');
    }
    await this.load();
    return this;
  }

  #serve(request, response) {
    if (request.url === '/') return response.writeHead(200, { 'Content-Type': 'text/html' }).end('<!doctype html><script src="/main.js"></script>');
    if (request.url === '/main.js') return response.writeHead(200, { 'Content-Type': 'text/javascript' }).end(this.#bundle);
    if (request.url === '/use-glbp.txt') return this.serveSwitch(response);
    if (request.url === '/pool/web') return response.writeHead(200, { 'Access-Control-Allow-Origin': '*' }).end(this.#pool());
    return this.#bff(request, response);
  }

  /** A released agent's pool, with this site's first three hosts. */
  #pool() {
    const pool = JSON.parse(readFileSync('tests/golden/releases/0.19.0/pool.json', 'utf8'));
    const healthy = pool.gateways.find(({ state, weight }) => state === 'active' && weight > 0);
    const gateways = this.hosts.slice(0, 3).map((url, k) => ({ ...healthy, id: `bff-${k + 1}`, slot: k + 1, url }));
    return JSON.stringify({ ...pool, agents: [], gateways });
  }

  async #stop() {
    await this.tab.goto('about:blank');
    for (const server of this.#servers) server.close().closeAllConnections();
  }

  /** Takes the options of createBff(). Without them, the BFF is the old one. */
  deployBff(options = {}) {
    this.#bff = createBff({ page: this.page, login: this.login, store: this.#store, ...options });
  }

  deployCopyingBff({ domain = 'shop.test', ...options } = {}) {
    this.deployBff({ copying: { ...COPYING, domain, suffix: this.suffix }, ...options });
  }

  /** `edit` changes the text of both printed files. */
  deployApp(edit = (file) => file) {
    const dir = mkdtempSync(join(SITE_DIR, 'app-'));
    const adapt = (file) => edit(file).replaceAll(/bff-(\d)\.example\.com/g, `bff-$1-${this.#id}.shop.test`)
      .replace('*.example.com', '*.shop.test').replace(`${COPYING.suffix}'`, `${this.suffix}'`);
    for (const [name, text] of [['http.ts', adapt(HTTP_TS)], ['switch.ts', adapt(SWITCH_TS)], ['main.ts', MAIN]]) writeFileSync(join(dir, name), text);
    const alias = { 'glbp-client/axios': resolve('client/src/axios/index.ts'), 'glbp-client': resolve('client/src/index.ts'), axios: resolve('tests/node_modules/axios') };
    this.#bundle = buildSync({ entryPoints: [join(dir, 'main.ts')], bundle: true, write: false, alias }).outputFiles[0].text;
  }

  async load() {
    await this.tab.goto('about:blank');
    await this.tab.goto(`${this.page}/`);
  }

  /** Sets the switch to `on` or `off`, loads the page, and waits until the app has acted on the switch. */
  async turn(position) {
    this.serveSwitch = (response) => response.end(`${position}\n`);
    await this.load();
    await this.send('get', '/health');
  }

  send(method, url, instance = 'http') {
    return this.tab.evaluate((method, url, instance) => window[instance].request({ method, url, validateStatus: null })
      .then(({ status, data, request }) => ({ status, data, origin: new URL(request.responseURL).origin })), method, url, instance);
  }

  async logIn(user) {
    assert.equal((await this.send('post', `/api/login/${user}`)).status, 200);
  }

  async logOut() {
    assert.equal((await this.send('post', '/api/user/logout')).status, 200);
  }

  /** Resolves with the name of the user for whom the BFF applies a write, or else with the status. */
  async write(instance) {
    const { status, data } = await this.send('post', '/api/user', instance);
    return status === 200 ? data : status;
  }

  /** The same for a read at each of these origins. */
  readAt(origins) {
    return this.tab.evaluate((origins) => Promise.all(origins.map((origin) => fetch(`${origin}/api/user`, { credentials: 'include', cache: 'no-store' })
      .then((response) => (response.ok ? response.text() : response.status)))), origins);
  }

  untilClientIsOn() {
    return eventually(async () => assert.ok(this.hosts.slice(0, 3).includes((await this.send('get', '/api/user')).origin)));
  }

  async assertClientIsOff() {
    await this.send('get', '/api/user');
    assert.match(await this.tab.evaluate(() => document.cookie), /(^|; )glbp=off/);
  }
}
