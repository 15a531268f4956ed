// The deploy loop of docs/go-live.md, with the two commands that its reader replaces.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codeBlock } from '../../support/manual.mjs';
import { replace } from './page.mjs';
import { onlyOn } from './start-https.mjs';

/** @typedef {import('./start-reader.mjs').Reader} Reader */

export const DEPLOY_LOOP = codeBlock('deploy-loop');

/**
 * Saves a release of the BFF, and the reader's own test, a shell script that gets a host's URL. Returns the loop that deploys that release.
 * @type {(reader: Reader, release: string, ownTest: string) => string}
 */
export function prepareRelease({ site }, release, ownTest) {
  writeFileSync(join(site.dir, 'admin/release.mjs'), release);
  writeFileSync(join(site.dir, 'admin/test-release'), `#!/bin/sh -e\n${ownTest}\n`, { mode: 0o755 });
  return replace(DEPLOY_LOOP, /rsync .*(?= &&)/.exec(DEPLOY_LOOP)[0], "ssh $host 'cat >/run/bff/server.mjs' <release.mjs");
}

/**
 * Each turn is pasted by itself, because a command has a time limit. Resolves with the output.
 * @type {(reader: Reader, loop: string) => Promise<string>}
 */
export async function deployToAll(reader, loop) {
  let output = '';
  for (const { name } of reader.site.hosts) output += await reader.paste(onlyOn(name, loop));
  return output;
}
