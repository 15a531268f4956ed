// Whoever asks a script for help, from any folder, must not start a build, an installation or a test.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { after, test } from 'node:test';

/** Only other programs run these. */
const INTERNAL = [
  /^deploy\/(compose|debian|image|install|lib|page|upgrade)\//,
  /^deploy\/archive\/(services|try-programs)$/,
  /^tests\/lint\/(?!run$|eslint$|tidy$)/,
  /^tests\/(fuzz\/seeds\.mjs|support\/browser\/isolate)$/,
  /^tests\/system\/(debian13\/inside|installation\/site|package\/source-repository|recipes\/(boot|docker|systemctl))$/,
];
const lines = (command) => execFileSync('bash', ['-c', command], { encoding: 'utf8' }).trim().split('\n');
const scripts = lines('find .ci deploy tests -name node_modules -prune -o -type f -perm -u+x -print')
  .filter((path) => readFileSync(path, 'utf8').startsWith('#!') && !INTERNAL.some((pattern) => pattern.test(path)));

// With so few programs in its PATH, a script that ignores --help fails before it changes anything.
const bin = mkdtempSync(join(tmpdir(), 'glbp-help-'));
for (const program of lines('type -P dirname sed node')) symlinkSync(program, join(bin, basename(program)));
after(() => rmSync(bin, { recursive: true }));

const ROOT = resolve('.');
const fromParent = (path, ...args) =>
  spawnSync(join(basename(ROOT), path), args, { cwd: dirname(ROOT), env: { PATH: bin }, encoding: 'utf8', timeout: 60_000 });

test('every script that people run prints its help from the parent folder, and does nothing else', () => {
  assert.ok(['deploy/demo', '.ci/run', 'tests/lint/run', 'tests/bench/failover.mjs'].every((path) => scripts.includes(path)));
  const wrong = scripts.filter((path) => {
    const { status, stdout, stderr } = fromParent(path, '--help');
    const [, firstComment] = /^(?:#|\/\/) (.*)/m.exec(readFileSync(path === '.ci/run' ? 'tests/run' : path, 'utf8'));
    return status !== 0 || stderr !== '' || !stdout.includes(firstComment);
  });
  assert.deepEqual(wrong, [], 'use deploy/lib/help.sh or tests/support/script.mjs, or add the script to INTERNAL');
});

test('-h, and --help after other arguments, print the same help', () => {
  for (const [path, ...others] of [['deploy/demo', '--auto'], ['tests/run', 'unit'], ['tests/bench/failover.mjs', '--runs', '1']]) {
    const { stdout } = fromParent(path, '--help');
    assert.ok(stdout.includes(path), stdout);
    assert.equal(fromParent(path, '-h').stdout, stdout);
    assert.equal(fromParent(path, ...others, '--help').stdout, stdout);
  }
});

test('the demo refuses an unknown argument, and names its help as it was called', () => {
  const { status, stderr } = spawnSync(join(basename(ROOT), 'deploy/demo'), ['--no-install', '--hepl'], { cwd: dirname(ROOT), encoding: 'utf8' });
  assert.equal(stderr, `demo: unknown argument '--hepl'; see ${basename(ROOT)}/deploy/demo --help\n`);
  assert.equal(status, 2);
});
