// Builds the programs that writes.mjs --against compares, all with the build type of the preset "release".
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { releaseSetup } from '../../support/experiments/writes/releases.mjs';

const BUILD_TYPE = 'RelWithDebInfo';
const CACHE = 'build/release/CMakeCache.txt';

/** The setup of a commit, with a `name` for the table. */
export function buildCommit(revision) {
  // build-release keeps a build under the name that it gets, so that must not be one that moves, such as HEAD.
  const { status, stdout } = spawnSync('git', ['rev-parse', '--verify', '--short=8', `${revision}^{commit}`], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`"${revision}" is no commit of this repository; name a release's commit or tag, in a clone with the full history`);
  const commit = stdout.trim();
  const options = { env: { ...process.env, BUILD_TYPE }, stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' };
  const glbpd = execFileSync('tests/system/compat/build-release', [commit], options).trim();
  const setup = releaseSetup(glbpd, resolve(glbpd, '../../..'));
  return { ...setup, name: `${setup.version} (${commit})` };
}

/** The same for the files of this tree. */
export function buildTree() {
  const cmake = (...args) => execFileSync('cmake', args, { stdio: ['ignore', process.stderr, 'inherit'] });
  if (!existsSync(CACHE) || !readFileSync(CACHE, 'utf8').includes(`CMAKE_BUILD_TYPE:STRING=${BUILD_TYPE}\n`)) cmake('--preset', 'release');
  cmake('--build', '--preset', 'release', '--target', 'glbpd', 'glbpctl');
  const setup = releaseSetup(resolve('build/release/bin/glbpd'), '.');
  return { ...setup, name: `${setup.version} (this tree)` };
}
