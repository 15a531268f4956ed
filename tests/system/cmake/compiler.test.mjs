// The scripts configure their builds themselves, so their users cannot pass --fresh to CMake.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { assertUsesSecondCompiler } from '../../support/second-compiler.mjs';

for (const command of ['deploy/demo', 'tests/run loopback']) {
  test(`after a compiler that is too old, ${command} uses the one in CC`, (t) => assertUsesSecondCompiler(t, command));
}

test('a build that works keeps its settings', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-cache-'));
  t.after(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'CMakeLists.txt'), 'cmake_minimum_required(VERSION 4.4)\nproject(small NONE)\n');
  run('bash', ['-ec', '. deploy/lib/packages.sh; cd "$0"; configure_cmake -B build -DKEPT:STRING=yes; configure_cmake -B build', dir]);
  assert.match(readFileSync(join(dir, 'build/CMakeCache.txt'), 'utf8'), /^KEPT:STRING=yes$/m);
});
