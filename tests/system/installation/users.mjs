// The app's users. COUNT per mode request a page and the API in turn, at a fixed rate. On SIGTERM, it prints how many
// requests each mode lost.
//
//   users.mjs APP METHOD COUNT MODE…
//
// METHOD is that of the API's requests. The modes are:
//
//   plain     each user stays with one host, as with DNS round robin
//   direct    the same, but under the site's name, as before the site has a virtual address
//   address   they use the virtual address, with a new connection for each request
//   page      each has a page open at the virtual address, and requests only the API
//   client    they use the page's example, which is the module APP, and so request only the API
import { request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { openPage } from './page.mjs';

const PERIOD_MS = 250;
const PATIENCE_MS = 20000;
// One context for each connection would cost more than the request. So would P-384, which a system may prefer to a browser's curve.
const secureContext = createSecureContext({ ecdhCurve: 'X25519' });
const [app, method, count, ...modes] = process.argv.slice(2);

const send = (url, signal, options) => new Promise((resolve, reject) => {
  request(url, { method: url.includes('/api/') ? method : 'GET', agent: false, secureContext, signal, ...options }, (response) => {
    const { statusCode: status } = response;
    response.toArray().then((chunks) => resolve(new Response(Buffer.concat(chunks), { status })), reject);
  }).on('error', reject).end();
});

/**
 * A reload of nginx closes idle HTTP/1.1 connections, and a request may be sent on one in that moment. A browser repeats it,
 * but Node's fetch fails. So the client's POSTs each get a connection of their own.
 */
const nodeFetch = globalThis.fetch;
globalThis.fetch = (url, init) => {
  if (init?.method !== 'POST' || !String(url).includes('/api/')) return nodeFetch(url, init);
  return send(String(url), init.signal).catch((cause) => {
    throw init.signal?.aborted ? init.signal.reason : new TypeError(`fetch failed: ${cause.code}`, { cause });
  });
};

async function makeUser(mode, i) {
  if (mode === 'page') {
    const post = openPage(`bff-${i}`, secureContext);
    return (_, signal) => post(signal);
  }
  if (mode === 'direct')
    return (path, signal) => send(`https://bff-${i}.shop.example.com${path}`, signal, { headers: { Host: 'shop.example.com' } });
  if (mode !== 'client') {
    const host = mode === 'plain' ? `bff-${i}.shop` : 'shop';
    return (path, signal) => send(`https://${host}.example.com${path}`, signal);
  }
  const { glbp } = await import(`${app}?user=${i}`);
  return (_, signal) => glbp.fetch('/api/orders', { method, signal, credentials: 'include' });
}

/** Why the request was lost, or null. The app's own error during a database outage is a response like any other. */
async function lossOf(user, path) {
  try {
    const response = await user(path, AbortSignal.timeout(PATIENCE_MS));
    const body = await response.text();
    return response.ok || body.includes('told to fail') ? null : `status ${response.status}`;
  } catch (error) {
    return error.message;
  }
}

/** @param {string | null} loss */
function logLoss(loss) {
  if (loss) console.log(`${new Date().toISOString()} ${loss}`);
  return loss;
}

const groups = await Promise.all(modes.map(async (mode) => (
  { mode, results: [], users: await Promise.all(Array.from({ length: Number(count) }, (_, i) => makeUser(mode, i + 1))) })));
const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());
for (let round = 0; !stop.signal.aborted; round++) {
  for (const { users, results } of groups)
    results.push(...users.map((user) => lossOf(user, round % 2 ? '/api/orders' : '/index.html').then(logLoss)));
  if (round === 2) console.log('users are ready');
  await sleep(PERIOD_MS);
}
for (const { mode, results } of groups) {
  const losses = (await Promise.all(results)).filter(Boolean);
  console.log(`${mode}: lost ${losses.length} of ${[results.length, ...new Set(losses)].join(', ')}`);
}
process.exit(0);
