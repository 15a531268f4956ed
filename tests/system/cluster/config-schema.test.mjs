// docs/gateway.schema.json accepts what the agent accepts, and flags typos, types and ranges.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';

const ROOT = new URL('../../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, ROOT), 'utf8');
const Ajv = createRequire(new URL('client/', ROOT))('ajv');
const validate = new Ajv({ allowUnionTypes: true, keywords: ['allowComments', 'allowTrailingCommas'] })
  .compile(JSON.parse(read('docs/gateway.schema.json')));

function assertValid(name, config) {
  assert.ok(validate(config), `${name}: ${JSON.stringify(validate.errors)}`);
}

test('the schema accepts every valid golden config', () => {
  const accepted = readdirSync(new URL('tests/golden/config', ROOT))
    .filter((name) => read(`tests/golden/config/${name}`).endsWith('accepted\n'))
    .map((name) => `tests/golden/config/${name.replace('.txt', '.json')}`);
  assert.ok(accepted.length >= 5);
  for (const path of accepted) {
    const plain = read(path).replace(/(^|\s)\/\/.*|,(?=\s*[\]}])/gm, '').replaceAll('@KEYS@', '/keys');
    assertValid(path, JSON.parse(plain.trim()));
  }
});

test('the schema accepts the alternative forms of values', () => {
  const cases = JSON.parse(read('tests/golden/config-forms.json')).filter((entry) => entry.same_as);
  assert.ok(cases.length > 0);
  for (const { name, text, same_as: canonical } of cases) {
    assertValid(name, canonical);
    if (!/comments|commas|letter case/.test(name)) assertValid(name, JSON.parse(text));
  }
});

test('the schema rejects unknown settings, wrong types and values out of range', () => {
  for (const config of [{ nod: 'a' }, { log: { level: 'loud' } }, { groups: [{ priority: 256 }] },
    { groups: { weight: 0 } }, { groups: { weighting: true } }, { groups: { weighting: { maximum: 1 } } }, { groups: { preempt: 30 } },
    { groups: { priority: 'high' } }, { groups: [{ checks: [{ intervall_ms: 1 }] }] }, { state_dir: 'var' },
    { auth: { keys: [{ id: 1 }] } }, { http: { url: 'bff-1' } }, { http: { admin_on_public: 'maybe' } }])
    assert.equal(validate(config), false, JSON.stringify(config));
});
