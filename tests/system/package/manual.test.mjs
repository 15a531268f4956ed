// The manual in each package of the release that contains the archive GLBP_ARCHIVE.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { assertNpmManual, assertSystemManual } from './copied-manual.mjs';

const { GLBP_ARCHIVE: ARCHIVE, GLBP_RPM: RPM } = process.env;
const RELEASE = dirname(ARCHIVE);
const scratch = mkdtempSync(join(tmpdir(), 'glbp-manual-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));

const inRelease = (pattern) => join(RELEASE, readdirSync(RELEASE).find((name) => pattern.test(name)));

/** Runs a shell command that unpacks the file $0 into the directory $1, and returns the path of `folder` there. */
function unpack(command, file, folder) {
  const dir = mkdtempSync(join(scratch, 'unpacked'));
  run('bash', ['-o', 'pipefail', '-c', command, file, dir]);
  return join(dir, folder);
}

for (const [name, command, file, folder] of [
  ['the Debian package', 'dpkg-deb --extract "$0" "$1"', () => inRelease(/^glbpd_.*\.deb$/), 'usr/share/doc/glbpd'],
  ['the RPM', 'rpm2archive - <"$0" | tar -xz -C "$1"', () => RPM, 'opt/glbpd/share/doc/glbpd'],
  ['the archive', 'tar -xzf "$0" -C "$1" --strip-components 1', () => ARCHIVE, 'share/doc/glbpd'],
]) {
  test(`${name} has the manual and the nginx files, and no link is dead`, () => {
    const dir = unpack(command, file(), folder);
    assertSystemManual(dir);
  });
}

test("the client's tarball has the manual, and no link is dead", () => {
  const dir = unpack('tar -xzf "$0" -C "$1"', inRelease(/^glbp-client-.*\.tgz$/), 'package');
  assertNpmManual(dir);
});
