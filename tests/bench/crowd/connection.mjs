// One connection of a replayed page, which is opened again whenever the server has closed it.
import { connect, createSecureContext } from 'node:tls';
import { Session } from './http2.mjs';

const TIMEOUT_MS = 5000;
/** Chromium offers this curve too. With Node's defaults, a handshake can take three times the CPU time. */
const secureContext = createSecureContext({ ecdhCurve: 'X25519', minVersion: 'TLSv1.3' });

export class Connection {
  #session;
  #ticket;

  /** `host` has a `name` and an `address`. */
  constructor(host) {
    this.host = host;
  }

  get isOpen() {
    return Boolean(this.#session?.isOpen);
  }

  open() {
    const { name, address } = this.host;
    const socket = connect({ host: address, port: 443, servername: name, ALPNProtocols: ['h2'], secureContext, session: this.#ticket });
    socket.setNoDelay().on('session', (ticket) => (this.#ticket = ticket));
    this.#session = new Session(socket);
  }

  /** Resolves with whether the request succeeded. Like Chromium, it repeats one whose reused connection closes. */
  async send(message) {
    const isReused = this.isOpen;
    let outcome = await this.#attempt(message);
    if (outcome === 'closed' && isReused) outcome = await this.#attempt(message);
    return outcome === 'ok';
  }

  #attempt(message) {
    if (!this.isOpen) this.open();
    return this.#session.request(message, TIMEOUT_MS);
  }
}
