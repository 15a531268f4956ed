// Prints each cell as it ends, and then the table of all runs.
import { median } from '../stats.mjs';
import { printTable } from '../cells.mjs';
import { ROWS } from './rows.mjs';
import { NEVER_S } from './traffic.mjs';

/** A cell does not count if 1 % of its requests left later than this, or if the machine's cores were busier than this. */
const LIMITS = { lateMs: 100, machine: 0.9 };
/** Runs differ so much that the median of fewer would mislead. */
const RUNS_FOR_MEDIAN = 5;
const LEGEND = `Two numbers in a cell are the least and the most of all runs. "never" means not within ${NEVER_S} s.`;
const TITLES = { tree: 'glbpd', nginx: 'an nginx `upstream`', haproxy: 'HAProxy with checks' };

const wasTooBusy = ({ lateMs, cpu }) => lateMs > LIMITS.lateMs || cpu.machine > LIMITS.machine;
const percent = (share) => `${Math.round(100 * share)} %`;

/**
 * A column of the tables. It is left out if no run has its value.
 * @typedef {object} Figure
 * @property {string} title with the unit
 * @property {(result: object, ofNginx?: object) => number | undefined} of gets a run, and nginx's run of the same requests
 * @property {number} [decimals]
 * @property {boolean} [hasMedian] with enough runs, the median and the range each get a column
 */

const seconds = (ms) => (ms === undefined ? undefined : ms / 1000);

/** @type {Figure[]} */
const FIGURES = [
  { title: 'median request (s)', of: ({ medianMs }) => seconds(medianMs), decimals: 2, hasMedian: true },
  { title: 'ratio to nginx', of: ({ medianMs }, ofNginx) => ofNginx?.medianMs && medianMs / ofNginx.medianMs, decimals: 1, hasMedian: true },
  { title: 'copies and retries (%)', of: ({ extraShare }) => extraShare && 100 * extraShare, decimals: 1 },
  { title: 'time until well (s)', of: ({ wellS }) => (wellS === 'never' ? Infinity : wellS), hasMedian: true },
  { title: 'requests sent', of: ({ sent }) => sent },
  { title: 'requests failed', of: ({ failed }) => failed },
  { title: 'writes applied twice', of: ({ doubled }) => doubled },
  { title: 'logouts', of: ({ logouts }) => logouts },
  { title: 'reconnects', of: ({ reconnects }) => reconnects },
  { title: 'Chromium: requests failed', of: ({ chromium }) => chromium?.failed },
  { title: 'Chromium: median read (s)', of: ({ chromium }) => seconds(chromium?.readMedianMs), decimals: 2, hasMedian: true },
  { title: 'Chromium: 95th percentile of reads (s)', of: ({ chromium }) => seconds(chromium?.readP95Ms), decimals: 2, hasMedian: true },
  { title: 'Chromium: median POST (s)', of: ({ chromium }) => seconds(chromium?.writeMedianMs), decimals: 2, hasMedian: true },
];

const format = (value, { decimals = 0 }) =>
  (value === Infinity ? 'never' : value.toLocaleString('en', { minimumFractionDigits: decimals, maximumFractionDigits: decimals }));

/** Such as "3", "3 to 7" or "62 to never". */
const range = (values, figure) => [...new Set([Math.min(...values), Math.max(...values)].map((end) => format(end, figure)))].join(' to ');

/**
 * @param {Figure} figure
 * @param {[object, object?][][]} lines the runs of each line of the table, as the arguments of `figure.of`
 * @returns {string[][]} the figure's columns, each with its heading first
 */
function columnsOf(figure, lines) {
  const values = lines.map((runs) => runs.map((run) => figure.of(...run)).filter((value) => value !== undefined));
  const column = (title, runsMin, text) => [title, ...values.map((list) => (list.length >= runsMin ? text(list) : ''))];
  const ranges = (title) => column(title, 1, (list) => range(list, figure));
  const runs = Math.max(...values.map(({ length }) => length));
  if (runs === 0) return [];
  if (runs < RUNS_FOR_MEDIAN || !figure.hasMedian) return [ranges(figure.title)];
  return [column(`${figure.title}, median of the runs`, RUNS_FOR_MEDIAN, (list) => format(median(list), figure)), ranges(`${figure.title}, range`)];
}

/** @param {{ name: string, result: object }} cell */
export function printCell({ name, result }) {
  const { errors, applied, failedButWritten, unsent, unsentButApplied, cpu, lateMs, notes, trace } = result;
  const details = [
    ...FIGURES.flatMap((figure) => columnsOf(figure, [[[result]]])).map(([title, text]) => `${title}: ${text}`),
    ...'p95Ms' in result ? [`95 % within ${seconds(result.p95Ms).toFixed(2)} s`] : [],
    ...Object.entries(errors).map(([error, count]) => `${count} with ${error}`),
    `the BFFs applied ${applied}, including ${failedButWritten} failed POSTs and ${unsentButApplied} of ${unsent} with GLBP-Unsent`,
    `driver ${percent(cpu.driver)}, machine ${percent(cpu.machine)}, ${lateMs} ms late`,
    ...notes,
  ];
  console.log([`${name}${wasTooBusy(result) ? ' BUSY' : ''}: ${details.join('; ')}`, ...trace].join('\n'));
}

/**
 * Prints the cells that have ended, in one table for each kind of row. A table has a line for each row and system.
 * @param {string[]} rows
 * @param {import('./systems.mjs').System[]} systems
 * @param {{ row: string, system: object, seed: number, result?: object, error?: Error }[]} cells
 */
export function printSummary(rows, systems, cells) {
  function lineOf(row, system) {
    const own = cells.filter((cell) => cell.row === row && cell.system === system);
    const ended = own.filter(({ result }) => result);
    const ofNginx = (seed) => cells.find((cell) => cell.row === row && cell.system !== system && cell.system.name === 'nginx' && cell.seed === seed)?.result;
    const title = [
      TITLES[system.name] ?? system.name,
      ended.length < own.length && `(${ended.length} of ${own.length} runs)`,
      ended.some(({ result }) => wasTooBusy(result)) && 'BUSY',
      own.some(({ error }) => error) && 'ERROR',
    ].filter(Boolean).join(' ');
    return own.length > 0 ? [{ titles: [ROWS[row].title, title], runs: ended.map(({ result, seed }) => [result, ofNginx(seed)]) }] : [];
  }

  for (const names of [rows.filter((row) => !ROWS[row].workers), rows.filter((row) => ROWS[row].workers)]) {
    const lines = names.flatMap((row) => systems.flatMap((system) => lineOf(row, system)));
    if (lines.length === 0) continue;
    const columns = FIGURES.flatMap((figure) => columnsOf(figure, lines.map(({ runs }) => runs)));
    console.log(`\n${LEGEND}\n`);
    printTable(['site', 'system', ...columns.map(([title]) => title)], lines.map(({ titles }, k) => [...titles, ...columns.map((column) => column[k + 1])]));
  }
  if (cells.some(({ result }) => result && wasTooBusy(result)))
    console.log('\nThe cells marked BUSY do not count, because the driver or the machine was too busy. Stop other work, or lower --at-once.');
  console.log(`\nThe benchmark took ${Math.round(performance.now() / 1000)} s.`);
}
