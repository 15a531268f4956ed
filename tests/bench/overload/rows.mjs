// The rows of the benchmark.

/**
 * @typedef {object} Row
 * @property {string} title
 * @property {number[]} weights one for each host; its BFF's capacity is in proportion
 * @property {number} pages
 * @property {number} load the requests' share of the capacity of all hosts
 * @property {number} [peak] the same during the fault
 * @property {number} warmUpS how long the pages send requests before the fault
 * @property {number} faultS how long the fault lasts
 * @property {number} [workers] of each BFF. Such a row has the traffic of ./random-traffic.mjs, and measures the time of the fault instead of the recovery.
 * @property {Record<string, number>} steps the actions of ./site.mjs, each with its second from the start of the fault
 * @property {object} [options] for `createGlbp`
 * @property {boolean} [live] each page also holds a WebSocket
 * @property {boolean} [chromium] one more page runs in Chromium, with a cookie and behind a link that delays real packets
 * @property {boolean} [needsGlbpd] the load balancers skip this row
 */

/** The warm-up outlasts the 30 s that the pool takes to publish a latency, so a fault begins with the latencies of busy BFFs. */
const SITE = { weights: [100, 100, 100], pages: 192, warmUpS: 45, faultS: 30, steps: {} };
const SPIKE = { ...SITE, load: 0.7, peak: 1.3 };
const LOST = { ...SITE, load: 0.75, steps: { cutPower: 0, boot: 30 } };
const TWO = { weights: [100, 100], pages: 128 };
const SIX = { weights: Array(6).fill(100) };
const UNEQUAL = { weights: [150, 100, 50] };
const SESSIONS = { options: { sharedSessions: false }, needsGlbpd: true };
/** A reload closes all connections, and the handshakes of more pages would stall the driver. */
const RELOADABLE = { ...SPIKE, pages: 48 };
const BUSY = { ...SITE, workers: 8, pages: 200, warmUpS: 30, faultS: 90 };
const METHODS = ['round-robin', 'host-dependent', 'best', 'two-choices'];

export const DEFAULT_ROWS = ['spike', 'lost', 'drain', 'few'];

/** @type {Record<string, Row>} */
export const ROWS = {
  spike: { ...SPIKE, title: '70 % busy, and a spike to 130 %' },
  lost: { ...LOST, title: '75 % busy, and one host is lost' },
  drain: { ...SITE, load: 0.75, steps: { drain: 0, undrain: 30 }, title: '75 % busy, and one host is drained' },
  few: { ...SPIKE, peak: 1.2, pages: 48, title: 'a spike from 70 to 120 %, with 48 pages' },

  calm: { ...SITE, load: 0.75, title: '75 % busy, and no fault' },
  'lost-60': { ...LOST, load: 0.6, title: '60 % busy, and one host is lost' },
  two: { ...SPIKE, ...TWO, title: 'a spike on two hosts' },
  six: { ...SPIKE, ...SIX, title: 'a spike on six hosts' },
  'six-lost': { ...LOST, ...SIX, load: 0.85, title: '85 % busy, and one of six hosts is lost' },
  'six-calm': { ...SITE, ...SIX, load: 0.85, title: '85 % busy on six hosts, and no fault' },
  'six-lost-75': { ...LOST, ...SIX, load: 0.75, title: '75 % busy, and one of six hosts is lost' },
  unequal: { ...SPIKE, ...UNEQUAL, title: 'a spike, with weights of 150, 100 and 50' },
  ...Object.fromEntries(METHODS.map((loadBalancing) =>
    [loadBalancing, { ...SPIKE, options: { loadBalancing }, needsGlbpd: true, title: `a spike, with \`${loadBalancing}\`` }])),
  live: { ...SPIKE, live: true, needsGlbpd: true, title: 'a spike, with a WebSocket in each page' },
  chromium: { ...SPIKE, chromium: true, needsGlbpd: true, title: 'a spike, with one page in Chromium' },
  sessions: { ...SPIKE, ...SESSIONS, title: 'a spike, with sessions at one gateway' },
  'sessions-lost': { ...LOST, ...SESSIONS, load: 0.8, title: '80 % busy with such sessions, and one host is lost' },

  'spike-crash': { ...SPIKE, steps: { crash: 15, startBff: 30 }, title: 'a BFF crashes during a spike' },
  'spike-lost': { ...SPIKE, steps: { cutPower: 15, boot: 30 }, title: 'a host is lost during a spike' },
  'spike-deploy': { ...SPIKE, steps: { deploy: 15 }, needsGlbpd: true, title: 'a deploy during a spike' },

  'busy-drain': { ...BUSY, load: 0.6, steps: { drain: 0 }, title: '60 % busy, and one is drained' },
  'busy-80': { ...BUSY, load: 0.8, title: '80 % busy' },
  'busy-90': { ...BUSY, load: 0.9, title: '90 % busy' },
  'busy-deploy': { ...BUSY, load: 0.6, steps: { deployAll: 0 }, needsGlbpd: true, title: '60 % busy, and a rolling deploy' },

  lasting: { ...RELOADABLE, faultS: 90, title: '130 % for 90 s' },
  'lasting-limit': { ...RELOADABLE, faultS: 90, steps: { limit: 30 }, needsGlbpd: true, title: '130 % for 90 s, with `max_conns` after 30 s' },
  'spike-limit': { ...RELOADABLE, steps: { limit: 45 }, needsGlbpd: true, title: 'a spike, with `max_conns` 15 s after its end' },
};
