// Keep-alive connections that send a request only when told to, and never reconnect. It runs in the client's
// namespace, and answers each command on stdin with the state of every connection.
import { once } from 'node:events';
import { connect } from 'node:net';
import readline from 'node:readline';
import { now } from '../cluster/sh.mjs';

const TIMEOUT_MS = 15000;
const BATCH = 50;
const REQUESTS_MAX = 250;
let connections = [];

class Connection {
  /** host: the number of the host that responded. error, brokenAt: set once the connection has failed. */
  state = {};
  #received = '';
  #finish = () => {};

  constructor(options) {
    this.socket = connect(options).setEncoding('latin1');
    this.socket.on('data', (text) => this.#read(text)).on('error', ({ code }) => this.#fail(code));
    // Node reports a reset that closely follows a response as the stream's end. But only a socket that was reset has lost its peer.
    this.socket.on('end', () => this.#fail(this.socket.remoteAddress ? 'EOF' : 'ECONNRESET'));
  }

  #read(text) {
    this.#received = (this.#received + text).slice(-16);
    const host = /(\d)\r\n0\r\n\r\n$/.exec(this.#received)?.[1];
    if (!host) return;
    this.state.host = Number(host);
    this.#finish();
  }

  #fail(error) {
    this.state = { error, brokenAt: now(), ...this.state };
    this.#finish();
  }

  async request(path = '/') {
    if (this.state.error) return;
    const timer = setTimeout(() => this.#fail('timeout'), TIMEOUT_MS);
    this.socket.write(`GET ${path} HTTP/1.1\r\nHost: shop.test\r\n\r\n`);
    await new Promise((resolve) => { this.#finish = resolve; });
    clearTimeout(timer);
  }

  /** The server closes first, so that the local port is free again at once. */
  async close() {
    if (this.state.error) return this.socket.destroy();
    this.socket.write('GET / HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n');
    return once(this.socket, 'close');
  }
}

const COMMANDS = {
  async open({ addresses, count, port = 3000, firstPort }) {
    const pending = addresses.flatMap((host) => Array.from({ length: count }, () => host))
      .map((host, i) => ({ host, port, localPort: firstPort && firstPort + i }));
    while (pending.length > 0) {
      const batch = pending.splice(0, BATCH).map((options) => new Connection(options));
      connections.push(...batch);
      await Promise.all(batch.map((connection) => connection.request()));
    }
  },
  /** Thousands of requests at once would make a gateway miss its health checks. */
  async use({ path }) {
    for (let i = 0; i < connections.length; i += REQUESTS_MAX)
      await Promise.all(connections.slice(i, i + REQUESTS_MAX).map((connection) => connection.request(path)));
  },
  list() {},
  async close() {
    await Promise.all(connections.map((connection) => connection.close()));
    connections = [];
  },
};

for await (const line of readline.createInterface({ input: process.stdin })) {
  const { id, command, ...options } = JSON.parse(line);
  await COMMANDS[command](options);
  console.log(JSON.stringify({ k: 'reply', id, states: connections.map(({ state }) => state) }));
}
process.exit(0);
