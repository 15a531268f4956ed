// The app that ../install creates, with the package installed from its tarball.
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
export const PROJECT = join(ROOT, 'build/apps/tarball');
export const library = createRequire(join(PROJECT, 'package.json'));

/** Creates a folder in the app with the files of ../page and `files` (name to text). */
export function folder(files = {}) {
  const dir = mkdtempSync(join(PROJECT, 'src-'));
  cpSync(new URL('../page', import.meta.url), dir, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  return dir;
}

/** Bundles the module `contents` as if it were a file in `dir`. */
export function bundle(dir, contents, options = {}) {
  const { outputFiles } = library('esbuild').buildSync({
    stdin: { contents, resolveDir: dir }, absWorkingDir: dir, bundle: true, format: 'esm', write: false, logLevel: 'error', ...options,
  });
  return outputFiles[0].text;
}
