// The manual's named blocks, for shell scripts.
//
//   node code-blocks.mjs NAME                  prints that block
//   node code-blocks.mjs --into DIR NAME...    writes the steps of a procedure to DIR/01.LANGUAGE and so on
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { codeBlock, codeSteps } from './manual.mjs';

const { values: { into }, positionals: names } = parseArgs({ options: { into: { type: 'string' } }, allowPositionals: true });

if (into) {
  mkdirSync(into, { recursive: true });
  codeSteps(...names).forEach(({ language, code }, k) => writeFileSync(join(into, `${String(k + 1).padStart(2, '0')}.${language}`), code));
} else {
  assert.equal(names.length, 1, 'name one block, or add --into DIR');
  process.stdout.write(codeBlock(names[0]));
}
