// The configs that the documentation gives, so that tests run what operators copy.
import assert from 'node:assert/strict';
import { readPage } from '../markdown.mjs';

/** The code of that chapter of docs/PAGE, with [from, to] replaced. nth: 0 is its first code. */
export function recipe(page, chapter, changes = [], nth = 0) {
  const { code } = readPage(`docs/${page}`).section(chapter).blocks[nth];
  return changes.reduce((changed, [from, to]) => {
    assert.ok(changed.includes(from), `${chapter}: ${from}`);
    return changed.replaceAll(from, to);
  }, code);
}
