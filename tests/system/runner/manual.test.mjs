// The check tests/lint/manual.mjs, in a small tree with one page and a few tests.
// lint/manual: this file works on pages of its own.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { test } from 'node:test';

const COPIED = ['client/package.json', 'tests/lint/files.mjs', 'tests/lint/manual.mjs', 'tests/lint/manual', 'tests/support/markdown.mjs',
  'tests/support/block-selection.mjs'];
const PARSER = 'tests/lint/manual/node_modules';
const block = (language, code) => `\`\`\`${language}\n${code}\n\`\`\`\n`;
const [DRAIN, UNDRAIN, UNIT] = [block('sh', 'drain'), block('sh', 'undrain'), block('ini', '[Unit]')];
const PAGE = `# Deploys\n## Steps\n${DRAIN}${UNDRAIN}Wait for \`5\` seconds, or add \`--force\`.\n## Unit\n${UNIT}## Other\n${block('json', '{}')}`;
const IMPORT = "import { readPage } from './support/markdown.mjs';\n";

const FILES = {
  'docs/deploys.md': PAGE,
  'tests/helper.mjs': `${IMPORT}export const part = (title) => readPage('docs/deploys.md').section(title);`,
  'tests/steps.mjs': `import { test } from 'node:test';
    import { part } from './helper.mjs';
    test('steps', async (t) => {
      const [drain] = part('Steps').codes();
      const [, seconds] = /Wait for .(\\d+)/.exec(part('Steps').text);
      await t.run(drain, seconds, part('Steps').spans.find((span) => span.startsWith('--')));
    });`,
  'tests/unit.sh': 'unit=$(node tests/support/code-blocks.mjs docs/deploys.md --section Unit)',
};

/** Records the blocks of FILES, writes the changed files, and runs the check with these arguments. */
function checkAfter(t, changed, ...args) {
  const root = mkdtempSync(join(tmpdir(), 'glbp-manual-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const path of COPIED) cpSync(path, join(root, path), { recursive: true, filter: (source) => !source.endsWith(PARSER) });
  symlinkSync(resolve(PARSER), join(root, PARSER));
  mkdirSync(join(root, 'client/test'));

  const check = (files, ...options) => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    const { status, stdout, stderr } = spawnSync(process.execPath, ['tests/lint/manual.mjs', ...options], { cwd: root, encoding: 'utf8' });
    return { status, output: stdout + stderr };
  };
  assert.deepEqual(check(FILES, '--write'), { status: 0, output: '' });
  return check(changed, ...args);
}

const edited = (from, to) => ({ 'docs/deploys.md': PAGE.replace(from, to) });
const newTest = (source) => ({ 'tests/new.mjs': IMPORT + source });
const UNSEEN = /^tests\/new\.\w+:\d: the check cannot tell/;

for (const [name, changed, expected] of [
  ['a deleted block', edited(DRAIN, ''), /^docs\/deploys\.md:1: no test finds the sh block "drain" any more; see tests\/steps\.mjs/],
  ['another language', edited(DRAIN, block('yaml', 'drain')), /the sh block "drain" has changed its language to "yaml"; see tests\/steps\.mjs/],
  ['an inserted block', edited(DRAIN, block('sh', 'stop') + DRAIN), /^docs\/deploys\.md:3: a test now takes the sh block "stop"; see tests\/steps\.mjs/],
  ['swapped blocks', edited(DRAIN + UNDRAIN, UNDRAIN + DRAIN), /the sh block "undrain" has changed places/],
  ['a renamed heading', edited('## Steps', '## How'), /^tests\/steps\.mjs:4: docs\/deploys\.md must have one heading "Steps", but has 0/],
  ['a reworded sentence', edited('Wait for', 'Allow'), /^tests\/steps\.mjs:5: docs\/deploys\.md has nothing for \/Wait for/],
  ['deleted inline code', edited('`--force`', 'force'), /^tests\/steps\.mjs:6: docs\/deploys\.md has nothing for .*startsWith\('--'\)/],
  ["a script's deleted block", edited(UNIT, ''), /^tests\/unit\.sh:1: "Unit" in docs\/deploys\.md must have one code block, but has 0/],
  ['a heading that only a run knows', newTest("readPage('docs/deploys.md').section(process.argv[2]);"), UNSEEN],
  ['a page that reaches its user through unknown code', newTest("structuredClone(readPage('docs/deploys.md')).code();"), UNSEEN],
  ['a page that another program reads', newTest("spawn('cat', ['docs/deploys.md']);"), UNSEEN],
  ['a variable in a script', { 'tests/new.sh': 'node tests/support/code-blocks.mjs docs/deploys.md --section "$1"' }, UNSEEN],
  ['a script that bypasses the reader', { 'tests/new.sh': 'sed -n 3p docs/deploys.md' }, UNSEEN],
  ['a new test that finds the fences itself', newTest("import { readFileSync } from 'node:fs'; readFileSync('docs/deploys.md', 'utf8').split('```');"),
    /a test now takes the json block/],
]) {
  test(`the check of the manual fails after ${name}`, (t) => {
    const { status, output } = checkAfter(t, changed);
    assert.match(output, expected);
    assert.equal(status, 1);
  });
}

test('the check of the manual allows a cut of what no test takes', (t) => {
  assert.deepEqual(checkAfter(t, edited(/## Other.*/s, '')), { status: 0, output: '' });
});

test('--write accepts an inserted block, but no missing heading', (t) => {
  assert.equal(checkAfter(t, edited(DRAIN, block('sh', 'stop') + DRAIN), '--write').status, 0);
  assert.equal(checkAfter(t, edited('## Steps', '## How'), '--write').status, 1);
});
