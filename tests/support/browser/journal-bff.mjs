// A BFF that appends each API request that it carries out to a journal, which all BFFs of a site share.
//
//   node journal-bff.mjs NAME ADDRESS PORT JOURNAL [PAGE]
//
//   /api/ANYTHING?wait=MS&block=MS&status=N   waits, or blocks the event loop, before it carries the request out
//   /api/ANYTHING?linger=MS&pad=BYTES         waits after that; makes the response longer
//   /api/cart?ANYTHING                        has the number of `writes` to this URL, and may be cached for ten minutes
//   /api/login, /api/me                       a cookie session that only this process knows
//   /api/private                              401 unless the request has some cookie or token
//
// With PAGE, an origin, it sends CORS headers for that page, as the BFF of docs/tutorial.md does.
//
// While the file JOURNAL-NAME exists, its database has a fault, and /health returns 503. API requests then wait if the file
// holds "hangs", and otherwise get 503 too.
import { randomUUID } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { sleep } from '../cluster/sh.mjs';

const { createServer } = process.getBuiltinModule('node:http'); // an import would double the time of each start

const [node, address, port, journal, page] = process.argv.slice(2);
const cookie = `session=${randomUUID()}`;

function databaseFault() {
  try {
    return readFileSync(`${journal}-${node}`, 'utf8') || 'hangs'; // empty while it is being written
  } catch {
    return undefined;
  }
}

/** Waits while the database hangs, and resolves with any other fault. */
async function faultAfterHang() {
  for (;;) {
    const fault = databaseFault();
    if (fault !== 'hangs') return fault;
    await sleep(50);
  }
}

/** Returns the status of the response. */
async function handle(request, response) {
  const { pathname: path, searchParams } = new URL(request.url, 'http://bff');
  const parameter = (name) => Number(searchParams.get(name));
  const body = await text(request);
  if (!path.startsWith('/api/')) return path === '/health' && databaseFault() ? 503 : 200;

  if (await faultAfterHang()) return 503;
  await sleep(parameter('wait'));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, parameter('block'));
  appendFileSync(journal, `${JSON.stringify({ node, method: request.method, url: request.url, body })}\n`);
  if (parameter('linger')) await sleep(parameter('linger'));
  if (path === '/api/login') response.setHeader('Set-Cookie', `${cookie}; Path=/; Secure; HttpOnly`);
  if (path === '/api/me' && request.headers.cookie !== cookie) return 401;
  if (path === '/api/private' && !request.headers.cookie && !request.headers.authorization) return 401;
  return parameter('status') || 200;
}

const writesTo = (url) => readFileSync(journal, 'utf8').split('\n').filter(Boolean).map((line) => JSON.parse(line))
  .filter((entry) => entry.url === url && entry.method !== 'GET').length;

/** Without a length, nginx waits for the close, so a SIGSTOP between the write and the close would cut off a response that has begun. */
function respond(request, response, status) {
  const { pathname, searchParams } = new URL(request.url, 'http://bff');
  const isCart = pathname === '/api/cart';
  const body = JSON.stringify({ node, protocol: request.headers['x-protocol'], writes: isCart ? writesTo(request.url) : undefined })
    .padEnd(Number(searchParams.get('pad')));
  const caching = isCart ? 'private, max-age=600' : 'no-store';
  response.writeHead(status, { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(body), 'Cache-Control': caching }).end(body);
}

/** Returns true if it has responded to a preflight. */
function allowPage(request, response) {
  response.setHeader('Access-Control-Allow-Origin', page).setHeader('Access-Control-Allow-Credentials', 'true');
  if (request.method !== 'OPTIONS') return false;
  response.writeHead(204, {
    'Access-Control-Allow-Methods': 'PUT', 'Access-Control-Allow-Headers': 'Authorization, Content-Type', 'Access-Control-Max-Age': 7200,
  }).end();
  return true;
}

const server = createServer((request, response) => {
  if (page && allowPage(request, response)) return;
  handle(request, response).then((status) => respond(request, response, status), () => response.destroy());
});
server.listen(Number(port), address);
process.on('SIGTERM', () => server.close());
