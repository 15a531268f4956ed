// What the releases left in tests/golden/releases. Each public name and each config is kept once, under the first release that had it.
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { RELEASES } from '../../support/releases.mjs';

export const GOLDEN = fileURLToPath(new URL('../../golden/releases', import.meta.url));
const NAMES = join(GOLDEN, 'names.txt');

/** @returns {{ release: string, name: string }[]} every name that a release has served, with the first such release */
export function releasedNames() {
  return readFileSync(NAMES, 'utf8').trimEnd().split('\n').map((line) => {
    const [release, ...words] = line.split(' ');
    return { release, name: words.join(' ') };
  });
}

/**
 * Adds the names that the list lacks. It never removes one, so a name that a release has lost is still required.
 * @param {string} release
 * @param {string[]} names
 */
export function recordNames(release, names) {
  const known = new Set(releasedNames().map(({ name }) => name));
  appendFileSync(NAMES, names.filter((name) => !known.has(name)).map((name) => `${release} ${name}\n`).join(''));
}

/**
 * @param {string} folder
 * @returns {{ name: string, text: string }[]}
 */
export function readConfigs(folder) {
  return readdirSync(folder).map((name) => ({ name, text: readFileSync(join(folder, name), 'utf8') }));
}

/**
 * The configs that this release had first.
 * @param {string} release
 * @returns {{ name: string, text: string }[]}
 */
export function newConfigsOf(release) {
  const folder = join(GOLDEN, release, 'configs');
  return existsSync(folder) ? readConfigs(folder) : [];
}

/**
 * Stores the configs whose text is not stored yet.
 * @param {string} release
 * @param {{ name: string, text: string }[]} configs
 */
export function recordConfigs(release, configs) {
  const known = new Set(RELEASES.flatMap(newConfigsOf).map(({ text }) => text));
  const folder = join(GOLDEN, release, 'configs');
  for (const { name, text } of configs) {
    if (known.has(text)) continue;
    known.add(text);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}
