// In CI, a test that does not run is a failure, unless a list allows its skip.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from './copy.mjs';

const ALLOWING = ['all', '--allowed-skips', 'tests/suites/list.txt'];
const UNLISTED = 'failed, because this skip is not allowed: ';
const skipping = (...reasons) => `run() { ${reasons.map((reason) => `echo '# skipped: ${reason}';`).join(' ')} }`;
const runCi = (files, args = ['all']) => run(files, args, {}, '.ci/run');
const unlisted = (stdout) => stdout.split('\n').filter((line) => line.startsWith(UNLISTED)).map((line) => line.slice(UNLISTED.length));

test('a suite that only skips fails .ci/run, and passes tests/run', () => {
  const files = { 'package.sh': skipping('systemd does not boot') };
  const ci = runCi(files);
  assert.deepEqual([ci.status, ci.total], [1, '0 passed, 1 failed, 0 skipped']);
  assert.deepEqual(unlisted(ci.stdout), ['package: systemd does not boot']);
  assert.match(ci.stdout, /^package +0 passed +1 failed +0 skipped/m);
  assert.match(ci.stdout, /list it with a reason in \.ci\/allowed-skips\.txt$/m);
  const user = run(files);
  assert.deepEqual([user.status, user.total], [0, '0 passed, 0 failed, 1 skipped']);
  assert.match(user.stdout, /^skipped: package: systemd does not boot$/m);
});

test('the list applies in the compute phase too', () => {
  const { stdout, total } = runCi({ 'compose.sh': `phase=compute; ${skipping('no container engine', 'no curl')}` });
  assert.deepEqual(unlisted(stdout), ['compose: no curl']);
  assert.equal(total, '0 passed, 1 failed, 1 skipped');
});

test('a listed skip passes .ci/run, and is still reported', () => {
  const { status, stdout, total } = runCi({ 'compose.sh': skipping('no container engine') });
  assert.deepEqual([status, total], [0, '0 passed, 0 failed, 1 skipped']);
  assert.match(stdout, /^skipped: compose: no container engine$/m);
  assert.doesNotMatch(stdout, /allowed/);
});

test('every way to skip is noticed', () => {
  const { stdout, total } = run({
    'c.sh': 'run() { echo "# skipped test: disk: needs root"; echo "100%: Checks: 1, Failures: 0, Errors: 0"; }',
    'prepared.sh': 'prepare() { echo "# skipped: no compiler"; }; run() { check a true; }',
    'tap.sh': 'run() { node --test --test-reporter=tap tests/suites/sample.mjs; }',
    'sample.mjs': `import { describe, test } from 'node:test';
      test('option', { skip: true });
      test('call', (t) => t.skip('no IPv6'));
      test('unfinished', { todo: 'later' });
      test('part', (t) => t.diagnostic('skipped: its assertion'));
      describe('group', { skip: 'no history' }, () => test('inside'));`,
    'vitest.sh': 'run() { echo "      Tests  1 passed | 2 skipped (3)"; }',
  }, ['all', '--allowed-skips=/dev/null']);
  assert.deepEqual(unlisted(stdout), ['c: disk: needs root', 'prepared: no compiler',
    'tap: option:', 'tap: call: no IPv6', 'tap: unfinished: later', 'tap: its assertion', 'tap: group: no history', 'vitest: 2 in Vitest']);
  assert.match(total, / 8 failed/);
});

test('an entry matches the whole line, in its own suite, and only * is special', () => {
  const { stdout, total } = run({
    'list.txt': '# Why.\na: no engine\na: * cases are [slow]?\na: @(x|y) $HOME \\ 慢',
    'a.sh': skipping('no engine', 'no engine today', '12 cases are [slow]?', '12 cases are s!', '@(x|y) $HOME \\ 慢'),
    'b.sh': skipping('no engine'),
  }, ALLOWING);
  assert.deepEqual(unlisted(stdout), ['a: no engine today', 'a: 12 cases are s!', 'b: no engine']);
  assert.equal(total, '0 passed, 3 failed, 3 skipped');
});

test('a skip hides no failure of its suite', () => {
  const { stdout, total } = runCi({ 'a.sh': 'run() { echo "# skipped: one"; return 3; }' });
  assert.match(stdout, /^failed: a: exited with status 3/m);
  assert.equal(total, '0 passed, 2 failed, 0 skipped');
});

test('only a further list allows Traefik and Consul to be missing', () => {
  const files = {
    'cluster.sh': skipping('traefik: traefik is not installed', 'consul: consul is not installed'),
    'compose.sh': skipping('no container engine'),
    'list.txt': '# Debian has neither.\n*cluster: *: traefik is not installed\n*cluster: *: consul is not installed\n',
  };
  assert.equal(runCi(files).total, '0 passed, 2 failed, 1 skipped');
  assert.equal(runCi(files, ALLOWING).total, '0 passed, 0 failed, 3 skipped');
  assert.equal(runCi({ 'long/cluster.sh': files['cluster.sh'], 'list.txt': files['list.txt'] }, ['long', ...ALLOWING.slice(1)]).status, 0);
});

test('the tests that --only leaves out are no skips', () => {
  const { total } = runCi({
    'tap.sh': 'run() { node --test --test-reporter=tap tests/suites/a.test.mjs; }',
    'a.test.mjs': "import { test } from 'node:test'; test('one', () => {}); test('two', () => {});",
  }, ['tap', '--only', 'two']);
  assert.equal(total, '1 passed, 0 failed, 0 skipped');
});

test('a missing list, or an entry without a reason, is a usage error', () => {
  const suite = { 'a.sh': 'run() { check a true; }' };
  for (const [files, message] of [
    [suite, /--allowed-skips takes a file/],
    [{ ...suite, 'list.txt': '# Why.\na: one\n\na: two\n' }, /^tests\/suites\/list\.txt:4: this skip has no reason/],
  ]) {
    const { status, stdout, stderr } = run(files, ALLOWING);
    assert.deepEqual([status, stdout], [2, '']);
    assert.match(stderr, message);
  }
});
