#!/usr/bin/env node
// Measures what a frontend waits for when hosts, agents or BFFs fail: real agents in network
// namespaces, at the default timers, against their bars. Prints Markdown. Needs root, and a machine
// that does nothing else: it measures milliseconds.
//
//   tests/bench/failover.mjs [--only start,crash,…] [--runs 20]
//
//   --only   start, crash, busy, cut, stop, bff, pause, loss, load, churn; default: all
//   --runs   how often each AVG is lost (default 20; all else a quarter of it)
//   GLBPD    the agent to measure (default build/release/bin/glbpd)
import '../support/script.mjs';
import { parseArgs } from 'node:util';
import { Cluster, GLBPD } from '../support/cluster/cluster.mjs';
import { HELLO_MS, HOLD_MS } from '../support/cluster/config.mjs';
import { Figure, table } from './stats.mjs';
import {
  coldStart, crashAvg, crashBusyAvg, cutAvg, loseBff, pauseAvg, restartAvg, stopAvg,
} from '../support/experiments/failover.mjs';
import { loss } from '../support/experiments/partition.mjs';
import { churn } from '../support/experiments/churn.mjs';
import { loadedCrash } from '../support/experiments/load.mjs';

const { values: options } = parseArgs({ options: {
  only: { type: 'string' }, runs: { type: 'string', default: '20' },
} });
const RUNS = Number(options.runs);
const FEW = Math.max(1, Math.round(RUNS / 4));
const LOSS_MS = 60000;
const BUSY_PAUSE_MS = 200;
const NEW_AVG = { med: 1000, max: 1200 };
const OUT = { max: 1300 };

const figures = [];
const notes = [];
const figure = (...args) => {
  const made = new Figure(...args);
  figures.push(made);
  return made;
};
const count = (what) => figure(what, { unit: 'count', max: 0 });

async function withCluster(settings, body) {
  const cluster = new Cluster({ period: 4, ...settings });
  try {
    if (settings.started === false) await cluster.prepare();
    else await cluster.start();
    await body(cluster);
  } catch (error) {
    error.message += `\n${cluster.timeline.draw()}\n${cluster.report()}`;
    throw error;
  } finally {
    const troubles = await cluster.stop();
    notes.push(...troubles);
    const late = cluster.timeline.lateness(0);
    if (late > 20) notes.push(`a poller was up to ${late} ms late: the machine was busy`);
  }
}

async function times(n, body) {
  for (let run = 0; run < n; run++) await body(run);
}

/** The AVG's host is lost by `lose`, again and again. */
async function lost(what, lose, settings = { n: 3 }) {
  const avg = figure(`${what}: new AVG`, NEW_AVG);
  const out = figure(`${what}: its gateway is out of every pool`, OUT);
  await withCluster(settings, (cluster) => times(RUNS, async () => {
    const { avg_ms, pool_ms } = await lose(cluster);
    avg.add(avg_ms);
    out.add(pool_ms);
  }));
}

const rows = {
  async start() {
    for (const n of [1, 3, 5]) {
      const avg = figure(`cold start of ${n}: one AVG`, { max: 1000 });
      const pools = figure(`cold start of ${n}: equal pools with every gateway`, { max: 1000 });
      await times(FEW, () => withCluster({ n, started: false }, async (cluster) => {
        const result = await coldStart(cluster);
        avg.add(result.avg_ms);
        pools.add(result.pools_ms);
      }));
    }
  },

  async crash() {
    for (const n of [3, 5]) await lost(`the AVG's host of ${n} crashes`, crashAvg, { n });
  },

  async busy() {
    const what = `the AVG's host of 5 crashes, all pause for up to ${BUSY_PAUSE_MS} ms`;
    // A pause can delay the last hello's arrival, the takeover, and the new table's arrival.
    const bar = { max: OUT.max + 3 * BUSY_PAUSE_MS };
    const avg = figure(`${what}: all follow the new AVG`, bar);
    const out = figure('… its gateway is out of every pool', bar);
    const needless = count(`… needless takeovers in ${RUNS} crashes`);
    let takeovers = 0;
    await withCluster({ n: 5 }, (cluster) => times(RUNS, async () => {
      const result = await crashBusyAvg(cluster, BUSY_PAUSE_MS);
      avg.add(result.avg_ms);
      out.add(result.pool_ms);
      takeovers += result.takeovers;
    }));
    needless.add(takeovers - RUNS);
  },

  cut: () => lost('the AVG\'s host is cut off without a word', cutAvg),

  async stop() {
    const avg = figure('SIGTERM of the AVG: new AVG', { max: 50 });
    const failed = count('SIGTERM of the AVG: pools elsewhere that failed or lacked a gateway');
    await withCluster({ n: 3 }, (cluster) => times(RUNS, async () => {
      const result = await stopAvg(cluster);
      avg.add(result.avg_ms);
      failed.add(result.failures.length);
    }));
  },

  async bff() {
    for (const interval of [200, 1000]) {
      const out = figure(`a BFF dies, checks every ${interval} ms: out of every pool`,
        { max: 2 * interval + 150 });
      const back = figure(`the BFF returns, checks every ${interval} ms: it has its weight`,
        { max: 2 * interval + 150 });
      await withCluster({ n: 3, patch(config) {
        config.groups[0].checks[0].interval_ms = interval;
      } }, (cluster) => times(FEW, async (run) => {
        const result = await loseBff(cluster, cluster.hosts[run % 3]);
        out.add(result.out_ms);
        back.add(result.back_ms);
      }));
    }
  },

  async pause() {
    const calm = count('the AVG pauses for half a hold: changes of AVG or weight');
    const returned = count('it pauses for 1.2 to 10 hold: it took the role back');
    const one = figure('… one AVG after it goes on', { max: HOLD_MS + 2 * HELLO_MS });
    const again = count('it is killed and started again: takeovers after that');
    await withCluster({ n: 3, patch(config, i) {
      config.groups[0].priority = 100 + i;
    } }, async (cluster) => {
      await times(FEW, async () => {
        const result = await pauseAvg(cluster, 0.5 * HOLD_MS);
        calm.add(result.takeovers.length + result.moves.length);
      });
      await times(FEW, async (run) => {
        const result = await pauseAvg(cluster, [1.2, 2, 3, 5, 10][run % 5] * HOLD_MS);
        returned.add(Number(result.returned || result.avg === result.old));
        one.add(result.back_ms);
      });
      await times(FEW, async () => again.add((await restartAvg(cluster)).takeovers.length));
    });
  },

  async loss() {
    const moved = count(`20 % loss for ${LOSS_MS / 1000} s: weights that changed`);
    const changes = count(`20 % loss for ${LOSS_MS / 1000} s: changes of AVG`);
    await withCluster({ n: 3 }, async (cluster) => {
      const result = await loss(cluster, 20, LOSS_MS);
      moved.add(result.moves.length);
      changes.add(result.takeovers.length);
    });
  },

  async load() {
    const avg = figure('crash under load: new AVG', NEW_AVG);
    const out = figure('crash under load: its gateway is out of every pool', OUT);
    const gap = figure('longest silence of a live member under load', { max: HOLD_MS - HELLO_MS });
    const failed = count('requests under load that failed or were empty');
    const rate = figure('requests per second meanwhile', { unit: '1/s' });
    await times(FEW, () => withCluster({ n: 3, patch(config) {
      config.http.limits = { per_address: 4000 };
    } }, async (cluster) => {
      const result = await loadedCrash(cluster);
      avg.add(result.avg_ms);
      out.add(result.pool_ms);
      gap.add(Math.max(...result.gaps.map(({ ms }) => ms)));
      failed.add(result.failed + result.empty);
      rate.add(result.rate);
    }));
  },

  async churn() {
    const fds = figure('500 joins, leaves, kills, reloads: descriptors gained',
      { unit: 'count', max: 3 });
    const rss = figure('500 joins, leaves, kills, reloads: memory gained after the first 100',
      { unit: 'kB', max: 1024 });
    await withCluster({ n: 4 }, async (cluster) => {
      for (const { early, late } of (await churn(cluster, 500)).survivors) {
        fds.add(late.fds - early.fds);
        rss.add(late.rss_kb - early.rss_kb);
      }
    });
  },
};

const wanted = options.only?.split(',') ?? Object.keys(rows);
for (const row of wanted) {
  if (!rows[row]) {
    console.error(`--only: there is no ${row}: choose of ${Object.keys(rows).join(', ')}`);
    process.exit(2);
  }
  const begun = figures.length;
  try {
    await rows[row]();
  } catch (error) {
    notes.push(`${row} broke off: ${error.message}`);
  }
  console.error(table(figures.slice(begun)));
}
console.log(`${GLBPD}, hello ${HELLO_MS} ms, hold ${HOLD_MS} ms\n`);
console.log(table(figures));
for (const note of new Set(notes)) console.log(`\nnote: ${note}`);
process.exit(figures.every(({ ok }) => ok) && !notes.some((note) => note.includes('broke off'))
  ? 0 : 1);
