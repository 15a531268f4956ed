// The public names and the configs of the last release, in tests/golden/releases.
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LAST_RELEASE, RELEASES } from '../../support/releases.mjs';

export const GOLDEN = fileURLToPath(new URL('../../golden/releases', import.meta.url));
const NAMES = join(GOLDEN, 'names.txt');
const CONFIGS = join(GOLDEN, LAST_RELEASE, 'configs');

/** @returns {string[]} */
export function releasedNames() {
  return readFileSync(NAMES, 'utf8').trimEnd().split('\n');
}

/** @param {string[]} names replace the list */
export function recordNames(names) {
  writeFileSync(NAMES, names.map((name) => `${name}\n`).join(''));
}

/** @returns {{ name: string, text: string }[]} */
export function releasedConfigs() {
  return readdirSync(CONFIGS).map((name) => ({ name, text: readFileSync(join(CONFIGS, name), 'utf8') }));
}

/**
 * Stores the folder's configs, and removes those of the release before.
 * @param {string} folder
 */
export function recordConfigs(folder) {
  cpSync(folder, CONFIGS, { recursive: true });
  rmSync(join(GOLDEN, RELEASES.at(-2), 'configs'), { recursive: true, force: true });
}
