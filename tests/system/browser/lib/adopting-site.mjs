// Three scripted hosts, each a BFF and an agent, and the names by which a site knew them before it had the client. To be run under isolate.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { WebSocketServer } from 'ws';

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const [key, cert] = ['site.key', 'site.pem'].map((name) => readFileSync(join(process.env.SITE_DIR, name)));
const [{ text: APP }] = buildSync({
  entryPoints: [path('adopting-app.js')], bundle: true, write: false, logLevel: 'error', external: ['@vue/devtools-api'],
  alias: { axios: path('../../../../client/node_modules/axios'), vue: path('../../../../client/node_modules/vue') },
  define: { 'process.env.NODE_ENV': '"production"' },
}).outputFiles;

/** A service worker that keeps every GET of its own origin for good. */
const CACHE_FIRST = `
  addEventListener('activate', (event) => event.waitUntil(clients.claim()))
  addEventListener('fetch', (event) => {
    const { request } = event
    if (request.method !== 'GET' || !request.url.startsWith(location.origin)) return
    event.respondWith(caches.open('all').then(async (cache) => {
      if (!(await cache.match(request))) await cache.add(request)
      return cache.match(request)
    }))
  })`;
const SCRIPTS = { '/app.js': APP, '/worker.js': CACHE_FIRST };
/** The other fixtures count up from 1, and down from 250. */
let nextId = 150;

export class AdoptingSite {
  /** What the BFFs got from the app, and under which name. */
  calls = [];
  /** The paths of the probes and of the requests for the pool. */
  ownRequests = [];
  /** The weight of each host in the pool. */
  weights = [100, 100, 100];
  #id = nextId++;
  #version = 0;
  #servers = new Map();
  /** The page's origin. It is another name of the first host, or a CDN. */
  url = `https://www-${this.#id}.shop.test`;
  hosts = [1, 2, 3].map((index) => `https://bff-${index}-${this.#id}.shop.test`);
  /** The API's origin for a page on a CDN. It is another name of the first host. */
  api = `https://bff-4-${this.#id}.shop.test`;

  /** @param {{ isOnCdn?: boolean, head?: string }} options `head` is further HTML for the page. */
  async start({ isOnCdn = false, head = '' }) {
    for (const origin of [this.url, this.api, ...this.hosts]) {
      const server = createServer({ key, cert, keepAliveTimeout: 0 }, (request, response) => {
        if (SCRIPTS[request.url]) return response.writeHead(200, { 'Content-Type': 'text/javascript' }).end(SCRIPTS[request.url]);
        const isPage = request.headers.accept?.startsWith('text/html') || request.url === '/favicon.ico' || (isOnCdn && origin === this.url);
        if (isPage) return response.writeHead(200, { 'Content-Type': 'text/html' }).end(`<!doctype html>${head}<script src="/app.js"></script>`);
        return this.#serve(origin, request, response);
      });
      new WebSocketServer({ server }).on('connection', (socket, request) => {
        socket.send(this.#record(origin, request, ''));
        socket.close(1000);
      });
      this.#servers.set(origin, server);
      await once(server.listen(443, new URL(origin).hostname), 'listening');
    }
  }

  /** Ends these servers, by default all. */
  kill(origins = [...this.#servers.keys()]) {
    for (const origin of origins) this.#servers.get(origin).close().closeAllConnections();
  }

  async #serve(origin, request, response) {
    const { url, method, headers } = request;
    response.setHeaders(new Headers({
      'Access-Control-Allow-Origin': this.url,
      'Access-Control-Allow-Credentials': 'true',
      'Access-Control-Allow-Methods': 'PUT',
      'Access-Control-Allow-Headers': headers['access-control-request-headers'] ?? '',
      'Cache-Control': 'no-store',
    }));
    if (method === 'OPTIONS') return response.end();
    if (url === '/health' || url.startsWith('/pool/')) {
      this.ownRequests.push(url);
      return response.end(JSON.stringify(this.#pool()));
    }
    const target = this.#record(origin, request, await text(request));
    if (headers.accept !== 'text/event-stream') return response.end(target);
    return response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write(`data: ${target}\n\n`);
  }

  #record(origin, { method, url, headers }, body) {
    this.calls.push({ origin, request: { method, url, body, cookie: headers.cookie, xsrf: headers['x-xsrf-token'], type: headers['content-type'] } });
    return url;
  }

  #pool() {
    const gateways = this.hosts.map((url, index) => ({ slot: index + 1, id: `bff-${index + 1}`, url, weight: this.weights[index], alive: true }));
    return { group: 'web', term: 1, version: ++this.#version, members: 3, majority: true, refresh_ms: 1000, gateways };
  }
}
