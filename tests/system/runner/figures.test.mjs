// How tests/support/figures.mjs rewrites the page of benchmarks and the READMEs, and the check tests/lint/figures.mjs.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { allSteps, PAGE, PAGES, READMES, stepsOf, withHeadlines, withTables } from '../../support/figures.mjs';
import { Markdown, readPage } from '../../support/markdown.mjs';

const table = (cell) => `| case | time |\n| --- | ---: |\n| a | ${cell} |\n`;
const section = (heading, command, ...cells) => `${heading}\n\n\`\`\`sh\n${command}\n\`\`\`\n\n${cells.map((cell) => `${table(cell)}\nA remark.\n\n`).join('')}`;
const STEPS = stepsOf(new Markdown(`# Page\n\n${section('## A crash', 'crash', 1, 2)}${section("### A host's link", 'link', 3)}## Losses\n\nSome.\n`));

test('each section with commands is a step, without its subsections', () => {
  assert.deepEqual(STEPS, [
    { name: 'a-crash', commands: 'crash\n', text: section('## A crash', 'crash', 1, 2) },
    { name: 'a-hosts-link', commands: 'link\n', text: section("### A host's link", 'link', 3) },
  ]);
});

test("a step takes the printed tables in their order, and keeps the page's sentences", () => {
  assert.equal(withTables(STEPS[0], `Building.\n${table('$& 4')}\nload 0.1\n\n${table(5)}`), section('## A crash', 'crash', '$& 4', 5));
});

test('output with a missing table, or with a cell that does not count, is refused', () => {
  assert.throws(() => withTables(STEPS[0], table(4)), /a-crash has 2 tables in docs\/benchmarks\.md, but its commands printed 1/);
  for (const cell of ['3; 20 BUSY', 'ERROR', 'NaN s', 'undefined', 'Infinity']) assert.throws(() => withTables(STEPS[1], table(cell)), /does not count/);
});

test('every page has steps, and no two steps share a name', () => {
  const steps = allSteps(readPage);
  assert.deepEqual([...new Set(steps.map(({ path }) => path))], PAGES);
  assert.equal(new Set(steps.map(({ name }) => name)).size, steps.length);
});

const withElection = (text) => text.replace(/(?<=until another host leads, median \| )[^|]+\|[^|]+/, '7.77 s | 8.88 s ');

for (const readme of READMES)
  test(`${readme} gets a new figure, and nothing else changes`, () => {
    const before = readFileSync(readme, 'utf8');
    const after = withHeadlines(before, new Markdown(withElection(readPage(PAGE).text)));
    const changed = after.split('\n').filter((line, k) => line !== before.split('\n')[k]);
    assert.equal(changed.length, 1);
    assert.match(changed[0], /#an-election.* \| 7\.77 s \| keepalived.*8\.88 s \|$/);
  });

/** Runs the check in a copy of the files that it reads, after `change` has edited the page. */
function checkAfter(t, change, page = PAGE) {
  const root = mkdtempSync(join(tmpdir(), 'glbp-figures-'));
  t.after(() => rmSync(root, { recursive: true }));
  const programs = ['lint/figures', 'lint/files', 'support/figures', 'support/markdown', 'support/releases'].map((name) => `tests/${name}.mjs`);
  for (const path of [...PAGES, ...READMES, 'CMakeLists.txt', 'tests/releases.txt', ...programs]) cpSync(path, join(root, path));
  writeFileSync(join(root, page), change(readFileSync(page, 'utf8')));
  const { status, stdout, stderr } = spawnSync(process.execPath, ['tests/lint/figures.mjs'], { cwd: root, encoding: 'utf8' });
  return { status, output: stdout + stderr };
}

test("the check is quiet about the page, and about other programs' versions", (t) => {
  assert.deepEqual(checkAfter(t, (text) => `${text}axios 1.21.1 at 10.15.0.1 took 0.15 s.\n`), { status: 0, output: '' });
});

for (const [name, change, expected, page] of [
  ['an earlier release', (text) => `${text}It was slower in 0.15.0.\n`, /^docs\/benchmarks\.md:\d+: names 0\.15\.0 besides \d/],
  ['an earlier release on the second page', (text) => `${text}It was slower in 0.15.0.\n`, /^tests\/bench\/resources\.md:\d+: names 0\.15\.0 besides \d/, PAGES[1]],
  ["an earlier release's tag", (text) => `${text}Check out v0.9.0.\n`, /names 0\.9\.0 besides/],
  ["an earlier release's commit", (text) => `${text}\`writes.mjs --against 5816c11d\`\n`, /names 0\.12\.0 besides/],
  ['no release', (text) => text.replace(/glbpd \d+\.\d+\.\d+/, 'glbpd'), /names no release/],
  ['a figure that the READMEs lack', withElection, /^README\.md:\d+: differs from .* 7\.77 s .*\nREADME\.zh\.md:\d+: differs/],
  ['a renamed row', (text) => text.replace('| 40 ms |', '| 50 ms |'), /"Long round trips" in docs\/benchmarks\.md needs a time in the row "40 ms"/],
])
  test(`the check fails for ${name}`, (t) => {
    const { status, output } = checkAfter(t, change, page);
    assert.match(output, expected);
    assert.equal(status, 1);
  });
