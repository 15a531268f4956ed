// Runs a command that builds glbpd with a compiler that is too old, and then again with a good one.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

const REACHED = 'error: the second compiler got a source file of glbpd';
const COMPILERS = {
  old: 'exec gcc -U__GNUC__ -D__GNUC__=15 "$@"',
  // It passes CMake's checks, and then stops the build, which other tests cover.
  good: `case "$*" in *-DGLBP_VERSION=*) echo '${REACHED}' >&2; exit 1 ;; esac; exec gcc "$@"`,
};

/** Requires the second run of `command`, in a copy of the sources, to compile with the compiler that CC names then. */
export function assertUsesSecondCompiler(t, command) {
  const tree = mkdtempSync(join(tmpdir(), 'glbp-compiler-'));
  t.after(() => rmSync(tree, { recursive: true }));
  const filter = (path) => !['.git', 'build', 'node_modules'].includes(basename(path));
  for (const name of readdirSync('.')) cpSync(name, join(tree, name), { recursive: true, filter });

  const runWith = (name) => {
    const CC = join(tree, `${name}-cc`);
    writeFileSync(CC, `#!/bin/sh\n${COMPILERS[name]}\n`, { mode: 0o755 });
    const env = { ...process.env, NO_INSTALL: '1', CC };
    return spawnSync('sh', ['-c', `${command} 2>&1`], { cwd: tree, encoding: 'utf8', env }).stdout.replaceAll(/\s+/g, ' ');
  };
  assert.match(runWith('old'), /old-cc 15[\d.]+ is too old: install GCC 16/);
  const second = runWith('good');
  assert.ok(second.includes(REACHED), second);
}
