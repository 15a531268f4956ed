// What an agent costs while nothing happens. Its CPU time depends on the machine: tests/bench/rest.mjs
// measures that beside keepalived.
import assert from 'node:assert/strict';
import { RELEASE } from '../../support/cluster/cluster.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { restUse } from '../../support/cluster/net.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';

const SECONDS = 8;

/** CPU, wake-ups, and what an agent must wake for: datagrams, and a check a second. */
function look(host) {
  const { counters } = JSON.parse(host.ctl('status', '--json').stdout);
  return { at: now(), datagrams: counters.sent + counters.received, ...restUse(host.agent.pid) };
}

clusterTest('an agent at rest wakes for datagrams and checks, and takes little memory',
  { n: 3, hello: 1000, hold: 4000, started: false,
    patch(config) { delete config.groups[0].checks[0].interval_ms; } },
  async (cluster, t) => {
    for (const host of cluster.hosts) {
      host.program = RELEASE; // a sanitizer costs more than the agent
      host.startAgent();
    }
    await cluster.until(now(), converged(cluster.names), { timeout: 30000, what: 'the cold start' });
    for (const { poller } of cluster.hosts) poller.kill('SIGSTOP');
    await sleep(3000); // what the pollers asked for is over
    const before = cluster.hosts.map(look);
    await sleep(SECONDS * 1000);
    const after = cluster.hosts.map(look);
    for (const { poller } of cluster.hosts) poller.kill('SIGCONT');
    after.forEach((use, k) => {
      const more = (what) => (use[what] - before[k][what]) / ((use.at - before[k].at) / 1000);
      const allowed = more('datagrams') + 1 + 3;
      t.diagnostic(`${more('wakes').toFixed(1)} wake-ups a second, allowed ${allowed.toFixed(1)}; ${
        Math.round(more('cpu_ms') * 60)} ms of CPU a minute; ${use.anonymous_kb} KB of anonymous memory`);
      assert.ok(more('wakes') <= 1.5 * allowed, 'it wakes for nothing');
      assert.ok(use.anonymous_kb <= 3072, `${use.anonymous_kb} KB of anonymous memory`);
    });
  });
