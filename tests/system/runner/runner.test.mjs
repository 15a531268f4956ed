// Runs a copy of tests/run on small suites. A runner that hides a failure would make every other test worthless.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from './copy.mjs';

for (const [name, suite] of Object.entries({
  'a failed check': 'run() { check a false; check b true; }',
  'an error status after passing tests': 'run() { check a true; return 3; }',
  'a suite without tests': 'run() { true; }',
  'a failed prepare step': 'prepare() { false; }; run() { check a true; }',
  'a missing test program': 'run() { check a true; build/dev/bin/unit-missing; }',
  'a failure in the compute phase': 'phase=compute; run() { check a false; }',
  'a killed suite': 'run() { check a true; kill -KILL $BASHPID; }',
  'a job without tests': 'jobs=(one two); run() { [ $1 = two ] || check a true; }',
  'a suite whose jobs may be empty, and all are': 'jobs=(one two); empty_jobs=yes; run() { true; }',
  'a hang': 'timeout_s=1; run() { sleep 600; }',
})) {
  test(`${name} fails the run, and the summary says so`, () => {
    const { status, stdout, total } = run({ 'bad.sh': suite, 'good.sh': 'run() { check a true; }' });
    assert.equal(status, 1);
    assert.match(total, /^[12] passed, 1 failed, 0 skipped$/);
    assert.equal(stdout.match(/^failed: bad:/gm)?.length, 1, stdout);
  });
}

for (const [name, args] of [['alone', 'tests/suites/empty.test.mjs'], ['beside another', 'tests/suites/*.test.mjs']]) {
  test(`a Node file that registers no test fails ${name}`, () => {
    const { status, stdout, total } = run({
      'a.sh': `run() { run_node_test ${args}; }`,
      'empty.test.mjs': "import { test } from 'node:test'; for (const name of []) test(name);",
      'full.test.mjs': "import { test } from 'node:test'; test('one', () => {});",
    });
    assert.deepEqual([status, total], [1, `${name === 'alone' ? 0 : 1} passed, 1 failed, 0 skipped`]);
    assert.match(stdout, /^failed: a: .*empty\.test\.mjs registers no test$/m);
  });
}

test('results that an earlier run left, and that cannot be removed, are not counted', () => {
  const { status, stdout, stderr } = run({ 'a.sh': 'mkdir -p build/tests/a/one.counts; jobs=(one); run() { check a true; }' });
  assert.equal(status, 1);
  assert.match(stderr, /cannot write to build\/tests; after a run as root/);
  assert.doesNotMatch(stdout, /passed/);
});

test('a suite can allow jobs without tests', () => {
  const { total } = run({ 'a.sh': 'jobs=(one two); empty_jobs=yes; run() { [ $1 = two ] || check a true; }' });
  assert.equal(total, '1 passed, 0 failed, 0 skipped');
});

test('skips and retries of node --test are listed', () => {
  const { status, stdout, total } = run({
    'tap.sh': 'run() { node --test --test-reporter=tap tests/suites/sample.mjs; }',
    'sample.mjs': `import { test } from 'node:test';
      test('one', (t) => t.skip('no IPv6'));
      test('two', (t) => t.diagnostic('retried: two: slow'));
      test('three', () => console.log('# retried: three: slow'));`,
  });
  assert.equal(status, 0);
  assert.equal(total, '2 passed, 0 failed, 1 skipped');
  for (const line of ['skipped: tap: one: no IPv6', 'retried: tap: two: slow', 'retried: tap: three: slow'])
    assert.ok(stdout.split('\n').includes(line), stdout);
});

test('failed tests are named just above the totals, where a truncated log still has them', () => {
  const { stdout } = run({
    'a.sh': 'run() { check one false; echo "x_test.c:7:F:tls:two:0: late"; echo " FAIL  x.test.ts > three"; }',
  }, ['a']);
  assert.deepEqual(stdout.trimEnd().split('\n').slice(-8, -2), [
    'failed: a: one', 'failed: a: tls:two:0: late', 'failed: a: x.test.ts > three',
    ...['one', 'two', 'x.test.ts'].map((pattern) => `repeat with: tests/run a --only '${pattern}'`),
  ]);
});

// ThreadSanitizer ends a process like this, after the test and its teardown have passed.
test('a libcheck test that exits with an error status after its teardown is named', () => {
  const { stdout } = run({
    'c.sh': 'run() { cc -o unit tests/suites/exit.c $(pkgconf --cflags --libs check) && ./unit; }',
    'exit.c': `#include <check.h>
      #include <unistd.h>
      START_TEST(races) {} END_TEST
      static void teardown(void) { ck_assert(1); _exit(66); }
      int main(void) {
        Suite *suite = suite_create("check");
        TCase *tcase = tcase_create("exec");
        tcase_add_checked_fixture(tcase, NULL, teardown);
        tcase_add_test(tcase, races);
        suite_add_tcase(suite, tcase);
        srunner_run_all(srunner_create(suite), CK_NORMAL);
      }`,
  });
  assert.match(stdout, /^failed: c: exec:races:0: .* 66$/m);
});

test('a libcheck test that returned early does not count as passed', () => {
  const { total } = run({
    'c.sh': 'run() { echo "# skipped test: disk: needs root"; echo "100%: Checks: 3, Failures: 0, Errors: 0"; }',
  });
  assert.equal(total, '2 passed, 0 failed, 1 skipped');
});

test('"long" runs the suites of tests/suites/long, and "all" the others', () => {
  const files = { 'a.sh': 'run() { check a true; }', 'long/a.sh': 'run() { check one false; }', 'long/b.sh': 'run() { check two true; }' };
  assert.equal(run(files).total, '1 passed, 0 failed, 0 skipped');
  assert.equal(run(files, ['long/b']).total, '1 passed, 0 failed, 0 skipped');
  const { status, stdout, total } = run(files, ['long']);
  assert.deepEqual([status, total], [1, '1 passed, 1 failed, 0 skipped']);
  assert.match(stdout, /^long\/a +0 passed +1 failed/m);
  assert.match(stdout, /^long\/b +1 passed +0 failed/m);
  assert.match(stdout, /^failed: long\/a: one$/m);
});

test('a simulator campaign counts as one test', () => {
  const campaign = (failures) => `echo "2000 seeds, 9 datagrams delivered, ${failures} failures"`;
  assert.equal(run({ 'sim.sh': `run() { ${campaign(0)}; ${campaign(7)}; }` }).total, '1 passed, 1 failed, 0 skipped');
});

test('an unknown suite is a usage error', () => {
  const { status, stderr } = run({ 'unit.sh': '' }, ['unti']);
  assert.equal(status, 2);
  assert.match(stderr, /unknown suite 'unti'/);
});
