// How deploy/demo and tests/run treat old tools and missing packages. Scripts in PATH stand in for the system's.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

function runWith(programs, script) {
  const dir = mkdtempSync(join(tmpdir(), 'glt-'));
  try {
    for (const [name, body] of Object.entries(programs)) writeFileSync(join(dir, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
    return spawnSync('bash', ['--norc', '-c', script], { encoding: 'utf8', env: { PATH: `${dir}:${process.env.PATH}` } });
  } finally {
    rmSync(dir, { recursive: true });
  }
}

for (const command of ['deploy/demo', 'tests/run loopback']) {
  for (const [program, version] of [['node', '24.21.0'], ['node', '8.17.0'], ['cmake', '4.3.4'], ['cmake', '3.9.6']]) {
    test(`${command} names ${program} ${version} as too old`, () => {
      const { status, stderr } = runWith({ [program]: `echo v${version}` }, `NO_INSTALL=1 ${command}`);
      assert.equal(status, 1);
      assert.match(stderr, new RegExp(`^${program} ${version} .* too old: install ${program} [\\d.]+ or newer`));
    });
  }
}

const INSTALL = '. deploy/lib/packages.sh; install_missing bash "absent-a|dpkg" "absent-b|absent-c"';

test('missing packages are installed with sudo', () => {
  const { status, stderr } = runWith({ id: 'echo 1000', sudo: 'echo "sudo $*" >&2' }, INSTALL);
  assert.equal(status, 0);
  assert.match(stderr, /^sudo -n .*apt-get .* install .*--no-install-recommends absent-c$/m);
});

test('without sudo, the command for root is printed', () => {
  const { status, stderr } = runWith({ id: 'echo 1000', sudo: 'exit 1' }, INSTALL);
  assert.equal(status, 1);
  assert.match(stderr, /as root, run:\s+apt-get install --no-install-recommends absent-c$/m);
});

/** Installs llhttp on a machine whose node-llhttp holds that file, and whose apt offers libllhttp-dev. */
function installLlhttpBeside(file) {
  return runWith({
    id: 'echo 1000',
    sudo: 'echo "sudo $*" >&2',
    'apt-cache': 'echo "Package: $2"',
    'dpkg-query': `case "$*" in --listfiles*) echo ${file} ;; *node-llhttp) echo '<installed>' ;; esac`,
  }, '. deploy/lib/packages.sh; install_missing "libllhttp-dev|node-llhttp"');
}

test('libllhttp-dev is installed where node-llhttp has no C files', () => {
  assert.match(installLlhttpBeside('/usr/share/nodejs/llhttp/package.json').stderr, /apt-get .* install .* libllhttp-dev$/m);
});

test('nothing is installed where node-llhttp has the C files', () => {
  const { status, stderr } = installLlhttpBeside('/usr/share/llhttp/llhttp.c');
  assert.deepEqual({ status, stderr }, { status: 0, stderr: '' });
});

/** npm runs in the background, so its result is easily lost. The stand-in for it prints "installed" as its last step. */
function installBesideServer({ npmStatus, unpackStatus }) {
  return runWith({}, `logs=none; . tests/support/runner/suites.sh
    declared() { echo one; }
    install_node_modules() { sleep 0.2; echo installed; return ${npmStatus}; }
    tests/support/unpack() { return ${unpackStatus}; }
    install_into_tree suite; echo "status $?"`).stdout;
}

test('the installation waits for npm, and fails if either npm or a server fails', () => {
  assert.equal(installBesideServer({ npmStatus: 0, unpackStatus: 0 }), 'installed\nstatus 0\n');
  assert.equal(installBesideServer({ npmStatus: 1, unpackStatus: 0 }), 'installed\nstatus 1\n');
  assert.equal(installBesideServer({ npmStatus: 0, unpackStatus: 1 }), 'installed\nstatus 1\n');
});
