// An agent that resumes has hundreds of old datagrams in its socket.
import assert from 'node:assert/strict';
import { oneAvg } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';

const PAUSE_MS = 25000;

const electionsOf = (host) => host.agentLog().match(/STATECHANGE.*(-> Active|Active ->).*/g);

clusterTest('a follower that was paused does not revive the leader that died meanwhile', { n: 5, period: 200 }, async (cluster) => {
  const leader = cluster.avg();
  const { standby } = await leader.json('/pool', 8080);
  const [paused] = cluster.others(leader, cluster.host(standby));
  const rest = cluster.others(leader, paused);
  const agree = (hosts, what) => cluster.until(now(), oneAvg(hosts.map(({ name }) => name)),
    { timeout: 30000, stable: 4 * cluster.hold, what }); // by then, nobody remembers the old claim

  paused.kill('SIGSTOP');
  await sleep(PAUSE_MS);
  leader.crash();
  await agree(rest, 'the failover');
  const before = rest.map(electionsOf);

  paused.kill('SIGCONT');
  await eventually(async () => assert.match((await paused.get('/metrics', { port: 8081 })).body, /^glbp_stall_max_seconds\S+ \d\d/m));
  await agree([...rest, paused], 'the return');
  assert.deepEqual(rest.map(electionsOf), before);
});
