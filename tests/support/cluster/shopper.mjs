// Runs on a host of the test network: a page that sends requests at a steady rate, by turns a GET and
// a POST with an Idempotency-Key. Nothing is sent twice by this program.
//
//   {"k":"failed", "at":time, "ms":duration, "why":"POST http://10.77.0.1:3000 503"}
//   {"id":1,"count":true}  -> {"sent":n,"lost":n,"gateways":{"bff-1":n}}
//
// usage: node shopper.mjs plain|package RATE POOL_URL…
//   plain    reads the pool as docs/pool.md says, and sends each request to one gateway
//   package  the built frontend package, client/dist
import { randomUUID } from 'node:crypto';
import readline from 'node:readline';
import { now, sleep } from './sh.mjs';

const [kind, rate, ...agents] = process.argv.slice(2);
const count = { sent: 0, lost: 0, gateways: {} };
const emit = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);

async function plain() {
  let pool;
  let source;
  let readAt;
  const read = async () => {
    for (const url of [...agents].sort(() => Math.random() - 0.5)) {
      const answer = await fetch(url).catch(() => null);
      const next = answer?.ok && await answer.json().catch(() => null);
      if (!next) continue;
      pool = next;
      source = `${answer.headers.get('GLBP-Stamp')} of ${url}`
        + (answer.headers.has('GLBP-Stale') ? ' (stale)' : '');
      readAt = now();
      return;
    }
  };
  const follow = async () => {
    for (;;) {
      await sleep(pool.refresh_ms * (0.75 + Math.random() / 2));
      await read();
    }
  };
  while (!pool) await read();
  follow();
  return (path, init) => {
    let at = Math.random() * pool.gateways.reduce((sum, { weight }) => sum + weight, 0);
    const { url } = pool.gateways.find(({ weight }) => (at -= weight) < 0);
    const asked = `by pool ${source}, read ${Math.round(now() - readAt)} ms before`;
    return fetch(url + path, init).catch((error) => {
      throw new Error(`${url} ${asked}: ${error.message}`, { cause: error.cause });
    });
  };
}

async function packaged() {
  const { createGlbp } = await import('../../../client/dist/index.js');
  const glbp = createGlbp({ agents });
  glbp.start();
  return (path, init) => glbp.fetch(path, init);
}

const send = await (kind === 'plain' ? plain() : packaged());
let turn = 0;
async function request() {
  const method = turn++ % 2 ? 'POST' : 'GET';
  const headers = method === 'POST' ? { 'Idempotency-Key': randomUUID() } : {};
  const t = now();
  count.sent++;
  try {
    const answer = await send('/api/orders', { method, headers });
    if (!answer.ok) throw new Error(`${answer.url} ${answer.status}`);
    const { node } = await answer.json();
    count.gateways[node] = (count.gateways[node] ?? 0) + 1;
  } catch (error) {
    count.lost++;
    emit({ k: 'failed', at: new Date().toISOString(), ms: Math.round(now() - t),
      why: `${method} ${error.message} ${error.cause?.message ?? ''}` });
  }
}
const begin = now();
setInterval(() => { // after a pause of the machine, the missing ones follow one by one
  if (count.sent < ((now() - begin) * Number(rate)) / 1000) request();
}, 10);
readline.createInterface({ input: process.stdin }).on('line', (line) =>
  emit({ k: 'reply', id: JSON.parse(line).id, ...count })).on('close', () => process.exit(0));
