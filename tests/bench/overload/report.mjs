// Prints each cell as it ends, and then the table of all runs.
import { median } from '../stats.mjs';
import { printTable } from '../writes/cells.mjs';
import { ROWS } from './rows.mjs';
import { NEVER_S } from './traffic.mjs';

/** A cell does not count if 1 % of its requests left later than this, or if the machine's cores were busier than this. */
const LIMITS = { lateMs: 100, machine: 0.9 };
/** Runs differ so much that the median of fewer would mislead. */
const RUNS_FOR_MEDIAN = 5;
const LEGENDS = {
  recovery: `Failed requests; seconds until the site is well ("never" is over ${NEVER_S}).`,
  speed: 'The median request; extra requests that the BFFs got.',
};
const TITLES = { tree: 'glbpd', nginx: 'an nginx `upstream`', haproxy: 'HAProxy with checks' };

const wasTooBusy = ({ lateMs, cpu }) => lateMs > LIMITS.lateMs || cpu.machine > LIMITS.machine;
const percent = (share) => `${Math.round(100 * share)} %`;

/** Such as "3", "3 to 7" or "62 or never". */
function range(values, format = String) {
  const numbers = values.filter((value) => value !== 'never');
  if (numbers.length === 0) return 'never';
  const ends = new Set([Math.min(...numbers), Math.max(...numbers)].map(format));
  return [...ends].join(' to ') + (numbers.length < values.length ? ' or never' : '');
}

/**
 * Such as "0.4 to 0.9 s". With enough runs, the median comes first: "0.5 s (0.4 to 0.9)".
 * @param {number[]} values one for each run
 * @param {number} decimals
 * @param {string} [unit] with its leading space
 * @returns {string}
 */
function summarize(values, decimals, unit = '') {
  const ends = range(values, (value) => value.toFixed(decimals));
  const middle = median(values).toFixed(decimals);
  return values.length < RUNS_FOR_MEDIAN || ends === middle ? ends + unit : `${middle}${unit} (${ends})`;
}

const secondsOf = (results, key) => summarize(results.map((result) => result[key] / 1000), 2, ' s');
const extraOf = (results) => summarize(results.map(({ extraShare }) => 100 * extraShare), 1, ' %');

function describe(results) {
  const rangeOf = (key, list = results) => range(list.map((result) => result[key]));
  return [
    ...'medianMs' in results[0] ? [secondsOf(results, 'medianMs'), extraOf(results)] : [rangeOf('failed'), rangeOf('wellS')],
    ...['logouts', 'reconnects'].filter((key) => key in results[0]).map((key) => `${rangeOf(key)} ${key}`),
    ...results[0].chromium ? [`Chromium: ${rangeOf('failed', results.map(({ chromium }) => chromium))} failed`] : [],
  ].join('; ') + (results.some(wasTooBusy) ? ' BUSY' : '');
}

/** @param {{ name: string, result: object }} cell */
export function printCell({ name, result }) {
  const { failed, sent, doubled, errors, applied, failedButWritten, unsent, unsentButApplied, cpu, lateMs, notes, trace } = result;
  const details = [
    `${failed} of ${sent} failed`,
    `${doubled} applied twice`,
    ...'p95Ms' in result ? [`95 % within ${secondsOf([result], 'p95Ms')}`] : [],
    ...Object.entries(errors).map(([error, count]) => `${count} with ${error}`),
    `the BFFs applied ${applied}, including ${failedButWritten} failed POSTs and ${unsentButApplied} of ${unsent} with GLBP-Unsent`,
    `driver ${percent(cpu.driver)}, machine ${percent(cpu.machine)}, ${lateMs} ms late`,
    ...notes,
  ];
  console.log([`${name}: ${describe([result])} (${details.join('; ')})`, ...trace].join('\n'));
}

/**
 * Prints the cells that have ended, in one table for each kind of row.
 * @param {string[]} rows
 * @param {import('./systems.mjs').System[]} systems
 * @param {{ row: string, system: object, seed: number, result?: object, error?: Error }[]} cells
 */
export function printSummary(rows, systems, cells) {
  function textOf(row, system) {
    const runs = cells.filter((cell) => cell.row === row && cell.system === system);
    const results = runs.map(({ result }) => result).filter(Boolean);
    return [
      results.length > 0 && describe(results),
      results.length > 0 && results.length < runs.length && `(${results.length} of ${runs.length} runs)`,
      runs.some(({ error }) => error) && 'ERROR',
    ].filter(Boolean).join(' ');
  }

  /** A row about all runs of the rows `names`. */
  const overall = (title, key, format) => (names) => [title, ...systems.map((system) => {
    const values = cells.filter((cell) => cell.system === system && names.includes(cell.row) && cell.result).map(({ result }) => result[key]);
    return values.length > 0 ? format(values) : '';
  })];
  const worst = (values) => Math.max(...values);
  const sent = overall('requests in a run', 'sent', (values) => range(values, (value) => value.toLocaleString('en')));
  const failed = overall('failed requests, in the worst run', 'failed', worst);
  const doubled = overall('writes applied twice, in the worst run', 'doubled', worst);

  /** Each run is compared with nginx's run of the same requests. */
  function ratioOf(row) {
    const medianOf = (name, seed) => cells.find((cell) => cell.row === row && cell.system.name === name && cell.seed === seed)?.result?.medianMs;
    const seeds = [...new Set(cells.map(({ seed }) => seed))];
    const ratios = seeds.map((seed) => medianOf('tree', seed) / medianOf('nginx', seed)).filter(Number.isFinite);
    return ratios.length > 0 ? summarize(ratios, 1) : '';
  }

  const head = ['site', ...systems.map(({ name }) => TITLES[name] ?? name)];
  const lineOf = (row) => [ROWS[row].title, ...systems.map((system) => textOf(row, system))];
  const [recovery, speed] = [rows.filter((row) => !ROWS[row].workers), rows.filter((row) => ROWS[row].workers)];
  if (recovery.length > 0) {
    console.log(`\n${LEGENDS.recovery}\n`);
    printTable(head, [...recovery.map(lineOf), sent(recovery), doubled(recovery)]);
  }
  if (speed.length > 0) {
    console.log(`\n${LEGENDS.speed}\n`);
    printTable([...head, 'ratio of the medians'], [
      ...speed.map((row) => [...lineOf(row), ratioOf(row)]),
      ...[sent, failed, doubled].map((line) => [...line(speed), '']),
    ]);
  }
  if (cells.some(({ result }) => result && wasTooBusy(result)))
    console.log('\nThe cells marked BUSY do not count, because the driver or the machine was too busy. Stop other work, or lower --at-once.');
  console.log(`\nThe benchmark took ${Math.round(performance.now() / 1000)} s.`);
}
