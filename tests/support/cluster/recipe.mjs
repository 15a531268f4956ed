// The configs that the documentation gives, so that tests run what operators copy.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

/** The code of that chapter of docs/PAGE, with [from, to] replaced. nth: 0 is its first code. */
export function recipe(page, chapter, changes = [], nth = 0) {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  const code = text.split(`\n## ${chapter}\n`)[1].split('```')[1 + 2 * nth].replace(/^.*\n/, '');
  return changes.reduce((changed, [from, to]) => {
    assert.ok(changed.includes(from), `${chapter}: ${from}`);
    return changed.replaceAll(from, to);
  }, code);
}
