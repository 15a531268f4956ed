// The order in which tests/run starts its jobs, and how many run at a time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from './copy.mjs';

/** nproc reports this as the number of cores. */
const cores = (count) => ({ OMP_NUM_THREADS: String(count) });

/** Shell code that waits for a condition. */
const waitUntil = (condition) => `timeout 60 bash -c 'until ${condition}; do sleep 0.05; done'`;

/** What the jobs wrote to descriptor 3, line by line. */
const trace = ({ output }) => output[3].trimEnd().split('\n');

/** A job that takes a moment, so that one which wrongly runs beside it would finish first. */
const slowly = (text) => `sleep 0.3; echo ${text} >&3; check a true`;

test('the system phase starts after all preparations and compute jobs, and the last phase after that', () => {
  const lines = trace(run({
    'a.sh': 'phase=last; run() { echo last >&3; check a true; }',
    'b.sh': `jobs=(one two); prepare() { ${slowly('prepared')}; }; run() { echo started >&3; ${slowly('ended')}; }`,
    'c.sh': `phase=compute; jobs=(one two); waiting=(one); run() { ${slowly('$1')}; }`,
  }));
  assert.deepEqual(lines.slice(0, 3).sort(), ['one', 'prepared', 'two']);
  assert.deepEqual(lines.slice(3, -1).sort(), ['ended', 'ended', 'started', 'started']);
  assert.equal(lines.at(-1), 'last');
});

for (const [phase, limit] of [['compute', 2], ['system', 5]]) {
  test(`on two cores, the ${phase} phase runs ${limit} jobs at a time`, () => {
    const meet = waitUntil(`[ $(ls began-* | wc -l) -ge ${limit} ]`);
    const result = run({
      'a.sh': `phase=${phase}; jobs=({1..8}); run() { echo 1 >&3; touch began-$1; check met ${meet}; sleep 0.3; echo -1 >&3; }`,
    }, ['a'], cores(2));
    let running = 0;
    assert.equal(Math.max(...trace(result).map((change) => running += Number(change))), limit);
    assert.equal(result.total, '8 passed, 0 failed, 0 skipped');
  });
}

test('jobs that mostly wait do not count toward the limit', () => {
  const { total } = run({
    'a.sh': `phase=compute; jobs=(one two three); waiting=(two three)
      run() { touch began-$1; check met ${waitUntil('[ $(ls began-* | wc -l) = 3 ]')}; }`,
  }, ['a'], cores(1));
  assert.equal(total, '3 passed, 0 failed, 0 skipped');
});

test('urgent jobs start first, and then the longest', () => {
  const suite = 'phase=compute; run() { echo $1 >&3; check a true; }';
  assert.deepEqual(trace(run({
    'a.sh': `jobs=(unlisted short long); ${suite}`,
    'b.sh': `jobs=(medium); ${suite}`,
    'c.sh': `jobs=(lint); urgent=yes; ${suite}`,
    'seconds.txt': '# A comment.\n9 a:short\n100 a:long\n20 b:medium\n',
  }, ['all'], cores(1))), ['lint', 'long', 'medium', 'short', 'unlisted']);
});

test('a file runs one case at a time in a full queue, and several when it is alone', () => {
  const files = { 'a.sh': 'jobs=({1..5}); run() { echo $GLBP_JOBS >&3; check a true; }' };
  assert.deepEqual(trace(run(files, ['a'], cores(2))), ['1', '1', '1', '1', '1']);
  assert.deepEqual(trace(run(files, ['a:3'], cores(2))), ['5']);
});

test('a failed preparation is one failure, and its jobs do not run', () => {
  const { output, stdout, total } = run({ 'a.sh': 'jobs=(one two); prepare() { false; }; run() { echo ran >&3; }' }, ['a']);
  assert.deepEqual([output[3], total], ['', '0 passed, 1 failed, 0 skipped']);
  assert.match(stdout, /^repeat with: tests\/run a$/m);
});

// `timeout` starts a process group of its own. Its child keeps descriptor 3 open, so run() waits for it.
const surviving = (first) => `timeout 60 bash -c "${first}; sleep 30; echo survived >&3"; true`;

test('a timeout ends all that the job started', () => {
  const { output, stdout } = run({ 'a.sh': `timeout_s=1; run() { ${surviving('true')}; }` });
  assert.equal(output[3], '');
  assert.match(stdout, /^failed: a: timed out after 1 s$/m);
});

test('a job that timed out does not start its next command', () => {
  const { output, stdout, total } = run({ 'a.sh': 'timeout_s=1; run() { sleep 30; echo continued >&3; }' });
  assert.match(stdout, /^failed: a: timed out after 1 s$/m);
  assert.deepEqual([output[3], total], ['', '0 passed, 1 failed, 0 skipped']);
});

test('a finished job does not wait for its timeout, even if SIGTERM is lost', () => {
  const { total } = run({ 'a.sh': `timeout_s=30; trap '' TERM; run() { check a true; }` });
  assert.equal(total, '1 passed, 0 failed, 0 skipped');
});

for (const phase of ['compute', 'system']) {
  test(`SIGTERM ends the jobs of the ${phase} phase and all that they started`, () => {
    const { status, output } = run({ 'a.sh': `phase=${phase}; run() { ${surviving('kill -TERM $$')}; }` });
    assert.deepEqual([status, output[3]], [130, '']);
  });
}

test('an unknown phase is an error', () => {
  const { status, stderr } = run({ 'a.sh': 'phase=fast; run() { check a true; }' });
  assert.deepEqual([status, stderr], [2, 'tests/suites/a.sh: phase must be compute, system or last\n']);
});
