// The recipe for socket.io on a full site, with the real library, real agents and the nginx of docs/https.md.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { Host, withSite } from '../../support/browser/site.mjs';
import { until } from '../../support/wait.mjs';
import { bundle, folder, library } from './lib/project.mjs';
import { listen } from './lib/server.mjs';
import { recipesFor } from './lib/shop.mjs';

const BUSY_MS = 500;
/** This times out both the probes and the checks. */
const FULL_MS = 3000;
const tab = await launch(process.env.ENGINE);
after(tab.close);

/** Its BFF has a socket.io server, and lets each request and handshake wait for `queueMs`. */
class QueueHost extends Host {
  queueMs = 0;

  async startBff() {
    const headers = { 'Access-Control-Allow-Origin': this.site.url, 'Access-Control-Allow-Credentials': 'true' };
    const app = createServer((_request, response) => response.writeHead(200, headers).end());
    const io = new (library('socket.io').Server)(app, { cors: { origin: true, credentials: true } });
    const queued = (type) => (...args) => setTimeout(() => app.emit(type, ...args), this.queueMs);
    const { server, kill } = await listen(queued('request'), this.address, 3000);
    server.on('upgrade', queued('upgrade'));
    this.bff = {
      end() {
        io.engine.close();
        kill();
      },
    };
  }
}

const PAGE = `
  import { glbp } from './http.js'
  import { connect } from './io.js'
  Object.assign(window, { glbp, sockets: [], servers: [], ready: true })
  glbp.start()
  connect((socket) => sockets.push(socket))
  setInterval(() => glbp.fetch('/api/orders').then(({ url }) => servers.push(new URL(url).origin), () => {}), 500)`;

const untilPage = (what, condition, ...args) => until(what, () => tab.evaluate(condition, ...args), 120_000);
const isConnected = () => window.sockets.at(-1)?.connected;

test('socket.io keeps its socket while readmission moves the requests', () => withSite(tab, 3, async (site) => {
  const page = join(process.env.SITE_DIR, 'page');
  writeFileSync(join(page, 'io.js'), bundle(folder(recipesFor(site.id)), PAGE));
  writeFileSync(join(page, 'io.html'), '<!doctype html><script type="module" src="/io.js"></script>');
  await site.load(`${site.url}/io.html`);
  await untilPage('the socket connects', isConnected);
  await untilPage('each gateway has passed a probe', () => window.glbp.gateways.every(({ latency }) => latency !== null));

  for (const host of site.hosts) host.queueMs = BUSY_MS;
  await untilPage('the pool shows the queues', () => window.glbp.pool.gateways.every(({ latency }) => latency > 300));
  for (const host of site.hosts) host.queueMs = FULL_MS;
  await untilPage('all gateways are down and overloaded', () => window.glbp.explain().every(({ overloaded }) => overloaded)
    && window.glbp.pool.gateways.every(({ alive }) => !alive));

  // The ranking no longer changes now, so only readmission can move the requests.
  await untilPage('no gateway passes its probes', () => window.glbp.gateways.every(({ successRate }) => successRate < 0.9));
  const sockets = await tab.evaluate(() => {
    window.servers.length = 0;
    return window.sockets.length;
  });
  await untilPage('the requests change their gateway six times',
    () => window.servers.filter((url, index) => index > 0 && url !== window.servers[index - 1]).length >= 6);
  assert.equal(await tab.evaluate(() => window.sockets.length), sockets);
  await untilPage('the socket is connected', isConnected);
}, { likeStartPage: true, HostClass: QueueHost }));
