// A copy of tests/run with suites of a test's own.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Makes the copy in a new folder, and returns that folder.
 * @param {Record<string, string>} files maps names in tests/suites to their contents
 * @returns {string}
 */
export function copyRunner(files) {
  const dir = mkdtempSync(join(tmpdir(), 'glt-'));
  for (const path of ['.ci', 'tests/run', 'tests/support/runner', 'tests/support/releases.sh', 'deploy/lib/help.sh', 'deploy/lib/packages.sh'])
    cpSync(path, join(dir, path), { recursive: true });
  mkdirSync(join(dir, 'tests/suites/long'), { recursive: true });
  for (const [name, text] of Object.entries({ 'seconds.txt': '', ...files })) writeFileSync(join(dir, 'tests/suites', name), text);
  return dir;
}

/**
 * Runs the copy in that folder. The result's `total` is the last line that it printed.
 * @param {string} dir
 * @param {string[]} args
 * @param {Record<string, string>} env
 * @param {string} script tests/run or .ci/run
 * @returns {import('node:child_process').SpawnSyncReturns<string> & { total: string }}
 */
export function runIn(dir, args = ['all'], env = {}, script = 'tests/run') {
  const result = spawnSync(join(dir, script), args,
    { encoding: 'utf8', env: { PATH: process.env.PATH, ...env }, stdio: ['pipe', 'pipe', 'pipe', 'pipe'], timeout: 300_000 });
  if (result.error) throw result.error;
  return { ...result, total: result.stdout.trimEnd().split('\n').at(-1) };
}

/** Makes a copy, runs it once with the further arguments of runIn(), and removes it. */
export function run(files, ...options) {
  const dir = copyRunner(files);
  try {
    return runIn(dir, ...options);
  } finally {
    rmSync(dir, { recursive: true });
  }
}
