// Ordinary clients that send one request after another and never retry. It runs in the client's namespace, and
// answers each line on stdin with the results since the previous one.
//
//   clients.mjs KIND,… PORT ADDRESS…
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import readline from 'node:readline';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { now, sleep } from '../cluster/sh.mjs';
import { launchChromium } from './chromium.mjs';

const { Agent, request } = process.getBuiltinModule('node:http'); // an import would double the time of each start

const TIMEOUT_MS = 10000;
const [kinds, port, ...addresses] = process.argv.slice(2);
let browser;

const orderPath = () => `/order/${randomUUID()}`;

async function post(host, agent) {
  const options = { method: 'POST', agent, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const sent = request(`http://${host}:${port}${orderPath()}`, options).on('error', () => {}).end();
  const [response] = await once(sent, 'response');
  return text(response);
}

async function curl(host) {
  const args = ['-sSf', '--noproxy', '*', '-m', TIMEOUT_MS / 1000, '-d', '', `http://${host}:${port}${orderPath()}`];
  return (await promisify(execFile)('curl', args)).stdout;
}

async function openPage(host) {
  browser ??= await launchChromium();
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  await page.goto(`https://${host}:3443/`);
  return page;
}

/** Each returns a function that sends one request, and resolves with the number of the host that responded. */
const CLIENTS = {
  keepalive(host) {
    const agent = new Agent({ keepAlive: true });
    return () => post(host, agent);
  },
  fresh: (host) => () => post(host, false),
  curl: (host) => () => curl(host),
  async page(host, { heartbeat = false, timeoutMs = TIMEOUT_MS } = {}) {
    const page = await openPage(host);
    if (heartbeat) await page.evaluate(() => setInterval(() => fetch(`/health?${Date.now()}`), 250));
    const order = async ([path, ms]) => (await fetch(path, { method: 'POST', signal: AbortSignal.timeout(ms) })).text();
    return () => page.evaluate(order, [orderPath(), timeoutMs]);
  },
  // With hang_grace_ms 0, a hung gateway keeps its connections for about 12 s: until it is down, and then for the grace period.
  pageWithHeartbeat: (host) => CLIENTS.page(host, { heartbeat: true, timeoutMs: 2 * TIMEOUT_MS }),
  async reload(host) {
    const page = await openPage(host);
    return async () => (await page.reload({ timeout: TIMEOUT_MS })).text();
  },
};
const PAUSES_MS = { keepalive: 20, fresh: 80, curl: 200, page: 20, pageWithHeartbeat: 20, reload: 500 };

const results = [];
const loops = [];

async function repeat(kind, address, send, loop) {
  for (;;) {
    const start = now();
    const outcome = await send().then((body) => ({ host: Number(body) }), (error) => ({ error: String(error.code ?? error.message) }));
    results.push({ kind, address, ms: now() - start, ...outcome });
    loop.emit('result');
    await sleep(PAUSES_MS[kind]);
  }
}

for (const kind of kinds.split(',')) {
  for (const address of addresses) {
    const send = await CLIENTS[kind](address.includes(':') ? `[${address}]` : address);
    loops.push(new EventEmitter());
    void repeat(kind, address, send, loops.at(-1));
  }
}

for await (const line of readline.createInterface({ input: process.stdin })) {
  // Every client finishes its current request, and one more that starts afterwards.
  await Promise.all(loops.map((loop) => once(loop, 'result').then(() => once(loop, 'result'))));
  console.log(JSON.stringify({ k: 'reply', id: JSON.parse(line).id, results: results.splice(0) }));
}
await browser?.close();
process.exit(0);
