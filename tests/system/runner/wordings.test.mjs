// The check tests/lint/upgrade.mjs notices a reworded message that a script reads.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';

const GLBPD = resolve('build/release/bin/glbpd');
const READ_BY_CHECK = ['deploy/upgrade/check.sh', 'tests/lint/files.mjs', 'tests/lint/upgrade.mjs'];

/**
 * Runs the check in a copy of the files that it reads, after a text in one of them has been replaced everywhere.
 * @param {[path: string, before: string, after: string]} [edit]
 * @returns {{ status: number, output: string }}
 */
function lintAfter(edit) {
  const root = mkdtempSync(join(tmpdir(), 'glbp-wordings-'));
  try {
    for (const path of READ_BY_CHECK) cpSync(path, join(root, path), { recursive: true });
    if (edit) {
      const [path, before, after] = edit;
      writeFileSync(join(root, path), readFileSync(path, 'utf8').replaceAll(before, after));
    }
    const { status, stdout, stderr } =
      spawnSync(process.execPath, [join(root, 'tests/lint/upgrade.mjs')], { encoding: 'utf8', env: { ...process.env, GLBPD } });
    return { status, output: stdout + stderr };
  } finally {
    rmSync(root, { recursive: true });
  }
}

test('upgrade is quiet about the tree', () => assert.deepEqual(lintAfter(), { status: 0, output: '' }));

const UPGRADE = 'deploy/upgrade/check.sh';

// The script's wording changes instead of the program's, which saves a build.
for (const [edit, expected] of [
  [[UPGRADE, 'stopped after', 'gave up after'], /too many errors would stop a sound upgrade/],
  [[UPGRADE, 'is not set', 'is unset'], /a variable that is not set would stop/],
  [[UPGRADE, '[0-9]+: [^ ]+: ', '[0-9]+: [^ ]+ = '], /a variable with a wrong value would stop/],
  [[UPGRADE, '(read|opened)', 'read'], /an unreadable key would stop/],
  [[UPGRADE, '(read|opened)', 'opened'], /an unreadable CA would stop/],
  [[UPGRADE, 'variable $name is', 'variable .* is'], /another variable that is not set would not stop/],
])
  test(`upgrade fails if ${edit[0]} has "${edit[2]}" for "${edit[1]}"`, () => {
    const { status, output } = lintAfter(edit);
    assert.match(output, expected);
    assert.equal(status, 1);
  });
