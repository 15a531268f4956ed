// "Build from source" of docs/install.md, without compiling. tests/system/package installs whole builds.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { codeBlock } from '../../support/manual.mjs';

const dir = realpathSync(mkdtempSync(join(tmpdir(), 'glbp-cmake-')));
after(() => rmSync(dir, { recursive: true }));

const build = join(dir, 'build');
const configured = run('cmake', ['-B', build]);
const UNITS = readdirSync('deploy/install').filter((name) => name.endsWith('.service.in')).map((name) => name.slice(0, -'.in'.length));

/** The programs that the units in that folder start. */
function programsOf(folder) {
  assert.deepEqual(readdirSync(folder).sort(), [...UNITS].sort());
  const text = UNITS.map((unit) => readFileSync(join(folder, unit), 'utf8')).join('');
  return [...new Set(text.match(/(?<=^Exec\w+=-?)[^\s-]\S*/gm))].sort();
}

for (const [name, options, prefix] of [
  ['no prefix', [], '/usr/local'],
  ['an absolute prefix', ['--prefix', '/srv/glbp/'], '/srv/glbp'],
  ['a relative prefix', ['--prefix', 'here'], join(dir, 'here')],
  ['the prefix /', ['--prefix', '/'], ''],
]) {
  test(`with ${name}, the units start the installed programs`, () => {
    const stage = mkdtempSync(join(dir, 'stage'));
    run('env', ['-C', dir, `DESTDIR=${stage}`, 'cmake', '--install', build, '--component', 'units', ...options]);
    assert.deepEqual(programsOf(join(stage, prefix, 'lib/systemd/system')), [`${prefix}/bin/glbpctl`, `${prefix}/sbin/glbpd`]);
  });
}

test('in a shutdown, the drain unit stops before the gateway, glbpd, nginx and Caddy', () => {
  const stage = mkdtempSync(join(dir, 'stage'));
  run('cmake', ['--install', build, '--component', 'units', '--prefix', stage]);
  const [, earlier] = /^After=(.*)/m.exec(readFileSync(join(stage, 'lib/systemd/system/glbpd-drain@.service'), 'utf8'));
  assert.deepEqual(earlier.split(' '), ['%i', 'glbpd', 'glbpd-forward', 'glbpd-handover', 'nginx', 'caddy'].map((name) => `${name}.service`));
});

const listTests = (folder) => run('ctest', ['--test-dir', folder, '--show-only']);

/** Configures a build in which pkg-config lacks those modules. */
function configureWithout(modules, folder, ...options) {
  const visible = mkdtempSync(join(dir, 'pkgconfig'));
  const searched = run('pkg-config', ['--variable=pc_path', 'pkg-config']).trim().split(':');
  for (const path of searched.filter(existsSync).reverse()) run('cp', ['--recursive', '--symbolic-link', '--force', `${path}/.`, visible]);
  for (const name of modules) rmSync(join(visible, `${name}.pc`));
  return spawnSync('cmake', ['-B', folder, ...options], { encoding: 'utf8', env: { ...process.env, PKG_CONFIG_LIBDIR: visible } });
}

/** Requires ctest to fail for that reason, and its remedy to add the tests. */
function assertCtestExplains(folder, reason) {
  const { status, stderr } = spawnSync('ctest', ['--test-dir', folder], { encoding: 'utf8' });
  assert.notEqual(status, 0);
  assert.match(stderr, reason);
  const [, configure] = /^ +(cmake -S .*) && cmake --build /m.exec(stderr);
  run('env', ['-C', dir, 'sh', '-c', configure]);
  assert.match(listTests(folder), /: unit-wire$/m);
}

test('GCC 15 is named as too old', () => {
  const { status, stderr } = configureWithout([], join(dir, 'old'), '-DCMAKE_C_COMPILER=gcc', '-DCMAKE_C_FLAGS=-U__GNUC__ -D__GNUC__=15');
  assert.equal(status, 1);
  assert.match(stderr.replaceAll(/\s+/g, ' '), /gcc 15[\d.]+ is too old: install GCC 16/);
});

test('a plain build gives ctest the C tests', () => {
  const listed = listTests(build);
  for (const name of ['unit-wire', 'spec.protocol', 'scenario.rolling_agents', 'sim.kept']) assert.ok(listed.includes(`: ${name}\n`), name);
  assert.doesNotMatch(configured, /no tests|not found/);
});

test('the printed installation builds no tests, and ctest fails with the command that adds them', () => {
  const command = codeBlock('build-from-source');
  const [, options] = /^cmake -B build (.*?) &&.* --install build$/m.exec(command);
  run('cmake', ['-B', build, ...options.split(' ')]);
  assert.doesNotMatch(run('cmake', ['--build', build, '--target', 'help']), /unit-wire/);
  assertCtestExplains(build, /GLBP_TESTS is OFF/);
});

test('without Check, a plain build has only the programs, and ctest fails with the package to install', () => {
  const folder = join(dir, 'without-check');
  const { status, stdout } = configureWithout(['check'], folder);
  assert.equal(status, 0);
  assert.match(stdout, /This build has no tests/);
  assertCtestExplains(folder, /sudo apt-get install check$/m);
});

test('without Check, a build that asks for the tests fails', () => {
  const { status, stderr } = configureWithout(['check'], join(dir, 'tests-required'), '-DGLBP_TESTS=ON');
  assert.equal(status, 1);
  assert.match(stderr, /sudo apt-get install check$/m);
});

test('one error names all missing libraries, with the packages that the demo installs', () => {
  const modules = ['libcurl', 'jansson', 'ldns', 'libmnl', 'libcrypto', 'libssl', 'libuv'];
  const withoutHeaders = [`-DCMAKE_FIND_ROOT_PATH=${dir}`, '-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY', `-DGLBP_LLHTTP_DIR=${dir}`];
  const { status, stderr } = configureWithout(modules, join(dir, 'without-libraries'), ...withoutHeaders);
  assert.equal(status, 1);
  assert.equal(stderr.match(/CMake Error/g).length, 1);
  for (const name of [...modules, 'llhttp']) assert.match(stderr, new RegExp(`^ +${name} [\\d.]+ or later$`, 'm'));

  const expected = run('bash', ['-c', '. deploy/lib/packages.sh; choose_packages "${LIBRARY_PACKAGES[@]}" "libllhttp-dev|node-llhttp"']);
  const [, printed] = /sudo apt-get install (.*)/.exec(stderr);
  assert.deepEqual(printed.split(' ').sort(), expected.trim().split('\n').sort());
});
