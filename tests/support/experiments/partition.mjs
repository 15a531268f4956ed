// Cuts between the agents while browsers reach every gateway, and loss. Times in ms.
import { actives, converged, equalPools, moves, oneAvg, takeovers, wrongs }
  from '../cluster/predicates.mjs';
import { nodeName } from '../cluster/config.mjs';
import { now, sleep } from '../cluster/sh.mjs';

const PATIENCE = 20000;

/** Hosts that reach each other by links that work both ways, as lists. */
export function components(hosts, cuts) {
  const cut = new Set(cuts.map(([from, to]) => `${from}>${to}`));
  const joined = (a, b) => !cut.has(`${a}>${b}`) && !cut.has(`${b}>${a}`);
  const left = new Set(hosts);
  const parts = [];
  for (const host of hosts) {
    if (!left.delete(host)) continue;
    const part = [host];
    for (const a of part)
      for (const b of [...left].filter((other) => joined(a, other))) {
        left.delete(b);
        part.push(b);
      }
    parts.push(part);
  }
  return parts;
}

/** The cuts that part the hosts, e.g. [[1], [2, 3]]. */
export const between = (parts) => parts.flatMap((part) => parts.filter((other) => other !== part)
  .flatMap((other) => part.flatMap((a) => other.map((b) => [a, b]))));

/** A generator of repeatable choices (mulberry32): the seed is printed with the result. */
export function random(seed) {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), state | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Some of the one-way links among n hosts, each cut with probability 0.35. */
export function randomCuts(n, seed) {
  const next = random(seed);
  const cuts = [];
  for (let a = 1; a <= n; a++)
    for (let b = 1; b <= n; b++) if (a !== b && next() < 0.35) cuts.push([a, b]);
  return cuts;
}

/** One AVG in each part. A host that is alone in its part leads only if it hears no other one. */
function onePerPart(hosts, cuts, parts) {
  const cut = new Set(cuts.map(([from, to]) => `${from}>${to}`));
  const hears = (host) => hosts.some((other) => other !== host && !cut.has(`${other}>${host}`));
  return (world) => parts.every((part) => {
    const n = actives(world, part.map(nodeName)).length;
    return n === 1 || (n === 0 && part.length === 1 && hears(part[0]));
  });
}

/** True if the host has led since before it met another one, which makes its claim the youngest (rule C4). */
function claimedAlone(host) {
  const log = host.agentLog();
  return log.lastIndexOf('-> Active') < log.search(/MEMBER: .* joined/);
}

/** Of the AVGs of the largest parts the one that leads for longest, by its own word. */
async function heir(cluster, parts) {
  const size = Math.max(...parts.map(({ length }) => length));
  const world = cluster.timeline.world();
  const avgs = parts.filter(({ length }) => length === size)
    .flatMap((part) => actives(world, part.map(nodeName)));
  const terms = await Promise.all(avgs.map(async (name) => ({ name,
    since: claimedAlone(cluster.host(name)) ? Infinity : (await cluster.host(name).status()).groups[0].since_ms })));
  return terms.sort((a, b) => a.since - b.since)[0]?.name;
}

/**
 * The agents' datagrams are cut from a to b for each [a, b] of `cuts`, for `ms`; HTTP stays open.
 *   parts     the hosts that are connected both ways
 *   parted_ms from the cut until each part had one AVG up to its end; NaN: it had not
 *   changes   nodes that took the AVG role during the cut, and when
 *   load      datagrams of the busiest host once all had settled, over the hellos due to it
 *   wrong     pools in which a gateway did not have its weight, the heal included
 *   healed_ms from the heal until one AVG and equal pools
 *   heir, avg the host that was to lead then, and the one that does
 */
export async function cutAgents(cluster, cuts, ms) {
  const { hold, hello, names, timeline, net } = cluster;
  const hosts = cluster.hosts.map(({ i }) => i);
  const parts = components(hosts, cuts);
  const facts = cluster.hosts.map(({ url }) => ({ url, weight: 100, from: now(), to: Infinity }));
  const at = now();
  net.cut(cuts);
  await sleep(Math.min(ms / 2, hold + 3 * hello));
  const mark = now();
  const before = hosts.map((i) => net.sent(i));
  await sleep(at + ms - now());
  const due = (now() - mark) / hello;
  const load = Math.max(...hosts.map((i, k) => net.sent(i) - before[k])) / due;
  const expected = await heir(cluster, parts);
  const healed = now();
  const parted = timeline.settled(at, onePerPart(hosts, cuts, parts), healed);
  net.heal();
  const agreed = oneAvg(names);
  const equal = equalPools(names);
  await cluster.until(healed, converged(names), { timeout: PATIENCE, stable: hold + 3 * hello,
    what: 'the heal' });
  return {
    cuts,
    parts,
    parted_ms: parted === null ? NaN : parted - at,
    changes: takeovers(timeline, names, at, healed)
      .map(({ t, name }) => `${name} at ${Math.round(t - at)} ms`),
    load,
    wrong: wrongs(timeline, names, facts),
    healed_ms: timeline.settled(healed, (world) => agreed(world) && equal(world)) - healed,
    heir: expected,
    avg: cluster.avg().name,
  };
}

/** `percent` of the datagrams are lost for `ms`. */
export async function loss(cluster, percent, ms) {
  const { names, timeline } = cluster;
  const at = now();
  cluster.net.loss(percent);
  await sleep(ms);
  const end = now();
  cluster.net.heal();
  return { moves: moves(timeline, names, at, end), takeovers: takeovers(timeline, names, at, end) };
}
