// The order in which tests/run starts its jobs, and how many run at a time.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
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

/** Asserts that exactly `limit` jobs of a suite ran at a time. */
function assertAtATime(limit, definition, files = {}, env = cores(2)) {
  const meet = waitUntil(`[ $(ls began-* | wc -l) -ge ${limit} ]`);
  const count = limit + 3;
  const result = run({
    'a.sh': `${definition}; jobs=({1..${count}}); run() { echo 1 >&3; touch began-$1; check met ${meet}; sleep 0.3; echo -1 >&3; }`,
    ...files,
  }, ['all'], { NO_INSTALL: '1', ...env });
  let running = 0;
  assert.equal(Math.max(...trace(result).map((change) => running += Number(change))), limit);
  assert.match(result.stdout, new RegExp(`^a +${count} passed +0 failed`, 'm'));
}

/** The lines of seconds.txt for 15 jobs that take 100 s, and use that many percent of a core. */
const measured = (share, suite = 'a') => Array.from({ length: 15 }, (_, i) => `100 ${share} ${suite}:${i + 1}\n`).join('');

test('on two cores, the compute phase runs 2 jobs at a time', () => assertAtATime(2, 'phase=compute'));

for (const [name, limit, definition, seconds, count = 2] of [
  ['light jobs', 9, 'phase=system', measured(20)],
  ['heavy jobs', 3, 'phase=system', measured(60)],
  ['heavy jobs of a file with tabs and CRLF', 3, 'phase=system', `${measured(60)}9000 1 a:idle\n`.replaceAll(' ', '\t').replaceAll('\n', ' \r\n')],
  ['heavy jobs on four cores', 6, 'phase=system', measured(60), 4],
  ['jobs that need more than the machine has', 1, 'phase=system', measured(300)],
  ['jobs that only wait', 12, 'phase=system', measured(0)],
  ['light jobs with time limits', 7, 'timed=(all)', measured(20)],
  ['light jobs with a browser', 6, 'packages=(chromium)', measured(20)],
  ['unmeasured jobs of a heavy suite', 3, 'phase=system', '100 60 a:other\n100 - a:1\n100 1 a:prepare\n100 1 b'],
  ['jobs of an unmeasured suite', 6, 'phase=system', ''],
]) {
  test(`${name} run ${limit} at a time`, () => assertAtATime(limit, definition, { 'seconds.txt': seconds }, cores(count)));
}

test('a job with time limits starts first, and has fewer neighbours only until it has ended', () => {
  const began = (count) => waitUntil(`[ $(ls began-* | wc -l) -ge ${count} ]`);
  const { output, total } = run({
    'a.sh': `jobs=({1..4} timed); timed=(timed)
      run() {
        touch began-$1
        if [ $1 = timed ]; then check met ${began(3)}; sleep 0.5; echo began-* >&3; else check met ${began(5)}; fi
      }`,
    'seconds.txt': `${measured(40)}10 4 a:timed\n`,
  }, ['a'], cores(2));
  assert.deepEqual([output[3], total], ['began-1 began-2 began-timed\n', '5 passed, 0 failed, 0 skipped']);
});

/** What estimates.awk expects of a job that used 20 % of a core, after other jobs of 10 s have needed these CPU times. */
function shareAfter(...times) {
  const table = `100 20 a\n${times.map((_, i) => `10 10 b:${i}\n`).join('')}`;
  const input = `0 - a\n${times.map((time, i) => `${i + 1} ${time} b:${i}\n`).join('')}`;
  const printed = execFileSync('bash', ['-c', 'awk -f tests/support/runner/estimates.awk <(echo "$0") -', table], { input, encoding: 'utf8' });
  return Number(printed.split(' ')[1]);
}

test('the shares follow the speed of this processor, as most jobs that have ended show it', () => {
  assert.equal(shareAfter(10, 10, 10, 1, 90), 20);
  assert.equal(shareAfter(20, 1, 20, 90, 20), 33);
  assert.equal(shareAfter(6, 6, 6, 6, 6), 13);
  assert.equal(shareAfter(0, 0, 0, 0, 0), 11);
  assert.equal(shareAfter(20, 20), 20);
});

test('a run records the elapsed time and the CPU time of each job, by its entry', () => {
  const busy = 'node -e "while (process.cpuUsage().user < 1e6);"';
  const { output } = run({
    'a.sh': `jobs=(busy idle); run() { if [ $1 = busy ]; then check one ${busy}; else check two sleep 2; fi; }`,
    'ci.txt': 'a:busy\na:idle two',
    'outer.sh': 'run() { tests/run ci; cat build/tests/seconds.txt >&3; }',
  }, ['outer']);
  assert.ok(/^\d+ (\S+) a:busy$/m.exec(output[3])[1] >= 1, output[3]);
  const [, elapsed, cpu] = /^(\d+) (\S+) a:idle two$/m.exec(output[3]);
  assert.ok(elapsed >= 2 && cpu < 1, output[3]);
});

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
    'seconds.txt': '# A comment.\n9 8 a:short\n100 - a:long\n20 1.5 b:medium\n',
  }, ['all'], cores(1))), ['lint', 'long', 'medium', 'short', 'unlisted']);
});

test('a file runs one case at a time in a full queue, and several when it is alone', () => {
  const files = { 'a.sh': 'jobs=({1..5}); run() { echo $GLBP_JOBS >&3; check a true; }' };
  assert.deepEqual(trace(run(files, ['a'], cores(2))), ['1', '1', '1', '1', '1']);
  assert.deepEqual(trace(run(files, ['a:3'], cores(2))), ['6']);
  assert.deepEqual(trace(run({ ...files, 'seconds.txt': measured(60) }, ['a:3'], cores(2))), ['3']);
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
