// The working tree's glbp-client/node for a test's BFF. It needs no build of the client.
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));

/**
 * Lets the programs in `dir` import or require `glbp-client/node`.
 * @param {string} dir
 * @param {string} [libraries] a node_modules folder whose packages they get too
 */
export function installNodeEntry(dir, libraries) {
  const modules = join(dir, 'node_modules');
  const folder = join(modules, 'glbp-client');
  mkdirSync(folder, { recursive: true });
  buildSync({ entryPoints: [path('../../client/src/node/index.ts')], outfile: join(folder, 'node.cjs'), bundle: true, platform: 'node' });
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ exports: { './node': './node.cjs' } }));
  for (const name of libraries ? readdirSync(libraries) : []) symlinkSync(join(libraries, name), join(modules, name));
}
