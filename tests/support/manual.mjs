// The manual's code blocks, by the names that follow their languages: ```sh name=deploy-loop
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Markdown, ROOT } from './markdown.mjs';

/** The text of each English page of the manual, by its path. */
export const PAGES = new Map(globSync(['README.md', 'client/*.md', 'docs/**/*.md'], { cwd: ROOT })
  .filter((path) => !path.endsWith('.zh.md')).sort().map((path) => [path, readFileSync(join(ROOT, path), 'utf8')]));

/** @type {(name: string) => { page: Markdown, code: string, line: number }} */
function findBlock(name) {
  const pages = [...PAGES].filter(([, text]) => text.includes(` name=${name}`)).map(([path, text]) => new Markdown(text, path));
  const found = pages.flatMap((page) => page.blocks.filter((block) => block.name === name).map((block) => ({ ...block, page })));
  assert.ok(found.length === 1, `the manual must have one block named "${name}", but has ${found.length}`);
  return found[0];
}

/**
 * The code of the block with that name. It ends with a newline.
 * @type {(name: string) => string}
 */
export const codeBlock = (name) => findBlock(name).code;

/** @type {(...names: string[]) => string[]} */
export const codeBlocks = (...names) => names.map(codeBlock);

/**
 * The blocks of a procedure that a test follows from start to end. Their sections must have exactly these blocks, in this order.
 * @type {(...names: string[]) => { language: string, code: string }[]}
 */
export function codeSteps(...names) {
  const [{ page, line: first }, { line: last }] = [findBlock(names[0]), findBlock(names.at(-1))];
  const start = page.headings.findLast(({ line }) => line < first)?.line ?? 0;
  const end = page.headings.find(({ line }) => line > last)?.line ?? Infinity;
  const blocks = page.blocks.filter(({ line }) => line > start && line < end);
  const shown = blocks.map(({ name, line }) => name ?? `the block in line ${line}`).join(', ');
  assert.ok(shown === names.join(', '), `the steps of ${page.name} must be ${names.join(', ')}, but are ${shown}`);
  return blocks;
}
