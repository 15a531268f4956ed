// `tests/run --only` means the same in every framework. Each gets the same two files, with real tests.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from './copy.mjs';

const FILES = { reload: ['keeps_state', 'drops_a_check'], probe: ['survives_a_reload', 'times_out', 'follows_a_redirect'] };
const scratch = mkdtempSync(join(tmpdir(), 'glt-checkout-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));

function sources(suffix, print) {
  return Object.fromEntries(Object.entries(FILES).map(([file, names]) => [file + suffix, print(names, file)]));
}

function libcheck() {
  const folder = join(scratch, 'tests/suites');
  mkdirSync(folder, { recursive: true });
  const files = sources('.c', (names, file) => `#include <check.h>
    ${names.map((name) => `START_TEST(${name}) { ck_assert(1); } END_TEST`).join('\n')}
    Suite *${file}(void) {
      Suite *suite = suite_create("s");
      TCase *tcase = tcase_create("c");
      ${names.map((name) => `tcase_add_test(tcase, ${name});`).join('\n')}
      suite_add_tcase(suite, tcase);
      return suite;
    }`);
  files['main.c'] = `#include "tests/support/libcheck/libcheck.h"
    Suite *reload(void), *probe(void);
    int main(void) { return run_suites((Suite *[]){reload(), probe(), NULL}); }`;
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  execFileSync('sh', ['-c', 'cc -I. -o "$0/unit" "$0"/tests/suites/*.c tests/support/libcheck/libcheck.c' +
    ' -Wl,--wrap=_tcase_add_test $(pkgconf --libs check)', scratch]);
  return { 'a.sh': `run() { "${scratch}/unit"; }` };
}

// Each test has a step, whose name never matches. It runs, and counts, with its parent.
const nodeTest = () => ({
  'a.sh': 'run() { node --test --test-reporter=tap tests/suites/*.test.mjs; }',
  ...sources('.test.mjs', (names) => `import { describe, test } from 'node:test';
    describe('group', () => { for (const name of ${JSON.stringify(names)}) test(name, (t) => t.test('step', () => {})); });`),
});

const vitest = () => ({
  'a.sh': `run() { ln -s "${process.cwd()}/client/node_modules" tests/suites && NO_COLOR=1 run_vitest tests/suites; }`,
  ...sources('.test.mjs', (names) => `import { test } from 'vitest';
    for (const name of ${JSON.stringify(names)}) test(name, () => {});`),
});

const SELECTIONS = [
  ['suites/probe', 3], // a file
  ['times_out', 1], // a name
  ['reload', 3], // a file, and a name in the other
  ['times.out', 0], // not a regular expression
  ['glt-', 0], // only in the path of the checkout
];

for (const [framework, createFiles, perTest] of [['libcheck', libcheck, 1], ['node --test', nodeTest, 2], ['Vitest', vitest, 1]]) {
  test(`--only selects the tests of ${framework} by file or name`, () => {
    const files = createFiles();
    for (const [pattern, count] of SELECTIONS) {
      const { status, stdout, total } = run(files, ['a', '--only', pattern]);
      assert.equal(total, `${count * perTest} passed, ${count ? 0 : 1} failed, 0 skipped`, `${pattern}\n${stdout}`);
      assert.equal(status, count ? 0 : 1);
      if (!count) assert.ok(stdout.includes(`no test has '${pattern}'`), stdout);
    }
  });
}

test('the parts of a libcheck program run each of its tests once', () => {
  libcheck();
  const files = (jobs) => ({ 'a.sh': `jobs=(${jobs}); run() { mkdir -p build/dev; ln -sT "${scratch}" build/dev/bin; run_libcheck dev $1; }` });
  const { stdout, total } = run(files('unit.{1..2}of2'), ['a']);
  assert.equal(total, '5 passed, 0 failed, 0 skipped', stdout);
  assert.equal(run(files('unit.{1..2}of2'), ['a', '--only', 'times_out']).total, '1 passed, 0 failed, 0 skipped');
  assert.equal(run(files('unit'), ['a'], { TEST_PART: '1of2' }).total, '5 passed, 0 failed, 0 skipped');
  assert.match(run(files('unit.3of2'), ['a']).stdout, /TEST_PART is "3of2"/);
});

const SCRIPTS = {
  'a.sh': 'run() { check "one *" true; check two false; run_script /bin/echo "4 passed, 0 failed"; }',
  'b.sh': 'run() { check three true; }',
  'gate.sh': 'cases=no; run() { echo "0 passed, 1 failed"; }',
};

test('--only selects checks by name and scripts by path, in any of the suites', () => {
  assert.equal(run(SCRIPTS, ['all', '--only', '*']).total, '1 passed, 0 failed, 0 skipped');
  assert.equal(run(SCRIPTS, ['--only=t', 'a', 'b']).total, '1 passed, 1 failed, 0 skipped');
  assert.equal(run(SCRIPTS, ['a', '--only', 'bin/echo']).total, '4 passed, 0 failed, 0 skipped');
});

test('--only hides no program that is missing', () => {
  const { total } = run({ 'a.sh': 'jobs=(one two); run() { [ $1 = two ] || check one true; build/unit-$1; }' }, ['a', '--only', 'one']);
  assert.equal(total, '1 passed, 2 failed, 0 skipped');
});

test('a suite without cases says so', () => {
  const { status, stderr } = run(SCRIPTS, ['gate', '--only', 'one']);
  assert.equal(status, 2);
  assert.match(stderr, /'gate' has no cases/);
});

test('--only needs exactly one pattern', () => {
  for (const args of [['--only'], ['--only', ''], ['--only', 'one', '--only', 'two']])
    assert.match(run(SCRIPTS, ['a', ...args]).stderr, /--only takes one pattern/);
});

test('a TEST_ONLY left in the environment does not shorten a run', () => {
  assert.equal(run(SCRIPTS, ['a', 'b'], { TEST_ONLY: 'one' }).total, '6 passed, 1 failed, 0 skipped');
});
