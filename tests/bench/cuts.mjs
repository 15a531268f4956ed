#!/usr/bin/env node
// Cuts the agents of real clusters apart, in each way that matters, and heals them. Needs root.
//
//   tests/bench/cuts.mjs [--seconds 90] [--minutes 30] [--at-once 4] [--seed 1]
//
//   --seconds  how long each cut stands
//   --minutes  no cut begins after that
//   --at-once  clusters that run side by side
//   --seed     of the first of 20 random patterns
//   GLBPD      the agent to measure (default build/release/bin/glbpd)
//
// Every single one-way cut among three, random one-way cuts among four, and partitions. Browsers
// reach every gateway all the time. Prints a line for each, and ends with 1 if a rule did not hold.
import '../support/script.mjs';
import { parseArgs } from 'node:util';
import { Cluster } from '../support/cluster/cluster.mjs';
import { HELLO_MS, HOLD_MS } from '../support/cluster/config.mjs';
import { now } from '../support/cluster/sh.mjs';
import { between, cutAgents, randomCuts } from '../support/experiments/partition.mjs';

const { values } = parseArgs({ options: {
  seconds: { type: 'string', default: '90' }, minutes: { type: 'string', default: '30' },
  'at-once': { type: 'string', default: '4' }, seed: { type: 'string', default: '1' },
} });
const CUT_MS = Number(values.seconds) * 1000;
const END = now() + Number(values.minutes) * 60000;
const PERIOD_MS = 40;
// An AVG that hears a node no more lists it for a hold, and its claim lives for another one.
const PARTED_MS = 2 * HOLD_MS + 5 * HELLO_MS;
const HEALED_MS = HOLD_MS + 3 * HELLO_MS;

const one = [1, 2, 3].flatMap((a) => [1, 2, 3].filter((b) => b !== a).map((b) => [3, [[a, b]]]));
const parts = [[[1], [2, 3]], [[3], [1, 2]], [[1], [2], [3]], [[1, 2], [3, 4, 5]],
  [[4, 5], [1, 2, 3]]].map((list) => [list.flat().length, between(list)]);
const some = Array.from({ length: 20 }, (_, k) => [4, randomCuts(4, Number(values.seed) + k)]);
const left = [...parts, ...one, ...some];
let failed = 0;

/** What did not hold, as text. */
const faults = (result) => [
  !(result.parted_ms <= PARTED_MS) && `not one AVG in each part: ${result.changes.join(', ')}`,
  result.avg !== result.heir && `${result.heir} was to lead after the heal`,
  result.healed_ms > HEALED_MS && `healed after more than ${HEALED_MS} ms`,
  ...result.wrong,
].filter(Boolean);

/** One that went wrong while the machine stood still tells nothing: it is done again. */
async function cut(n, cuts) {
  // A patient timeout: a BFF that is late because the machine is busy serves.
  const cluster = new Cluster({ n, period: PERIOD_MS, patch({ groups: [group] }) {
    group.timers = { witness_timeout_ms: 3000 };
  } });
  try {
    await cluster.start();
    const result = await cutAgents(cluster, cuts, CUT_MS);
    const wrong = faults(result);
    const late = cluster.timeline.lateness(0);
    const busy = wrong.length > 0 && late > HOLD_MS / 2;
    if (busy) left.push([n, cuts]);
    else failed += wrong.length > 0;
    console.log(`${busy ? 'busy ' : wrong.length ? 'WRONG' : 'ok   '} `
      + `${cuts.map((pair) => pair.join('>')).join(' ')}: `
      + `parts ${result.parts.map((part) => part.join('+')).join(' | ')}, one AVG each after `
      + `${Math.round(result.parted_ms)} ms, healed after ${Math.round(result.healed_ms)} ms, `
      + `${result.load.toFixed(1)} x the hellos due; late ${late} ms`);
    for (const line of wrong) console.log(`      ${line}`);
  } finally {
    await cluster.stop();
  }
}

async function lane() {
  while (left.length > 0 && now() + CUT_MS < END) await cut(...left.shift());
}

await Promise.all(Array.from({ length: Number(values['at-once']) }, lane));
console.log(`${failed} wrong, ${left.length} not run for want of time`);
process.exit(failed > 0 ? 1 : 0);
