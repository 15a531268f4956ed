// docs/metrics.md describes the metrics that an agent serves. tests/lint/metrics.mjs compares its rows with the source.
import assert from 'node:assert/strict';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { readPage } from '../../support/markdown.mjs';

const found = (text, pattern) => [...new Set([...text.matchAll(pattern)].map(([, name]) => name))].sort();

const page = readPage('docs/metrics.md');
const documented = new Map([...page.text.matchAll(/^\| `(\w+)` \| (gauge|counter) \|([^|]*)\|/gm)]
  .map(([, name, type, labels]) => [name, { type, labels: found(labels, /`(\w+)`/g) }]));

clusterTest('the documented types, labels and reject reasons are those served', { n: 2 }, async ({ hosts: [host] }) => {
  const { code, body } = await host.get('/metrics', { port: 8081 });
  assert.equal(code, 200);
  assert.match(body, /^# TYPE glbp_state gauge$/m);
  for (const [, name, type] of body.matchAll(/^# TYPE (\w+) (\w+)$/gm)) assert.equal(documented.get(name)?.type, type, name);
  for (const [, name, rest] of body.matchAll(/^(\w+)(.*)$/gm))
    assert.deepEqual(documented.get(name).labels, found(rest, /(\w+)="/g), name);
  assert.deepEqual(found(body, /\{reason="(\w+)"/g).filter((reason) => !page.spans.includes(reason)), []);
});
