// The manual still has what the tests and benchmarks take from it.
//   node tests/lint/manual.mjs --write    records the blocks that they take now
import { files, finish, read } from './files.mjs';
import { DryRun, resolveImport } from './manual/dry-run.mjs';
import { Needs } from './manual/needs.mjs';
import { checkScript } from './manual/scripts.mjs';

/** The checks read whole pages, and the reader's own files read none. */
const EXEMPT = /^tests\/(lint\/|support\/(markdown|code-blocks|block-selection)\.mjs$)/;
const MAY_READ = /markdown\.mjs|\.md['"`]|['"`/]docs['"`/]/;

const sources = new Map(['tests', 'client/test']
  .flatMap((folder) => files((path) => /\.(m?js|ts|sh)$|\/[^./]+$/.test(path) && !EXEMPT.test(path), folder))
  .map((path) => [path, read(path)]));
const isJavaScript = (path) => /\.(m?js|ts)$/.test(path) || /^#!.*\bnode\b/.test(sources.get(path));
const isShell = (path) => path.endsWith('.sh') || /^#!.*\b(ba)?sh\b/.test(sources.get(path));

/** The files that may read a page, and all that import them. */
function findReaders() {
  const imports = [...sources].filter(([path]) => isJavaScript(path)).map(([path, source]) =>
    ({ path, imported: [...source.matchAll(/\bfrom ['"](\.[^'"]+)/g)].map(([, specifier]) => resolveImport(specifier, path)) }));
  const found = new Set(imports.map(({ path }) => path).filter((path) => MAY_READ.test(sources.get(path))));
  for (const reader of found)
    for (const { path, imported } of imports)
      if (imported.includes(reader)) found.add(path);
  return new Set([...found].sort());
}

const needs = new Needs();
const readers = findReaders();
const run = new DryRun(readers, needs);
for (const path of readers) run.load(path);
run.finish();
for (const [path, source] of sources)
  if (isShell(path)) checkScript(path, source, needs);

if (process.argv.includes('--write') && needs.findings.length === 0) needs.write();
finish([...needs.findings, ...needs.changes()]);
