// Whatever becomes of the gateways, each pool that an agent serves is as docs/pool.schema.json says, and has the real values.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { logs } from '../../support/cluster/operator.mjs';
import { weighs } from '../../support/cluster/predicates.mjs';
import { now, run } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';

const ROOT = new URL('../../../', import.meta.url);
const AJV = new URL('client/node_modules/ajv/dist/2020.js', ROOT);
const SLOW_MS = 100;

/** A validator that refuses fields, too, which the schema does not name. */
async function validator() {
  if (!existsSync(AJV)) run('npm', ['ci', '--no-audit', '--no-fund', '--prefix', fileURLToPath(new URL('client', ROOT))]);
  const { default: Ajv } = await import(AJV);
  const schema = JSON.parse(readFileSync(new URL('docs/pool.schema.json', ROOT), 'utf8'));
  schema.additionalProperties = schema.$defs.gateway.additionalProperties = false;
  return new Ajv({ allErrors: true, allowUnionTypes: true }).compile(schema);
}

clusterTest('each pool is as the schema says, whatever happens', { n: 4, patch(config, i) {
  config.groups[0].labels = { site: i > 2 ? 'lon' : 'fra', version: `2.4.${i}` };
} }, async (cluster, t) => {
  const valid = await validator();
  const [first, second, third, fourth] = cluster.hosts;
  const seen = (host, weight, state) => cluster.until(now(), weighs([first.name], host.name, weight, state),
    { timeout: 10000, what: `${host.name} is ${state}` });
  first.ctl('drain', 'web');
  await seen(first, 0, 'draining');
  await second.fault({ status: 503 });
  await seen(second, 0, 'down');
  third.kill('SIGKILL');
  await seen(third, 100, 'suspect');
  fourth.crash();
  await seen(fourth, 0, 'down');
  const pools = new Map(cluster.timeline.events.flatMap(({ seen: { json, body } }) => (json ? [[body, json]] : [])));
  t.diagnostic(`${pools.size} pools`);
  for (const [body, pool] of pools) assert.ok(valid(pool), `${JSON.stringify(valid.errors)}\n${body}`);
  const states = new Set([...pools.values()].flatMap(({ gateways }) => gateways.map(({ state }) => state)));
  assert.deepEqual([...states].sort(), ['active', 'down', 'draining', 'suspect']);
});

clusterTest('each field of the pool has the value that was configured, measured or elected', { n: 2, started: false, hello: 200, hold: 1500, patch(config, i) {
  Object.assign(config.groups[0], { load_balancing: 'host-dependent', refresh_ms: 7000, weight: 10 * i, labels: { rack: `r${i}` } });
} }, async (cluster) => {
  const { hosts, hosts: [first, slow] } = cluster;
  first.startAgent();
  const alone = await eventually(() => first.json('/pool', 8080));
  assert.deepEqual([alone.lone, alone.members, alone.avg, alone.standby], [true, 1, first.name, '']);

  await slow.fault({ slow_ms: SLOW_MS });
  await cluster.revive(slow);
  const { term, avg, version, gateways } = await eventually(async () => {
    const pool = await slow.json('/pool', 8080);
    const [standby] = cluster.others(cluster.avg());
    assert.deepEqual(pool, {
      group: 'web', id: 10, term: pool.term, avg: cluster.avg().name, version: pool.version, standby: standby.name,
      load_balancing: 'host-dependent', members: 2, majority: true, lone: false, degraded: false, refresh_ms: 7000, hold_ms: 1500,
      gateways: hosts.map(({ i, name, url }, k) => ({
        slot: i, id: name, url, weight: 10 * i, alive: true, latency: pool.gateways[k].latency, state: 'active', labels: { rack: `r${i}` },
      })),
      agents: hosts.map(({ i }) => `http://${ip4(i)}:8080/pool/web`),
    });
    const printed = JSON.parse(first.ctl('pool', '--json').stdout);
    assert.deepEqual(printed, { ...pool, confirmed_age_ms: printed.confirmed_age_ms });
    return pool;
  });

  // Node's timers may fire a little early.
  const { latency } = gateways[1];
  assert.ok(latency >= 0.9 * SLOW_MS && latency < 100 * SLOW_MS, `a latency of ${latency} ms`);
  await logs(cluster.host(avg), new RegExp(`-6-STATECHANGE: web Grp 10 state \\w+ -> Active .* term ${term}$`, 'm'));
  await logs(slow, new RegExp(`-6-AVG: web Grp 10 AVG is ${avg}, `));
  // A table that changes only a latency is not logged.
  await logs(slow, new RegExp(`-6-POOL: web Grp 10 table ${term}.${avg}.(${version}|${version - 1}), gateways in rotation: 2`));
  await logs(slow, /-6-MEMBER: web Grp 10 member bff-1 joined from 10\.77\.0\.1\b/);
});
