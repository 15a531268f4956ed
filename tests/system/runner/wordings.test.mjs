// The checks tests/lint/remarks.mjs and upgrade.mjs notice a reworded message that a script reads.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';

const GLBPD = resolve('build/release/bin/glbpd');
const READ_BY_CHECKS = [
  'agent/modes/forward/show.c', 'agent/diagnose/table.h', 'agent/doctor', 'deploy/install/setup/verify.sh', 'deploy/upgrade/check.sh',
  'tests/lint/files.mjs', 'tests/lint/remarks.mjs', 'tests/lint/upgrade.mjs',
];

/**
 * Runs a check in a copy of the files that it reads, after a text in one of them has been replaced everywhere.
 * @param {string} check
 * @param {[path: string, before: string, after: string]} [edit]
 * @returns {{ status: number, output: string }}
 */
function lintAfter(check, edit) {
  const root = mkdtempSync(join(tmpdir(), 'glbp-wordings-'));
  try {
    for (const path of READ_BY_CHECKS) cpSync(path, join(root, path), { recursive: true });
    if (edit) {
      const [path, before, after] = edit;
      writeFileSync(join(root, path), readFileSync(path, 'utf8').replaceAll(before, after));
    }
    const { status, stdout, stderr } =
      spawnSync(process.execPath, [join(root, `tests/lint/${check}.mjs`)], { encoding: 'utf8', env: { ...process.env, GLBPD } });
    return { status, output: stdout + stderr };
  } finally {
    rmSync(root, { recursive: true });
  }
}

for (const check of ['remarks', 'upgrade'])
  test(`${check} is quiet about the tree`, () => assert.deepEqual(lintAfter(check), { status: 0, output: '' }));

test('remarks allows a new wording that still names the unit', () => {
  assert.deepEqual(lintAfter('remarks', ['agent/doctor/addresses.c', 'no host holds', 'nobody has']), { status: 0, output: '' });
});

const SHOWN = /glbpd-setup would show this advice/;
const UPGRADE = 'deploy/upgrade/check.sh';

// For upgrade, the script's wording changes instead of the program's, which saves a build.
for (const [check, edit, expected] of [
  ['remarks', ['agent/diagnose/table.h', 'glbpd-forward', 'forwarder'], SHOWN],
  ['remarks', ['agent/doctor/addresses.c', 'start glbpd-forward', 'start the forwarder'], SHOWN],
  ['remarks', ['agent/doctor/addresses.c', 'see journalctl -u glbpd-forward', 'see its log'], SHOWN],
  ['remarks', ['agent/doctor/members.c', 'glbpd-handover', 'the handover service'], SHOWN],
  ['remarks', ['agent/doctor/members.c', 'suggest_handover', 'advise_handover'], /no message in .*suggest_handover/],
  ['upgrade', [UPGRADE, 'stopped after', 'gave up after'], /too many errors would stop a sound upgrade/],
  ['upgrade', [UPGRADE, 'is not set', 'is unset'], /a variable that is not set would stop/],
  ['upgrade', [UPGRADE, '[0-9]+: [^ ]+: ', '[0-9]+: [^ ]+ = '], /a variable with a wrong value would stop/],
  ['upgrade', [UPGRADE, '(read|opened)', 'read'], /an unreadable key would stop/],
  ['upgrade', [UPGRADE, '(read|opened)', 'opened'], /an unreadable CA would stop/],
  ['upgrade', [UPGRADE, 'variable $name is', 'variable .* is'], /another variable that is not set would not stop/],
])
  test(`${check} fails if ${edit[0]} has "${edit[2]}" for "${edit[1]}"`, () => {
    const { status, output } = lintAfter(check, edit);
    assert.match(output, expected);
    assert.equal(status, 1);
  });
