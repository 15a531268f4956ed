#!/usr/bin/env node
// Lets pages read the pool through nginx, with the recipe of docs/http.md. After 3.5 s the AVG's agent
// hangs; 1.5 s later one host is cut off, and the last agent stops.
//
//   tests/bench/cache.mjs [--reads 50000] [--seconds 12] [--runs 3]
//
//   GLBPD   the agent (default build/release/bin/glbpd)
//
// Needs root.
import '../support/script.mjs';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { Cluster } from '../support/cluster/cluster.mjs';
import { CACHED, readCached } from '../support/experiments/cache.mjs';
import { Figure, table } from './stats.mjs';
import { useServers } from '../support/servers.mjs';

useServers('nginx');

const { values } = parseArgs({ options: {
  reads: { type: 'string', default: '50000' }, seconds: { type: 'string', default: '12' },
  runs: { type: 'string', default: '3' },
} });
const [reads, seconds, runs] = [values.reads, values.seconds, values.runs].map(Number);
const slowest = new Figure('the slowest read', { max: 1000 });
const oldest = new Figure('the oldest pool while an agent answered', { max: 3000 });
for (let run = 1; run <= runs; run++) {
  const cluster = new Cluster(CACHED);
  try {
    await cluster.start();
    const result = await readCached(cluster, reads, seconds);
    console.log(`run ${run}: ${result.reads} reads in ${result.seconds.toFixed(1)} s, ${result.failed} failed, ${
      result.asked} requests to the agents; load ${loadavg()[0].toFixed(1)}`);
    slowest.add(result.slowest_ms);
    oldest.add(result.live_age_ms);
  } finally {
    await cluster.stop();
  }
}
console.log(`\n${table([slowest, oldest])}`);
