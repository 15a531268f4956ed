// The arguments of code-blocks.mjs, which describes them. The lint check `manual` reads them too.
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { readPage } from './markdown.mjs';

const TEXT = { type: 'string' };

/** Returns `{ file, blocks, into }`. Without `into`, there is exactly one block. */
export function selectBlocks(args) {
  const { values: { section, into, ...wanted }, positionals: [file] } =
    parseArgs({ args, options: { section: TEXT, language: TEXT, containing: TEXT, into: TEXT }, allowPositionals: true });
  const page = readPage(file);
  const title = new RegExp(`^(?:${section})$`);

  if (into) {
    const blocks = page.sections(title).flatMap(({ intro }) => intro.blocks);
    assert.notEqual(blocks.length, 0, `${file} has no code under a heading "${section}"`);
    return { file, blocks, into };
  }
  const part = section ? page.section(title) : page;
  const code = part.code(wanted);
  return { file, blocks: [part.blocks.find((block) => block.code === code)] };
}
