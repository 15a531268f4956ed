// The table of ../halves.mjs. A run is { fault, system, result }, with the result of measureWaits().
import { FAULTS } from '../../support/experiments/halves.mjs';
import { printTable } from '../cells.mjs';
import { median } from '../stats.mjs';

const SYSTEMS = { keepalived: 'keepalived and an nginx `upstream`', address: 'the address alone', client: 'the client alone', both: 'both halves' };
const ACTIONS = { route: 'a lazy route', reload: 'a reload', get: 'a GET', post: 'a POST' };

const seconds = (ms) => (ms / 1000).toFixed(2);
const hasFailed = ({ node, applied }) => !node || applied === 0;
const isDoubled = ({ applied }) => applied > 1;

/** The longest wait of a run, or undefined if the action failed even once. */
const longestWait = (attempts) => (attempts.some(({ error }) => error) ? undefined : Math.max(...attempts.map(({ ms }) => ms)));

/** A run in which the action failed has no wait, so it cannot lower the median. */
function waitsCell(waits) {
  const times = waits.filter((ms) => ms !== undefined);
  const failures = `**failed** in ${waits.length - times.length} of ${waits.length} runs`;
  if (times.length === 0) return failures;
  const [middle, low, high] = [median(times), Math.min(...times), Math.max(...times)].map(seconds);
  const figure = low === high ? `${middle} s` : `${middle} s (${low} to ${high})`;
  return times.length === waits.length ? figure : `${failures}, else ${figure}`;
}

const ratioCell = (own, control) => ([...own, ...control].includes(undefined) ? '' : (median(own) / median(control)).toFixed(2));

/** A row has the figure that it takes from each `result`, and turns the figures of one system into a cell. */
const waitsRow = (title, faults, figureOf) => ({ title, faults, figureOf, cell: waitsCell, ratio: ratioCell });
const postsRow = (title, faults, cell) => ({ title, faults, figureOf: ({ posts }) => posts, cell: (lists) => cell(lists.flat()) });
const countRow = (fault) => ({ title: 'runs of each fault', faults: [fault], figureOf: (result) => result, cell: (results) => results.length });

function rowsOf(fault) {
  const { title } = FAULTS[fault];
  return [
    ...Object.entries(ACTIONS).map(([action, name]) => waitsRow(`${title}: ${name}`, [fault], ({ attempts }) => longestWait(attempts[action]))),
    postsRow(`${title}: POSTs that failed`, [fault], (posts) => `${posts.filter(hasFailed).length} of ${posts.length}`),
    postsRow(`${title}: POSTs applied twice`, [fault], (posts) => (posts.some(isDoubled) ? `**${posts.filter(isDoubled).length}**` : 0)),
  ];
}

export function printWaits(runs, { faults, systems }) {
  const rows = [...faults.flatMap(rowsOf), waitsRow('healthy: a click', faults, ({ healthyClicks }) => median(healthyClicks)), countRow(faults[0])];
  const hasRatio = systems.includes('both') && systems.includes('keepalived');

  function cellsOf(row) {
    const own = runs.filter(({ fault }) => row.faults.includes(fault));
    const figuresOf = (system) => own.filter((run) => run.system === system).map(({ result }) => row.figureOf(result));
    const cells = systems.map((system) => row.cell(figuresOf(system)));
    return hasRatio ? [...cells, row.ratio?.(figuresOf('both'), figuresOf('keepalived')) ?? ''] : cells;
  }

  const head = ['case', ...systems.map((system) => SYSTEMS[system]), ...hasRatio ? ['ratio of both halves to keepalived'] : []];
  printTable(head, rows.map((row) => [row.title, ...cellsOf(row)]));
}

export function describeRun({ attempts, posts, healthyClicks }) {
  const waits = Object.keys(ACTIONS).map((action) => {
    const failure = attempts[action].find(({ error }) => error);
    return `${action} ${failure ? `failed (${failure.error})` : `${seconds(longestWait(attempts[action]))} s`}`;
  });
  const failed = posts.filter(hasFailed);
  const errors = [...new Set(failed.map(({ error = 'no result' }) => ` (${error})`))].join('');
  return `${waits.join(', ')}, click ${seconds(median(healthyClicks))} s; of ${posts.length} POSTs, ${failed.length} failed${errors}, `
    + `${failed.filter(({ applied }) => applied > 0).length} of those were applied, and ${posts.filter(isDoubled).length} were applied twice`;
}

export function traceRun({ attempts, faultAt, logs }) {
  const lines = Object.entries(attempts).map(([action, list]) => `${action}: ${list.map(({ ms, error }) => error ?? `${Math.round(ms)} ms`).join(', ')}`);
  const time = faultAt.toISOString();
  return [...lines, `${time} the fault begins`, ...logs.split('\n').filter((line) => line >= time)].join('\n');
}
