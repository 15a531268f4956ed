// How the tests read the JSON lines of their helper programs.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Talker } from '../../support/cluster/process.mjs';

async function linesOf(output) {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'glbp-talker-'));
  const lines = [];
  const talker = new Talker(['printf', output], { log: join(dir.path, 'log'), onLine: (line) => lines.push(line) });
  await once(talker.child, 'close');
  return lines;
}

test('every whole line arrives, even if the program ends at once', async () => {
  assert.deepEqual(await linesOf('{"n":1}\n{"n":2}\n'), [{ n: 1 }, { n: 2 }]);
});

test('a line that the end of the program has cut off is ignored', async () => {
  assert.deepEqual(await linesOf('{"n":1}\n{"text":"cut o'), [{ n: 1 }]);
});
