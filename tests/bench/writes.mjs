#!/usr/bin/env node
// What a page in Chromium loses during faults while it sends POSTs, compared with keepalived and nginx's backups.
// Needs root, Chromium, and what `tests/run writes` installs.
//
//   tests/bench/writes.mjs [--at-once 4] [--rows crash,slow,stall20,stall90,export,power,deploy] [--systems NAME,…]
//
// Each cell runs once, on a site of its own. They mostly wait, so --at-once runs several at a time.
import '../support/script.mjs';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { blockingExport, crash, deploy, measureWrites, powerCut, SETUPS, stall } from '../support/experiments/writes.mjs';
import { useServers } from '../support/servers.mjs';
import { select } from './comparison.mjs';

const ROWS = {
  crash: { title: 'the BFF crashes', fault: crash },
  slow: { title: 'the same, with POSTs of 0.5 s', fault: { ...crash, orderMs: 500 } },
  stall20: { title: 'it stalls for 20 s', fault: stall(20_000) },
  stall90: { title: 'it stalls for 90 s', fault: stall(90_000) },
  export: { title: 'an export blocks it for 20 s', fault: blockingExport(20_000) },
  power: { title: 'power cut', fault: powerCut },
  deploy: { title: 'rolling deploy', fault: deploy },
};

function describe({ failed, twice, longestMs }) {
  const seconds = (longestMs / 1000).toFixed(longestMs < 9950 ? 1 : 0);
  return [failed.length && `${failed.length} failed`, twice.length && `**${twice.length} twice**`, `${seconds} s`].filter(Boolean).join(', ');
}

function details({ requests, failed }) {
  const errors = [...new Set(failed.map(({ error }) => error))].map((kind) => `${failed.filter(({ error }) => error === kind).length} with ${kind}`);
  const slow = requests.filter(({ ms }) => ms > 1000).length;
  const applied = failed.filter((request) => request.applied > 0).length;
  return [`${requests.length} sent`, `${slow} took over 1 s`, ...errors, `${applied} failed but were applied`, `load ${loadavg()[0]}`].join(', ');
}

const text = { type: 'string' };
const { values: options } = parseArgs({ options: { 'at-once': { ...text, default: '4' }, rows: text, systems: text } });
const [rows, systems] = [select(options.rows, ROWS), select(options.systems, SETUPS)];
if (!/^[1-9]\d*$/.test(options['at-once'])) {
  console.error(`--at-once takes the number of cells that run at a time, such as 4, not "${options['at-once']}"`);
  process.exit(2);
}
useServers('keepalived', 'nginx');

const cells = rows.flatMap((row) => systems.map((system) => ({ row, system })));
const waiting = [...cells];

async function work() {
  for (let cell; (cell = waiting.shift());) {
    try {
      const result = await measureWrites(SETUPS[cell.system], ROWS[cell.row].fault);
      cell.text = describe(result);
      console.error(`${cell.row}, ${cell.system}: ${cell.text} (${details(result)})`);
    } catch (error) {
      cell.text = 'ERROR';
      process.exitCode = 1;
      console.error(`${cell.row}, ${cell.system}: ${error.message}`);
    }
  }
}
await Promise.all(Array.from({ length: Number(options['at-once']) }, work));

console.log(`| fault | ${systems.join(' | ')} |\n| --- |${' ---: |'.repeat(systems.length)}`);
for (const row of rows) console.log(`| ${ROWS[row].title} | ${cells.filter((cell) => cell.row === row).map((cell) => cell.text).join(' | ')} |`);
process.exit();
