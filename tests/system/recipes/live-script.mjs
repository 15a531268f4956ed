// A plain script that uses the site of ./live-site.mjs at its own name, without the client and without any retry.
import assert from 'node:assert/strict';
import { sleep } from '../../support/cluster/sh.mjs';
import { SITE_ADDRESS } from './live-site.mjs';

const PAUSE_MS = 200;

export class Script {
  /** The hosts that have applied its orders, in turn. */
  servedBy = [];
  failures = [];
  #orders = [];
  #headers = [];
  #isWorking = false;
  #working;

  /** @param {import('./live-users.mjs').Users} users */
  constructor(users) {
    this.users = users;
  }

  /** Each request has a connection of its own. It uses HTTP/1.1, because any reload of nginx can refuse a new HTTP/2 connection, which curl does not open again. */
  #post(path) {
    const { dir, network } = this.users.site;
    return network.client.attempt('curl', '-sS', '--http1.1', '--fail', '-m', '20', '--noproxy', '*', '--cacert', `${dir}/ca.crt`, '-X', 'POST', '--dump-header', '-',
      '--resolve', `shop.example.com:443:${SITE_ADDRESS}`, ...this.#headers.flatMap((header) => ['-H', header]), `https://shop.example.com${path}`);
  }

  /** Logs in, with a token or with cookies, and orders until assertUnharmed() is called. */
  async start() {
    const { code, output } = await this.#post('/api/login/script');
    assert.equal(code, 0, output);
    const cookies = [...output.matchAll(/^set-cookie: ([^;]*)/gim)].map(([, cookie]) => cookie);
    const [, token] = /(?:"token":"|XSRF-TOKEN=)([\w-]+)/.exec(output);
    this.#headers = cookies.length > 0 ? [`Cookie: ${cookies.join('; ')}`, `X-XSRF-TOKEN: ${token}`] : [`Authorization: Bearer ${token}`];
    this.#isWorking = true;
    this.#working = this.#work();
    return this;
  }

  async #work() {
    while (this.#isWorking) {
      const id = `script-${this.#orders.length}`;
      this.#orders.push(id);
      const { code, output } = await this.#post(`/api/orders/${id}`);
      if (code === 0) this.servedBy.push(/"host":"(.*?)"/.exec(output)[1]);
      else this.failures.push(`${new Date().toISOString()} ${id}: ${output}`);
      await sleep(PAUSE_MS);
    }
  }

  async stop() {
    this.#isWorking = false;
    await this.#working;
  }

  /** No request may have failed, and each order must have been applied once. Resolves with their number. */
  async assertUnharmed() {
    await this.stop();
    assert.deepEqual(this.failures, []);
    assert.deepEqual(this.#orders.filter((id) => this.users.timesApplied(id) !== 1), [], 'orders that were not applied once');
    return this.#orders.length;
  }
}
