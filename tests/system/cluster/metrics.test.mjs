// docs/metrics.md lists exactly the metrics of the agent.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { clusterTest } from '../../support/cluster/testing.mjs';

const ROOT = new URL('../../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, ROOT), 'utf8');
const found = (text, pattern) => [...new Set([...text.matchAll(pattern)].map(([, name]) => name))].sort();

const page = read('docs/metrics.md');
const documented = new Map([...page.matchAll(/^\| `(\w+)` \| (gauge|counter) \|([^|]*)\|/gm)]
  .map(([, name, type, labels]) => [name, { type, labels: found(labels, /`(\w+)`/g) }]));

// From the source, because some metrics appear only with certain settings.
test('every metric is documented, and every documented metric exists', () => {
  const source = readdirSync(new URL('agent/render', ROOT)).map((name) => read(`agent/render/${name}`)).join('');
  assert.deepEqual([...documented.keys()].sort(), found(source, /(?<!\\|put_label\(out, )"((?:glbp|process)_\w+)["{]/g));
});

clusterTest('the documented types, labels and reject reasons are those served', { n: 2 }, async ({ hosts: [host] }) => {
  const { code, body } = await host.get('/metrics', { port: 8081 });
  assert.equal(code, 200);
  for (const [, name, type] of body.matchAll(/^# TYPE (\w+) (\w+)$/gm)) assert.equal(documented.get(name)?.type, type, name);
  for (const [, name, rest] of body.matchAll(/^(\w+)(.*)$/gm))
    assert.deepEqual(documented.get(name).labels, found(rest, /(\w+)="/g), name);
  assert.deepEqual(found(body, /\{reason="(\w+)"/g).filter((reason) => !page.includes(`\`${reason}\``)), []);
});
