// Runs on a host of the test network: pages with the built client, which each send a POST every second.
//
//   {"id":1}  -> {"served":{"bff-1":n}, "seesDown":n, "informed":n, "outdated":n}
//       served: the POSTs that have succeeded since the last such line, except those that had no choice.
//       seesDown: the pages whose pool shows a gateway as down.
//       informed: the pages whose pool shows a gateway as down and without a latency, so that no overload explains it.
//       outdated: the POSTs in flight that a page sent before it was informed.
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
let outdated = 0;

/** @type {(page: typeof pages[number]) => boolean} */
const seesDown = ({ gateways }) => gateways.some(({ state }) => state === 'down');

/** @type {(page: typeof pages[number]) => boolean} */
const isInformed = ({ pool }) => !!pool?.gateways.some(({ state, latency }) => state === 'down' && latency === null);

/**
 * When a link returns, a gateway that is down may be the first to respond. Until one in rotation does, the page rightly uses it.
 * @type {(page: typeof pages[number]) => boolean}
 */
function hasNoChoice({ gateways }) {
  const inRotation = gateways.filter(({ weight }) => weight > 0);
  return inRotation.length > 0 && inRotation.every(({ alive }) => !alive);
}

/** @type {(page: typeof pages[number]) => Promise<void>} */
async function post(page) {
  const counts = !hasNoChoice(page);
  const isOutdated = !isInformed(page);
  if (isOutdated) outdated++;
  try {
    const response = await page.fetch('/api/orders', { method: 'POST', signal: AbortSignal.timeout(TIMEOUT_MS) });
    const { node } = await response.json();
    if (counts) served[node] = (served[node] ?? 0) + 1;
  } catch (error) {
    console.error(String(error));
  }
  if (isOutdated) outdated--;
}

for (const [k, page] of pages.entries()) {
  page.start();
  setTimeout(() => setInterval(() => post(page), PAUSE_MS), (k * PAUSE_MS) / pages.length);
}

for await (const line of createInterface({ input: process.stdin })) {
  const counts = { seesDown: pages.filter(seesDown).length, informed: pages.filter(isInformed).length, outdated };
  console.log(JSON.stringify({ k: 'reply', id: JSON.parse(line).id, served, ...counts }));
  served = {};
}
process.exit(0);
