// A site in this process, with the manual's names, whose BFF and app a test can replace. To be run under tests/support/browser/isolate.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join, resolve } from 'node:path';
import cors from 'cors';
import { buildSync } from 'esbuild';
import session from 'express-session';
import { chromium } from 'playwright-core';
import { run } from '../../../support/cluster/sh.mjs';
import { OLD_COOKIES } from '../../../support/renaming.mjs';
import { createBff, GUARDS } from './bffs.mjs';

export const PAGE = 'https://shop.example.com';
export const HOSTS = [1, 2, 3].map((number) => `https://bff-${number}.shop.example.com`);

const [key, cert] = ['site.key', 'site.pem'].map((name) => readFileSync(join(process.env.SITE_DIR, name)));
const allowPage = cors({ origin: PAGE, credentials: true });
const [{ text: BUNDLE }] = buildSync({
  stdin: { resolveDir: '.', contents: `import axios from 'axios'
    import { createGlbp } from './client/src/index.ts'
    import { glbpAdapter } from './client/src/axios/index.ts'
    window.start = ({ enabled, xsrfCookieName }) => {
      const glbp = createGlbp({ gateways: ${JSON.stringify(HOSTS)}, credentials: 'include', sharedSessions: true, enabled })
      glbp.start()
      window.http = axios.create({ adapter: glbpAdapter(glbp), xsrfCookieName, validateStatus: null })
    }` },
  bundle: true, write: false, alias: { axios: resolve('tests/node_modules/axios') },
}).outputFiles;

export const launchBrowser = () => chromium.launch({
  executablePath: run('which', ['chromium']).trim(),
  args: ['--no-proxy-server', '--ignore-certificate-errors', '--host-resolver-rules=MAP *.example.com 127.0.0.1'],
});

/** One browser profile at the site, with one tab. */
export class Site {
  /** The requests for /health so far. */
  probes = 0;
  #store = new session.MemoryStore();
  #bff;

  /** `settings` has `login` and optionally `guard`, as createBff() takes them. */
  constructor(settings) {
    this.settings = { guard: GUARDS.doubleSubmit, ...settings };
  }

  async start(t, browser) {
    const server = createServer({ key, cert }, (request, response) => allowPage(request, response, () => this.#serve(request, response)));
    await once(server.listen(443, '127.0.0.1'), 'listening');
    this.profile = await browser.newContext();
    t.after(async () => {
      await this.profile.close();
      server.close().closeAllConnections();
    });
    this.tab = await this.profile.newPage();
    this.deployBff(OLD_COOKIES);
    await this.load();
    return this;
  }

  #serve(request, response) {
    if (request.url === '/') return response.writeHead(200, { 'Content-Type': 'text/html' }).end('<!doctype html><script src="/main.js"></script>');
    if (request.url === '/main.js') return response.writeHead(200, { 'Content-Type': 'text/javascript' }).end(BUNDLE);
    if (request.url === '/favicon.ico') return response.writeHead(404).end();
    if (!request.url.startsWith('/health')) return this.#bff(request, response);
    this.probes++;
    return response.end();
  }

  /** `first` is middleware that runs before all other. The other settings are options of express-session. */
  deployBff(code, { first, ...options } = {}) {
    this.#bff = createBff({ ...this.settings, code, first, options: { store: this.#store, ...options } });
  }

  /** Without settings, this is the old app. */
  async load({ enabled = false, xsrfCookieName = 'XSRF-TOKEN' } = {}) {
    await this.tab.goto(PAGE);
    await this.tab.evaluate((settings) => window.start(settings), { enabled, xsrfCookieName });
  }

  send(method, url) {
    return this.tab.evaluate((config) => window.http.request(config).then(({ status, data, request }) => ({ status, data, url: request.responseURL })), { method, url });
  }

  /** Resolves with the name of the user for whom the BFF serves the request, or else with the status. */
  async #ask(method, url) {
    const { status, data } = await this.send(method, url);
    return status === 200 ? data : status;
  }

  read() {
    return this.#ask('get', '/api/user');
  }

  write() {
    return this.#ask('post', '/api/user');
  }

  /** As an app does, it first asks who is logged in. */
  async logIn(user) {
    await this.read();
    assert.equal((await this.send('post', `/api/login/${user}`)).status, 200);
  }

  async logOut() {
    assert.equal((await this.send('post', '/api/logout')).status, 200);
  }

  /** What read() would give at the site and at each host, without repetitions. */
  async everywhere() {
    const results = await this.tab.evaluate(async (origins) => {
      const seen = [];
      for (const origin of origins) {
        const response = await fetch(`${origin}/api/user`, { credentials: 'include', cache: 'no-store' });
        seen.push(response.ok ? await response.text() : response.status);
      }
      return seen;
    }, [PAGE, ...HOSTS]);
    return [...new Set(results)];
  }

  /** The names of the cookies that the browser would send to that URL. */
  async cookiesFor(url) {
    return (await this.profile.cookies(url)).map(({ name }) => name).sort();
  }
}
