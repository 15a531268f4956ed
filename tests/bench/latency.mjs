#!/usr/bin/env node
// The share of POSTs that a slow gateway gets from 60 pages, compared with plain fetch over a fixed list.
// Three gateways respond in 20 ms; one turns to 400 ms, and later recovers. Needs `npm run build` in client/.
import '../support/script.mjs';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { sleep } from '../support/cluster/sh.mjs';

// Imported late, so that --help works before the client is built.
const { createGlbp } = await import('../../client/dist/index.js');

const PAGES = 60;
const WINDOW_S = 5;
const PHASES = [{ ms: 20, seconds: 10 }, { ms: 400, seconds: 20 }, { ms: 20, seconds: 20 }];

const delaysMs = [20, 20, 20];
const servers = delaysMs.map((_, index) => createServer((_request, response) => {
  setTimeout(() => response.end(String(index)), delaysMs[index]);
}).listen(0, '127.0.0.1'));
await Promise.all(servers.map((server) => once(server, 'listening')));
const gateways = servers.map((server) => `http://127.0.0.1:${server.address().port}`);

// With `page`, a client stays with one gateway as it does in a browser.
const clients = Array.from({ length: PAGES }, () => createGlbp({ gateways, env: { page: {} } }));
const controls = clients.map((_, page) => ({ fetch: (path, init) => fetch(gateways[page % gateways.length] + path, init) }));

/** Each page sends a POST a second for one window. Returns the first gateway's share. */
async function share(pages) {
  const served = await Promise.all(Array.from({ length: PAGES * WINDOW_S }, async (_, count) => {
    await sleep(count * 1000 / PAGES);
    return (await pages[count % PAGES].fetch('/api/orders', { method: 'POST' })).text();
  }));
  return `${Math.round(100 * served.filter((index) => index === '0').length / served.length)} %`;
}

for (const client of clients) client.start();
console.log('| latency | for | glbp-client | fixed list |\n| ---: | ---: | ---: | ---: |');
for (const { ms, seconds } of PHASES) {
  delaysMs[0] = ms;
  for (let from = 0; from < seconds; from += WINDOW_S) {
    const shares = await Promise.all([share(clients), share(controls)]);
    console.log(`| ${ms} ms | ${from} to ${from + WINDOW_S} s | ${shares.join(' | ')} |`);
  }
}
for (const client of clients) client.stop();
for (const server of servers) server.close();
