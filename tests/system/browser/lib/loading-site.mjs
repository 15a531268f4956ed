// The HTTPS setup with apps that send requests as soon as they start, for ../page-load.test.mjs and ../outcomes.test.mjs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { apiFiles, buildApp, hasStoredPool } from '../../../support/browser/setup-app.mjs';
import { withSite } from '../../../support/browser/site.mjs';
import { eventually, until } from '../../../support/wait.mjs';
import { pageDirectives, PageServer } from './page-server.mjs';

/** It sends the requests of `?start` one after another. With `?reloads`, it follows Vite's advice for a failed import. */
const MAIN = `import { createApp } from 'vue'
  import { install, useSend } from './api.js'

  const query = new URLSearchParams(location.search)
  window.problems = []
  for (const type of ['error', 'unhandledrejection', 'securitypolicyviolation'])
    addEventListener(type, (event) => window.problems.push(type + ': ' + (event.message ?? event.reason ?? event.blockedURI)))
  if (query.has('reloads')) addEventListener('vite:preloadError', () => location.reload())
  window.openRoute = () => import('./route.js')

  async function start() {
    const results = []
    for (const request of JSON.parse(query.get('start'))) results.push(await window.send(...request))
    return results
  }
  function setup() {
    const send = useSend()
    window.send = (...request) => send(...request).catch((error) => ({ error: error.message }))
    window.started = start()
    return () => 'started'
  }
  install(createApp({ setup })).mount('#app')`;

class LoadingSite {
  #apps = 0;
  /** Whether the app got a success, for each URL that it has posted to. */
  #writes = new Map();
  #urls = 0;

  constructor(tab, site) {
    Object.assign(this, { tab, site, origin: site.hosts[0], server: new PageServer(site) });
  }

  /** `kind` is that of `apiFiles`, with an optional `bundler`. `files` can replace the app's own. */
  async build(kind, files = {}) {
    const folder = `app${++this.#apps}`;
    const sources = { ...apiFiles(this.site, kind), 'main.js': MAIN, 'route.js': 'document.title = "route"', ...files };
    const name = [kind.entry, kind.caller, kind.login, kind.bundler].filter(Boolean).join(', ');
    return { ...kind, name, folder, url: await buildApp(this.site, folder, sources, kind) };
  }

  async buildAll(kinds) {
    const apps = [];
    for (const kind of kinds) apps.push(await this.build(kind));
    return apps;
  }

  /** A request with a URL of its own. `query` has the parameters of the BFF. */
  request(method, query = '') {
    return [method, `/api/private?id=${++this.#urls}${query}`, ...(method === 'POST' ? [{ order: 1 }] : [])];
  }

  /** Leaves the app. The next one finds what a new tab would, with `stored` in localStorage. Without that, localStorage stays. */
  async leave(stored) {
    await this.tab.goto(`${this.site.url}/empty/`);
    await this.tab.evaluate((items) => {
      sessionStorage.clear();
      if (items) localStorage.clear();
      for (const [key, value] of Object.entries(items ?? {})) localStorage.setItem(key, value);
    }, stored);
  }

  /** Opens the app, which sends these requests at its start. */
  goto(app, requests, query = {}) {
    return this.tab.goto(`${app.url}?${new URLSearchParams({ start: JSON.stringify(requests), ...query })}`);
  }

  #note(requests, results) {
    for (const [index, [method, url]] of requests.entries()) if (method === 'POST') this.#writes.set(url, !results[index].error);
    return results;
  }

  /** Opens the app in a new tab, and resolves with the results of its first requests. By default, the user is new. */
  async load(app, requests, stored = {}) {
    await this.leave(stored);
    await this.goto(app, requests);
    return this.#note(requests, await this.tab.evaluate(() => window.started));
  }

  async send(request) {
    return this.#note([request], [await this.tab.evaluate((given) => window.send(...given), request)])[0];
  }

  /** Waits until the open app has its client and a pool. Resolves with what a returning user has in localStorage. */
  async untilClientRuns() {
    await until('the client stores a pool', () => this.tab.evaluate(hasStoredPool));
    await eventually(async () => {
      const read = this.request('GET');
      assert.ok((await this.send(read)).node && !this.wentToOrigin(read), "a read goes to a host's name");
    });
    return this.tab.evaluate(() => ({ ...localStorage }));
  }

  /** Whether the request has ended at the page's own name. */
  wentToOrigin([method, url]) {
    return readFileSync(join(this.site.dir, 'access.log'), 'utf8').includes(`"${method} ${url} `);
  }

  timesApplied([method, url]) {
    return this.site.journal().filter((entry) => entry.method === method && entry.url === url).length;
  }

  /** A write that succeeded must have been applied once, and any other at most once. */
  assertWritesAppliedOnce() {
    assert.ok(this.#writes.size > 0);
    const counts = [...this.#writes].map(([url, hasSucceeded]) => ({ url, hasSucceeded, times: this.timesApplied(['POST', url]) }));
    assert.deepEqual(counts.filter(({ hasSucceeded, times }) => times > 1 || (hasSucceeded && times === 0)), []);
  }

  /** The uncaught errors of the open app, and what its Content-Security-Policy has blocked. */
  problems() {
    return this.tab.evaluate(() => window.problems);
  }
}

/** Runs `use(shop)` on a new site of three hosts. `shop.origin` is the host whose BFF the site's name leads to. */
export function withLoadingSite(tab, use) {
  return withSite(tab, 3, async (site) => {
    const shop = new LoadingSite(tab, site);
    await shop.server.start();
    try {
      await use(shop);
    } finally {
      shop.server.stop();
    }
  }, { likeStartPage: true, pageDirectives });
}
