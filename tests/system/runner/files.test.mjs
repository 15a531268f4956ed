// A test file that nothing runs would never fail.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { test } from 'node:test';

/** The files that these shell patterns match. */
const expand = (patterns) =>
  execFileSync('bash', ['-O', 'globstar', '-O', 'nullglob', '-c', `printf '%s\\n' ${patterns}`], { encoding: 'utf8' }).trim().split('\n');

test('each test file of tests/system is named by a suite, or by the run script of its folder', () => {
  const scripts = expand('tests/suites/**/*.sh tests/system/*/run').map((path) => readFileSync(path, 'utf8').replaceAll(/^ *#.*/gm, ''));
  const named = expand(scripts.join('\n').match(/tests\/system\/[\w/{},*-]+\.test\.mjs/g).join(' '));
  const files = expand('tests/system/**/*.test.mjs').filter((path) => !path.includes('/node_modules/'));
  assert.ok(files.includes('tests/system/runner/files.test.mjs'));
  assert.deepEqual(files.filter((path) => !named.includes(path)), []);
});

test('each line of seconds.txt has two times and a job', () => {
  const lines = readFileSync('tests/suites/seconds.txt', 'utf8').split('\n').filter((line) => line.trim() && !line.startsWith('#'));
  assert.ok(lines.length > 0);
  assert.deepEqual(lines.filter((line) => !/^\s*\d+\s+(-|\d+(\.\d+)?)\s+[a-z]/.test(line)), []);
});

test('the jobs of the suite "forward" are the files that export cases', () => {
  const script = 'preset=dev; . tests/suites/forward.sh; printf "%s\\n" "${jobs[@]}"';
  const jobs = execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trim().split('\n');
  const files = expand('tests/system/forward/*.mjs').filter((path) => /^export const cases\b/m.test(readFileSync(path, 'utf8')));
  assert.deepEqual(jobs, [...files.map((path) => basename(path)), 'demo']);
});

for (const [importer, patterns] of [['forward/forward.test.mjs', 'forward/*.mjs'], ['browser/browser.test.mjs', 'browser/cases/*.mjs']]) {
  test(`${importer} imports each file of cases`, () => {
    const source = readFileSync(`tests/system/${importer}`, 'utf8');
    const files = expand(`tests/system/${patterns}`)
      .filter((path) => path.includes('/cases/') || /^export const cases\b/m.test(readFileSync(path, 'utf8')));
    assert.ok(files.length > 0);
    assert.deepEqual(files.filter((path) => !source.includes(`/${basename(path)}';`)), []);
  });
}
