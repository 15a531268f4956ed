// The pages of a cell. Each has its own client, storage and connections.
import { WebSocket } from 'ws';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { random } from '../../support/experiments/partition.mjs';
import { createNetwork } from './fetch.mjs';
import { TIMEOUT_MS } from './traffic.mjs';

/** @typedef {{ site: object, row: import('./rows.mjs').Row, seed: number, createGlbp?: Function, balancerUrl?: string }} Cell */

/** The pages open over one probe interval, so that their probes are spread. */
const OPENING_MS = 5000;
const PAGES_PER_BATCH = 8;

/** @type {(site: object, row: import('./rows.mjs').Row) => object} */
export const clientOptions = (site, row) => ({ agents: site.urls.agents, credentials: 'include', sharedSessions: true, ...row.options });

/** What the client sees of a browser with one visible tab. */
function browserEnv(url) {
  const items = new Map();
  const storage = { getItem: (key) => items.get(key) ?? null, setItem: (key, value) => items.set(key, value) };
  return {
    page: {
      document: Object.assign(new EventTarget(), { visibilityState: 'visible' }),
      window: Object.assign(new EventTarget(), { location: new URL(url), navigator: { onLine: true } }),
    },
    storage: () => storage,
    channel: () => ({ postMessage() {}, close() {} }),
    locks: undefined,
    // Unlike a browser's socket, this one throws an error that has no listener.
    socket: (target) => new WebSocket(target).on('error', () => undefined),
  };
}

/** One visitor's tab. It reaches the BFFs through its client, or else through the load balancer. */
class Page {
  #cell;
  #network;
  #glbp;
  #pending = 0;
  #isLeaving = false;

  /**
   * @param {Cell} cell
   * @param {import('./fetch.mjs').Attempt[]} attempts
   */
  constructor(cell, attempts) {
    this.#cell = cell;
    this.#network = createNetwork(cell.site.url, attempts);
  }

  preconnect() {
    const { site, balancerUrl } = this.#cell;
    return Promise.all((balancerUrl ? [balancerUrl] : site.urls.gateways).map((url) => this.#network.fetch(`${url}/health`, { method: 'HEAD' })));
  }

  /** @param {object} env is added to that of a browser */
  startClient(env) {
    const { site, row, createGlbp } = this.#cell;
    this.#glbp = createGlbp({ ...clientOptions(site, row), env: { ...browserEnv(site.url), fetch: this.#network.fetch, ...env } });
    this.#glbp.start();
    return this.#glbp;
  }

  /** @type {typeof fetch} */
  async fetch(path, init) {
    this.#pending++;
    try {
      return await (this.#glbp ? this.#glbp.fetch(path, init) : this.#network.fetch(this.#cell.balancerUrl + path, init));
    } finally {
      this.#pending--;
      if (this.#isLeaving) this.leave();
    }
  }

  /** The page closes once its requests have ended, so that each has an outcome. */
  leave() {
    this.#isLeaving = true;
    if (this.#pending > 0) return;
    this.#glbp?.stop();
    this.#network.close();
  }
}

export class Crowd {
  /** @type {import('./fetch.mjs').Attempt[]} */
  attempts = [];
  /** How often a WebSocket has opened. */
  connects = 0;
  warnings = new Set();
  #cell;
  #nextSeed;
  #pages;

  /** @param {Cell} cell */
  constructor(cell) {
    this.#cell = cell;
    this.#nextSeed = random(-cell.seed);
    this.#pages = Array.from({ length: cell.row.pages }, () => new Page(cell, this.attempts));
  }

  async open() {
    // Hundreds of handshakes at once would delay the first probes, and the clients would start with false latencies.
    for (let first = 0; first < this.#pages.length; first += PAGES_PER_BATCH)
      await Promise.all(this.#pages.slice(first, first + PAGES_PER_BATCH).map((page) => page.preconnect()));
    if (this.#cell.balancerUrl) return;
    for (const page of this.#pages) {
      await sleep(OPENING_MS / this.#pages.length);
      this.#startClient(page);
    }
  }

  /** @param {number} index the page whose visitor leaves. A new one arrives, with empty storage and no connection. */
  replace(index) {
    this.#pages[index].leave();
    this.#pages[index] = new Page(this.#cell, this.attempts);
    if (!this.#cell.balancerUrl) this.#startClient(this.#pages[index]);
  }

  close() {
    for (const page of this.#pages) page.leave();
  }

  /** @param {import('./traffic.mjs').Request} request gets its outcome */
  async send(request) {
    const { id, page, method, workMs } = request;
    const path = `/api/work/${id}${workMs === undefined ? '' : `?ms=${workMs}`}`;
    const startedAt = now();
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    try {
      const response = await this.#pages[page].fetch(path, { method, signal, ...method === 'POST' && { body: 'order' } });
      if (response.ok) request.pid = (await response.json()).pid;
      else request.error = `status ${response.status}`;
    } catch (error) {
      request.error = signal.aborted ? 'timeout' : String(error.code ?? error.message);
    }
    request.ms = now() - startedAt;
  }

  #startClient(page) {
    const glbp = page.startClient({ random: random(this.#nextSeed() * 2 ** 32), warn: (text) => this.warnings.add(text) });
    if (this.#cell.row.live) void glbp.socket('/live').then((socket) => socket.addEventListener('open', () => this.connects++));
  }
}
