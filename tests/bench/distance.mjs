// What a long round trip costs a page in Chromium, behind a link that delays real packets. `tests/run engines` installs and builds what it needs.
//
//   tests/support/browser/isolate node tests/bench/distance.mjs [--round-trips 40,400] [--runs N] [--only failover,idle] [--trace]
//
// With --trace, each run also lists the page's requests, with their start and end in round trips.
import '../support/script.mjs';
import { parseArgs } from 'node:util';
import { recordCalls } from '../support/browser/calls.mjs';
import { withLink } from '../support/browser/link.mjs';
import { withSite } from '../support/browser/site.mjs';
import { sleep } from '../support/cluster/sh.mjs';
import { failures, KINDS, powerCut } from '../support/experiments/client.mjs';
import { until } from '../support/wait.mjs';
import { median } from './stats.mjs';

/** So fast that only the round trip counts. */
const RATES = { upKbitS: 100_000, downKbitS: 100_000, queueMs: 200 };
const HOSTS = 3;
const PROBE_INTERVAL_MS = 5000;
const IDLE_MS = 60_000;

const { values: options } = parseArgs({ options: {
  'round-trips': { type: 'string', default: '40,400' },
  runs: { type: 'string', default: '3' },
  only: { type: 'string', default: 'failover,idle' },
  trace: { type: 'boolean', default: false },
} });
const runs = Number(options.runs);

async function trace({ tab, roundTripMs }, since) {
  if (!options.trace) return;
  const inRoundTrips = (at) => (at ? ((at - since) / roundTripMs).toFixed(1) : '').padStart(6);
  for (const { url, start, end, result = 'open' } of await tab.evaluate(() => window.calls))
    if (!(end < since)) console.error(`${inRoundTrips(start)} ${inRoundTrips(end)}  ${url} ${result}`);
  console.error();
}

/** The slowest of 12 GETs after the host in use has lost power, in each run. */
async function failover(user, client) {
  const [times, all] = [[], []];
  for (let index = 0; index < runs; index++)
    await withSite(user.tab, HOSTS, async (site) => {
      await site.load();
      await user.tab.evaluate(recordCalls);
      await site.begin(client);
      // A routine probe that happens to be due gives the client a head start, so the runs spread their cuts over its interval.
      await sleep(PROBE_INTERVAL_MS * index / runs);
      const results = await powerCut(site, KINDS.GET);
      await trace(user, results[0].at);
      all.push(...results);
      times.push(Math.max(...results.map(({ ms }) => ms)));
    });
  return { times, failed: failures(all).length, sent: all.length };
}

async function compareFailovers(user) {
  const both = [await failover(user, 'glbp-client'), await failover(user, 'axios-retry')];
  const seconds = (ms) => (ms / 1000).toFixed(2);
  return [
    ...both.flatMap(({ times, failed, sent }) =>
      [`${failed} of ${sent}`, `${seconds(median(times))} s (${seconds(Math.min(...times))} to ${seconds(Math.max(...times))})`]),
    (median(both[0].times) / median(both[1].times)).toFixed(2),
  ];
}

/** Runs in the page. As in docs/tutorial.md, the client knows only the agents, and its request goes through axios. */
async function startAndGet(agents) {
  await window.begin('glbp-client', { agents, sharedSessions: true });
  await window.http.get('/api/hello');
}

/** The minute after a visible page's only request. The bytes are those of both directions, with IP headers. */
function idlePage(user) {
  const { tab, link } = user;
  return withSite(tab, HOSTS, async (site) => {
    await site.load();
    await tab.evaluate(recordCalls);
    await tab.evaluate(startAndGet, site.urls.agents);
    await until('all gateways are probed', () => tab.evaluate(() => window.glbp.gateways.every(({ latency }) => latency !== null)));
    const since = await tab.evaluate(() => performance.timeOrigin + performance.now());
    await link.count();
    await sleep(IDLE_MS);
    const { upBytes, downBytes } = await link.count();
    const calls = (await tab.evaluate(() => window.calls)).filter(({ start }) => start >= since);
    const polls = calls.filter(({ url }) => site.urls.agents.includes(url)).length;
    await trace(user, since);
    return [polls, calls.length - polls, `${Math.round((upBytes + downBytes) / 1000)} kB`];
  }, { likeStartPage: true });
}

const CASES = {
  failover: { head: ['glbp-client: failed', 'glbp-client: slowest', 'axios-retry: failed', 'axios-retry: slowest', 'ratio'], measure: compareFailovers },
  idle: { head: ['polls in an idle minute', 'probes', 'traffic'], measure: idlePage },
};

const cases = options.only.split(',').map((name) => {
  if (!Object.hasOwn(CASES, name)) throw new Error(`unknown case "${name}" in --only: use ${Object.keys(CASES).join(', ')}`);
  return CASES[name];
});

for (const { head, measure } of cases) {
  console.log(`| round trip | ${head.join(' | ')} |\n| --- |${' ---: |'.repeat(head.length)}`);
  for (const roundTripMs of options['round-trips'].split(',').map(Number))
    await withLink({ roundTripMs, ...RATES }, async (tab, link) => {
      console.log(`| ${roundTripMs} ms | ${(await measure({ tab, link, roundTripMs })).join(' | ')} |`);
    });
  console.log();
}
