// The copies of the manual that deploy/install/copy-manual makes for the packages. No package is built here.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { assertNpmManual, assertSystemManual } from './copied-manual.mjs';

const scratch = mkdtempSync(join(tmpdir(), 'glbp-manual-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));

test("the Dockerfile's build stage copies the whole manual, and no link is dead", () => {
  const tree = mkdtempSync(join(scratch, 'stage'));
  const [, stage] = /^FROM \S+ AS build$(.*?)^FROM /ms.exec(readFileSync('deploy/Dockerfile', 'utf8'));
  for (const [, sources] of stage.matchAll(/^COPY (.*) \S+$/gm)) run('sh', ['-c', `cp -R --parents ${sources} "$0"`, tree]);
  run(join(tree, 'deploy/install/copy-manual'), ['system', join(tree, 'manual')]);
  assertSystemManual(join(tree, 'manual'));
});

test("the copy for the client's package has the whole manual, and no link is dead", () => {
  run('deploy/install/copy-manual', ['npm', join(scratch, 'npm')]);
  assertNpmManual(join(scratch, 'npm'));
});
