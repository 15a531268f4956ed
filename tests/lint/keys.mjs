// The table of config keys in docs/config.md is what `glbpd --print-keys` prints, and
// docs/gateway.schema.json is what `glbpd --print-schema` prints.
//   node tests/lint/keys.mjs --write    updates both
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtAgent, finish, read, ROOT } from './files.mjs';

const PLACE = /(<!-- keys:[^\n]*-->\n)([\s\S]*?)(<!-- \/keys -->)/;
const path = 'docs/config.md';

const glbpd = builtAgent();
if (!glbpd) finish([{ path, line: 1, text: 'no glbpd to compare with: build it first' }]);
const { stdout, status } = spawnSync(glbpd, ['--print-keys'], { encoding: 'utf8' });
const page = read(path);
const place = PLACE.exec(page);
const wanted = `\n${stdout.trim()}\n\n`;
if (status !== 0 || !place)
  finish([{ path, line: 1, text: place ? `${glbpd} --print-keys failed`
    : 'the marks of the table of keys are gone: put them back' }]);
if (process.argv.includes('--write')) writeFileSync(join(ROOT, path), page.replace(PLACE,
  (_, begin, before, end) => begin + wanted + end));
else if (place[2] !== wanted)
  finish([{ path, line: page.slice(0, place.index).split('\n').length,
    text: 'the table of keys is old: node tests/lint/keys.mjs --write' }]);

const schemaPath = 'docs/gateway.schema.json';
const schema = execFileSync(glbpd, ['--print-schema'], { encoding: 'utf8' });
if (process.argv.includes('--write')) writeFileSync(join(ROOT, schemaPath), schema);
else if (read(schemaPath) !== schema)
  finish([{ path: schemaPath, line: 1, text: 'the schema is out of date: node tests/lint/keys.mjs --write' }]);
