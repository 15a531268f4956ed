#!/usr/bin/env node
// How long users in Chromium wait during a power cut, a crash and a deploy, and how many POSTs fail or are applied twice.
// It compares a virtual address, the client, and both together with keepalived and an nginx upstream.
// Needs root, and what `tests/run writes:service engines:slow-link` installs and builds.
//
//   tests/bench/halves.mjs [--minutes 10.5] [--faults NAME,…] [--systems NAME,…] [--trace]
//
// It runs each fault as often as fits into --minutes, and at least once. Each run has freshly booted hosts.
// The systems boot side by side, and then get their fault one after another.
// With --trace, it also lists every wait, and the hosts' logs.
// An unknown name lists the faults or the systems.
import '../support/script.mjs';
import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildApps, FAULTS, measureWaits, SETUPS, withHalvesShop } from '../support/experiments/halves.mjs';
import { useServers } from '../support/servers.mjs';
import { select } from './comparison.mjs';
import { describeRun, printWaits, traceRun } from './halves/table.mjs';

const { values: options } = parseArgs({ options: {
  minutes: { type: 'string', default: '10.5' },
  faults: { type: 'string' },
  systems: { type: 'string' },
  trace: { type: 'boolean', default: false },
} });

if (!/^\d+(\.\d+)?$/.test(options.minutes)) {
  console.error(`--minutes takes a number, such as 10, not "${options.minutes}"`);
  process.exit(2);
}
const [faults, systems] = [select(options.faults, FAULTS), select(options.systems, SETUPS)];
useServers('keepalived', 'nginx');
const dir = mkdtempSync(join(tmpdir(), 'glbp-halves-'));
process.on('exit', () => rmSync(dir, { recursive: true }));
const apps = await buildApps(dir);

/** Runs `use(shops)` with one shop for each system. */
const withShops = (use, shops = []) => (shops.length === systems.length
  ? use(shops)
  : withHalvesShop(SETUPS[systems[shops.length]], apps, (shop) => withShops(use, [...shops, shop])));

const runs = [];

async function runRound(shops, round) {
  for (const fault of faults) {
    await Promise.all(shops.map((shop) => shop.open()));
    for (const [index, system] of systems.entries()) {
      const result = await measureWaits(shops[index], FAULTS[fault]);
      await shops[index].close();
      runs.push({ fault, system, result });
      console.error(`${fault}, ${system}, run ${round}: ${describeRun(result)}`);
      if (options.trace) console.error(traceRun(result));
    }
  }
}

await withShops(async (shops) => {
  const startedAt = performance.now();
  const hasTimeAfter = (rounds) => performance.now() + (performance.now() - startedAt) / rounds <= options.minutes * 60_000;
  let round = 0;
  do await runRound(shops, ++round);
  while (hasTimeAfter(round));
});
printWaits(runs, { faults, systems });
console.log(`\nThe run took ${Math.round(performance.now() / 1000)} s. The load average of the last five minutes is ${loadavg()[1].toFixed(1)}.`);
process.exit();
