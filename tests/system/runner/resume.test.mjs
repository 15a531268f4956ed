// An interrupted `all` or `long` continues on the same commit, and never hides a failure.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { copyRunner, runIn } from './copy.mjs';

/** Each job prints its name. "bad" fails while build/broken exists, and "stop" interrupts the run while build/interrupt exists. */
const SUITE = `phase=last; jobs=(good bad stop late)
  run() {
    echo $1 >&3
    if [ $1 = stop ] && [ -e build/interrupt ]; then kill -TERM $$; sleep 60; fi
    check $1 test $1 != bad -o ! -e build/broken
  }`;
const EVERY_JOB = ['good', 'bad', 'stop', 'late'];

/** A repository in which that command was interrupted after "bad" had failed. Neither would happen again. */
function interrupted(t, { args = ['all'], files = {}, env: always = {}, beforeRun = () => {} } = {}) {
  const dir = copyRunner({ 'a.sh': SUITE, 'long/a.sh': SUITE, 'ci.txt': 'a', ...files });
  t.after(() => rmSync(dir, { recursive: true }));
  const checkout = {
    path: (name) => join(dir, name),
    write: (name) => writeFileSync(join(dir, name), ''),
    git: (...words) => execFileSync('git', ['-C', dir, '-c', 'user.name=test', '-c', 'user.email=test@example.com', ...words], { stdio: 'pipe' }),
    run(words, env) {
      const result = runIn(dir, words, { ...always, ...env });
      return { ...result, jobs: result.output[3].trimEnd().split('\n') };
    },
  };
  writeFileSync(join(dir, '.gitignore'), 'build\n');
  checkout.git('init');
  checkout.git('add', '.');
  checkout.git('commit', '--message=first');
  mkdirSync(join(dir, 'build'));
  beforeRun(checkout);

  const faults = ['build/broken', 'build/interrupt'];
  faults.forEach(checkout.write);
  assert.equal(checkout.run(args).status, 130);
  faults.forEach((name) => rmSync(join(dir, name)));
  return checkout;
}

for (const [command, suite] of [['all', 'a'], ['long', 'long/a']]) {
  test(`${command} continues with the jobs that have not ended, and its failed job stays failed`, (t) => {
    const { status, stdout, total, jobs } = interrupted(t, { args: [command] }).run([command]);
    assert.deepEqual([status, total, jobs], [1, '3 passed, 1 failed, 0 skipped', ['stop', 'late']]);
    assert.match(stdout, /^continuing the interrupted run, in which 2 of 4 jobs have ended; to start again, delete build\/tests\/unfinished\//m);
    for (const line of ['not ok - bad', `failed: ${suite}: bad`, `repeat with: tests/run ${suite}:bad`]) assert.ok(stdout.includes(`\n${line}`), stdout);
  });
}

test('a failed job stays failed after it has passed alone, and after a second interruption', (t) => {
  const checkout = interrupted(t);
  assert.equal(checkout.run(['a:bad']).status, 0);
  assert.equal(checkout.run(['all', '--only', 'bad']).status, 0);
  assert.equal(checkout.run(['long']).status, 0);
  checkout.write('build/interrupt');
  assert.equal(checkout.run(['all']).status, 130);
  rmSync(checkout.path('build/interrupt'));
  const { total, jobs } = checkout.run(['all']);
  assert.deepEqual([total, jobs], ['3 passed, 1 failed, 0 skipped', ['stop', 'late']]);
});

test('after a run has ended, the next one runs every job', (t) => {
  const checkout = interrupted(t);
  checkout.run(['all']);
  const { status, jobs } = checkout.run(['all']);
  assert.deepEqual([status, jobs], [0, EVERY_JOB]);
});

for (const [name, change, reason, args = ['all'], env = {}] of [
  ['another commit', ({ git }) => git('commit', '--allow-empty', '--message=second'), 'the sources have changed'],
  ['an edited file', ({ write }) => write('tests/suites/ci.txt'), 'the sources have changed'],
  ['a new file', ({ write }) => write('new.c'), 'the sources have changed'],
  ['another build', () => {}, 'it had other options', ['all', '--preset', 'dev']],
  ['a list of allowed skips', () => {}, 'it had other options', ['all', '--allowed-skips', '/dev/null']],
  ['other seeds', () => {}, 'it had other options', ['all'], { SIM_SEEDS: '1..2' }],
]) {
  test(`with ${name}, the run starts again and says why`, (t) => {
    const checkout = interrupted(t);
    change(checkout);
    const { stdout, jobs } = checkout.run(args, env);
    assert.deepEqual(jobs, EVERY_JOB);
    assert.ok(stdout.includes(`the interrupted run of 'all' cannot continue, because ${reason}\n`), stdout);
  });
}

test('results of uncommitted changes do not count for the commit', (t) => {
  const checkout = interrupted(t, { beforeRun: ({ write }) => write('new.c') });
  rmSync(checkout.path('new.c'));
  assert.deepEqual(checkout.run(['all']).jobs, EVERY_JOB);
  checkout.write('new.c');
  assert.match(checkout.run(['all']).stdout, /^this run cannot be continued after an interruption, because 'git status' shows changes/m);
});

test('results do not count for the commit if the sources were edited during the run', (t) => {
  const checkout = interrupted(t, { files: { 'b.sh': 'phase=compute; run() { [ ! -e build/broken ] || touch new.c; check b true; }' } });
  rmSync(checkout.path('new.c'));
  assert.deepEqual(checkout.run(['all']).jobs, EVERY_JOB);
});

test('results do not count for a commit that was made during the build', (t) => {
  const commit = 'git -c user.name=test -c user.email=test@example.com commit --quiet --allow-empty --message=second';
  const checkout = interrupted(t, { files: { 'b.sh': `builds=(client); run() { check b true; }` }, env: { 'BASH_FUNC_npm%%': `() { [ ! -e build/broken ] || ${commit}; }` } });
  assert.deepEqual(checkout.run(['all']).jobs, EVERY_JOB);
});

test('a job runs again if a power cut has emptied its result', (t) => {
  const checkout = interrupted(t);
  checkout.write('build/tests/unfinished/all/a/bad.counts');
  assert.deepEqual(checkout.run(['all']).jobs, ['bad', 'stop', 'late']);
});

test('the owner of the logs can discard a run that root has left', { skip: process.getuid() !== 0 && 'it needs root' }, (t) => {
  const checkout = interrupted(t, {
    beforeRun({ path }) {
      mkdirSync(path('build/tests'));
      chownSync(path('build/tests'), 1000, 1000);
      chmodSync(path('.'), 0o755);
    },
  });
  execFileSync('rm', ['-r', checkout.path('build/tests/unfinished')], { uid: 1000, gid: 1000 });
  assert.ok(!existsSync(checkout.path('build/tests/unfinished')));
});

test('an interrupted ci runs every job again', (t) => {
  assert.deepEqual(interrupted(t, { args: ['ci'] }).run(['ci']).jobs, EVERY_JOB);
});

test('a preparation that passed runs again, and one that failed still keeps its jobs from running', (t) => {
  const { total, jobs } = interrupted(t, {
    files: {
      'b.sh': 'prepare() { echo prepared >&3; }; run() { echo b >&3; check b true; }',
      'c.sh': 'phase=last; prepare() { test ! -e build/broken; }; run() { echo c >&3; check c true; }',
    },
  }).run(['all']);
  assert.deepEqual([total, jobs], ['4 passed, 2 failed, 0 skipped', ['prepared', 'stop', 'late']]);
});

test('coverage counters last until all has ended, and the next run deletes them', (t) => {
  // The copy has no sources to build, so Bash imports a stand-in for CMake.
  const env = { 'BASH_FUNC_cmake%%': '() { echo 99.0; }', NO_INSTALL: '1' };
  const checkout = interrupted(t, {
    env,
    files: { 'b.sh': 'builds=("$preset"); run() { check b true; }' },
    beforeRun: ({ path }) => mkdirSync(path('build/asan-coverage')),
  });
  const counters = checkout.path('build/asan-coverage/a.gcda');
  checkout.write('build/asan-coverage/a.gcda');
  checkout.run(['b', '--preset', 'asan-coverage']);
  checkout.run(['all']);
  assert.ok(existsSync(counters));
  checkout.run(['all']);
  assert.ok(!existsSync(counters));
});
