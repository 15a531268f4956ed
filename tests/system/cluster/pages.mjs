// Runs on a host of the test network: pages with the built client, which each send a POST every second.
//
//   {"id":1}  -> {"served":{"bff-1":n}, "informed":n}
//       served: the POSTs that have succeeded since the last such line. informed: the pages whose pool shows a gateway as down.
//
// usage: node pages.mjs PAGES POOL_URL…
import { createInterface } from 'node:readline';
import { createGlbp } from '../../../client/dist/index.js';

const PAUSE_MS = 1000;
const TIMEOUT_MS = 10_000;

const [count, ...agents] = process.argv.slice(2);
const pages = Array.from({ length: Number(count) }, () => createGlbp({ agents, sharedSessions: true }));
/** @type {Record<string, number>} */
let served = {};

/** @type {(page: typeof pages[number]) => Promise<void>} */
async function post(page) {
  try {
    const response = await page.fetch('/api/orders', { method: 'POST', signal: AbortSignal.timeout(TIMEOUT_MS) });
    const { node } = await response.json();
    served[node] = (served[node] ?? 0) + 1;
  } catch (error) {
    console.error(String(error));
  }
}

for (const [k, page] of pages.entries()) {
  page.start();
  setTimeout(() => setInterval(() => post(page), PAUSE_MS), (k * PAUSE_MS) / pages.length);
}

for await (const line of createInterface({ input: process.stdin })) {
  const informed = pages.filter(({ gateways }) => gateways.some(({ state }) => state === 'down')).length;
  console.log(JSON.stringify({ k: 'reply', id: JSON.parse(line).id, served, informed }));
  served = {};
}
process.exit(0);
