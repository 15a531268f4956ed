// A run that is ended removes its network namespaces and their processes, and leaves those of other runs alone.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { Network } from '../../support/cluster/net.mjs';
import { run } from './copy.mjs';

const OPTIONS = { skip: process.getuid() !== 0 && 'namespaces need root' };
/** Like nginx, it leaves its parent and its process group. It reports its PID and closes the pipe. */
const DAEMON = `setsid --fork sh -c 'echo $$; exec sleep 60 >&- 2>&- 3>&-'`;

// It uses both fixtures that name namespaces, and dies without their exit handlers, as it would at a second signal.
const FIXTURES = `
  import { execSync } from 'node:child_process';
  import { Network as Lan } from '${resolve('tests/support/addresses/network.mjs')}';
  import { Network } from '${resolve('tests/support/cluster/net.mjs')}';
  const cluster = new Network(1).up();
  const { name } = await new Lan().addNamespace();
  console.log(cluster.bridge);
  for (const namespace of [cluster.namespace(1), name])
    console.log(namespace, execSync('nsenter --net=/run/netns/' + namespace + ' ' + ${JSON.stringify(DAEMON)}).toString());
  process.removeAllListeners('SIGTERM');
  process.kill(Number(process.argv[2]), 'SIGTERM');
  setTimeout(() => {}, 60_000);`;

function isRunning(pid) {
  try {
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}

/** @param report names of namespaces, and PIDs. */
function assertGone(report, count) {
  const words = report.trim().split(/\s+/);
  assert.equal(words.length, count, report);
  assert.deepEqual(words.filter((word) => existsSync(`/run/netns/${word}`) || isRunning(word)), []);
}

test("SIGTERM removes the run's namespaces and their daemons, and no others", OPTIONS, (t) => {
  const other = new Network(1).up();
  t.after(() => other.down());
  const [program, ...args] = other.argv(1, ['sleep', '60']);
  const bystander = spawn(program, args);

  const { status, output } = run({ 'a.sh': 'run() { node tests/suites/fixtures.mjs $$ >&3; }', 'fixtures.mjs': FIXTURES });
  assert.equal(status, 130);
  assertGone(output[3], 5);
  assert.ok(existsSync(`/run/netns/${other.namespace(1)}`));
  assert.ok(isRunning(bystander.pid));
});

test('SIGTERM ends the daemons in a namespace without a name', OPTIONS, () => {
  const { status, output } = run({
    'a.sh': 'run() { unshare --net sh tests/suites/inside $$; }',
    inside: `${DAEMON} | cat >&3; kill -TERM $1; sleep 60`,
  });
  assert.equal(status, 130);
  assertGone(output[3], 1);
});
