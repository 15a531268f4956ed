// What each command of tests/run includes, and which build it tests.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from './copy.mjs';

const SUITES = {
  'a.sh': 'jobs=(folder/one.test.mjs two); run() { check "$1 first case" true; check "$1 second case" true; }',
  'b.sh': 'run() { check b true; }',
  'c.sh': 'run() { check c false; }',
  'gate.sh': 'cases=no; run() { check gate true; }',
};
const runCi = (selection, files = SUITES) => run({ ...files, 'ci.txt': selection }, [], {}, '.ci/run');

test('.ci/run runs the suites, jobs and cases of ci.txt, and nothing else', () => {
  const { status, total } = runCi('# A comment.\n\nb\na:one\na:two   second case');
  assert.deepEqual([status, total], [0, '4 passed, 0 failed, 0 skipped']);
});

test('a job can be listed with several patterns', () => {
  assert.equal(runCi('a:two first\na:two second\n').total, '2 passed, 0 failed, 0 skipped');
});

test('a pattern that matches nothing fails, even if another of its job matches', () => {
  const { status, stdout, total } = runCi('a:two first\na:two third\n');
  assert.deepEqual([status, total], [1, '1 passed, 1 failed, 0 skipped']);
  assert.match(stdout, /^failed: a:two: "third" of tests\/suites\/ci\.txt matches no test that runs$/m);
});

test('a pattern fails if its tests are skipped, even where that skip is allowed', () => {
  const { total } = runCi('compose engine', { 'compose.sh': 'run() { echo "# skipped: no container engine"; }' });
  assert.equal(total, '0 passed, 1 failed, 1 skipped');
});

test('files whose names differ only after a dot are separate jobs', () => {
  assert.equal(run({ 'a.sh': 'jobs=(a.test.mjs a.more.test.mjs); run() { check a true; }' }).total, '2 passed, 0 failed, 0 skipped');
});

for (const [entry, message] of [
  ['d', "unknown suite 'd'; see tests/run --list"],
  ['a:three', "the suite 'a' has no job 'three'; its jobs are: one two"],
  ['b:one', "the suite 'b' has no job 'one'; its jobs are: none, so name the suite alone"],
  ['a first', 'a pattern applies to one job, so write a:JOB, with one of: one two'],
  ['gate first', "the suite 'gate' has no cases to select; remove 'first'"],
]) {
  test(`the entry "${entry}" is an error with its line`, () => {
    const { status, stderr } = runCi(`b\n${entry}\n`);
    assert.deepEqual([status, stderr], [2, `tests/suites/ci.txt:2: ${message}\n`]);
  });
}

test('a second run in the same folder reports nothing of the first', () => {
  const { output } = run({
    'a.sh': 'prepare() { true; }; run() { check case test ! -e ran; touch ran; }',
    'ci.txt': 'a case',
    'twice.sh': 'run() { tests/run ci; tests/run ci >&3; }',
  }, ['twice']);
  assert.equal(output[3].match(/^a +\d+ passed/gm).length, 1, output[3]);
  assert.match(output[3], /^0 passed, 1 failed, 0 skipped$/m);
});

test('a job that is named twice runs once', () => {
  assert.equal(run(SUITES, ['a:one', 'a', 'b', 'b']).total, '5 passed, 0 failed, 0 skipped');
});

test('ci takes no --only', () => {
  const { status, stderr } = run({ ...SUITES, 'ci.txt': 'b\n' }, ['ci', '--only', 'b']);
  assert.equal(status, 2);
  assert.match(stderr, /with --only, name a suite/);
});

test('a run that includes a suite for root refuses other users', () => {
  const files = { 'a.sh': 'root=yes; run() { check a true; }', 'b.sh': SUITES['b.sh'], 'long/c.sh': 'root=yes', 'ci.txt': 'a a\nb' };
  // Bash imports this function, so the test does not depend on who runs it.
  const runAs = (uid, word) => run(files, [word], { 'BASH_FUNC_id%%': `() { echo ${uid}; }` });
  for (const [word, suite] of [['ci', 'a'], ['all', 'a'], ['long', 'long/c'], ['a', 'a']]) {
    const { status, stderr } = runAs(1000, word);
    assert.deepEqual([status, stderr], [2, `tests/run: these suites need root: ${suite}; use sudo, or name only other suites\n`]);
  }
  assert.equal(runAs(1000, 'b').total, '1 passed, 0 failed, 0 skipped');
  assert.equal(runAs(0, 'ci').total, '2 passed, 0 failed, 0 skipped');
});

test('a suite requires only what its chosen jobs need', () => {
  const files = {
    'a.sh': `jobs=(small large-1); ! wants 'large*' || packages=(large)
      run() { echo "\${packages[*]}" >&3; check a true; }`,
    'b.sh': 'jobs=(large-1); run() { check b true; }',
    'ci.txt': 'a:large-1 a',
  };
  const required = (...args) => run(files, args, { NO_INSTALL: '1' }).output[3].split('\n')[0];
  assert.deepEqual([required('a:small', 'b'), required('ci'), required('a:large-1'), required('a')], ['', '', 'large', 'large']);
});

test('the quick run tests the plain build, ci the sanitized one, and only all measures coverage', () => {
  const suite = 'jobs=(quick); run() { echo $preset >&3; check a true; }';
  const names = ['unit', 'spec', 'scenario', 'client', 'loopback', 'docs', 'coverage'];
  const files = { ...Object.fromEntries(names.map((name) => [`${name}.sh`, suite])), 'ci.txt': 'unit' };
  for (const [args, preset] of [
    [[], 'dev'], [['ci'], 'asan-ubsan'], [['unit'], 'asan-ubsan'], [['all'], 'asan-coverage'], [['unit', 'coverage'], 'asan-coverage'],
    [['unit', '--preset', 'dev'], 'dev'],
  ]) assert.deepEqual(new Set(run(files, args).output[3].trim().split('\n')), new Set([preset]), args.join(' '));
  assert.match(run(files, ['--preset', 'fast']).stderr, /--preset takes dev, /);
});
