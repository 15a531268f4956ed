// The rows of tests/system/browser/compare. Each one has a bar for glbp-client; axios-retry is measured in the same run.
import { run, sleep } from '../../support/cluster/sh.mjs';
import { Chromium } from './lib/browser.mjs';
import { retryMissedLimits } from '../../support/retry.mjs';
import { until } from '../../support/wait.mjs';
import { World } from './lib/world.mjs';

const NAMES = ['glbp-client', 'axios-retry'];
const args = process.argv.slice(2);
const LONG = args[0] === '--long' && Boolean(args.shift());
/** Times are asserted at three times their bar, so that a busy machine fails nobody; a long run asserts the bar. */
const SLACK = LONG ? 1 : 3;
const table = [];

const browser = new Chromium();

/** Adds a line to the table. `good` is the outcome, undefined for a line that is only reported; `inTime` is its time limit. */
function tell(row, what, name, said, good, inTime = true) {
  const verdict = !good ? 'FAILED' : inTime ? 'ok' : 'SLOW';
  table.push([row, what, name, said, good === undefined ? '' : verdict]);
  console.log(table.at(-1).join(' | '));
}

const failed = (all) => all.filter(({ error, status }) => error !== undefined || status !== 200);
const noneFailed = (all) => failed(all).length === 0;
const allRejected = (all) => all.every(({ outcomeUnknown }) => outcomeUnknown);
const slowest = (all) => Math.round(Math.max(...all.map(({ ms }) => ms)));
const summary = (all) => `${failed(all).length} of ${all.length} failed, slowest ${slowest(all)} ms`;

/** A tab with one of the two clients, once it knows the gateways. */
async function open(world, name, options = {}, url = world.page) {
  const context = await browser.context();
  const page = await context.newPage();
  await page.goto(url);
  await page.waitForFunction(() => window.ready);
  await page.evaluate(([which, more]) => window.begin(which, more), [name, options]);
  await page.waitForFunction((agents) => !window.glbp || !agents || window.glbp.pool, Boolean(options.agents ?? !options.gateways));
  return page;
}

/** Drops every packet to and from a host. */
const cut = ({ address }) => run('nft', ['-f', '-'], { input: `table ip power { chain out {
  type filter hook output priority 0; ip daddr ${address} drop; ip saddr ${address} drop
}
}` });
const join = () => run('nft', ['delete', 'table', 'ip', 'power']);

/** Lets pages send cookies. `mend` undoes it. */
async function allowCookies(world) {
  for (const node of world.nodes) {
    await node.end();
    node.allow(world.page);
    await node.start();
  }
  await until('all gateways serve', () => world.isWhole(), 30000);
}

/** Requests to a gateway that loses its power, from a page that uses it. */
async function power(world, name, what, judge, limitMs, ask, options) {
  const page = await open(world, name, options);
  await page.evaluate(async () => {
    for (let k = 0; k < 30; k++) await window.one('/api/orders');
  });
  const url = await page.evaluate(() => window.gateway());
  cut(world.nodes.find((node) => node.url === url));
  const all = await page.evaluate(ask);
  join();
  tell(3, `the gateway in use loses power: ${what}`, name, summary(all), name === NAMES[0] ? judge(all) : undefined,
    slowest(all) <= limitMs * SLACK);
  await page.context().close();
  await world.mend();
}

/** Requests of a session that one gateway keeps; `act` harms that one. */
async function session(world, what, act, judge) {
  const page = await open(world, NAMES[0], { loadBalancing: 'host-dependent', follow: 'events' });
  const { token, node } = await page.evaluate(() => window.one('/api/login', { method: 'POST' }));
  const holder = world.nodes.find(({ name }) => name === node);
  await act(holder);
  const all = await page.evaluate(async (headers) => {
    const found = [];
    for (let k = 0; k < 30; k += 5)
      found.push(...await Promise.all([1, 2, 3, 4, 5].map((n) => window.one(`/api/me?${k + n}`, { headers }))));
    return found;
  }, { Authorization: `Bearer ${token}` });
  tell(4, `the holder of a session ${what}`, NAMES[0],
    `${all.filter(({ status }) => status === 401).length} of ${all.length} are 401, slowest ${slowest(all)} ms`, judge(all, holder));
  await page.context().close();
  await world.mend();
}

/** How many requests and preflights all BFFs have got so far. */
async function counts(world) {
  const all = await Promise.all(world.nodes.map(async ({ url }) => (await fetch(`${url}/api/counts`)).json()));
  const sum = (what) => all.reduce((total, one) => total + one[what], 0);
  // This question is one as well.
  return { served: sum('served') - all.length, preflights: sum('preflights') };
}

async function authorised() {
  for (let k = 0; k < 60; k++) await window.one(`/api/path${k % 12}`, { headers: { Authorization: 'Bearer x' } });
}

const rows = {
  async 3() {
    await withWorld({}, async (world) => {
      for (const name of NAMES) {
        await power(world, name, '30 GETs, one by one', noneFailed, 500, async () => {
          const all = [];
          for (let k = 0; k < 30; k++) all.push(await window.one('/api/orders'));
          return all;
        });
        await power(world, name, '12 POSTs at once, with a key', noneFailed, 1500, () =>
          Promise.all(Array.from({ length: 12 }, () => window.one('/api/orders', { method: 'POST', keyed: true }))));
        await power(world, name, '12 POSTs at once, without', allRejected, 3000, () =>
          Promise.all(Array.from({ length: 12 }, () => window.one('/api/orders', { method: 'POST' }))));
      }
      await power(world, NAMES[0], '12 POSTs at once, without, and no agents', allRejected, 12000, () =>
        Promise.all(Array.from({ length: 12 }, () => window.one('/api/orders', { method: 'POST' }))), { gateways: world.gateways });
      await allowCookies(world);
      await power(world, NAMES[0], '30 GETs with cookies, one by one', noneFailed, 3000, async () => {
        const all = [];
        for (let k = 0; k < 30; k++) all.push(await window.one('/api/orders', { credentials: 'include' }));
        return all;
      });
    });
  },
  async 4() {
    await withWorld({}, async (world) => {
      const delayMs = 1500;
      const waited = (all) => noneFailed(all) && slowest(all) >= delayMs;
      const elsewhere = (all, { name }) => all.every(({ node }) => node && node !== name);
      await session(world, 'takes 1.5 s to answer', (node) => node.fault({ slow_ms: delayMs }), waited);
      await session(world, 'dies: the next requests go elsewhere', (node) => node.crash(), elsewhere);
      await session(world, 'drains: so they do', async (node) => {
        node.ctl('drain', 'web');
        await sleep(1000);
      }, elsewhere);
    });
  },
  async 5() {
    await withWorld({}, async (world) => {
      for (const name of NAMES) {
        const page = await open(world, name);
        const before = await counts(world);
        await page.evaluate(authorised);
        const preflights = (await counts(world)).preflights - before.preflights;
        tell(5, '60 authorised requests on 12 paths', name, `${preflights} preflights`, name === NAMES[0] ? preflights <= 14 : undefined);
        await page.context().close();
      }
      const before = await counts(world);
      const options = { agents: world.agents, gateways: ['/'] };
      const page = await open(world, NAMES[0], options, world.nodes[1].url);
      await page.evaluate(authorised);
      const preflights = (await counts(world)).preflights - before.preflights;
      tell(5, 'the same, from a page that comes from a gateway', NAMES[0], `${preflights} preflights`, preflights === 0);
      await page.context().close();
    });
  },
  async 7() {
    await withWorld({}, async (world) => {
      for (const [what, signal, bar] of [['is killed', 'SIGKILL', 1000], ['is stopped (SIGSTOP)', 'SIGSTOP', 4000]]) {
        const page = await open(world, NAMES[0]);
        await page.evaluate(() => window.live());
        await sleep(3000);
        const [{ node }] = await page.evaluate(() => window.opened);
        const at = Date.now();
        world.nodes.find(({ name }) => name === node).bff.kill(signal);
        await page.waitForFunction(() => window.opened.length > 1, null, { timeout: 20000 });
        const ms = Math.round((await page.evaluate(() => window.opened[1].at)) - at);
        tell(7, `a WebSocket whose gateway ${what}`, NAMES[0], `open again after ${ms} ms`, true, ms <= bar * SLACK);
        await page.context().close();
        await world.mend();
      }
    });
  },
};

async function withWorld(options, run) {
  const world = new World(options);
  try {
    await world.start();
    await run(world);
  } finally {
    await world.stop(false);
  }
}

try {
  await browser.start();
  for (const row of args.length ? args : Object.keys(rows)) {
    const first = table.length;
    await retryMissedLimits({ name: `compare row ${row}`, diagnostic: (line) => console.log(`# ${line}`) }, async () => {
      table.length = first;
      await rows[row]();
      const judgedAs = (verdict) => table.slice(first).filter((line) => line.at(-1) === verdict);
      return LONG || judgedAs('FAILED').length ? [] : judgedAs('SLOW').map(([, what, , said]) => `${what}: ${said}`);
    });
  }
} finally {
  await browser.stop();
}
const widths = table[0].map((_, k) => Math.max(...table.map((line) => line[k].toString().length)));
console.log(`\n${table.map((line) => line.map((cell, k) => cell.toString().padEnd(widths[k])).join('  ').trimEnd()).join('\n')}`);
const judged = table.filter(([, , , , verdict]) => verdict).length;
const missed = judged - table.filter((line) => line.at(-1) === 'ok').length;
console.log(`\n${judged - missed} passed, ${missed} failed`);
process.exitCode = missed ? 1 : 0;
