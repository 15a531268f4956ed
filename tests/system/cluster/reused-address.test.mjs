// Another machine that gets the address of a lost host receives no traffic (rule G23).
import assert from 'node:assert/strict';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { doctorSays } from '../../support/cluster/operator.mjs';
import { outOfPools, weighs } from '../../support/cluster/predicates.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { until } from '../../support/wait.mjs';

const namesOf = (hosts) => hosts.map(({ name }) => name);

/** Waits until the hosts' pools give `lost` no weight, and have kept it out for several rounds of probes. */
const staysOut = (cluster, hosts, lost, what) =>
  cluster.until(now(), outOfPools(namesOf(hosts), lost.name), { timeout: 30000, stable: 3 * HOLD_MS, what });

clusterTest('a machine with the address of a lost host stays out, also under a new leader', { n: 3 }, async (cluster) => {
  const leader = cluster.avg();
  const [lost, heir] = cluster.others(leader);
  cluster.net.isolate(lost.i);
  lost.crash();
  await staysOut(cluster, [leader, heir], lost, 'the power cut');
  await doctorSays(leader, new RegExp(`${lost.name} does not respond at all`));

  await lost.startBff();
  cluster.net.uncut();
  await staysOut(cluster, [leader, heir], lost, 'the other machine stays out');
  for (const host of [leader, heir]) {
    const { input } = await doctorSays(host, new RegExp(`the agent of ${lost.name} is silent; its gateway's URL responds again.*start the agent there`));
    assert.doesNotMatch(input, /does not respond at all/);
  }

  leader.kill('SIGKILL');
  await until('the election', async () => (await heir.json('/pool')).avg === heir.name);
  await staysOut(cluster, [heir], lost, 'it stays out under the next leader');

  await leader.agent.exited;
  leader.startAgent();
  await cluster.revive(lost);
});

// What holds port 3000 while the BFF restarts. A container's port mapping accepts each connection and closes it.
const MEANWHILE = {
  'nothing listens': undefined,
  'its port closes each connection': 'require("net").createServer((socket) => socket.destroy()).listen(3000)',
  'its port accepts and never responds': 'require("net").createServer((socket) => socket.on("error", () => {})).listen(3000)',
};

for (const [name, script] of Object.entries(MEANWHILE)) {
  clusterTest(`a BFF that restarts while its agent is dead returns, if meanwhile ${name}`, { n: 3 }, async (cluster) => {
    const [host] = cluster.others(cluster.avg());
    const others = cluster.others(host);
    host.crash();
    await host.bff.exited;
    const standIn = script && new Process(host.argv(['node', '-e', script]), { log: host.log('stand-in') });
    try {
      await staysOut(cluster, others, host, 'the restart');
      assert.ok(!standIn?.exit, 'the stand-in holds the port');
    } finally {
      standIn?.kill('SIGKILL');
      await standIn?.exited;
    }

    await host.startBff();
    await cluster.until(now(), weighs(namesOf(others), host.name, 100, 'suspect'), { timeout: 30000, what: 'the return' });
  });
}
