// Predicates over a world (timeline.mjs), each for a list of host names.

const group = (world, name) => world.get(name)?.status.d?.groups[0];
const pool = (world, name) => world.get(name)?.pool.json;

/** Names among `names` whose agent says it is Active. */
export const actives = (world, names) =>
  names.filter((name) => group(world, name)?.state === 'Active');

/** Exactly one AVG, and everyone follows it. */
export const oneAvg = (names) => (world) => {
  const [avg, ...more] = actives(world, names);
  return avg !== undefined && more.length === 0
    && names.every((name) => group(world, name)?.avg === avg);
};

/** Two or more say Active at one time. */
export const twoAvgs = (names) => (world) => actives(world, names).length > 1;

/** The same pool, to the byte, on all; none of it stale. */
export const equalPools = (names) => (world) => {
  const first = world.get(names[0]).pool;
  return first.json !== null && names.every((name) => {
    const other = world.get(name).pool;
    return other.body === first.body && !other.stale;
  });
};

/** Every pool has each of `nodes` with a weight, by the word of its agent. */
export const servedBy = (names, nodes) => (world) => names.every((name) => {
  const served = pool(world, name)?.gateways ?? [];
  return nodes.every((node) => served.some((g) => g.id === node && g.weight > 0
    && g.state === 'active'));
});

/** No pool gives `node` a weight, and each has another gateway that gets one. */
export const outOfPools = (names, node) => (world) => names.every((name) => {
  const served = pool(world, name)?.gateways.filter(({ weight }) => weight > 0) ?? [];
  return served.length > 0 && served.every(({ id }) => id !== node);
});

/** Every pool gives `node` that weight, and says that state where one is named. */
export const weighs = (names, node, weight, state) => (world) => names.every((name) =>
  pool(world, name)?.gateways.some((g) => g.id === node && g.weight === weight
    && (state === undefined || g.state === state)));

/** One AVG, one standby when there are two or more, equal pools with everyone in them. */
export const converged = (names) => {
  const agreed = oneAvg(names);
  const equal = equalPools(names);
  const served = servedBy(names, names);
  return (world) => agreed(world) && equal(world) && served(world)
    && (names.length === 1 || names.some((name) => group(world, name).state === 'Standby'));
};

/** What each gateway gets, as one text: equal texts, equal traffic. */
export const shares = ({ gateways }) =>
  gateways.map((g) => `${g.slot}:${g.id}=${g.weight}`).join(' ');

/** Every time that a host became Active in from..to: [{t, name}]. One that does not answer for a
 *  while is taken to be what it was. */
export function takeovers(timeline, names, from, to = Infinity) {
  const list = [];
  const was = new Map();
  timeline.walk(from, to, (t, world) => {
    for (const name of names) {
      const state = group(world, name)?.state;
      if (state === undefined) continue;
      if (state === 'Active' && was.has(name) && was.get(name) !== 'Active') list.push({ t, name });
      was.set(name, state);
    }
  });
  return list;
}

/** Every change of what the gateways get that any of `names` published in from..to, as text. */
export function moves(timeline, names, from, to = Infinity) {
  return names.flatMap((name) => {
    const list = [];
    let before = null;
    for (const { t, seen } of timeline.pools(name, from, to)) {
      const present = shares(seen.json);
      if (before !== null && present !== before)
        list.push(`${name} +${Math.round(t - from)} ms: ${before} => ${present}`);
      before = present;
    }
    return list;
  });
}

/** Pools that do not give a gateway what it must have, as text. An agent that does not answer says
 *  nothing. facts: {url, weight, from, to} each; a url that is not listed has the weight 0. */
export function wrongs(timeline, names, facts) {
  // For a hold a url may stand twice: the entry that gets more counts.
  const weightOf = (json, url) =>
    Math.max(0, ...json.gateways.filter((g) => g.url === url).map(({ weight }) => weight));
  return names.flatMap((name) => timeline.pools(name, 0).flatMap(({ t, end, seen }) => facts
    .filter(({ url, weight, from, to }) => t < to && end > from
      && weightOf(seen.json, url) !== weight)
    .map(({ url, weight, from, to }) => `${name}: ${url} has ${weightOf(seen.json, url)}, not `
      + `${weight}, for ${Math.round(Math.min(end, to) - Math.max(t, from))} ms in `
      + `${seen.json.term}.${seen.json.avg}.${seen.json.version}${seen.stale ? ' (stale)' : ''}`)));
}
