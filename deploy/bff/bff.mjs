#!/usr/bin/env node
// A small BFF to put behind an agent: for the demo, the tests and docker-compose.
//
//   bff.mjs [--port N] [--host ADDRESS] [--name NODE] [--origin ORIGIN] [--root DIR]
//
// PORT, HOST and NAME in the environment do the same. Default: port 3000, every address, host name; pages of
// every origin may read its answers. With --root it serves the files of a page, too.
//
//   GET, HEAD, OPTIONS /health       200 "ok"
//   GET, HEAD, POST /api/ANYTHING    {"node": NAME, "pid": PID, "served": answers so far,
//                                    "preflights": OPTIONS so far}
//   POST /api/login                  the same with a "token" of a session that lives in this process alone
//   GET /api/me                      401 without "Authorization: Bearer TOKEN" of such a session
//   WebSocket /live, GET /events     {"node": NAME} once; then nothing, for as long as they are open
//   POST /fault                      from this host only: {"slow_ms": N, "work_ms": N, "status": 503,
//                                    "load": 0.9}; each may be left out (stays as it is) or 0 (healthy
//                                    again). work_ms is for /api alone: a BFF that is well, and has much
//                                    to do. load is what /health reports. Status 500 is for /api alone, as
//                                    after a bad release
import { createHash, randomUUID } from 'node:crypto';
import { createReadStream, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { hostname } from 'node:os';
import { extname, join } from 'node:path';
import { parseArgs } from 'node:util';

// An import would also load Node's WebSocket client, which doubles the time of each start.
const { createServer } = createRequire(import.meta.url)('node:http');

const BODY_MAX = 1024;
const SLOW_MAX_MS = 600_000;
const METHODS = 'GET, HEAD, POST, OPTIONS';
const CORS = {
  // Counts only beside one origin, not beside the star.
  'Access-Control-Allow-Credentials': 'true',
  'Access-Control-Allow-Methods': METHODS,
  // A star does not stand for Authorization.
  'Access-Control-Allow-Headers': 'Authorization, Content-Type, Idempotency-Key, *',
  'Access-Control-Max-Age': '600',
  'Timing-Allow-Origin': '*',
};

function settings() {
  const { values } = parseArgs({ options: {
    port: { type: 'string', default: process.env.PORT || '3000' },
    host: { type: 'string', default: process.env.HOST || '' },
    name: { type: 'string', default: process.env.NAME || hostname().toLowerCase() },
    origin: { type: 'string', default: '*' },
    root: { type: 'string' },
    help: { type: 'boolean', short: 'h' },
  } });
  if (values.help) {
    const [comment] = /^(?:\/\/.*\n)+/m.exec(readFileSync(process.argv[1], 'utf8'));
    process.stdout.write(comment.replaceAll(/^\/\/ ?/gm, ''));
    process.exit(0);
  }
  if (!/^\d{1,5}$/.test(values.port) || Number(values.port) > 65535)
    throw new Error(`--port ${values.port}: 0 to 65535`);
  return { ...values, port: Number(values.port) };
}

const isHere = (address = '') => /^(::ffff:)?127\./.test(address) || address === '::1';
const isTime = (value) => Number.isInteger(value) && value >= 0 && value <= SLOW_MAX_MS;

/** Sends a JSON answer; Node leaves the body out for HEAD. */
function answer(response, status, body, headers = {}) {
  const text = body === undefined ? '' : `${JSON.stringify(body)}\n`;
  response.writeHead(status, { 'Cache-Control': 'no-store',
    ...(text && { 'Content-Type': 'application/json' }),
    ...(status !== 204 && { 'Content-Length': Buffer.byteLength(text) }), ...headers });
  response.end(text);
}

async function readBody(request) {
  let text = '';
  for await (const chunk of request.setEncoding('utf8')) {
    text += chunk;
    if (text.length > BODY_MAX) throw new Error(`more than ${BODY_MAX} bytes`);
  }
  return text;
}

/** @param cors headers of every answer. */
function createBff(name, cors, root) {
  const fault = { slow_ms: 0, work_ms: 0, status: 0, load: 0 };
  const sessions = new Set();
  let served = 0;
  let preflights = 0;

  async function setFault(request, response) {
    if (!isHere(request.socket.remoteAddress))
      return answer(response, 403, { error: 'faults are set from this host only' });
    let wanted;
    try {
      wanted = JSON.parse(await readBody(request));
    } catch (error) {
      return answer(response, 400, { error: error.message }, { Connection: 'close' });
    }
    const { slow_ms: slow, work_ms: work, status, load } = { ...fault, ...wanted };
    if (!isTime(slow) || !isTime(work) || ![0, 500, 503].includes(status) || !(load >= 0 && load <= 1))
      return answer(response, 400, { error: `slow_ms, work_ms: 0 to ${SLOW_MAX_MS}; status: 0, 500 or 503; load: 0 to 1` });
    Object.assign(fault, { slow_ms: slow, work_ms: work, status, load });
    return answer(response, 200, fault);
  }

  function sendFile(path, response) {
    const file = join(root, path === '/' ? 'index.html' : path);
    response.setHeader('Content-Type', extname(file) === '.js' ? 'text/javascript' : 'text/html');
    createReadStream(file).on('error', () => answer(response, 404, { error: 'no such file' })).pipe(response);
  }

  function serve({ method, headers }, path, response) {
    if (root && /^\/[\w.-]*$/.test(path) && path !== '/health') return sendFile(path, response);
    if (path !== '/health' && !path.startsWith('/api/'))
      return answer(response, 404, { error: 'no such path' });
    if (method === 'OPTIONS') {
      preflights += 1;
      return answer(response, 204, undefined, { Allow: METHODS });
    }
    if (!METHODS.includes(method))
      return answer(response, 405, { error: METHODS }, { Allow: METHODS });
    if (path === '/health' && fault.load)
      response.setHeader('Endpoint-Load-Metrics', `TEXT application_utilization=${fault.load}`);
    if (fault.status === 503 || (fault.status && path !== '/health'))
      return answer(response, fault.status, { error: 'told to fail' });
    if (path === '/health') return answer(response, 200, { status: 'ok', node: name });
    served += 1;
    const who = { node: name, pid: process.pid, served, preflights };
    if (path === '/api/me' && !sessions.has(headers.authorization))
      return answer(response, 401, { ...who, error: 'log in first' });
    if (path !== '/api/login' || method !== 'POST') return answer(response, 200, who);
    const token = randomUUID();
    sessions.add(`Bearer ${token}`);
    return answer(response, 200, { ...who, token });
  }

  const server = createServer((request, response) => {
    for (const [header, value] of Object.entries(cors)) response.setHeader(header, value);
    const path = request.url.split('?', 1)[0];
    if (path === '/fault' && request.method === 'POST') {
      setFault(request, response).catch(() => response.destroy());
      return;
    }
    if (path === '/events') {
      response.writeHead(200, { 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-store' });
      response.write(`data: ${JSON.stringify({ node: name })}\n\n`);
      return;
    }
    request.resume();
    const ms = fault.slow_ms || (path.startsWith('/api/') && fault.work_ms);
    if (ms) setTimeout(serve, ms, request, path, response);
    else serve(request, path, response);
  });
  server.on('upgrade', (request, socket) => {
    socket.on('error', () => socket.destroy());
    // The client takes a prompt reply to a handshake as proof that the BFF is not slow.
    setTimeout(greet, fault.slow_ms, request, socket, JSON.stringify({ node: name }));
  });
  return server;
}

/** Opens a WebSocket, and says one short text. */
function greet({ headers, url }, socket, text) {
  if (url !== '/live') return socket.end('HTTP/1.1 404 Not Found\r\n\r\n');
  const key = `${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
  const accept = createHash('sha1').update(key).digest('base64');
  socket.on('data', () => undefined);
  socket.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
    + `Sec-WebSocket-Accept: ${accept}\r\n\r\n`);
  socket.write(Buffer.from([0x81, text.length, ...Buffer.from(text)]));
}

function main() {
  const { port, host, name, origin, root } = settings();
  const server = createBff(name, { ...CORS, 'Access-Control-Allow-Origin': origin }, root);
  server.on('error', (error) => {
    console.error(`bff ${name}: ${error.message}`);
    process.exit(1);
  });
  server.listen({ port, host: host || undefined }, () => {
    console.log(`bff ${name} on ${host || '*'}:${server.address().port}, pid ${process.pid}`);
  });
  // Requests in work are finished; connections that only wait are closed.
  const stop = () => {
    server.close(() => process.exit(0));
    server.closeIdleConnections?.();
    setTimeout(() => process.exit(0), 2000).unref();
  };
  process.once('SIGTERM', stop).once('SIGINT', stop);
}

try {
  main();
} catch (error) {
  console.error(`bff.mjs: ${error.message}`);
  process.exit(2);
}
