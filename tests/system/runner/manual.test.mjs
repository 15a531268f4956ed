// The check tests/lint/manual.mjs and the reader of named blocks, in a small tree with two pages and a few tests.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

const [CHECK, PRINT] = ['tests/lint/manual.mjs', 'tests/support/code-blocks.mjs'];
const COPIED = [CHECK, PRINT, 'tests/lint/files.mjs', 'tests/support/manual.mjs', 'tests/support/markdown.mjs'];
const block = (info, code) => `\`\`\`${info}\n${code}\n\`\`\`\n`;
const [DRAIN, DRAINED, UNIT] = [block('sh name=drain', 'glbpctl drain'), block('text name=drain-output', 'done'), block('ini name=unit', '[Unit]')];
const PAGE = `# Deploys\n## Steps\n${DRAIN}${DRAINED}Add \`--force\`.\n## Unit\n${UNIT}## Other\n${block('json', '{}')}`;

const FILES = {
  'docs/deploys.md': PAGE,
  'docs/deploys.zh.md': PAGE,
  'docs/modes/setup.md': '# Setup\n## Steps\n',
  'client/test/unit.ts': "codeBlock('unit')",
  'tests/steps.sh': 'node tests/support/code-blocks.mjs --into "$dir/steps" \\\n    drain drain-output || exit 1',
  'tests/force.mjs': `const page = readPage('docs/deploys.md');
    page.section('Steps').spans.find((span) => span.startsWith('--'));`,
};

/** Writes FILES with these changes. Returns the tree's root, and a function that runs a script there. */
function makeTree(t, changed) {
  const root = mkdtempSync(join(tmpdir(), 'glbp-manual-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const path of COPIED) cpSync(path, join(root, path));
  for (const [path, text] of Object.entries({ ...FILES, ...changed })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return { root, run: (...args) => spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' }) };
}

const edited = (from, to) => ({ 'docs/deploys.md': PAGE.replace(from, to) });
const newTest = (source) => ({ 'tests/new.mjs': source });

for (const [name, changed, expected] of [
  ['a deleted block', edited(UNIT, ''), /^client\/test\/unit\.ts:1: the manual must have one block named "unit", but has 0/],
  ['a name on two pages', { 'README.md': UNIT }, /one block named "unit", but has 2/],
  ['a name that no test asks for', edited('```json', '```json name=empty'), /^docs\/deploys\.md:\d+: no test asks for the block "empty"/],
  ['a step without a name', edited(DRAINED, DRAINED + block('sh', 'stop')), /^tests\/steps\.sh:1: .* but are drain, drain-output, the block in line 9/],
  ['swapped steps', edited(DRAIN + DRAINED, DRAINED + DRAIN), /must be drain, drain-output, but are drain-output, drain/],
  ['a renamed heading', edited('## Steps', '## How'), /^tests\/force\.mjs:2: docs\/deploys\.md must have one heading "Steps", but has 0/],
  ['deleted inline code', edited('`--force`', 'force'), /^tests\/force\.mjs:2: no inline code of the manual fits startsWith\('--'\)/],
  ['a wrong name in a list', newTest("codeBlocks(\n  'unit',\n  'units',\n);"), /^tests\/new\.mjs:1: .* named "units", but has 0/],
  ['a wrong name in a recipe', newTest("recipe.take('units');"), /named "units", but has 0/],
  ['a missing recipe', newTest("new Recipe('Units');"), /no page has a heading 'Units'/],
  ['a missing page', newTest("readPage('docs/units');"), /^tests\/new\.mjs:1: ENOENT/],
  ['a name that only a run knows', newTest('codeBlock(process.argv[2]);'), /^tests\/new\.mjs:1: write the names of blocks as literals/],
  ['a variable in a script', { 'tests/new.sh': 'node tests/support/code-blocks.mjs "$1"' }, /^tests\/new\.sh:1: write the names of blocks as plain words/],
]) {
  test(`the check of the manual fails after ${name}`, (t) => {
    const { status, stdout } = makeTree(t, changed).run(CHECK);
    assert.match(stdout, expected);
    assert.equal(status, 1);
  });
}

test('the check of the manual allows a cut of what no test takes, and the move of a block to another page', (t) => {
  const { status, stdout } = makeTree(t, { ...edited(/## Unit.*/s, ''), 'client/README.md': UNIT }).run(CHECK);
  assert.deepEqual([status, stdout], [0, '']);
});

test('a script prints one block, or writes the steps of a procedure to files', (t) => {
  const { root, run } = makeTree(t);
  assert.equal(run(PRINT, 'drain').stdout, 'glbpctl drain\n');
  assert.equal(run(PRINT, 'drain', 'unit').status, 1);

  assert.equal(run(PRINT, '--into', 'steps', 'drain', 'drain-output').status, 0);
  const written = readdirSync(join(root, 'steps')).map((name) => [name, readFileSync(join(root, 'steps', name), 'utf8')]);
  assert.deepEqual(written, [['01.sh', 'glbpctl drain\n'], ['02.text', 'done\n']]);
});
