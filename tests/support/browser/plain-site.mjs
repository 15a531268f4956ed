// Three gateways and a page in this process, for tests that script every response. To be run under ./isolate.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { sleep } from '../cluster/sh.mjs';
import { until } from '../wait.mjs';

const file = (name) => readFileSync(join(process.env.SITE_DIR, name));
/** ./site.mjs counts up from 1. */
let nextId = 250;

class PlainSite {
  /** The API requests, in the order of arrival. */
  calls = [];
  /** The gateways that respond to nothing. */
  silent = new Set();
  servers = [];
  api = ({ response }) => response.end('{}');
  #sockets = new Set();
  #id = nextId--;
  #options;

  constructor(tab, options) {
    this.tab = tab;
    this.#options = options;
    this.url = `https://www-${this.#id}.shop.test`;
    this.gateways = [1, 2, 3].map((index) => `https://bff-${index}-${this.#id}.shop.test`);
  }

  addressOf(url) {
    return `127.0.${this.#id}.${this.gateways.indexOf(url) + 1 || 100}`;
  }

  async start() {
    const create = this.#options.http1 ? createServer : createSecureServer;
    for (const url of [...this.gateways, this.url]) {
      const server = create({ key: file('site.key'), cert: file('site.pem'), allowHTTP1: true },
        (request, response) => this.#serve(url, request, response));
      server.on('connection', (socket) => this.#sockets.add(socket));
      this.servers.push(server);
      await once(server.listen(443, this.addressOf(url)), 'listening');
    }
  }

  async #serve(gateway, request, response) {
    const { url, method, headers } = request;
    if (this.silent.has(gateway)) return undefined;
    response.setHeader('Access-Control-Allow-Origin', headers.origin ?? '*');
    response.setHeader('Access-Control-Allow-Methods', 'PUT');
    if (url === '/health' && this.#options.probeMs) await sleep(this.#options.probeMs);
    if (url === '/health' || method === 'OPTIONS') return response.end();
    if (url === '/main.js') return response.writeHead(200, { 'Content-Type': 'text/javascript' }).end(file('page/main.js'));
    if (url.startsWith('/api/')) {
      const call = { gateway, url, method, response, body: await text(request).catch(() => '') };
      this.calls.push(call);
      return this.api(call);
    }
    if (this.#options.csp) response.setHeader('Content-Security-Policy', `connect-src ${this.gateways.join(' ')}`);
    return response.writeHead(200, { 'Content-Type': 'text/html' }).end(file('page/index.html'));
  }

  /** Loads the page, and starts a client with the static list. Returns the page's gateway. */
  async open(origin = this.url) {
    await this.tab.goto(`${origin}/`);
    await until('the page loads', () => this.tab.evaluate(() => window.ready));
    await this.tab.evaluate((gateways) => window.begin('glbp-client', { gateways }), this.gateways);
    await until('all gateways are probed', () => this.tab.evaluate(() => window.glbp.gateways.every(({ latency }) => latency !== null)));
    return this.tab.evaluate(() => window.gateway());
  }

  async stop() {
    try {
      await this.tab.goto('about:blank');
    } finally {
      // A server that stays open would keep the test process, and so the whole run, from ending.
      for (const server of this.servers) server.close();
      for (const socket of this.#sockets) socket.destroy();
    }
  }
}

/** Runs `use(site)`. Options: `http1`, `probeMs` for the latency of /health, and `csp` for a policy that allows the gateways but no WebSocket. */
export async function withPlainSite(tab, options, use) {
  const site = new PlainSite(tab, options);
  try {
    await site.start();
    return await use(site);
  } finally {
    await site.stop();
  }
}
