#!/usr/bin/env node
// What a page in Chromium loses during faults while it sends POSTs, compared with keepalived in two forms.
// Needs root, Chromium, and what `tests/run writes` installs.
//
//   tests/bench/writes.mjs [--at-once 4] [--rows database,restart,crash,slow,hang20,hang90,export,power,deploy] [--systems NAME,…]
//
// Each cell runs once, on a site of its own. They mostly wait, so --at-once runs several at a time.
import '../support/script.mjs';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { blockingExport, crash, databaseHang, deploy, hang, measureWrites, powerCut, restart, SETUPS } from '../support/experiments/writes.mjs';
import { useServers } from '../support/servers.mjs';
import { select } from './comparison.mjs';

const ROWS = {
  database: { title: 'its database hangs for 20 s', fault: databaseHang(20_000) },
  restart: { title: 'it restarts without a drain, with POSTs of 2 s', fault: restart },
  crash: { title: 'it crashes', fault: crash },
  slow: { title: 'the same, with POSTs of 0.5 s', fault: { ...crash, orderMs: 500 } },
  hang20: { title: 'it hangs for 20 s', fault: hang(20_000) },
  hang90: { title: 'it hangs for 90 s', fault: hang(90_000) },
  export: { title: 'an export makes it hang for 20 s', fault: blockingExport(20_000) },
  power: { title: 'its host loses power', fault: powerCut },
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

console.log(`| fault of the BFF | ${systems.join(' | ')} |\n| --- |${' ---: |'.repeat(systems.length)}`);
for (const row of rows) console.log(`| ${ROWS[row].title} | ${cells.filter((cell) => cell.row === row).map((cell) => cell.text).join(' | ')} |`);
process.exit();
