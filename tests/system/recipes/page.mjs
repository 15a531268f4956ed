// The code blocks of docs/recipes.md and the runbook, and the comparison of a command's output with what the page shows.
import assert from 'node:assert/strict';
import { readPage } from '../../support/markdown.mjs';

export const TITLES = readPage('docs/recipes.md').headings.filter(({ level }) => level === 2).map(({ title }) => title);

export class Recipe {
  /** The blocks that the test has not taken yet, in the page's order. */
  unused;

  constructor(title, page = 'recipes.md') {
    const section = readPage(`docs/${page}`).section(title);
    this.text = section.text;
    this.unused = section.blocks;
  }

  /** The text of the next block in that language. */
  take(language) {
    const index = this.unused.findIndex((block) => block.language === language);
    assert.notEqual(index, -1, `the recipe has no further ${language} block`);
    return this.unused.splice(index, 1)[0].code;
  }
}

/** The path that a file's first comment names. */
export function pathOf(file) {
  return /^(?:\/\/|#) (\S+)$/m.exec(file)[1];
}

/** Replaces `from`, which the page's text must contain. */
export function replace(text, from, to) {
  assert.ok(text.includes(from), `the recipe contains ${from}`);
  return text.replaceAll(from, to);
}

/** The commands of a console block, each with the lines of its output. */
export function stepsOf(block) {
  return block.split(/^\$ /m).slice(1).map((step) => {
    const [command, ...output] = step.trimEnd().split('\n');
    return { command, output: output.map((line) => line.replace(/ *\.\.\.$/, '')) };
  });
}

/** Removes what differs between runs: slots and the shares that follow from them, durations and the width of columns. */
function normalize(text) {
  return text.replaceAll(/^\d+ {2,}/gm, '').replaceAll(/[\d.]+ m?s\b|\d\d:\d\d:\d\d|3\d\.\d%/g, 'N').replaceAll(/ +/g, ' ');
}

/** The order does not count, since the rows of a pool are in the order in which the hosts joined. */
export function shows(printed, lines) {
  return lines.every((line) => normalize(printed).includes(normalize(line)));
}
