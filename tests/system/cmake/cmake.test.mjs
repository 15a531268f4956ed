// "Build from source" of docs/install.md, without compiling. tests/system/package installs whole builds.
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';

const dir = realpathSync(mkdtempSync(join(tmpdir(), 'glbp-cmake-')));
after(() => rmSync(dir, { recursive: true }));

const build = join(dir, 'build');
const configured = run('cmake', ['-B', build]);
const UNITS = readdirSync('deploy/install').filter((name) => name.endsWith('.service.in')).map((name) => name.slice(0, -'.in'.length));

/** The programs that the units in that folder start. */
function programsOf(folder) {
  assert.deepEqual(readdirSync(folder).sort(), UNITS.toSorted());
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

test('a plain configure step prints the command that gives ctest its tests', () => {
  const listed = () => run('ctest', ['--test-dir', build, '--show-only']);
  assert.doesNotMatch(listed(), /unit-wire/);
  const [, command] = /no tests for ctest.* run: (.*)/.exec(configured);
  assert.doesNotMatch(run('env', ['-C', dir, 'sh', '-c', command]), /no tests for ctest/);
  assert.match(listed(), /Test +#\d+: unit-wire$/m);
});
