// Finds the builds of the client that compare.mjs compares.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { commitOf, RELEASES } from '../../../tests/support/releases.mjs'
import { loadClient } from './load.mjs'

export const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

/** @returns {string} the commit of the last release. */
export function lastRelease() {
  return commitOf(RELEASES.at(-1))
}

/**
 * @param {string | undefined} name a commit, or a copy of client/src. Without it, the build is that of the working tree.
 * @param {{ withEntries?: boolean }} [options] as for `loadClient`.
 * @returns that build's `createGlbp`.
 */
export async function loadBuild(name, options) {
  if (name === undefined || existsSync(join(name, 'index.ts'))) return loadClient({ ...options, source: name })
  const archive = spawnSync('git', ['archive', `${name}:client/src`], { cwd: ROOT, maxBuffer: Infinity })
  if (archive.status !== 0) throw new Error(`${name} is neither a commit in this checkout's history nor a folder with an index.ts`)
  const source = mkdtempSync(join(tmpdir(), 'glbp-compare-'))
  try {
    execFileSync('tar', ['-x', '-C', source], { input: archive.stdout })
    return await loadClient({ ...options, source })
  } finally {
    rmSync(source, { recursive: true })
  }
}
