// Runs the rows of a benchmark for several systems in turn, and prints their table.
import { loadavg } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { run } from '../support/cluster/sh.mjs';
import { median } from './stats.mjs';

/** Runs wrk in a namespace, and resolves with its requests per second. Any failed request is an error. */
export async function requestRate(namespace, ...argv) {
  const output = await namespace.run(...argv);
  if (/errors|Non-2xx/.test(output)) throw new Error(output);
  return Number(/Requests\/sec:\s*(\S+)/.exec(output)[1]);
}

/** The names in a comma-separated option, or all that are known. Exits on an unknown one. */
export function select(list, known) {
  const names = list?.split(',') ?? Object.keys(known);
  const unknown = names.find((name) => !Object.hasOwn(known, name));
  if (unknown === undefined) return names;
  console.error(`unknown name "${unknown}"; choose from ${Object.keys(known).join(', ')}`);
  process.exit(2);
}

/** Counts are summed over the runs. Other figures show the median and the range. */
function cell(samples) {
  if (samples.length === 0) return '';
  const sum = (key) => samples.reduce((total, sample) => total + sample[key], 0);
  if (samples[0].of !== undefined) return `${sum('value')} of ${sum('of')}`;
  const values = samples.map(({ value }) => value);
  const [middle, low, high] = [median(values), Math.min(...values), Math.max(...values)].map((value) => value.toLocaleString('en', { maximumSignificantDigits: 3 }));
  return low === high ? middle : `${middle} (${low} to ${high})`;
}

/** Calls measure(row, system, record) as the command line selects, and exits. The rows in `once` do their own repeating. */
export async function compare({ once, servers, measure, ...known }) {
  const { values: options } = parseArgs({ options: { runs: { type: 'string', default: '5' }, rows: { type: 'string' }, systems: { type: 'string' } } });
  const [rows, systems] = [select(options.rows, known.rows), select(options.systems, known.systems)];
  run('tests/support/unpack', servers);
  process.env.PATH = `${resolve('build/servers/bin')}:${process.env.PATH}`;

  const titles = systems.map((system) => known.systems[system].title ?? system);
  console.log(`| figure | ${titles.join(' | ')} |\n| --- |${' ---: |'.repeat(systems.length)}`);
  for (const row of rows) {
    const samples = [];
    const runs = once.includes(row) ? 1 : Number(options.runs);
    for (let i = 1; i <= runs; i++) {
      for (const system of systems) {
        console.error(`${row}, run ${i}: ${system}, at a load average of ${loadavg()[0]}`);
        const record = (figure, value, of) => samples.push({ figure, system, value, of });
        await measure(known.rows[row], known.systems[system], record);
      }
    }
    for (const figure of new Set(samples.map((sample) => sample.figure))) {
      const own = samples.filter((sample) => sample.figure === figure);
      const cells = systems.map((system) => cell(own.filter((sample) => sample.system === system)));
      console.log(`| ${figure} | ${cells.join(' | ')} |`);
    }
  }
  process.exit(0);
}
