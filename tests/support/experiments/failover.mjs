// An AVG is lost, stopped or paused, and the time is taken. Each function does one run on a
// converged cluster and leaves it converged. Times in ms.
import {
  actives, converged, equalPools, moves, oneAvg, outOfPools, servedBy, takeovers, wrongs,
} from '../cluster/predicates.mjs';
import { now, sleep } from '../cluster/sh.mjs';

const PATIENCE = 20000;

const namesOf = (hosts) => hosts.map(({ name }) => name);

/** A moment at random within one hello, so that runs do not all begin in step. */
const anyPhase = (cluster) => sleep(Math.random() * cluster.hello);

/** A prepared cluster whose agents do not run yet: until it has one AVG, and equal pools. */
export async function coldStart(cluster) {
  const { names, timeline } = cluster;
  const at = now();
  for (const host of cluster.hosts) host.startAgent();
  await cluster.until(at, converged(names), { timeout: PATIENCE, what: 'the cold start' });
  await sleep(500);
  const equal = equalPools(names);
  const served = servedBy(names, names);
  return {
    avg_ms: timeline.settled(at, oneAvg(names)) - at,
    pools_ms: timeline.settled(at, (world) => equal(world) && served(world)) - at,
  };
}

async function newAvg(cluster, at, old) {
  const rest = namesOf(cluster.others(old));
  await cluster.until(at, oneAvg(rest), { timeout: PATIENCE, what: 'a new AVG' });
  return cluster.timeline.first(at, (world) => actives(world, rest).length > 0) - at;
}

/** Until another leads, and until the gateway of the lost one is out of every other pool. */
async function failover(cluster, at, old) {
  const avg_ms = await newAvg(cluster, at, old);
  const out = outOfPools(namesOf(cluster.others(old)), old.name);
  await cluster.until(at, out, { timeout: PATIENCE, what: 'pools without the lost gateway' });
  return { avg_ms, pool_ms: cluster.timeline.settled(at, out) - at };
}

/** Agent and BFF of the AVG are killed together. */
export async function crashAvg(cluster) {
  const old = cluster.avg();
  await anyPhase(cluster);
  const result = await failover(cluster, old.crash(), old);
  await cluster.revive(old);
  return result;
}

/** Stops the host's agent for up to `ms` again and again, until the signal aborts. */
async function keepPausing(host, ms, signal) {
  while (!signal.aborted) {
    await sleep(20 + Math.random() * 480);
    host.kill('SIGSTOP');
    await sleep(Math.random() * ms);
    host.kill('SIGCONT');
  }
}

/** From the logs, because a poller can miss a leader that yields within milliseconds. */
const loggedTakeovers = (hosts) =>
  hosts.flatMap((host) => host.agentLog().match(/ -> Active /g) ?? []).length;

/** As crashAvg(), while every agent keeps pausing for up to `ms`.
 *  avg_ms: until all follow one AVG for good; takeovers: how many that took */
export async function crashBusyAvg(cluster, ms) {
  const { timeline, hold } = cluster;
  const old = cluster.avg();
  const others = cluster.others(old);
  const before = loggedTakeovers(others);
  const busy = new AbortController();
  const pausing = cluster.hosts.map((host) => keepPausing(host, ms, busy.signal));
  await sleep(hold);
  const at = old.crash();
  await sleep(3 * hold);
  busy.abort();
  await Promise.all(pausing);
  const { pool_ms } = await failover(cluster, at, old);
  const avg_ms = timeline.settled(at, oneAvg(namesOf(others))) - at;
  const result = { avg_ms, pool_ms, takeovers: loggedTakeovers(others) - before };
  await cluster.revive(old);
  return result;
}

/** The cable of the AVG's host is pulled out. Its processes live on. */
export async function cutAvg(cluster) {
  const old = cluster.avg();
  await anyPhase(cluster);
  const at = now();
  cluster.net.cable(old.i, 'down');
  const result = await failover(cluster, at, old);
  const healed = now();
  cluster.net.cable(old.i, 'up');
  await cluster.until(healed, converged(cluster.names), { timeout: PATIENCE, what: 'the heal' });
  return result;
}

/** SIGTERM of the AVG, whose BFF serves on.
 *  failures: answers of /pool elsewhere that were errors, or did not have every gateway */
export async function stopAvg(cluster) {
  const { timeline } = cluster;
  const old = cluster.avg();
  const rest = namesOf(cluster.others(old));
  await anyPhase(cluster);
  const at = old.kill('SIGTERM');
  const avg_ms = await newAvg(cluster, at, old);
  const exit = await old.agent.exited;
  const exit_ms = now() - at;
  await sleep(200);
  const errors = rest.flatMap((name) => timeline.seen(name, 'pool', at)
    .filter(({ code }) => code !== 200)
    .map(({ code, error, body }) => `${name}: ${code} ${error ?? body}`));
  const facts = cluster.hosts.map(({ url }) => ({ url, weight: 100, from: at, to: Infinity }));
  const failures = [...errors, ...wrongs(timeline, rest, facts)];
  await cluster.revive(old);
  return { avg_ms, exit_ms, code: exit.code, failures };
}

/** The BFF of `host` dies and returns, its agent lives. */
export async function loseBff(cluster, host) {
  const { names, timeline } = cluster;
  const before = cluster.avg().name;
  await sleep(Math.random() * host.config.groups[0].checks[0].interval_ms);
  const at = now();
  host.bff.kill('SIGKILL');
  const out = outOfPools(names, host.name);
  await cluster.until(at, out, { timeout: PATIENCE, what: `pools without ${host.name}` });
  const out_ms = timeline.settled(at, out) - at;
  await sleep(500);
  await host.startBff();
  const back = now();
  await cluster.until(back, converged(names), { timeout: PATIENCE, what: 'its return' });
  return {
    out_ms,
    back_ms: timeline.settled(back, converged(names)) - back,
    avg_kept: cluster.avg().name === before,
  };
}

/** The AVG's agent is stopped for `ms` and goes on.
 *  back_ms: from then until all follow one AVG; returned: it was AVG again after it knew better. */
export async function pauseAvg(cluster, ms) {
  const old = cluster.avg();
  const { names, timeline, hold, hello } = cluster;
  const others = namesOf(cluster.others(old));
  const at = old.kill('SIGSTOP');
  await Promise.all([old.agent.stopped(), sleep(ms)]);
  const on = now();
  const stopped_ms = on - at;
  old.kill('SIGCONT');
  await cluster.until(on, converged(names), { timeout: PATIENCE, stable: hold + 2 * hello,
    what: 'one AVG after the pause' });
  await sleep(hold);
  // Its HTTP threads show the old state until its loop has run: from when on does it know better?
  const knows = timeline.first(on, (world) => {
    const { d } = world.get(old.name).status;
    return d !== null && d.groups[0].state !== 'Active';
  });
  return {
    stopped_ms,
    takeovers: takeovers(timeline, others, at),
    moves: moves(timeline, names, at),
    back_ms: timeline.settled(on, oneAvg(names)) - on,
    returned: takeovers(timeline, [old.name], knows ?? on).length > 0,
    servedOldAsFresh: timeline.asked(old.name, 'pool', on)
      .filter((seen) => seen.json && !seen.stale && seen.json.avg === old.name).length > 0,
    old: old.name,
    avg: cluster.avg().name,
  };
}

/** Agent and BFF of the AVG are killed and started again.
 *  takeovers: after that */
export async function restartAvg(cluster) {
  const old = cluster.avg();
  const { names, timeline, hold } = cluster;
  await failover(cluster, old.crash(), old);
  await sleep(2 * hold); // with preempt on, a third may still take the role from the standby
  const at = now();
  await cluster.revive(old);
  await sleep(3 * hold);
  return { old: old.name, avg: cluster.avg().name, takeovers: takeovers(timeline, names, at) };
}
