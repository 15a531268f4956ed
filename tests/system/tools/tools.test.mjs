// "Get the build tools" of docs/install.md, in a new home directory, with only Debian's programs and micromamba in PATH.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { codeBlock } from '../../support/manual.mjs';

const home = mkdtempSync(join(tmpdir(), 'glbp-tools-'));
after(() => rmSync(home, { recursive: true }));
mkdirSync(join(home, 'bin'));
symlinkSync(run('which', ['micromamba']).trim(), join(home, 'bin/micromamba'));

const shell = (script) => run('env', ['-u', 'CC', `HOME=${home}`, `PATH=${home}/bin:/usr/bin:/bin`, 'bash', '-ec', script]);
const COMMANDS = codeBlock('build-tools').trim().split('\n');
/** The manual says to repeat the first line and the last in each new shell. */
const inNewShell = (script) => shell([COMMANDS[0], COMMANDS.at(-1), script].join('\n'));
shell(COMMANDS.join('\n'));

test('PATH has the three tools, and hides no other program of Debian', () => {
  assert.match(inNewShell('cc -dumpversion; cmake --version; node --version; npm --version'), /^16\.[^]*^cmake version 4\.4\.[^]*^v26\..*\n\d+\./m);
  assert.deepEqual(inNewShell('ls $tools/bin').trim().split('\n').sort(),
    ['cc', 'cmake', 'ctest', 'gcc', 'gcc-ar', 'gcc-nm', 'gcc-ranlib', 'gcov', 'node', 'npm', 'npx']);
});

test("glbpd builds and runs, with Debian's libraries alone", () => {
  inNewShell('cmake -G Ninja -B ~/build -DGLBP_TESTS=OFF -DCMAKE_BUILD_TYPE=None; cmake --build ~/build --target glbpd');
  const glbpd = join(home, 'build/bin/glbpd');
  assert.match(run(glbpd, ['--version']), /^glbpd \d/);
  assert.doesNotMatch(run('readelf', ['--dynamic', glbpd]), /PATH/);
});

test('after a second run of deploy/link-tools, a program with sanitizers still finds their libraries', () => {
  const libraries = inNewShell(`deploy/link-tools $tools
    echo 'int main(void) { return 0; }' | cc -fsanitize=address,undefined -x c - -o ~/checked; ~/checked; ldd ~/checked`);
  assert.match(libraries, /libasan.* => \S+\/glbpd-tools\/gcc\//);
});

for (const [name, message] of [['missing', /gcc was not found; see docs/], ['with space', /cannot use a path with a space/]]) {
  test(`deploy/link-tools refuses the directory "${name}"`, () => {
    const { status, stderr } = spawnSync('deploy/link-tools', [join(home, name)], { encoding: 'utf8' });
    assert.equal(status, 1);
    assert.match(stderr, message);
  });
}
