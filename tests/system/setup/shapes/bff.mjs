// A BFF that knows nothing of glbpd. Its API reports what it received, so that a lost cookie, header or path shows.
import { createHash } from 'node:crypto';

const ETAG = '"7"';

function greetWebSocket({ headers, url }, socket) {
  const accept = createHash('sha1').update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
  socket.on('error', () => socket.destroy()).resume();
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`);
  socket.end(Buffer.from([0x81, url.length, ...Buffer.from(url)]));
}

/** The headers from which frameworks learn their own name, and whether a request is foreign. */
const siteHeaders = (headers) => Object.entries(headers).filter(([name]) => /^(host$|x-forwarded-|sec-fetch-site)/.test(name)).sort();

const originFromHost = ({ headers }) => `https://${headers['x-forwarded-host'] ?? headers.host}`;

function statusOf({ method, headers }, path, allowed) {
  if (method === 'OPTIONS') return allowed ? 204 : 405;
  if (path === '/auth') return headers.cookie?.includes('session=alice') ? 204 : 401;
  if (path.endsWith('/missing')) return 404;
  return (headers['if-match'] ?? ETAG) === ETAG ? 200 : 412;
}

/**
 * Returns an `app` for the site's fixture. A host's health route responds with 503 while `host.isUnready` is set.
 *
 * - `health`: the path of that route. `host.healthPath` overrides it.
 * - `cors(origin, site)` returns the value of Access-Control-Allow-Origin, if any.
 * - `ownOrigin(request, host)` returns the origin in its absolute redirect from …/redirect to …/orders.
 * - `landing` replaces the path of that redirect.
 * - `needsHttps`: it redirects requests that nginx has not marked as HTTPS.
 */
export const createBff = ({ health = '/health', cors, ownOrigin = originFromHost, landing, needsHttps } = {}) => (host, server) => {
  server.on('upgrade', greetWebSocket);
  return (request, response) => {
    const { method, headers } = request;
    const [path] = request.url.split('?');
    const allowed = cors?.(headers.origin, host.site);
    if (allowed) {
      response.setHeader('Access-Control-Allow-Origin', allowed);
      if (allowed !== '*') response.setHeader('Access-Control-Allow-Credentials', 'true');
    }
    request.resume();
    if (needsHttps && headers['x-forwarded-proto'] !== 'https') return response.writeHead(301, { Location: host.site.url + path }).end();
    if (path === (host.healthPath ?? health)) return response.writeHead(host.isUnready ? 503 : 200).end();
    if (path.endsWith('/health')) return response.writeHead(404).end();
    if (path.endsWith('/redirect'))
      return response.writeHead(302, { Location: ownOrigin(request, host) + (landing ?? path.replace(/redirect$/, 'orders')) }).end();
    const received = siteHeaders(headers);
    response.setHeader('X-Received', new URLSearchParams(received).toString());
    response.writeHead(statusOf(request, path, allowed), {
      'Content-Type': 'application/json', 'ETag': ETAG, 'X-Total-Count': '42', 'Authorization': 'Bearer renewed', 'X-Powered-By': 'Node',
    });
    return response.end(JSON.stringify({ method, path, cookie: headers.cookie, tenant: headers['x-tenant'], received }));
  };
};
