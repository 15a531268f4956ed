// node start-traffic.mjs pages COUNT | upload BYTES: HTTP/2 traffic to bff-1 of the HTTPS setup. It prints one number.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import tls from 'node:tls';

const HOST = { host: '10.0.0.1', port: 443 };
/** nginx leaves a connection waiting when it has no file for it. */
const TIMEOUT_MS = 10_000;
const QUIET_MS = 50;
const PAGES_AT_ONCE = 20;
/** Like a page, each connection probes again before nginx would close it as idle, after 75 s. */
const PROBE_EVERY_MS = 45_000;
const secureContext = tls.createSecureContext();
/** Later connections resume the first one's TLS session, which saves most of this program's CPU time. */
let ticket;

/**
 * @param {{ host: string, port: number }} address
 * @returns {http2.ClientHttp2Session}
 */
function connect({ host, port }) {
  const session = http2.connect(`https://${host}:${port}`, { servername: 'bff-1.shop.example.com', secureContext, session: ticket });
  session.socket.once('session', (issued) => { ticket ??= issued; });
  return session.on('error', () => undefined); // its requests fail
}

/**
 * @param {http2.ClientHttp2Session} session
 * @returns {Promise<boolean>}
 */
async function probe(session) {
  try {
    const [headers] = await once(session.request({ ':path': '/health' }).resume(), 'response', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    return headers[':status'] === 200;
  } catch {
    return false;
  }
}

/**
 * Opens a connection for each page, until one fails. Resolves with the number of those that are still open.
 * @param {number} count
 * @returns {Promise<number>}
 */
async function pages(count) {
  const sessions = [];
  for (let opened = 0; opened < count && sessions.length === opened; opened += PAGES_AT_ONCE) {
    await Promise.all(Array.from({ length: PAGES_AT_ONCE }, async () => {
      const session = connect(HOST);
      setInterval(() => probe(session), PROBE_EVERY_MS);
      if (await probe(session)) sessions.push(session);
    }));
  }
  return sessions.filter(({ closed, destroyed }) => !closed && !destroyed).length;
}

/**
 * Resolves with the round trips that an upload takes. A relay counts them: it holds nginx's bytes back until both sides are waiting.
 * @param {number} bytes
 * @returns {Promise<number>}
 */
async function upload(bytes) {
  let roundTrips = 0;
  const relay = net.createServer({ noDelay: true }, (user) => {
    const nginx = net.connect({ ...HOST, noDelay: true });
    const held = [];
    const release = setTimeout(() => {
      if (held.length === 0) return;
      roundTrips++;
      user.write(Buffer.concat(held.splice(0)));
    }, QUIET_MS);
    user.on('data', () => release.refresh()).pipe(nginx);
    nginx.on('data', (chunk) => {
      held.push(chunk);
      release.refresh();
    });
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');

  const session = connect({ host: '127.0.0.1', port: relay.address().port });
  const request = session.request({ ':method': 'POST', ':path': '/api/upload', 'content-length': bytes });
  const [headers] = await once(request.end(Buffer.alloc(bytes)), 'response');
  assert.equal(headers[':status'], 200);
  return roundTrips;
}

const [kind, amount] = process.argv.slice(2);
console.log(await { pages, upload }[kind](Number(amount)));
process.exit();
