// Links that work in one direction only, and links that lose datagrams.
import assert from 'node:assert/strict';
import { HELLO_MS, HOLD_MS } from '../../support/cluster/config.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { oneAvg, weighs } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { cutAgents, loss, randomCuts } from '../../support/experiments/partition.mjs';
import { until } from '../../support/wait.mjs';

// An AVG that hears a node no more lists it for a hold, and its claim lives for another one.
const PARTED_MS = 2 * HOLD_MS + 5 * HELLO_MS;
const HEALED_MS = HOLD_MS + 3 * HELLO_MS;

function check(t, cluster, result) {
  t.diagnostic(`cuts ${result.cuts.map((cut) => cut.join('>')).join(' ')}`);
  within(t, 'one AVG in each part', result.parted_ms, PARTED_MS);
  within(t, 'one AVG after the heal', result.healed_ms, HEALED_MS);
  assert.deepEqual(result.wrong, [], 'a gateway that serves lost its weight');
  assert.equal(result.avg, result.heir, 'the AVG after the heal');
  // A host sends its own hellos, some of them to each other host by itself, and passes on theirs.
  assert.ok(result.load <= 2 * cluster.hosts.length, `${result.load} times the hellos due`);
}

clusterTest('every single one-way cut among three', { n: 3 }, async (cluster, t) => {
  for (const a of [1, 2, 3])
    for (const b of [1, 2, 3])
      if (a !== b) check(t, cluster, await cutAgents(cluster, [[a, b]], 2500));
});

clusterTest('random one-way cuts among four', { n: 4 }, async (cluster, t) => {
  const first = Number(process.env.GLBP_SEED ?? 7);
  for (let seed = first; seed < first + 3; seed++) {
    t.diagnostic(`seed ${seed}: GLBP_SEED=${seed} begins here`);
    check(t, cluster, await cutAgents(cluster, randomCuts(4, seed), 4000));
  }
});

clusterTest('an AVG that hears nobody is replaced', { n: 3 }, async (cluster, t) => {
  const deaf = cluster.avg();
  const rest = cluster.others(deaf).map(({ name }) => name);
  const at = now();
  cluster.net.cut(cluster.others(deaf).map(({ i }) => [i, deaf.i]));
  const took = await cluster.until(at, (world) => oneAvg(rest)(world)
    && world.get(deaf.name).pool.json?.majority === false, { timeout: 10000, stable: HOLD_MS,
    what: 'another AVG, and the deaf one in the minority' });
  within(t, 'another AVG', took - at, PARTED_MS);
});

clusterTest('a newcomer that is deaf at first disturbs nobody', { n: 3, started: false },
  async (cluster) => {
    const [late, ...rest] = cluster.hosts;
    const names = rest.map(({ name }) => name);
    late.config.groups[0].priority = 200;
    rest.forEach((host) => host.startAgent());
    await cluster.until(now(), oneAvg(names), { timeout: 10000, stable: 500, what: 'two nodes' });
    const before = cluster.timeline.world().get(names[0]).status.d.groups[0].avg;
    const at = now();
    cluster.net.cut(rest.map(({ i }) => [i, late.i]));
    late.startAgent();
    await cluster.until(at, oneAvg([late.name]), { timeout: 30000, stable: 2 * HOLD_MS, what: 'the newcomer leads itself' });
    cluster.net.heal();
    await cluster.until(now(), oneAvg(cluster.names), { timeout: 10000, stable: HOLD_MS,
      what: 'three nodes' });
    const changed = cluster.timeline.first(at, (world) => names.some((name) =>
      world.get(name).status.d.groups[0].avg !== before));
    assert.equal(changed, null, 'the AVG changed');
  });

clusterTest('a member that its AVG does not hear: what it says is in every pool at once', { n: 4 },
  async (cluster, t) => {
    const { names, timeline } = cluster;
    const avg = cluster.avg();
    const [host] = cluster.others(avg);
    const hears = async () => (await avg.status()).groups[0].members
      .find(({ node }) => node === host.name).direct;
    cluster.net.cut([[host.i, avg.i]]);
    await until('the AVG to stop hearing it', async () => !(await hears()), 10000);
    await sleep(HOLD_MS); // it takes four hellos of the AVG that do not list it

    const steps = [
      ['drain', () => host.ctl('drain', 'web'), 0, ({ draining }) => draining],
      ['undrain', () => host.ctl('undrain', 'web'), 100, ({ draining }) => !draining],
      ['its BFF answers 503', () => host.fault({ status: 503 }), 0, ({ eligible }) => !eligible],
      ['its BFF is well', () => host.fault({ status: 0 }), 100, ({ eligible }) => eligible],
      ['weight 40', () => host.ctl('weight', 'web', '40'), 40, ({ weight }) => weight === 40],
    ];
    for (const [what, step, weight, knows] of steps) {
      const at = now();
      await step();
      const told = await cluster.until(at, weighs(names, host.name, weight),
        { timeout: 10000, what });
      // Its own poller may be the last to see it.
      const known = timeline.first(at, (world) => knows(world.get(host.name).status.d.groups[0])) ?? told;
      within(t, `${what}: in every pool after the member knew it`, told - known, 500);
    }
  });

clusterTest('20 % loss for 15 s', { n: 3 }, async (cluster) => {
  const result = await loss(cluster, 20, 15000);
  assert.deepEqual(result.moves, []);
  assert.ok(result.takeovers.length <= 1, JSON.stringify(result.takeovers));
});
