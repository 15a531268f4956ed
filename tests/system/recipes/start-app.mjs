// The app of docs/tutorial.md: checked by vue-tsc, built by Vite, and open in Chromium on a machine outside the hosts' network.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { chromium } from 'playwright-core';
import { Process } from '../../support/cluster/process.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';
import { PEBBLE_ROOT } from './start-acme.mjs';
import { BFF_MODULES } from './start-hosts.mjs';

const EXAMPLE = resolve('client/example');
const BODY = '<div id="app"></div><script type="module" src="/src/main.ts"></script><script type="module" src="/src/test.ts"></script>';
/** Lets a test send requests of its own through the app's axios, and look at the app's client if it has one. */
const FOR_TESTS = "import * as exported from './http'\nObject.assign(window, exported)\n";
const namesWith = (pageAddress) => [
  ...['shop', 'www'].map((name) => `MAP ${name}.example.com ${pageAddress}`),
  ...[1, 2, 3, 4].map((number) => `MAP bff-${number}.*example.com 10.0.0.${number}`),
];

/** The sources of the entries that the example does not use. A name also matches the paths below it, so the longer ones come first. */
const ENTRIES = {
  'glbp-client/axios': resolve('client/src/axios/index.ts'),
  'glbp-client/lazy/axios': resolve('client/src/lazy/axios.ts'),
  'glbp-client/lazy/vue': resolve('client/src/lazy/vue.ts'),
  'glbp-client/lazy': resolve('client/src/lazy/index.ts'),
};

/** The example's strict settings. As in its build, the client's sources stand for the package. */
const TSCONFIG = JSON.stringify({
  extends: join(EXAMPLE, 'tsconfig.json'),
  compilerOptions: {
    paths: {
      'glbp-client': [resolve('client/src/index.ts')],
      'glbp-client/*': [resolve('client/src/*/index.ts')],
      ...Object.fromEntries(Object.entries(ENTRIES).map(([name, path]) => [name, [path]])),
      axios: [resolve('client/node_modules/axios/index.d.ts')],
      vue: [join(EXAMPLE, 'node_modules/vue')],
    },
  },
  vueCompilerOptions: { strictTemplates: true },
  include: ['src'],
});

/** Serves the built app at the dev server's port, and over HTTPS. */
const WEB_SERVER = `
  const express = require(${JSON.stringify(join(BFF_MODULES, 'express'))});
  const [cert, key] = ['cert', 'key'].map((name) => fs.readFileSync('admin/' + name + '.pem'));
  const app = express().use(express.static('shop/dist', { etag: false, lastModified: false }));
  app.listen(5173, () => https.createServer({ cert, key }, app).listen(443));`;

export class App {
  /** How many attempts of the app's requests have failed, even if a retry hid that. */
  failedAttempts = 0;
  /** What the page has written with `console.warn`. */
  warnings = [];
  #site;
  #root;
  #server;
  #browser;
  #tab;

  constructor(site) {
    this.#site = site;
    this.#root = join(site.dir, 'shop');
  }

  /** `sources` has the text of each file, by its path. `head` goes into index.html. */
  async build(sources, head = '') {
    if (!existsSync(this.#root)) {
      mkdirSync(join(this.#root, 'src/components'), { recursive: true });
      symlinkSync(join(EXAMPLE, 'node_modules'), join(this.#root, 'node_modules'));
    }
    const files = { 'index.html': `<!doctype html><head>${head}</head>${BODY}`, 'src/test.ts': FOR_TESTS, 'tsconfig.json': TSCONFIG, ...sources };
    for (const [path, text] of Object.entries(files)) writeFileSync(join(this.#root, path), text);
    const vite = await import(createRequire(join(EXAMPLE, 'package.json')).resolve('vite'));
    const alias = { ...ENTRIES, axios: resolve('tests/node_modules/axios') };
    await vite.build({ root: this.#root, configFile: join(EXAMPLE, 'vite.config.ts'), resolve: { alias }, logLevel: 'error' });
  }

  /** Runs vue-tsc on the files of the last build. */
  checkTypes() {
    return promisify(execFile)(join(EXAMPLE, 'node_modules/.bin/vue-tsc'), ['--project', this.#root])
      .catch((error) => assert.fail(`${error.message}${error.stdout}`));
  }

  /** Starts the web server, and a browser. */
  async start() {
    const { dir, network: { client } } = this.#site;
    this.#server = new Process(client.argv('env', '-C', dir, process.execPath, '-e', WEB_SERVER), { log: join(dir, 'web-server.log') });
    await this.launch('127.0.0.1');
    await eventually(() => client.run('bash', '-c', ': </dev/tcp/127.0.0.1/443'));
  }

  /** Resolves with a browser that trusts the site's CA, and finds the web page at that address. */
  async launch(pageAddress) {
    const { dir, network: { client } } = this.#site;
    const [home, executablePath] = [join(dir, 'home'), join(dir, 'chromium')];
    mkdirSync(join(home, '.pki/nssdb'), { recursive: true });
    run('certutil', ['-d', `sql:${home}/.pki/nssdb`, '-N', '--empty-password']);
    for (const name of ['ca.crt', PEBBLE_ROOT].filter((file) => existsSync(join(dir, file))))
      run('certutil', ['-d', `sql:${home}/.pki/nssdb`, '-A', '-n', name, '-t', 'C,,', '-i', join(dir, name)]);
    writeFileSync(executablePath, `#!/bin/sh\nHOME=${home} exec ${client.argv('chromium').join(' ')} "$@"\n`, { mode: 0o755 });
    this.#browser = await chromium.launch({ executablePath, args: ['--no-proxy-server', `--host-resolver-rules=${namesWith(pageAddress).join()}`] });
    return this.#browser;
  }

  /** Opens the app. Unless `visitor` has a `storageState`, the visitor is new, and has no cookie and no stored pool. */
  async open(url = this.#tab.url(), visitor = {}) {
    await this.#tab?.close();
    this.#tab = await this.#browser.newPage(visitor);
    this.#tab.on('requestfailed', (request) => {
      if (request.url().includes('/api/') && request.failure().errorText !== 'net::ERR_ABORTED') this.failedAttempts++;
    });
    this.#tab.on('console', (message) => message.type() === 'warning' && this.warnings.push(message.text()));
    await this.#tab.goto(url);
  }

  /** Runs a function in the page. */
  evaluate(run) {
    return this.#tab.evaluate(run);
  }

  /** Resolves with the app in a further page, which shares only its cookies with this one. End it with leave(). */
  async openAnother() {
    const other = new App(this.#site);
    other.#browser = this.#browser;
    await other.open(this.#tab.url(), { storageState: { cookies: await this.#tab.context().cookies() } });
    return other;
  }

  /** Closes the page, and resolves with a function that opens it again, with its cookies and its stored pool. */
  async leave() {
    const [url, storageState] = [this.#tab.url(), await this.#tab.context().storageState()];
    await this.#tab.close();
    return () => this.open(url, { storageState });
  }

  /** Sends a request through the app's axios. Resolves with the status and the data of the response, or with the error. */
  send(method, url, bodyBytes = 0, json = undefined) {
    return this.#tab.evaluate(([method, url, bodyBytes, json]) =>
      globalThis.http.request({ method, url, data: bodyBytes ? new Blob([new Uint8Array(bodyBytes)]) : json, validateStatus: null }).then(
        ({ status, data }) => ({ status, data }),
        ({ message, cause }) => ({ message, outcomeUnknown: cause?.outcomeUnknown }),
      ), [method, url, bodyBytes, json]);
  }

  /** Sends a GET with cookies, as a caller without the client does. Resolves with the status, or with the error's message. */
  fetchWithoutClient(url) {
    return this.#tab.evaluate((url) => fetch(url, { credentials: 'include', cache: 'no-store' }).then(({ status }) => status, ({ message }) => message), url);
  }

  /** Presses the button once, and resolves with the line that this adds. */
  async press() {
    const replies = this.#tab.locator('li');
    const earlier = await replies.count();
    await this.#tab.getByRole('button', { name: 'Greet' }).click();
    return replies.nth(earlier).textContent();
  }

  /** The request must succeed. Resolves with the host that replied. */
  async greet() {
    const reply = await this.press();
    assert.match(reply, /^Hello from bff-\d$/);
    return reply.split(' ').at(-1);
  }

  /** Resolves with the name of the host that the page uses now. It sends no request, so an idle page stays idle. */
  async hostInUse() {
    const { hostname } = new URL(await this.#tab.evaluate(() => globalThis.glbp.active.url));
    return hostname.replace(/^10\.0\.0\./, 'bff-').split('.')[0];
  }

  /** Resolves with a function that tells whether the page, when it next left its gateway, had seen that gateway fail. */
  async watchNextSwitch() {
    await this.#tab.evaluate(() => {
      const { glbp } = globalThis;
      const { url, successRate } = glbp.active;
      const unsubscribe = glbp.on('update', () => {
        if (glbp.active?.url === url) return;
        const left = glbp.gateways.find((gateway) => gateway.url === url);
        globalThis.leftFailedGateway = !left.alive || left.weight === 0 || left.successRate < successRate;
        unsubscribe();
      });
    });
    return () => this.#tab.evaluate(() => globalThis.leftFailedGateway);
  }

  untilGateways(count) {
    return eventually(async () => assert.equal(await this.#tab.locator('p').textContent(), `Gateways: ${count}`));
  }

  async close() {
    await this.#browser?.close();
    await this.#server?.end();
  }
}
