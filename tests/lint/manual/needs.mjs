// Collects the blocks that the tests take, and compares them with those that they took when blocks.txt was written.
// That catches what the reader cannot: a test that names no language, or that takes its blocks in the page's order.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPage } from '../../support/markdown.mjs';
import { read, ROOT } from '../files.mjs';

const RECORD = 'tests/lint/manual/blocks.txt';
const WRITE = 'node tests/lint/manual.mjs --write';
const HEADER = `# The page, the language and the first line of each block that a test takes. Written by ${WRITE}.\n`;
const { version } = JSON.parse(read('client/package.json'));

/** Leaves out the version, which a release changes. */
const firstLine = (code) => code.split('\n').find((line) => /\w/.test(line))?.trim().replaceAll(version, 'VERSION') ?? '';
const format = ({ page, language, first }) => `${page} | ${language} | ${first}`.trimEnd();
const describe = ({ language, first }) => `the ${language || 'plain'} block "${first}"`;

function readRecord() {
  return read(RECORD).split('\n').filter((line) => line && !line.startsWith('#')).map((line) => {
    const [, page, language, first] = /^(\S+) \| (.*?) \| ?(.*)/.exec(line);
    return { page, language, first };
  });
}

/** The blocks of `list` that `other` lacks. Each block of `other` counts once. */
function without(list, other) {
  const unmatched = other.map(format);
  return list.filter((block) => {
    const index = unmatched.indexOf(format(block));
    if (index >= 0) unmatched.splice(index, 1);
    return index < 0;
  });
}

export class Needs {
  #findings = new Map();
  /** For each page: its blocks, each with the tests that take it, and the tests that take a whole list of blocks. */
  #pages = new Map();

  report(finding) {
    this.#findings.set(JSON.stringify(finding), finding);
  }

  /** What is wrong, whatever the record says. */
  get findings() {
    return [...this.#findings.values()];
  }

  /** Notes that `test` takes these blocks of one of `pages`, either as a list or by a search for one. */
  take(test, pages, blocks, isList) {
    for (const name of pages) {
      if (!this.#pages.has(name))
        this.#pages.set(name, { blocks: readPage(name).blocks.map((block) => ({ ...block, tests: new Set() })), listedBy: new Set() });
      const page = this.#pages.get(name);
      if (isList) page.listedBy.add(test);
      for (const block of page.blocks)
        if (blocks.some(({ code, language }) => code === block.code && language === block.language)) block.tests.add(test);
    }
  }

  write() {
    writeFileSync(join(ROOT, RECORD), HEADER + this.#taken().map((block) => `${format(block)}\n`).join(''));
  }

  /** The differences from the record, as findings. */
  changes() {
    const [before, now] = [readRecord(), this.#taken()];
    const pages = new Set([...before, ...now].map(({ page }) => page));
    const remedy = `Restore the page, or make sure that the tests fit it and run: ${WRITE}`;
    return [...pages].flatMap((path) => this.#changesIn(path, ...[before, now].map((list) => list.filter(({ page }) => page === path)))
      .map(({ line = 1, text, tests }) => ({ path, line, text: `${text}; see ${[...tests].join(', ') || RECORD}. ${remedy}` })));
  }

  #taken() {
    return [...this.#pages.keys()].sort().flatMap((page) => this.#pages.get(page).blocks.filter(({ tests }) => tests.size > 0)
      .map(({ language, code, line, tests }) => ({ page, language, first: firstLine(code), line, tests })));
  }

  #changesIn(path, before, now) {
    const [gone, added] = [without(before, now), without(now, before)];
    const changes = gone.map((old) => {
      const index = added.findIndex(({ first }) => first === old.first);
      if (index < 0) return { text: `no test finds ${describe(old)} any more`, tests: this.#suspects(path, before, now, old) };
      const [block] = added.splice(index, 1);
      return { ...block, text: `${describe(old)} has changed its language to "${block.language}"` };
    });
    changes.push(...added.map((block) => ({ ...block, text: `a test now takes ${describe(block)}` })));
    if (changes.length > 0) return changes;
    const moved = now.find((block, index) => format(block) !== format(before[index]));
    return moved ? [{ ...moved, text: `${describe(moved)} has changed places with another` }] : [];
  }

  /** The tests that lost a block: those that fail on its page, and those that take the blocks around it as a list. */
  #suspects(path, before, now, lost) {
    const failing = this.findings.filter(({ text }) => text.includes(path)).map((finding) => finding.path);
    const neighbours = [-1, 1].map((step) => before[before.indexOf(lost) + step]).filter(Boolean).map(format);
    const listing = [...(this.#pages.get(path)?.listedBy ?? [])];
    const nearby = listing.filter((test) => now.some((block) => neighbours.includes(format(block)) && block.tests.has(test)));
    return new Set([...failing, ...(nearby.length > 0 ? nearby : listing)]);
  }
}
