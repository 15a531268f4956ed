// The contenders. Each is a `balancer` of ./balancers.mjs, or the paths of a `glbpd` and a `client`.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildSync } from 'esbuild';
import { commitOf, RELEASES } from '../../support/releases.mjs';
import { buildCommit, buildTree } from '../writes/builds.mjs';

/** @typedef {{ name?: string, balancer?: string, glbpd?: string, client?: string }} System */

/** Copies a client into one file, so that an edit during the benchmark changes no cell. */
function bundle(entry) {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-overload-'));
  process.on('exit', () => rmSync(dir, { recursive: true }));
  const outfile = join(dir, 'client.mjs');
  buildSync({ entryPoints: [resolve(entry)], outfile, bundle: true, format: 'esm' });
  return outfile;
}

function lastRelease() {
  const name = RELEASES.at(-1);
  const { glbpd } = buildCommit(commitOf(name));
  return { name, glbpd, client: bundle(join(glbpd, '../../../client/src/index.ts')) };
}

/**
 * @param {{ glbpd?: string }} options those of the command line
 * @returns {string} the path of glbp-link, which delays Chromium's packets
 */
export function linkProgram({ glbpd }) {
  if (glbpd) return resolve(glbpd, '../glbp-link');
  const tree = buildTree();
  execFileSync('cmake', ['--build', '--preset', 'release', '--target', 'glbp-link'], { stdio: ['ignore', process.stderr, 'inherit'] });
  return resolve(tree.glbpd, '../glbp-link');
}

/**
 * @param {{ client: string[], glbpd?: string }} options those of the command line
 * @returns {Record<string, () => System>}
 */
export function systemBuilders({ client, glbpd }) {
  const withClient = (entry) => () => ({ glbpd: resolve(glbpd ?? buildTree().glbpd), client: bundle(entry) });
  const builders = {
    nginx: () => ({ balancer: 'nginx' }),
    haproxy: () => ({ balancer: 'haproxy' }),
    release: lastRelease,
    tree: withClient('client/src/index.ts'),
  };
  for (const option of client) {
    const [, name, entry] = /^([\w-]+)=(.+)/.exec(option) ?? [];
    if (!name) throw new Error(`--client takes a name and a file, such as trial=client/dist/index.js, not "${option}"`);
    builders[name] = withClient(entry);
  }
  return builders;
}
