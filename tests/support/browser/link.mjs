// Chromium behind a link that delays real packets (../link/link.c). To be run under ./isolate.
//
// The browser has a network namespace of its own, from which the sites' loopback addresses are routed over the link. So
// a site of ./site.mjs needs no other names or addresses, and neither its own traffic nor the test's is delayed.
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Process } from '../cluster/process.mjs';
import { run } from '../cluster/sh.mjs';
import { launchChromium } from './engines.mjs';

const { GLBPD, SITE_DIR } = process.env;
const BROWSER_ADDRESS = '198.51.100.1';

/**
 * Commands that route `destination` over `device`. CUBIC fills a queue as most users' systems do, whatever this kernel's default is.
 * Without saved metrics, no connection inherits the window of an earlier one. ./uplink.sh gives the reason for `addrgenmode`.
 */
const routeOver = (device, destination) => `
  echo 1 >/proc/sys/net/ipv4/conf/${device}/route_localnet
  echo 1 >/proc/sys/net/ipv4/tcp_no_metrics_save
  ip link set ${device} addrgenmode none
  ip link set ${device} up
  ip route add ${destination} dev ${device} congctl cubic`;

class Link {
  #lines;

  constructor({ roundTripMs, upKbitS, downKbitS, queueMs, program = join(GLBPD, '../glbp-link') }) {
    const args = [roundTripMs, upKbitS, downKbitS, queueMs].map(String);
    this.process = new Process([program, ...args], { log: join(SITE_DIR, 'link.log'), talk: true });
    this.process.child.stdin.on('error', () => undefined); // `count` reports the cause
    this.#lines = createInterface({ input: this.process.child.stdout })[Symbol.asyncIterator]();
  }

  /** Put before a command, this runs it at the user's end. */
  get prefix() {
    return ['nsenter', `--net=/proc/${this.process.pid}/ns/net`];
  }

  async connect() {
    await this.count(); // Its first reply shows that the devices and the namespace exist.
    run('sh', ['-ec', routeOver('downlink', BROWSER_ADDRESS)]);
    const [nsenter, ...args] = this.prefix;
    run(nsenter, [...args, 'sh', '-ec', `
      ip link set lo up
      ip address del 127.0.0.1/8 dev lo
      ip address add 127.0.0.1/32 dev lo
      ip address add ${BROWSER_ADDRESS}/32 dev uplink
      ${routeOver('uplink', 'default')}`]);
  }

  /** Since the last call: `upBytes` and `downBytes` with their IP headers, and `upQueueMs`, the longest wait in the uplink's queue. */
  async count() {
    this.process.child.stdin.write('\n');
    const { value, done } = await this.#lines.next();
    if (!done) return JSON.parse(value);
    const { error } = await this.process.exited;
    throw new Error(error ? `${error.message}: build the target glbp-link` : `the link has exited: ${this.process.text()}`);
  }
}

/** Runs `use(tab, link)` with a new browser behind a new link, of `{ roundTripMs, upKbitS, downKbitS, queueMs }`. One can run at a time. */
export async function withLink(shape, use) {
  const link = new Link(shape);
  let tab;
  try {
    await link.connect();
    tab = await launchChromium(link.prefix);
    return await use(tab, link);
  } finally {
    await tab?.close();
    await link.process.end();
  }
}
