// The releases of tests/releases.txt, and their programs.
import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const rows = readFileSync(join(ROOT, 'tests/releases.txt'), 'utf8').split('\n').filter((line) => /^[^#]/.test(line));
const COMMITS = new Map(rows.map((row) => row.split(/\s+/)));

/** The names of all releases, oldest first. */
export const RELEASES = [...COMMITS.keys()];

/** The only release whose programs the tests build. */
export const LAST_RELEASE = RELEASES.at(-1);

export function commitOf(release) {
  if (!COMMITS.has(release)) throw new Error(`tests/releases.txt lists no release ${release}`);
  return COMMITS.get(release);
}

/** The reason to skip a test that needs the release's sources, or false if the Git history has them. */
export function lacks(release) {
  const { status } = spawnSync('git', ['cat-file', '-e', commitOf(release)], { cwd: ROOT });
  return status !== 0 && `${release} is not in this checkout's history`;
}

/** Builds the release, unless that has been done, and resolves to the path of its glbpd. */
export async function buildRelease(release) {
  const { stdout } = await promisify(execFile)(join(ROOT, 'tests/system/compat/build-release'), [commitOf(release)]);
  return stdout.trim();
}
