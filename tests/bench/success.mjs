#!/usr/bin/env node
// The share of requests that fail after a bad release, in pages and on a server, compared with plain fetch over a fixed list.
// One of three gateways passes /health while its API responds 500, or hangs until the caller's timeout.
// Needs `npm run build` in client/.
//
//   tests/bench/success.mjs [--seconds N] [--client FILE]
//
//   --seconds   how long each fault lasts; default 90
//   --client    the dist/index.js of another release; a relative path starts at the repository root
import '../support/script.mjs';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { sleep } from '../support/cluster/sh.mjs';

/** Each page sends a request a second. The server sends as many as all pages together. */
const PAGES = 30;
const SETTLE_S = 30;
const TIMEOUT_MS = 2000;
const REQUESTS = [['GET', '/api/orders'], ['GET', '/api/cart'], ['POST', '/api/orders']];
const FAULTS = { 'responds 500': (response) => response.writeHead(500).end(), hangs: () => undefined };

const { values: options } = parseArgs({ options: { seconds: { type: 'string', default: '90' }, client: { type: 'string' } } });
const seconds = Number(options.seconds);
if (!(seconds > SETTLE_S)) throw new Error(`--seconds ${options.seconds}: use a number above ${SETTLE_S}`);
const { createGlbp } = await import(options.client ? pathToFileURL(options.client) : '../../client/dist/index.js');

/** With `page`, a client stays with one gateway as it does in a browser. The pages are different users, so they share no channel. */
const PAGE_ENV = { page: {}, channel: () => ({ postMessage() {}, close() {} }), locks: undefined, warn() {} };
const CALLERS = {
  pages: (gateways) => Array.from({ length: PAGES }, () => createGlbp({ gateways, storageKey: false, env: PAGE_ENV })),
  server: (gateways) => [createGlbp({ gateways, env: { warn() {} } })],
  'fixed list': (gateways) => gateways.map((url) => ({ fetch: (path, init) => fetch(url + path, init) })),
};

const percentFailed = (results) => `${(100 * results.filter((ok) => !ok).length / results.length).toFixed(1)} %`;

async function measure(fault, createCallers) {
  let received = 0;
  const servers = [true, false, false].map((isBroken) => createServer((request, response) => {
    if (request.url === '/health') return response.end();
    received++;
    return isBroken ? fault(response) : response.end();
  }).listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const callers = createCallers(servers.map((server) => `http://127.0.0.1:${server.address().port}`));
  for (const caller of callers) caller.start?.();
  const results = await Promise.all(Array.from({ length: PAGES * seconds }, async (_, count) => {
    await sleep(count * 1000 / PAGES);
    const [method, path] = REQUESTS[Math.floor(count / callers.length) % REQUESTS.length];
    return callers[count % callers.length].fetch(path, { method, signal: AbortSignal.timeout(TIMEOUT_MS) }).then(({ ok }) => ok, () => false);
  }));
  for (const caller of callers) caller.stop?.();
  for (const server of servers) server.close().closeAllConnections();
  return [percentFailed(results.slice(0, PAGES * SETTLE_S)), percentFailed(results.slice(PAGES * SETTLE_S)), `${received} of ${results.length}`];
}

console.log(`| the API | caller | failed in the first ${SETTLE_S} s | failed afterwards | requests received |\n| --- | --- | ---: | ---: | ---: |`);
for (const [name, fault] of Object.entries(FAULTS)) {
  const rows = await Promise.all(Object.entries(CALLERS).map(async ([caller, create]) => [name, caller, ...await measure(fault, create)]));
  for (const row of rows) console.log(`| ${row.join(' | ')} |`);
}
