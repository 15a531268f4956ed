// Five users of main.js in Chromium. Each has a profile of its own, so they share no connection, cache or storage.
// Four of them each repeat one action, and the fifth sends ten POSTs a second. The functions of COMMANDS answer the lines on stdin.
//
//   users.mjs CERTIFICATE NAME=ADDRESS…
import { sleep } from '../../cluster/sh.mjs';
import { answerCommands, launchForSite } from '../writes/browser.mjs';
import { SHOP } from '../writes/hosts.mjs';

/** An action or a POST that takes longer has failed. */
const PATIENCE_MS = 15_000;
/** From the end of an action to its repetition. */
const PAUSE_MS = 500;
const HEALTHY_CLICKS = 7;
/** A try succeeds with a chance of a third. */
const TRIES_MAX = 40;
/** An empty page, which stays in the cache. At the app's origin, it needs no new process, as about:blank would. */
const BLANK = `https://${SHOP}/assets/blank.html`;

const [certificate, ...names] = process.argv.slice(2);
const browser = await launchForSite(certificate, names, ['--disable-gpu']);

const call = (page, name, argument) => page.evaluate(([command, value]) => window.app[command](value), [name, argument]);
const untilShown = (page) => page.evaluate(() => window.app.shown);

/** Each resolves with the user's wait, by the page's own clock. */
const ACTIONS = {
  route: (page) => call(page, 'click', 'route'),
  reload: (page) => page.reload().then(() => untilShown(page)),
  get: (page) => call(page, 'click', 'get'),
  post: (page) => call(page, 'click', 'post'),
};

const pages = {};
for (const name of [...Object.keys(ACTIONS), 'orders']) pages[name] = await browser.newPage({ viewport: { width: 400, height: 300 } });
const forEachPage = (use) => Promise.all(Object.values(pages).map(use));
let acting;
let stopping;

/** Runs in the page. Reconnects until the site's name leads to that host. */
async function connectTo([host, tries]) {
  for (let i = 0; i < tries; i++) {
    if (await (await fetch('/host', { cache: 'no-store' })).text() === host) return;
    window.chrome.benchmarking.closeConnections();
  }
  throw new Error(`no connection led to ${host}`);
}

const isAt = async (page, host) => (await call(page, 'hosts')).every((name) => name === host);

/** Opens the app over a connection to that host, with only these entries in localStorage. */
async function open(page, host, storage) {
  if (page.url() !== BLANK) await page.goto(BLANK);
  await page.evaluate((entries) => {
    sessionStorage.clear();
    localStorage.clear();
    Object.assign(localStorage, entries);
  }, storage);
  await page.evaluate(connectTo, [host, TRIES_MAX]);
  await page.goto(`https://${SHOP}/`);
  await untilShown(page);
}

/** The client chooses its gateway at random, so this starts afresh until it chooses that host. With another user's `storage`, it does so at once. */
async function openAt(page, host, storage = {}) {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    await open(page, host, tries === 0 ? storage : {});
    if (await isAt(page, host)) return;
  }
  throw new Error(`the app never chose ${host}`);
}

/** Resolves with { ms } or { error } for each time. A user who has lost patience does not try again. */
async function repeat(name) {
  const attempts = [];
  while (!stopping) {
    const attempt = ACTIONS[name](pages[name]).then((ms) => ({ ms }), (error) => ({ error: error.message.split('\n')[0] }));
    const result = await Promise.race([attempt, sleep(PATIENCE_MS)]);
    attempts.push(result ?? { error: `no result in ${PATIENCE_MS / 1000} s` });
    if (!result) break;
    await sleep(PAUSE_MS);
  }
  return attempts;
}

/** Resolves with the page's POSTs, once each has ended or the user has lost patience. */
async function finalPosts(page) {
  const haveEnded = () => window.app.posts().every(({ node, error }) => node ?? error);
  await Promise.race([page.waitForFunction(haveEnded, undefined, { polling: 100, timeout: 0 }), sleep(PATIENCE_MS)]);
  return call(page, 'posts');
}

const COMMANDS = {
  async open(host) {
    await openAt(pages.orders, host);
    const storage = await pages.orders.evaluate(() => ({ ...localStorage }));
    await Promise.all(Object.keys(ACTIONS).map((name) => openAt(pages[name], host, storage)));
  },

  /** Leaves the app, and the connections to its hosts. */
  close: () => forEachPage(async (page) => {
    await page.goto(BLANK);
    await page.evaluate(() => window.chrome.benchmarking.closeConnections());
  }),

  /** Resolves with the waits for some GETs, while the other users are idle. The random pause spreads them over a frame's time. */
  async clickWhileHealthy() {
    const waits = [];
    while (waits.length < HEALTHY_CLICKS) {
      await sleep(50 + 50 * Math.random());
      waits.push(await ACTIONS.get(pages.orders));
    }
    return waits;
  },

  /** First brings back any user whose client has left that host, because the fault must hit them all. */
  async startOrders(host) {
    await forEachPage(async (page) => {
      if (!await isAt(page, host)) await openAt(page, host);
      await call(page, 'forgetPosts');
    });
    await call(pages.orders, 'startOrders');
  },

  async startActions() {
    stopping = false;
    acting = Promise.all(Object.keys(ACTIONS).map(async (name) => [name, await repeat(name)]));
  },

  /** Resolves with the `attempts` of each action, and all `posts`. */
  async finish() {
    stopping = true;
    await call(pages.orders, 'stopOrders');
    const [attempts, ...posts] = await Promise.all([acting, finalPosts(pages.orders), finalPosts(pages.post)]);
    return { attempts: Object.fromEntries(attempts), posts: posts.flat() };
  },
};

await answerCommands((command, argument) => COMMANDS[command](argument));
await browser.close();
process.exit(0);
