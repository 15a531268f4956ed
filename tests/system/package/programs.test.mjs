// How deploy/package compiles, links and checks the programs. It uses the build that produced the archive GLBP_ARCHIVE.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { readPage } from '../../support/markdown.mjs';
import { assertUsesSecondCompiler } from '../../support/second-compiler.mjs';

const ARCH = run('dpkg', ['--print-architecture']).trim();
const WORK = resolve('build/package', ARCH);
const [, PROMISED] = /glibc (\d+\.\d+)/.exec(readPage('docs/install.md').section('Build from source').intro.text);
const scratch = mkdtempSync(join(tmpdir(), 'glbp-programs-'));
after(() => rmSync(scratch, { recursive: true }));

const compile = (compiler, source, ...options) => run(compiler, ['-x', 'c', '-', '-x', 'none', ...options], { input: source });

/** Runs the checks of deploy/package on a copy of the bundle, after `change` has edited that. */
function checkBundle(change) {
  const work = mkdtempSync(join(scratch, 'work'));
  cpSync(join(WORK, 'bundle'), join(work, 'bundle'), { recursive: true });
  change(join(work, 'bundle'));
  return spawnSync('bash', ['-ec', `die() { echo "$*" >&2; exit 1; }
    . deploy/archive/sysroot.sh; . deploy/archive/check.sh; select_architecture "$0" "$1"; check_programs`, ARCH, work], { encoding: 'utf8' });
}

/** Replaces a program with one that needs a symbol of that glibc. The bundle gets a library with the symbol, so the program starts. */
function requireGlibc(bundle, program, version) {
  const [versions, library] = [join(bundle, 'versions'), join(bundle, 'lib/libnewer.so')];
  writeFileSync(versions, `GLIBC_${version} { global: newer; };\n`);
  compile('cc', 'int newer(void) { return 0; }', '-shared', '-fPIC', `-Wl,--version-script=${versions}`, '-o', library);
  compile('cc', 'int newer(void); int main(void) { return newer(); }', library, '-o', join(bundle, 'bin', program));
}

for (const program of ['glbpd', 'glbpctl']) {
  test(`${program} may need the manual's glibc, but no newer one`, () => {
    const allowed = checkBundle((bundle) => requireGlibc(bundle, program, PROMISED));
    assert.equal(allowed.status, 0, allowed.stderr);
    for (const version of [PROMISED.replace(/\d+$/, (minor) => Number(minor) + 1), '2.100']) {
      const { status, stderr } = checkBundle((bundle) => requireGlibc(bundle, program, version));
      assert.equal(status, 1);
      assert.ok(stderr.startsWith(`${program} needs glibc ${version}, but must work with ${PROMISED}`), stderr);
    }
  });

  test(`${program} must start with the bundled libraries`, () => {
    const { status, stderr } = checkBundle((bundle) => run('sed', ['-i', 's/libjansson/libjanssen/', join(bundle, 'bin', program)]));
    assert.equal(status, 1);
    assert.match(stderr, new RegExp(`^${program} does not start .*libjanssen`));
  });
}

test("even Debian's GCC links the archive against the sysroot's glibc", () => {
  const sysroot = realpathSync(join(WORK, 'sysroot'));
  const [, flags] = /^CMAKE_EXE_LINKER_FLAGS:\w+=(.*)/m.exec(readFileSync(join(WORK, 'obj/CMakeCache.txt'), 'utf8'));
  const trace = compile('/usr/bin/gcc', 'int main(void) { return 0; }',
    `--sysroot=${sysroot}`, ...flags.split(' '), '-lm', '-Wl,--trace', '-o', join(scratch, 'program'));
  const files = trace.match(/^\/.*\/(S?crt[1in]\.o|lib[cm][._].*)$/gm).map((path) => realpathSync(path));
  for (const name of ['crti.o', 'libc.so.6', 'libm.so.6']) assert.ok(files.some((path) => path.endsWith(name)), trace);
  assert.deepEqual(files.filter((path) => !path.startsWith(sysroot)), []);
});

for (const format of ['deb', 'archive']) {
  test(`after a compiler that is too old, deploy/package ${format} uses the one in CC`, (t) =>
    assertUsesSecondCompiler(t, `deploy/package ${format} >/dev/null; cat build/package/build.log`));
}
