// Agents cannot hear each other, but browsers reach every gateway.
import assert from 'node:assert/strict';
import { HELLO_MS, HOLD_MS, nodeName } from '../../support/cluster/config.mjs';
import { logs } from '../../support/cluster/operator.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { between, cutAgents } from '../../support/experiments/partition.mjs';
import { until } from '../../support/wait.mjs';

const CUT_MS = 5000;

// Parts by the order of hosts in which the AVG is the first one.
const CASES = [
  ['the AVG alone, and two', 3, [[0], [1, 2]]],
  ['the AVG and one, and one alone', 3, [[0, 1], [2]]],
  ['all three apart', 3, [[0], [1], [2]]],
  ['the AVG and one, and three', 5, [[0, 1], [2, 3, 4]]],
];

/** The pools of a part say whether it is the majority, and that the gateways beyond a cut, which
 *  began at `at`, have no agent. */
function assertToldApart({ timeline }, n, part, at) {
  const larger = part.length > n / 2;
  const names = part.map(nodeName);
  for (const name of names) {
    const pools = timeline.pools(name, at, at + CUT_MS).map(({ seen }) => seen.json);
    const last = pools.at(-1);
    assert.equal(last.majority, larger, `${name}: majority`);
    assert.ok(!larger || pools.every(({ majority }) => majority), `${name}: once in the minority`);
    const states = last.gateways.map(({ id, state }) => `${id} ${state}`);
    assert.deepEqual(states, last.gateways.map(({ id }) =>
      `${id} ${names.includes(id) ? 'active' : 'suspect'}`), `the pool of ${name}`);
  }
}

for (const [what, n, order] of CASES)
  clusterTest(`agents apart: ${what}`, { n }, async (cluster, t) => {
    const avg = cluster.avg();
    const hosts = [avg, ...cluster.others(avg)].map(({ i }) => i);
    const parts = order.map((part) => part.map((k) => hosts[k]));
    const at = now();
    const result = await cutAgents(cluster, between(parts), CUT_MS);
    assert.deepEqual(result.wrong, [], 'a gateway that serves lost its weight');
    for (const part of parts) assertToldApart(cluster, n, part, at);
    within(t, 'one AVG in each part', result.parted_ms, HOLD_MS + 5 * HELLO_MS);
    within(t, 'one AVG and equal pools after the heal', result.healed_ms, HOLD_MS + 3 * HELLO_MS);
    assert.equal(result.avg, result.heir, 'the AVG after the heal');
    if (parts[0].length < n / 2) await logs(avg, new RegExp(`-4-MINORITY: web Grp 10 ${n - parts[0].length} of ${n} agents are lost`));
    else assert.doesNotMatch(avg.agentLog(), /MINORITY/);
  });

clusterTest('a follower that was alone has no warning left after the heal', { n: 3 },
  async (cluster) => {
    const alone = cluster.others(cluster.avg())[0];
    const others = cluster.others(alone).map(({ i }) => i);
    const untilMinority = (wanted) => {
      let status;
      return until(() => `the condition "minority" to ${wanted ? 'begin' : 'end'}: ${status.warnings.join()}`, async () => {
        status = await alone.status();
        return status.conditions.some(({ code }) => code === 'minority') === wanted;
      }, 10000);
    };
    cluster.net.partition([[alone.i], others]);
    await untilMinority(true);
    // The others hear it first, so that it follows their AVG at its first word.
    const pairs = others.map((i) => `"port${i}" . "port${alone.i}"`).join(', ');
    cluster.net.nft(`flush set bridge glt cut_udp\nadd element bridge glt cut_udp { ${pairs} }`);
    await sleep(HOLD_MS);
    const at = now();
    cluster.net.uncut();
    await cluster.until(at, converged(cluster.names), { timeout: 10000, what: 'one pool' });
    await untilMinority(false);
  });
