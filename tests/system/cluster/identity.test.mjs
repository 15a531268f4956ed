// Two nodes have one name, a name moves to another host, a process comes and goes quickly.
import assert from 'node:assert/strict';
import { HELLO_MS, HOLD_MS } from '../../support/cluster/config.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { converged, moves, takeovers } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';

const ROUNDS = Number(process.env.GLBP_ROUNDS ?? 10);

clusterTest('a second node of the same name waits and says why', { n: 3, started: false },
  async (cluster, t) => {
    const [first, other, second] = cluster.hosts;
    const { timeline } = cluster;
    second.config.node = first.name;
    const start = now();
    first.startAgent();
    other.startAgent();
    const two = [first.name, other.name];
    await cluster.until(start, converged(two), { timeout: 10000, stable: 500, what: 'two nodes' });
    const before = timeline.world().get(other.name).pool.body;
    const at = now();
    second.startAgent();
    const initial = (world) => world.get(second.name).status.d?.groups[0].state === 'Initial';
    await cluster.until(at, initial, { timeout: 20000, stable: 2 * HOLD_MS, what: 'Initial' });
    assert.deepEqual(takeovers(timeline, two, at), []);
    assert.deepEqual(moves(timeline, two, at), []);
    assert.equal(timeline.world().get(other.name).pool.body, before);

    assert.match(second.agentLog(), /DUPNODE.*bff-1/);
    assert.match((await second.status()).groups[0].reason, /another node has its name/);
    assert.equal((await second.get('/ready')).code, 503);
    const shown = second.ctl('status');
    assert.match(shown.stdout, /Initial/);
    assert.match(shown.stdout, /bff-1/);

    const killed = first.crash();
    const joined = await cluster.until(killed, (world) => !initial(world)
      && world.get(other.name).status.d.groups[0].alive.includes(first.name), { timeout: 10000,
      what: 'its turn' });
    within(t, 'the second one joins', joined - killed, HOLD_MS + 3 * HELLO_MS);
  });

clusterTest('a name moves to another host at once after a goodbye', { n: 3, started: false },
  async (cluster, t) => {
    const [first, other, second] = cluster.hosts;
    second.config.node = first.name;
    first.startAgent();
    other.startAgent();
    await cluster.until(now(), converged([first.name, other.name]), { timeout: 10000, stable: 300,
      what: 'two nodes' });
    const entry = (world) => world.get(other.name).pool.json?.gateways
      .find(({ id, state }) => id === first.name && state === 'active');
    const before = entry(cluster.timeline.world());
    first.kill('SIGTERM');
    await first.agent.exited;
    const at = now();
    second.startAgent();
    const moved = await cluster.until(at, (world) => entry(world)?.url === second.url,
      { timeout: 20000, what: 'its entry with the new url' });
    assert.equal(entry(cluster.timeline.world()).slot, before.slot, 'it keeps its number');
    within(t, 'the new url is in the pool', moved - at, 1000);
  });

clusterTest('an agent is killed and started ten times: one entry, one number', { n: 3 },
  async (cluster) => {
    const { names, timeline } = cluster;
    const host = cluster.others(cluster.avg())[0];
    const others = cluster.others(host).map(({ name }) => name);
    const at = now();
    const incarnation = (world) => world.get(host.name).status.d?.incarnation;
    for (let run = 0; run < ROUNDS; run++) {
      const old = incarnation(timeline.world());
      host.kill('SIGKILL');
      await host.agent.exited;
      await sleep(150 * run / ROUNDS);
      host.startAgent();
      await cluster.until(now(), (world) => incarnation(world) !== old && converged(names)(world),
        { timeout: 10000, what: 'it is back' });
    }
    assert.deepEqual(takeovers(timeline, others, at), []);
    assert.deepEqual(moves(timeline, others, at), []);
  });
