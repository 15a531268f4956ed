// The users of ./live-site.mjs, whose tabs keep reading and ordering.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { sleep } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';
import { HTTPS_SITE } from './start-https.mjs';

const PAUSE_MS = 150;

class Tab {
  /** The requests of work() that did not return this user's data. */
  failures = [];
  /** The IDs of the orders that work() has placed. */
  orders = [];
  /** The warnings and errors in the console. */
  messages = [];
  /** The hosts' names that this tab has requested since its last load, for any purpose. */
  contacted = new Set();
  /** The requests that got no response: the URL, and Chromium's reason. */
  networkErrors = [];
  #working;
  #isWorking = false;

  constructor(user, page, name) {
    Object.assign(this, { user, page, name });
    page.on('console', (message) => ['warning', 'error'].includes(message.type()) && this.messages.push(message.text()));
    page.on('request', (request) => request.url().startsWith('https://bff-') && this.contacted.add(new URL(request.url()).host));
    page.on('requestfailed', (request) => this.networkErrors.push({ url: request.url(), reason: request.failure().errorText }));
  }

  /** Resolves with the status, the data and the URL of the response, or with the error's message. */
  send(method, url) {
    return this.page.evaluate(([method, url]) => globalThis.send(method, url).catch(({ message, outcomeUnknown }) => ({ message, outcomeUnknown })), [method, url]);
  }

  async succeed(method, url) {
    const response = await this.send(method, url);
    assert.equal(response.status, 200, `${this.name}: ${url}: ${JSON.stringify(response)}`);
    return response;
  }

  /** With `user`, another person takes over this browser. */
  logIn(user = this.user) {
    this.user = user;
    return this.succeed('post', `/api/login/${user}`);
  }

  async logOut() {
    await this.succeed('post', '/api/logout');
    assert.equal(await this.whoIsLoggedIn(), 401);
  }

  /** Resolves with the name of the user whom the BFF sees, or else with the status. */
  async whoIsLoggedIn() {
    const { status, data } = await this.send('get', '/api/me');
    return status === 200 ? data.user : status;
  }

  /** Reads and orders once. */
  async act() {
    const id = `${this.name}-${this.orders.length}`;
    this.orders.push(id);
    for (const [method, url] of [['get', '/api/me'], ['post', `/api/orders/${id}`]]) {
      const response = await this.send(method, url);
      if (response.data?.user !== this.user) this.failures.push({ tab: this.name, path: url, at: new Date().toISOString(), ...response });
    }
  }

  /** Acts until rest() is called. */
  work() {
    this.#isWorking = true;
    this.#working = (async () => {
      while (this.#isWorking) {
        await this.act();
        await sleep(PAUSE_MS);
      }
    })();
    // A failed test closes the browser under this loop. Otherwise, rest() reports the error.
    this.#working.catch(() => undefined);
  }

  async rest() {
    this.#isWorking = false;
    await this.#working;
  }

  /** Runs `action` between two requests, as a user would. */
  async meanwhile(action) {
    const wasWorking = this.#isWorking;
    await this.rest();
    await action();
    if (wasWorking) this.work();
  }

  reload() {
    return this.meanwhile(async () => {
      await this.page.goto('about:blank');
      this.contacted.clear();
      await this.page.goto(HTTPS_SITE);
    });
  }

  logInAgain() {
    return this.meanwhile(async () => {
      await this.logOut();
      await this.logIn();
    });
  }

  /** Waits until a request goes to a host's name. Resolves with that host. */
  untilAtHost() {
    return eventually(async () => {
      const { url, data } = await this.succeed('get', '/api/me');
      assert.ok(url.startsWith(`https://${data.host}.`), `${this.name} uses ${url}`);
      return data.host;
    });
  }

  async assertAtOrigin() {
    const { url } = await this.succeed('get', '/api/me');
    assert.ok(url.startsWith(HTTPS_SITE), `${this.name} uses ${url}`);
  }
}

export class Users {
  tabs = [];
  /** The orders that a deploy or a reload has failed, and that the BFF may or may not have applied. */
  #interrupted = new Set();

  constructor(site, browser) {
    Object.assign(this, { site, browser });
  }

  async #open(user, context, url = HTTPS_SITE) {
    const tab = new Tab(user, await context.newPage(), `${user}${this.tabs.length}`);
    this.tabs.push(tab);
    await tab.page.goto(url);
    return tab;
  }

  /** Resolves with the tab of a new browser profile. */
  async visit(user, url) {
    return this.#open(user, await this.browser.newContext(), url);
  }

  /** The same, after this user has logged in. */
  async logIn(user) {
    const tab = await this.visit(user);
    await tab.logIn();
    return tab;
  }

  /** Resolves with a further tab of that tab's browser. */
  openBeside({ user, page }) {
    return this.#open(user, page.context());
  }

  timesApplied(id) {
    return readFileSync(join(this.site.dir, 'orders'), 'utf8').split('\n').filter((line) => line === id).length;
  }

  /** Lets these tabs work during a deploy, and then rest. Resolves with the requests that failed meanwhile, which assertUnharmed() then excuses. */
  async failuresIn(deploy, tabs) {
    await Promise.all(tabs.map((tab) => tab.rest()));
    assert.deepEqual(tabs.flatMap(({ failures }) => failures), [], 'requests that failed before the deploy');
    for (const tab of tabs) tab.work();
    await deploy();
    await Promise.all(tabs.map((tab) => tab.rest()));
    const failures = tabs.flatMap((tab) => tab.failures.splice(0));
    assert.deepEqual(failures.filter(({ status }) => status === 200), [], "responses with another user's data");
    for (const { path } of failures) this.#interrupted.add(basename(path));
    return failures;
  }

  /**
   * Runs a step that reloads nginx. With or without glbpd, Chromium can fail a request that starts just as nginx closes the HTTP/2 connection.
   * So one such request of each tab is excused, if the BFF has not applied it.
   */
  async duringReload(step) {
    const earlier = this.tabs.map((tab) => ({ tab, failures: tab.failures.length, errors: tab.networkErrors.length }));
    await step();
    for (const { tab, failures, errors } of earlier) {
      await tab.meanwhile(() => {
        const { path } = tab.failures[failures] ?? {};
        const { url, reason } = tab.networkErrors[errors] ?? {};
        if (!path || reason !== 'net::ERR_FAILED' || url !== new URL(path, HTTPS_SITE).href || this.timesApplied(basename(path))) return;
        tab.failures.splice(failures, 1);
        this.#interrupted.add(basename(path));
      });
    }
  }

  /** Lets all tabs rest. No request of theirs may have failed, and each order must have been applied once. Resolves with the number of requests. */
  async assertUnharmed(tabs = this.tabs) {
    await Promise.all(this.tabs.map((tab) => tab.rest()));
    assert.deepEqual(tabs.flatMap(({ failures }) => failures), []);
    const orders = tabs.flatMap((tab) => tab.orders);
    assert.ok(orders.length > 0);
    const isWrong = (id) => (this.#interrupted.has(id) ? this.timesApplied(id) > 1 : this.timesApplied(id) !== 1);
    assert.deepEqual(orders.filter(isWrong), [], 'orders that were not applied once');
    return 2 * orders.length;
  }
}
