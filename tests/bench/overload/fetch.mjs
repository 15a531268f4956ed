// The fetch of one page: an HTTP/2 connection to each host, as in a browser, with a delay in each direction.
import { lookup } from 'node:dns/promises';
import { connect, constants } from 'node:http2';
import { createSecureContext } from 'node:tls';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { Reply } from './reply.mjs';

const ONE_WAY_MS = 30;
/** Chromium pings a connection that has been silent for this long, and closes it after as long again. */
const SILENCE_MS = 10_000;
/** Browsers use this curve. With Node 20's default, a handshake costs the driver twice as much, and nginx four times. */
const secureContext = createSecureContext({ ecdhCurve: 'X25519' });
/** All pages share the addresses and TLS sessions, by host name, because new connections take much of the driver's time. */
const addresses = new Map();
const tlsSessions = new Map();

function lookUpOnce(name, _options, done) {
  if (!addresses.has(name)) addresses.set(name, lookup(name, 4));
  addresses.get(name).then(({ address, family }) => done(null, address, family), done);
}

/** @typedef {{ url: string, sentAt: number, isUnsent?: boolean }} Attempt */

class Connection {
  #session;
  #heardAt = now();
  #deadline;

  constructor(origin) {
    const { hostname } = new URL(origin);
    this.#session = connect(origin, { secureContext, family: 4, lookup: lookUpOnce, session: tlsSessions.get(hostname) });
    this.#session.socket.once('session', (session) => tlsSessions.set(hostname, session));
    this.#session.on('error', () => undefined); // Its streams get the error too.
  }

  get isOpen() {
    return !this.#session.closed && !this.#session.destroyed;
  }

  /** Resolves with the response's `headers` and `body`, or else with the `code` that ended the stream. */
  exchange(requestHeaders, { body, signal }) {
    this.#pingIfSilent();
    return new Promise((resolve) => {
      const stream = this.#session.request(requestHeaders, { endStream: !body });
      const cancel = () => setTimeout(() => stream.close(constants.NGHTTP2_CANCEL), ONE_WAY_MS);
      const chunks = [];
      let headers;
      stream.on('response', (received) => {
        headers = received;
        this.#hear();
      });
      stream.on('data', (chunk) => chunks.push(chunk));
      stream.on('error', () => undefined); // `rstCode` has the cause.
      stream.on('close', () => {
        signal?.removeEventListener('abort', cancel);
        resolve(stream.rstCode ? { code: stream.rstCode } : { headers, body: Buffer.concat(chunks) });
      });
      if (body) stream.end(body);
      if (signal?.aborted) cancel();
      else signal?.addEventListener('abort', cancel);
    });
  }

  close() {
    this.#session.close();
  }

  #hear() {
    this.#heardAt = now();
    clearTimeout(this.#deadline);
    this.#deadline = undefined;
  }

  #pingIfSilent() {
    if (this.#deadline || now() - this.#heardAt < SILENCE_MS) return;
    this.#deadline = setTimeout(() => this.#session.destroy(), SILENCE_MS);
    this.#session.ping((error) => error ?? this.#hear());
  }
}

/**
 * @param {string} pageOrigin
 * @param {Attempt[]} attempts gets an entry for each request to the API
 * @returns {{ fetch: typeof fetch, close: () => void }}
 */
export function createNetwork(pageOrigin, attempts) {
  const connections = new Map();
  let isClosed = false;

  async function send(url, init, mayRepeat = true) {
    await sleep(ONE_WAY_MS);
    if (isClosed) throw new TypeError('Failed to fetch');
    const { origin, pathname, search } = new URL(url);
    if (!connections.get(origin)?.isOpen) connections.set(origin, new Connection(origin));
    const attempt = { url: origin, sentAt: now() };
    if (pathname.startsWith('/api/')) attempts.push(attempt);
    const { code, headers, body } = await connections.get(origin).exchange({
      ':method': init.method ?? 'GET', ':path': pathname + search, origin: pageOrigin, 'sent-at': attempt.sentAt,
      ...init.headers && Object.fromEntries(new Headers(init.headers)),
    }, init);
    await sleep(ONE_WAY_MS);

    // A reload of nginx refuses the streams that it has not begun, and browsers send those again.
    if (code === constants.NGHTTP2_REFUSED_STREAM && mayRepeat && !init.signal?.aborted) return send(url, init, false);
    if (!headers) throw new TypeError('Failed to fetch');
    attempt.isUnsent = 'glbp-unsent' in headers;
    return new Reply(headers, body);
  }

  const fetch = (url, init = {}) => new Promise((resolve, reject) => {
    const { signal } = init;
    signal?.throwIfAborted();
    const abort = () => reject(signal.reason);
    signal?.addEventListener('abort', abort);
    send(url, init).then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort));
  });

  function close() {
    isClosed = true;
    for (const connection of connections.values()) connection.close();
  }

  return { fetch, close };
}
