// Whatever becomes of the gateways, each pool that an agent serves is as docs/pool.schema.json says.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { weighs } from '../../support/cluster/predicates.mjs';
import { now, run } from '../../support/cluster/sh.mjs';

const ROOT = new URL('../../../', import.meta.url);
const AJV = new URL('client/node_modules/ajv/dist/2020.js', ROOT);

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
