// The configs that the documentation gives, so that tests run what operators copy.
import assert from 'node:assert/strict';

/** The code of a block, with [from, to] replaced. */
export function recipe(code, changes = []) {
  return changes.reduce((changed, [from, to]) => {
    assert.ok(changed.includes(from), `the block no longer has ${from}`);
    return changed.replaceAll(from, to);
  }, code);
}
