#!/usr/bin/env node
// Rolls three hosts again and again: drain, restart of BFF and agent, undrain. Meanwhile two pages
// send 50 requests a second each: one with the frontend package, one that only reads the pool.
//
//   tests/bench/rolls.mjs [--rolls 20] [--minutes 25]
//
//   --minutes  no roll begins after that
//   GLBPD      the agent (default build/release/bin/glbpd)
//
// Needs root, and client/dist: npm ci && npm run build in client/. Ends with 1 if a request failed.
import '../support/script.mjs';
import { parseArgs } from 'node:util';
import { Cluster } from '../support/cluster/cluster.mjs';
import { now } from '../support/cluster/sh.mjs';
import { isBuilt, roll, startPage } from '../support/experiments/rolls.mjs';

const { values } = parseArgs({ options: {
  rolls: { type: 'string', default: '20' }, minutes: { type: 'string', default: '25' },
} });
if (!isBuilt()) {
  console.error('client/dist is not there: run npm ci && npm run build in client/');
  process.exit(2);
}
const end = now() + Number(values.minutes) * 60000;
const cluster = new Cluster({ n: 3, spare: 2, period: 100 });
let failed = 0;
try {
  await cluster.start();
  const pages = [startPage(cluster, 4, 'package'), startPage(cluster, 5, 'plain')];
  for (let k = 1; k <= Number(values.rolls) && now() < end; k++) {
    const at = now();
    await roll(cluster);
    const counts = await Promise.all(pages.map(({ count }) => count()));
    console.log(`roll ${k}: ${Math.round((now() - at) / 1000)} s, machine up to `
      + `${Math.round(cluster.timeline.lateness(at))} ms late; failed so far: `
      + pages.map(({ kind }, i) => `${kind} ${counts[i].lost} of ${counts[i].sent}`).join(', '));
    for (const { kind, failures } of pages)
      for (const { at: when, ms, why } of failures.splice(0)) {
        console.log(`${kind} at ${when}, after ${ms} ms: ${why}`);
        failed++;
      }
  }
} finally {
  for (const trouble of await cluster.stop({ keep: failed > 0 })) {
    console.log(trouble);
    failed++;
  }
}
process.exit(failed ? 1 : 0);
