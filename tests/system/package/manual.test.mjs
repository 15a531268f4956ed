// The manual in each package of the release that contains the archive GLBP_ARCHIVE.
// lint/manual: this file works on copies of the pages.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { readPage } from '../../support/markdown.mjs';
import { shippedNginxFiles } from '../../support/nginx.mjs';

const { GLBP_ARCHIVE: ARCHIVE, GLBP_RPM: RPM } = process.env;
const RELEASE = dirname(ARCHIVE);
const scratch = mkdtempSync(join(tmpdir(), 'glbp-manual-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));

const inRelease = (pattern) => join(RELEASE, readdirSync(RELEASE).find((name) => pattern.test(name)));
const pagesIn = (dir) => run('find', [dir, '-name', '*.md', '-printf', '%P\n']).trim().split('\n');

/** Runs a shell command that unpacks the file $0 into the directory $1, and returns the path of `folder` there. */
function unpack(command, file, folder) {
  const dir = mkdtempSync(join(scratch, 'unpacked'));
  run('bash', ['-o', 'pipefail', '-c', command, file, dir]);
  return join(dir, folder);
}

/** The relative links that do not lead to a file below `dir`, or to a heading of that file. */
function deadLinks(dir) {
  const pages = new Map(pagesIn(dir).map((path) => [path, readPage(join(dir, path))]));
  return [...pages].flatMap(([from, { links }]) => links.filter((link) => {
    if (/^[a-z]+:/.test(link)) return false;
    const [file, fragment] = link.split('#');
    const path = file ? join(dirname(from), file) : from;
    return path.startsWith('..') || !existsSync(join(dir, path)) || (fragment && !pages.get(path)?.anchors.includes(fragment));
  }).map((link) => `${from}: ${link}`));
}

/** Each page below docs/ is in `dir` with its code, its pictures and its links to the changelog and to other pages.
 *  `contents` is the name of docs/README.md there. */
function assertWhole(dir, contents = 'contents.md') {
  const kept = ({ links }) => links.filter((link) => /^[\w.-]+\.(md|svg|png)|CHANGELOG/.test(link)).map((link) => link.split('/').at(-1));
  for (const name of pagesIn('docs')) {
    const [source, copy] = [readPage(`docs/${name}`), readPage(join(dir, name === 'README.md' ? contents : name))];
    assert.deepEqual([copy.outline, copy.codes()], [source.outline, source.codes()], name);
    assert.deepEqual(kept(source).filter((link) => !kept(copy).includes(link)), [], name);
  }
}

for (const [name, command, file, folder] of [
  ['the Debian package', 'dpkg-deb --extract "$0" "$1"', () => inRelease(/^glbpd_.*\.deb$/), 'usr/share/doc/glbpd'],
  ['the RPM', 'rpm2archive - <"$0" | tar -xz -C "$1"', () => RPM, 'opt/glbpd/share/doc/glbpd'],
  ['the archive', 'tar -xzf "$0" -C "$1" --strip-components 1', () => ARCHIVE, 'share/doc/glbpd'],
]) {
  test(`${name} has the manual and the nginx files, and no link is dead`, () => {
    const dir = unpack(command, file(), folder);
    assert.deepEqual(deadLinks(dir), []);
    assertWhole(dir);
    for (const page of ['README.md', 'CHANGELOG.md', 'client/README.md', 'client/recipes.md'])
      assert.deepEqual(readPage(join(dir, page)).outline, readPage(page).outline, page);
    assert.match(readPage(join(dir, 'install.md')).text, / `GLBP_LLHTTP_DIR` \(`agent\/http\/llhttp\.cmake` in the sources\)/);
    for (const [nginx, text] of Object.entries(shippedNginxFiles))
      assert.equal(readFileSync(join(dir, 'examples/nginx', nginx), 'utf8'), text);
  });
}

test("the client's tarball has the manual, and no link is dead", () => {
  const dir = unpack('tar -xzf "$0" -C "$1"', inRelease(/^glbp-client-.*\.tgz$/), 'package');
  assert.deepEqual(deadLinks(dir), []);
  assertWhole(join(dir, 'docs'), 'README.md');
  assert.ok(readPage(join(dir, 'README.md')).links.includes('docs/client.md'));
});

test("the Dockerfile's build stage copies the whole manual", () => {
  const tree = mkdtempSync(join(scratch, 'stage'));
  const [, stage] = /^FROM \S+ AS build$(.*?)^FROM /ms.exec(readFileSync('deploy/Dockerfile', 'utf8'));
  for (const [, sources] of stage.matchAll(/^COPY (.*) \S+$/gm)) run('sh', ['-c', `cp -R --parents ${sources} "$0"`, tree]);
  run(join(tree, 'deploy/install/copy-manual'), ['system', join(tree, 'manual')]);
  assertWhole(join(tree, 'manual'));
});
