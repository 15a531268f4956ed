// What a page loses with glbp-client, compared with axios-retry in the same run. `tests/run engines` installs what it needs.
//
//   tests/support/browser/isolate node tests/bench/client.mjs [--engine chromium|firefox|webkit] [--runs N] [--only REGEX]
import '../support/script.mjs';
import { parseArgs } from 'node:util';
import { launch } from '../support/browser/engines.mjs';
import { withSite } from '../support/browser/site.mjs';
import { failures, KINDS, powerCut, rollingDeploy, slowResponses } from '../support/experiments/client.mjs';
import { median } from './stats.mjs';

const CLIENTS = ['glbp-client', 'axios-retry'];
const { values: options } = parseArgs({ options: {
  engine: { type: 'string', default: 'chromium' },
  runs: { type: 'string', default: '3' },
  only: { type: 'string', default: '' },
} });

const CASES = [
  ...Object.entries(KINDS).map(([kind, init]) =>
    ({ name: `power cut: ${kind}`, runs: Number(options.runs), run: (site) => powerCut(site, init) })),
  { name: 'power cut: POST without a key, no agents', withAgents: false,
    run: (site) => powerCut(site, KINDS['POST without a key']) },
  ...[2, 3].flatMap((hosts) => [false, true].map((drain) =>
    ({ name: `deploy of ${hosts} hosts, ${drain ? 'drained' : 'not drained'}`, hosts, run: (site) => rollingDeploy(site, { drain }) }))),
  { name: 'healthy: responses of 1 ms to 60 s', run: (site) => slowResponses(site, [1, 20, 300, 2500, 12000, 60000]) },
];

/** Totals of all runs, and the median and maximum of each run's slowest request. */
async function measure(tab, client, { hosts = 3, runs = 1, withAgents, run }) {
  const total = { sent: 0, failed: 0, executed: 0 };
  const slowest = [];
  for (let count = 0; count < runs; count++)
    await withSite(tab, hosts, async (site) => {
      await site.open(client, { withAgents });
      const results = await run(site);
      total.sent += results.length;
      total.failed += failures(results).length;
      total.executed += site.journal().filter(({ url }) => url !== '/api/who').length;
      slowest.push(Math.round(Math.max(...results.map(({ ms }) => ms))));
    });
  return { ...total, medianMs: median(slowest), maxMs: Math.max(...slowest) };
}

const cells = ({ sent, failed, medianMs }) => `${failed} of ${sent} | ${(medianMs / 1000).toFixed(2)} s`;
const details = (client, { executed, maxMs }) => `${client}: the BFFs executed ${executed}, and the slowest of all took ${maxMs} ms`;

const tab = await launch(options.engine);
try {
  console.log(`| case | ${CLIENTS.map((client) => `${client}: failed | ${client}: slowest`).join(' | ')} | ratio |\n| --- |${' ---: |'.repeat(5)}`);
  for (const one of CASES.filter(({ name }) => new RegExp(options.only).test(name))) {
    const ours = await measure(tab, CLIENTS[0], one);
    const peer = await measure(tab, CLIENTS[1], one);
    const ratio = one.name.startsWith('power cut') ? (ours.medianMs / peer.medianMs).toFixed(2) : '';
    console.log(`| ${one.name} | ${cells(ours)} | ${cells(peer)} | ${ratio} |`);
    console.error(`${details(CLIENTS[0], ours)}; ${details(CLIENTS[1], peer)}`);
  }
} finally {
  await tab.close();
}
