// One HTTP/2 connection of a replayed page, which is opened again whenever the server has closed it.
import { connect } from 'node:http2';
import { connect as connectTls, createSecureContext } from 'node:tls';

const TIMEOUT_MS = 5000;
/** Chromium offers this curve too. With Node's defaults, a handshake can take three times the CPU time. */
const secureContext = createSecureContext({ ecdhCurve: 'X25519', minVersion: 'TLSv1.3' });

export class Connection {
  #host;
  #session;
  #ticket;
  #etags = new Map();

  /** `host` is `{ url, address }`. */
  constructor(host) {
    this.#host = host;
  }

  get isOpen() {
    return Boolean(this.#session) && !this.#session.closed && !this.#session.destroyed;
  }

  open() {
    const { url, address } = this.#host;
    const createConnection = () => connectTls({
      host: address,
      port: 443,
      servername: new URL(url).hostname,
      ALPNProtocols: ['h2'],
      secureContext,
      session: this.#ticket,
    }).on('session', (ticket) => (this.#ticket = ticket));
    this.#session = connect(url, { createConnection }).on('error', () => undefined); // its requests fail too
  }

  /** Resolves with whether the request succeeded. Like Chromium, it repeats one whose reused connection closes before any response. */
  async send(headers, body) {
    const isReused = this.isOpen;
    let outcome = await this.#attempt(headers, body);
    if (outcome === 'closed' && isReused) outcome = await this.#attempt(headers, body);
    return outcome === 200 || outcome === 304;
  }

  /** Resolves with the status, "closed" or "timeout". */
  #attempt(headers, body) {
    if (!this.isOpen) this.open();
    const path = headers[':path'];
    return new Promise((resolve) => {
      let outcome = 'closed';
      const stream = this.#session.request({ ...headers, 'if-none-match': this.#etags.get(path), 'content-length': body?.length });
      const timer = setTimeout(() => {
        resolve('timeout');
        stream.destroy();
      }, TIMEOUT_MS);
      stream.on('response', (response) => {
        outcome = response[':status'];
        if (headers[':method'] === 'GET') this.#etags.set(path, response.etag);
      });
      stream.on('error', () => (outcome = 'closed'));
      stream.on('close', () => {
        clearTimeout(timer);
        resolve(outcome);
      });
      stream.resume().end(body);
    });
  }
}
