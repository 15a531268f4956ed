// A gateway that knows nothing of glbpd: HTTP/1.1 on port 3000, and HTTP/2 on 3443 if DIR has a certificate.
// It records every order in DIR/orders, and stops gracefully on SIGTERM. While the file DIR/health-NUMBER exists,
// /health returns the status in it. /download takes DOWNLOAD_MS.
//
//   app.mjs NUMBER DIR
import { existsSync, openSync, readFileSync, writeSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import { Server } from 'node:net';

const { createServer } = process.getBuiltinModule('node:http'); // an import would double the time of each start

const WORK_MS = 20;
const GRACE_MS = 2000;
const DOWNLOAD_MS = 6000;
const LARGE_BYTES = 100000;
const [number, dir] = process.argv.slice(2);
const orders = openSync(`${dir}/orders`, 'a');
const sessions = new Set();
let stopping = false;

function download(response) {
  const timer = setInterval(() => response.write(' '.repeat(1000)), 50);
  response.on('close', () => clearInterval(timer));
  setTimeout(() => {
    clearInterval(timer);
    response.end(number);
  }, DOWNLOAD_MS);
}

/**
 * Sends a small response in one packet. With HTTP/2, response.end() would end the stream in a later packet, and a power cut can fall between the two.
 * A browser repeats no request whose response has begun, so that request would fail, whatever moves the address.
 */
function sendWhole(response, body) {
  const headers = { 'Content-Type': 'text/html', 'Cache-Control': 'no-store' };
  const { stream } = response;
  if (!stream) {
    response.writeHead(200, headers).end(body);
  } else if (!stream.destroyed && !stream.closed) {
    stream.respond(headers);
    stream.end(body);
  }
}

function handle(request, response) {
  const health = `${dir}/health-${number}`;
  if (request.url === '/download') return download(response);
  if (request.url === '/health' && existsSync(health)) return response.writeHead(Number(readFileSync(health, 'utf8'))).end();
  const order = /^\/order\/(.+)/.exec(request.url)?.[1];
  if (order) writeSync(orders, `${order}\n`);
  const body = request.url === '/large' ? number.padStart(LARGE_BYTES) : number;
  const respond = () => {
    if (stopping && request.httpVersionMajor === 1) response.setHeader('Connection', 'close');
    sendWhole(response, body);
  };
  request.resume().on('end', () => (order ? setTimeout(respond, WORK_MS) : respond()));
}

// Idle connections must outlast the longest grace period.
const servers = [createServer({ keepAliveTimeout: 180_000 }, handle).listen(3000)];
if (existsSync(`${dir}/tls.crt`)) {
  const tls = { cert: readFileSync(`${dir}/tls.crt`), key: readFileSync(`${dir}/tls.key`) };
  servers.push(createSecureServer(tls, handle).listen(3443).on('session', (session) => {
    sessions.add(session.on('close', () => sessions.delete(session)));
  }));
}

// Closes the listener, but goes on serving the open connections.
process.on('SIGUSR2', () => Server.prototype.close.call(servers[0]));

process.on('SIGTERM', () => {
  stopping = true;
  // http.Server's own close() would drop idle connections that are about to be reused.
  for (const server of servers) Server.prototype.close.call(server);
  for (const session of sessions) session.close();
  setTimeout(() => process.exit(0), GRACE_MS);
});
