// Deploys a BFF without a proxy while a page in Chromium has a POST running there. To be run under browser/isolate.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { launch } from './browser/engines.mjs';
import { Process } from './cluster/process.mjs';
import { CLIENT_FILE } from './health-route.mjs';
import { until } from './wait.mjs';

const { GLBPD, SITE_DIR } = process.env;
/** Three times the 6 s after which Node closes an idle connection. */
const EXIT_MS = 18_000;
let pairs = 0;

/** The source of a function for the BFF's route POST /order. It ends when the test lets it. */
export const TAKE_ORDER = `
import { existsSync as hasFlag } from 'node:fs'
async function takeOrder() {
  console.log('order runs')
  while (!hasFlag(process.env.ORDER_FILE)) await new Promise((resolve) => setTimeout(resolve, 50))
}
`;

/** Serves the page, and is the site's other gateway. Resolves with its port. */
export async function startPageServer(t) {
  const server = createServer(({ url }, response) => {
    const isClient = url === '/client.js';
    response.writeHead(200, { 'Content-Type': isClient ? 'text/javascript' : 'text/html', 'Access-Control-Allow-Origin': '*' });
    response.end(isClient ? readFileSync(CLIENT_FILE) : '<!doctype html>');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return server.address().port;
}

/** Starts an agent of the pair. Returns a function that runs a command of glbpctl there, such as drain. */
function startAgent(t, url, addresses, index) {
  const dir = mkdtempSync(join(SITE_DIR, 'agent-'));
  const [address, control] = [addresses[index], join(dir, 'control.sock')];
  writeFileSync(join(dir, 'gateway.json'), JSON.stringify({
    node: `bff-${index + 1}`,
    state_dir: dir,
    control,
    transport: { listen: `${address}:3222`, peers: addresses.map((peer) => `${peer}:3222`) },
    http: { listen: `${address}:8080`, admin_listen: `${address}:8081` },
    groups: [{ name: 'web', url }],
  }));
  const agent = new Process([GLBPD, '-c', join(dir, 'gateway.json')], { log: join(dir, 'agent.log') });
  t.after(() => agent.end());
  return (command) => promisify(execFile)(join(GLBPD, '../glbpctl'), ['--socket', control, command, 'web']);
}

export const refusesConnections = (url) => new Promise((resolve) => {
  const { hostname, port } = new URL(url);
  const socket = connect(port, hostname).on('error', () => resolve(true)).on('connect', () => resolve(!socket.destroy()));
});

/**
 * The BFF finishes the POST and exits, although the page stays in use.
 * @param {(env: object) => Promise<object>} start starts the BFF with `startGateway`, and with these variables.
 */
export async function assertExitsAfterDrain(t, start) {
  const orderFile = join(mkdtempSync(join(SITE_DIR, 'order-')), 'may-end');
  const port = await startPageServer(t);
  const gateway = await start({ ORDER_FILE: orderFile, SITE: `http://localhost:${port}` });
  const urls = [gateway.url, `http://127.0.0.1:${port}`];
  const addresses = [1, 2].map((host) => `127.1.${pairs}.${host}`);
  pairs++;
  const [own, other] = urls.map((url, index) => startAgent(t, url, addresses, index));
  const tab = await launch('chromium');
  t.after(tab.close);
  await tab.goto(`http://localhost:${port}`);
  await tab.evaluate(async (agents) => {
    window.glbp = (await import('/client.js')).createGlbp({ agents, sharedSessions: true });
    window.glbp.start();
    // This keeps the page active. An idle one probes rarely anyway.
    setInterval(() => window.glbp.gateways.length && window.glbp.pick(), 1000);
  }, addresses.map((address) => `http://${address}:8080/pool/web`));
  const untilOnly = (...wanted) => until(`the page has ${wanted.join(' and ')} in rotation`, async () => {
    const inRotation = await tab.evaluate(() => window.glbp.gateways.filter(({ weight }) => weight > 0).map(({ url }) => url));
    return inRotation.sort().join() === wanted.sort().join();
  }, 60_000);

  await untilOnly(...urls);
  await other('drain');
  await untilOnly(gateway.url);
  await tab.evaluate(() => { window.order = window.glbp.fetch('/order', { method: 'POST' }).then(({ ok }) => ok, String); });
  await until('the POST runs', () => gateway.log().includes('order runs'));

  await other('undrain');
  await own('drain');
  await untilOnly(urls[1]);
  gateway.process.kill('SIGTERM');
  await until('the BFF shuts down', () => refusesConnections(gateway.url));
  await until('the page knows of that', () => tab.evaluate(() => window.glbp.pool.gateways.some(({ alive }) => !alive)), 60_000);
  writeFileSync(orderFile, '');
  assert.equal(await tab.evaluate(() => window.order), true);

  const endedAt = Date.now();
  await until('the BFF exits', () => gateway.process.exit, EXIT_MS);
  t.diagnostic(`the BFF exited ${Date.now() - endedAt} ms after the POST`);
}
