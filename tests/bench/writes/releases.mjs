// The tables of two releases at a virtual address.
import { availableParallelism, loadavg } from 'node:os';
import { measureWrites } from '../../support/experiments/writes.mjs';
import { FIGURES, figuresOf, findWorse } from '../../support/experiments/writes/verdict.mjs';
import { measureCells, printTable, seconds } from '../cells.mjs';
import { RELEASE_ROWS } from './rows.mjs';

const NAMES = Object.keys(FIGURES);
const [OLD, NEW] = [0, 1];
/** Beyond this load average, stalls of the machine drown those of the faults. */
const LOAD_MAX = 4 * availableParallelism();

/** Runs a fault on both releases at the same time, so that they have the same load, and at the same phase of their checks. */
async function runBoth(setups, fault, phase) {
  const arrive = [];
  const bothReady = Promise.all(setups.map(() => new Promise((resolve) => { arrive.push(resolve); })));
  const outcomes = await Promise.allSettled(setups.map((setup, side) => measureWrites(setup, {
    outOfStep: true,
    crowd: true,
    prepare: (shop) => shop.openPageAtBystander(),
    ...fault,
    async awaitOrders() {
      arrive[side]();
      await bothReady;
    },
    awaitStart: (shop) => shop.untilCheckPhase(phase),
  }).finally(arrive[side])));
  return outcomes.map(({ value, reason }, side) => {
    if (reason) throw new Error(`${setups[side].name}: ${reason.message}`);
    return figuresOf(value);
  });
}

/** One release's figure, or its range over several runs. */
function range(runs, side, name) {
  const values = runs.map((run) => run[side][name]);
  const [format, unit] = name === 'longestMs' ? [seconds, ' s'] : [String, ''];
  return [...new Set([Math.min(...values), Math.max(...values)].map(format))].join(' to ') + unit;
}

const change = (runs, name) => `${range(runs, OLD, name)} → ${range(runs, NEW, name)}`;

function printComparison(cells, setups) {
  console.log(`${setups[OLD].name} → ${setups[NEW].name}\n`);
  printTable(['row', ...NAMES.map((name) => FIGURES[name].title), 'runs'], cells.map(({ name: row, error, runs, worse }) => (error
    ? [row, 'ERROR']
    : [row, ...NAMES.map((name) => (worse.includes(name) ? `**WORSE: ${change(runs, name)}**` : change(runs, name))), runs.length])));
}

function printNewRelease(cells, setups) {
  console.log(`\n${setups[NEW].name} alone\n`);
  printTable(['fault of the BFF', ...NAMES.map((name) => FIGURES[name].title)], cells.map(({ name: row, error, runs }) =>
    [RELEASE_ROWS[row].title, ...error ? ['ERROR'] : NAMES.map((name) => range(runs, NEW, name))]));
}

/** `setups` has the old release and the new one. */
export async function compareReleases({ rows, setups, atOnce }) {
  const cells = rows.map((name) => ({ name }));
  let highestLoad = 0;
  await measureCells(cells, atOnce, async (cell) => {
    const phase = Math.random(); // a repeat keeps it, because harm may depend on it
    Object.assign(cell, await findWorse(async () => {
      const run = await runBoth(setups, RELEASE_ROWS[cell.name].fault, phase);
      const [load] = loadavg();
      highestLoad = Math.max(highestLoad, load);
      console.error(`${cell.name}: ${NAMES.map((name) => `${FIGURES[name].title} ${change([run], name)}`).join(', ')}, load ${load}`);
      return run;
    }));
  });
  printComparison(cells, setups);
  printNewRelease(cells, setups);
  if (highestLoad > LOAD_MAX) console.log(`\nwarning: the load average reached ${highestLoad}; stop other work or lower --at-once, and run this again`);

  const list = (isListed) => cells.filter(isListed).map(({ name }) => name).join();
  const [worse, unmeasured] = [list((cell) => cell.worse?.length > 0), list((cell) => cell.error)];
  console.log(`\nworse: ${worse || 'none'}${unmeasured && `; not measured: ${unmeasured}`}`);
  if (worse) process.exitCode = 1;
}
