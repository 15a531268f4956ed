// A shop around the BFF of docs/tutorial.md: a login with a cookie, and orders that each BFF records when it applies them.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '../../support/cluster/sh.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { until } from '../../support/wait.mjs';
import { replace } from './page.mjs';

const [SHARED_COOKIE] = /^const shared = .*/m.exec(codeBlock('https-shared-cookies'));
const START_BFF = codeBlock('tutorial-bff');
const [START_GATEWAY] = /^glbpGateway\(.*/ms.exec(START_BFF);
const ORDER_EVERY_MS = 100;

/** /run/logs is the same folder on all hosts, so it serves as their database. */
const ROUTES = `
import { appendFileSync, promises as files, writeFileSync } from 'node:fs'
import session from 'express-session'

${SHARED_COOKIE}
const database = { query() {} }
class SharedStore extends session.Store {
  get(id, done) { files.readFile('/run/logs/session-' + id).then((text) => done(null, JSON.parse(text)), done) }
  set(id, value, done) { files.writeFile('/run/logs/session-' + id, JSON.stringify(value)).then(() => done(), done) }
}
app.use(session({ secret: 'shared', store: new SharedStore(), resave: false, saveUninitialized: false, cookie: shared }))
app.get('/api/origin', (request, response) => response.json([request.protocol, request.hostname, request.ip]))
app.get('/api/port', (request, response) => response.json(request.socket.remotePort))
app.post('/api/upload', (request, response) => request.resume().on('end', () => response.end()))
app.post('/api/login', (request, response) => response.json(request.session.user = 'ada'))
app.post('/api/orders/:id', (request, response) => {
  if (!request.session.user) return response.sendStatus(401)
  writeFileSync('/run/logs/host-of-' + request.params.id, hostname())
  appendFileSync('/run/logs/orders', request.params.id + '\\n')
  request.resume().on('end', () => setTimeout(() => response.json({ host: hostname() }), Number(request.query.ms ?? 0)))
})
`;

/** The BFF of step 2 with the shop's routes. `gateway` replaces its call of glbpGateway(), whose server gets the name `server`. */
export function shopBff(gateway = START_GATEWAY) {
  const named = gateway.replace(/^import .*'glbp-client\/node'\n/m, '').replace(/^glbpGateway\((app\.listen\(.*?\))/m, 'const server = $1\nglbpGateway(server');
  return replace(START_BFF, START_GATEWAY, ROUTES + named);
}

/** The same with a `server` that these lines create. */
export const shopBffAt = (lines) => shopBff(lines + replace(START_GATEWAY, 'app.listen(3000)', 'server'));

/** The user of the open page. */
export class Customer {
  static #orders = 0;

  constructor({ site, app }) {
    Object.assign(this, { site, app });
  }

  async logIn() {
    assert.equal((await this.app.send('post', '/api/login')).status, 200);
  }

  async onAnotherDevice() {
    return new Customer({ site: this.site, app: await this.app.openAnother() });
  }

  timesApplied(id) {
    const journal = join(this.site.dir, 'orders');
    return existsSync(journal) ? readFileSync(journal, 'utf8').split('\n').filter((line) => line === id).length : 0;
  }

  /** Sends an order, to which the BFF responds after `ms`. Returns its ID, and the promise of App.send(). */
  startOrder({ ms = 0, bytes, json } = {}) {
    const id = `order-${++Customer.#orders}`;
    return { id, result: this.app.send('post', `/api/orders/${id}?ms=${ms}`, bytes, json) };
  }

  /**
   * Like startOrder(), but resolves when a BFF has applied the order, whose response is then still due. The result also has that BFF's `host`.
   * An earlier order does not tell that host, because a page may switch between healthy gateways at any moment.
   */
  async orderInFlight(ms) {
    const order = this.startOrder({ ms });
    await until('a BFF to apply the order', () => this.timesApplied(order.id) > 0);
    const applier = readFileSync(join(this.site.dir, `host-of-${order.id}`), 'utf8');
    return { ...order, host: this.site.hosts.find(({ name }) => name === applier) };
  }

  /** The order must succeed, and be applied once. Resolves with the host that applied it. */
  async order(options) {
    const { id, result } = this.startOrder(options);
    const response = await result;
    assert.deepEqual([response.status, this.timesApplied(id)], [200, 1], JSON.stringify(response));
    return this.site.hosts.find(({ name }) => name === response.data.host);
  }

  /** Sends one order after another until `action` has finished. None may be applied twice. */
  async orderDuring(action) {
    const [hosts, failed, ids] = [new Set(), [], []];
    let running = true;
    const keepOrdering = async () => {
      while (running) {
        const { id, result } = this.startOrder();
        const response = await result;
        ids.push(id);
        if (response.status === 200) hosts.add(response.data.host);
        else failed.push(response);
        await sleep(ORDER_EVERY_MS);
      }
    };
    await Promise.all([keepOrdering(), action().finally(() => { running = false; })]);
    assert.deepEqual(ids.filter((id) => this.timesApplied(id) > 1), [], 'orders that were applied twice');
    return { hosts, failed, count: ids.length };
  }
}
