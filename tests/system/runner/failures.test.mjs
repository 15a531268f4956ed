// After a failure, tests/run prints that test, and a command that repeats it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { run } from './copy.mjs';

const nodeSuite = (source) => ({
  'a.sh': 'jobs=(tests/suites/sample.test.mjs); run() { run_node_test "$1"; }',
  'sample.test.mjs': `import { after, describe, test } from 'node:test';\n${source}`,
});

/** The arguments of each printed command, as a shell reads them. */
function repeatCommands({ stdout }) {
  const commands = new Set(stdout.match(/(?<=^repeat with: tests\/run ).*/gm));
  return [...commands].map((words) => execFileSync('bash', ['-c', `printf '%s\\n' ${words}`], { encoding: 'utf8' }).trimEnd().split('\n'));
}

const AMONG_PASSING = nodeSuite(`
  const pass = (from) => { for (let i = from; i < from + 80; i++) test('good ' + i, (t) => t.diagnostic('fine')); };
  describe('group', () => {
    pass(0);
    test("a page's #1 $HOME", (t) => t.test('a step', () => { throw new Error('the reason'); }));
    pass(100);
  });
  test('alone', () => { throw new Error('another reason'); });`);

test('a failure is printed with its reason, and without the tests that passed', () => {
  const { stdout } = run(AMONG_PASSING, ['a']);
  assert.match(stdout, /^---- a:sample failed; its log is build\/tests\/a\/sample\.log$/m);
  assert.match(stdout, /error: 'the reason'[^]*error: 'another reason'/);
  assert.doesNotMatch(stdout, /good/);
});

test('each printed command repeats one failed test', () => {
  const commands = repeatCommands(run(AMONG_PASSING, ['a']));
  assert.deepEqual(commands, [['a:sample', '--only', "a page's #1 $HOME"], ['a:sample', '--only', 'alone']]);
  assert.deepEqual(commands.map((args) => run(AMONG_PASSING, args).total), ['0 passed, 2 failed, 0 skipped', '0 passed, 1 failed, 0 skipped']);
});

for (const [name, files] of Object.entries({
  'a file that does not load': nodeSuite("throw new Error('the reason');"),
  'a hook of a group': nodeSuite("describe('group', () => { after(() => { throw new Error('the reason'); }); test('one', () => {}); });"),
  'a script that names no pattern': { 'a.sh': 'jobs=(sample); run() { echo "the reason"; echo "not ok - one (3 s)"; false; }' },
  'a crash': { 'a.sh': 'jobs=(sample); run() { check one true; echo "the reason"; return 139; }' },
})) {
  test(`after ${name}, the reason is printed, and the command repeats the whole job`, () => {
    const result = run(files, ['a']);
    assert.match(result.stdout, /the reason/);
    assert.deepEqual(repeatCommands(result), [['a:sample']]);
  });
}

test('the command names the build that failed, and keeps the pattern of the selection', () => {
  const files = { 'a.sh': 'run() { false; }', 'ci.txt': 'a some cases' };
  assert.deepEqual(repeatCommands(run(files, ['all'])), [['a', '--preset', 'asan-coverage']]);
  assert.deepEqual(repeatCommands(run(files, ['ci'])), [['a', '--only', 'some cases']]);
});

test('the command repeats a skip that is not allowed', () => {
  const files = { 'a.sh': 'run() { echo "# skipped: no engine"; }' };
  const [command] = repeatCommands(run(files, ['a', '--allowed-skips', '/dev/null']));
  assert.equal(run(files, command).total, '0 passed, 1 failed, 0 skipped');
});

test('a failure is printed at once, before later jobs run', () => {
  const { stdout } = run({
    'lint.sh': 'phase=compute; urgent=yes; run() { check style sh -c "echo x.c:1: the reason; false"; }',
    'a.sh': 'phase=compute; run() { check a true; }',
  }, ['all'], { OMP_NUM_THREADS: '1' });
  assert.match(stdout, /^x\.c:1: the reason\nnot ok - style\nrepeat with: .*\n----\nlint .*\na +1 passed/m);
});
