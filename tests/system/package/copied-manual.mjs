// What a copy of the manual must have, wherever a package puts it.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { run } from '../../support/cluster/sh.mjs';
import { readPage } from '../../support/markdown.mjs';
import { shippedNginxFiles } from '../../support/nginx.mjs';

const pagesIn = (dir) => run('find', [dir, '-name', '*.md', '-printf', '%P\n']).trim().split('\n');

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
    const inCopy = (link) => (join(dirname(name), link) === 'README.md' ? contents : link);
    assert.deepEqual(kept(source).map(inCopy).filter((link) => !kept(copy).includes(link)), [], name);
  }
}

/** @param {string} dir share/doc/glbpd of a package */
export function assertSystemManual(dir) {
  assert.deepEqual(deadLinks(dir), []);
  assertWhole(dir);
  for (const page of ['README.md', 'CHANGELOG.md', 'client/README.md', 'client/recipes.md'])
    assert.deepEqual(readPage(join(dir, page)).outline, readPage(page).outline, page);
  assert.match(readPage(join(dir, 'install.md')).text, / `GLBP_LLHTTP_DIR` \(`agent\/http\/llhttp\.cmake` in the sources\)/);
  for (const [nginx, text] of Object.entries(shippedNginxFiles))
    assert.equal(readFileSync(join(dir, 'examples/nginx', nginx), 'utf8'), text);
}

/** @param {string} dir the root of the client's package */
export function assertNpmManual(dir) {
  assert.deepEqual(deadLinks(dir), []);
  assertWhole(join(dir, 'docs'), 'README.md');
  assert.ok(readPage(join(dir, 'README.md')).links.includes('docs/client.md'));
}
