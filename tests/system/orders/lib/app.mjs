// An ordinary app around the example, in this process: its BFF at two ports, its pages, and PostgreSQL.
import { randomUUID } from 'node:crypto';
import { once as event } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildSync } from 'esbuild';
import { createApp } from '../../../../deploy/orders/dist/app.js';
import { HttpError } from '../../../../deploy/orders/dist/errors.js';
import { keyOf, once } from '../../../../deploy/orders/dist/once.js';
import { orders, placeOrder } from '../../../../deploy/orders/dist/orders.js';
import { Postgres } from '../../../support/postgres.mjs';

const EXAMPLE = resolve('deploy/orders');
const USER = 'ada';
const require = createRequire(`${EXAMPLE}/`);
const PAGE = `
  export * from './deploy/orders/src/page.ts';
  export { createGlbp } from './client/src/index.ts';
  export { glbpAdapter } from './client/src/axios/index.ts';`;

/** The ways in which the manual uses the page's code. `attemptsPerTry` is what the adapter below the page's retries may send. */
export const PAGES = {
  'with the client': { client: {}, attemptsPerTry: 3 },
  "with the client's keys": { client: { idempotencyKey: true }, attemptsPerTry: 3 },
  'without the client': { attemptsPerTry: 1 },
};

export class App {
  #dir = mkdtempSync(join(tmpdir(), 'glbp-orders-'));
  #pageFile = join(this.#dir, 'page.cjs');
  #servers = [];
  #sessions;
  #losses = new Map();
  #responses = [];
  #pay;
  database = new Postgres(this.#dir);
  paidOrdersRunning = 0;
  /** The `query` that `once` gave to the latest cart. */
  lastCartQuery;

  async start() {
    buildSync({
      stdin: { contents: PAGE, resolveDir: resolve('.') }, alias: { axios: join(EXAMPLE, 'node_modules/axios/index.js') },
      bundle: true, platform: 'node', outfile: this.#pageFile,
    });
    await this.database.create();
    await this.database.query(`${readFileSync(join(EXAMPLE, 'schema.sql'), 'utf8')} CREATE TABLE sessions (owner text)`);
    await this.logIn();
    Object.assign(process.env, this.database.env);
    this.#sessions = new (require('pg').Pool)({ max: 5 }).on('error', () => {});
    this.#addRoutes();
    const bff = createApp(this.#login);
    this.#servers = [bff.listen(0, '127.0.0.1'), bff.listen(0, '127.0.0.1')];
    await Promise.all(this.#servers.map((server) => event(server, 'listening')));
  }

  async stop() {
    for (const server of this.#servers) server.close().closeAllConnections();
    await this.database.stop();
    rmSync(this.#dir, { recursive: true });
  }

  /** Loads the page's code anew, for as long as the test `t` runs, and returns its exports. */
  openPage(t, { client } = {}) {
    delete require.cache[this.#pageFile];
    const page = require(this.#pageFile);
    const gateways = this.#servers.map((server) => `http://127.0.0.1:${server.address().port}`);
    page.writes.defaults.proxy = false;
    if (!client) page.writes.defaults.baseURL = gateways[0];
    else {
      const glbp = page.createGlbp({ gateways, sharedSessions: true, ...client });
      t.after(() => glbp.stop());
      page.writes.defaults.adapter = page.glbpAdapter(glbp);
      if (client.idempotencyKey) page.writes.interceptors.request.eject(0);
    }
    return page;
  }

  /** The next `count` responses for the item are lost after the commit: `meanwhile` runs, and then the connection breaks. */
  loseResponses(item, count, meanwhile) {
    const loss = { left: count, meanwhile };
    this.#losses.set(item, loss);
    return loss;
  }

  /** The same, but the page gets `status`, as from a proxy. */
  replaceResponses(item, count, status) {
    return Object.assign(this.loseResponses(item, count), { status });
  }

  /** `pay` is the payment service during the test `t`. Returns a list that gets the key of each call. */
  onPayment(t, pay) {
    const keys = [];
    this.#pay = (key) => {
      keys.push(key);
      return pay();
    };
    t.after(() => (this.#pay = undefined));
    return keys;
  }

  /** The statuses of the responses that were sent for the item. */
  statusesFor(item) {
    return this.#responses.filter((response) => response.item === item).map(({ status }) => status);
  }

  logIn() {
    return this.database.query('INSERT INTO sessions VALUES ($1)', [USER]);
  }

  logOut() {
    return this.database.query('DELETE FROM sessions');
  }

  async newItem(available = 10) {
    const item = randomUUID();
    await this.database.query('INSERT INTO stock VALUES ($1, $2)', [item, available]);
    return item;
  }

  /** What the BFF has applied, in the form of its responses. */
  orders(item) {
    return this.database.query('SELECT id FROM orders WHERE item = $1', [item]);
  }

  async available(item) {
    return (await this.database.query('SELECT available FROM stock WHERE item = $1', [item]))[0].available;
  }

  async openTransactions() {
    return (await this.database.query("SELECT FROM pg_stat_activity WHERE state = 'idle in transaction'")).length;
  }

  /** Like a session middleware, it has a pool of its own, and passes that pool's errors on as they are. */
  #login = async (request, response, next) => {
    this.#watch(request.body?.item, response);
    const { rows: [session] } = await this.#sessions.query('SELECT owner FROM sessions');
    if (!session) throw Object.assign(new Error('log in'), { status: 401 });
    response.locals.user = session.owner;
    next();
  };

  #watch(item, response) {
    response.on('finish', () => this.#responses.push({ item, status: response.statusCode }));
    const json = response.json.bind(response);
    response.json = async (body) => {
      const loss = this.#losses.get(item);
      if (!loss?.left) return json(body);
      loss.left--;
      await loss.meanwhile?.();
      if (loss.status) response.sendStatus(loss.status);
      else response.socket?.destroy();
    };
  }

  #addRoutes() {
    const route = (path, work) => orders.post(path, async (request, response) => {
      const { status, body } = await once(request, USER, (query) => work(query, request));
      response.status(status).json(body);
    });

    route('/api/paid-orders', async (query, request) => {
      this.paidOrdersRunning++;
      try {
        await this.#pay(keyOf(request));
        return await placeOrder(query, USER, request.body.item);
      } finally {
        this.paidOrdersRunning--;
      }
    });

    route('/api/carts', async (query, request) => {
      this.lastCartQuery = query;
      const replies = await Promise.all(request.body.items.map(async (item) => {
        const [{ available }] = await query('SELECT available FROM stock WHERE item = $1', [item]);
        if (!available) throw new HttpError(410, 'sold out');
        return placeOrder(query, USER, item);
      }));
      return { status: 201, body: replies.map(({ body }) => body) };
    });
  }
}
