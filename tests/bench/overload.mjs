#!/usr/bin/env node
// Whether an overload ends when its cause does, and how fast a busy site is, on the manual's HTTPS site with BFFs that queue.
// Needs root, and what `tests/run engines:slow-link setup:health` installs.
//
//   tests/bench/overload.mjs [--rows NAME,…] [--systems NAME,…] [--runs 1] [--seed 1] [--at-once 2] [--trace]
//                            [--client NAME=FILE]… [--glbpd FILE]
//
//   --rows      are in tests/bench/overload/rows.mjs, and an unknown name lists them. The default is spike,lost,drain,few.
//   --systems   are nginx, haproxy, release (the last one) and tree. The default is all.
//   --seed      is that of the first run. Each further run adds 1.
//   --at-once   is the number of cells that run at a time, each on a site of its own.
//   --trace     prints each cell's queues, pool and diagnosis over time.
//   --client    adds a system with this tree's agents and another client, given by its dist/index.js or src/index.ts.
//   --glbpd     is an agent to use instead of building this tree's. Its glbpctl must be in the same folder, and for the row chromium, glbp-link too.
//
// Each cell is printed when it ends. After Ctrl-C or SIGTERM, the table has the cells that had ended.
import '../support/script.mjs';
import { execFile } from 'node:child_process';
import { parseArgs, promisify } from 'node:util';
import { sleep } from '../support/cluster/sh.mjs';
import { useServers } from '../support/servers.mjs';
import { select } from './comparison.mjs';
import { printCell, printSummary } from './overload/report.mjs';
import { DEFAULT_ROWS, ROWS } from './overload/rows.mjs';
import { linkProgram, systemBuilders } from './overload/systems.mjs';
import { measureCells } from './cells.mjs';

/** Starting a site takes much more CPU time than running it, so the cells start in turn. */
const START_GAP_MS = 4000;
/** These save CPU time in garbage collection, and in each abort of a request. Puppeteer needs three stack frames. */
const LEAN_NODE = ['--min-semi-space-size=32', '--max-semi-space-size=32', '--stack-trace-limit=3'];

const { values: options } = parseArgs({ options: {
  rows: { type: 'string', default: DEFAULT_ROWS.join() },
  systems: { type: 'string' },
  runs: { type: 'string', default: '1' },
  seed: { type: 'string', default: '1' },
  'at-once': { type: 'string', default: '2' },
  trace: { type: 'boolean', default: false },
  client: { type: 'string', multiple: true, default: [] },
  glbpd: { type: 'string' },
} });
for (const name of ['runs', 'seed', 'at-once'])
  if (!/^[1-9]\d*$/.test(options[name])) throw new Error(`--${name} takes a whole number from 1 up, not "${options[name]}"`);

const rows = select(options.rows, ROWS);
const builders = systemBuilders(options);
const systems = select(options.systems, builders).map((name) => ({ name, ...builders[name]() }));
const link = rows.some((row) => ROWS[row].chromium) ? linkProgram(options) : undefined;
useServers('nginx', 'haproxy');

const seeds = Array.from({ length: Number(options.runs) }, (_, run) => Number(options.seed) + run);
// All cells of a run start before the next run's, and the systems of a row run at about the same time.
const cells = seeds.flatMap((seed) => rows.flatMap((row) => systems
  .filter((system) => system.glbpd || !ROWS[row].needsGlbpd)
  .map((system) => ({ name: `${row}, ${system.name}, seed ${seed}`, row, system, seed, link, trace: options.trace }))));

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    printSummary(rows, systems, cells);
    process.exit(1);
  });
}

let nextTurn = Promise.resolve();
await measureCells(cells, Number(options['at-once']), async (cell) => {
  const turn = nextTurn;
  nextTurn = turn.then(() => sleep(START_GAP_MS));
  await turn;

  const command = [process.execPath, ...LEAN_NODE, 'tests/bench/overload/cell.mjs', JSON.stringify(cell)];
  const { stdout } = await promisify(execFile)('tests/support/browser/isolate', command, { env: { ...process.env, GLBPD: cell.system.glbpd } })
    .catch((error) => Promise.reject(new Error(error.stderr + error.stdout)));
  cell.result = JSON.parse(stdout);
  printCell(cell);
});
printSummary(rows, systems, cells);
