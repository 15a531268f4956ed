// Reads the sections, code blocks and links of Markdown pages.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** Other systems provide the npm package, in NODE_PATH. */
const DEBIAN_MODULE = '/usr/share/nodejs/markdown-it';
const parser = createRequire(import.meta.url)(existsSync(DEBIAN_MODULE) ? DEBIAN_MODULE : 'markdown-it')({ html: true });

const matches = (text, pattern) => typeof pattern === 'string' ? text === pattern : pattern.test(text);

/** A page, or a section of one. Line numbers start at 1 and count within `text`. */
export class Markdown {
  #tokens;

  /** `name` appears in error messages. */
  constructor(text, name = 'the page') {
    this.text = text;
    this.name = name;
    this.#tokens = parser.parse(text, {});
  }

  /** [{ level, title, line }]. A title is Markdown source, with its backticks. */
  get headings() {
    return this.#tokens.flatMap(({ type, tag, map }, k) =>
      type === 'heading_open' ? [{ level: Number(tag[1]), title: this.#tokens[k + 1].content, line: map[0] + 1 }] : []);
  }

  /** The headings and table rows, in order: ['h1', 'tr', 'tr', 'h2']. */
  get outline() {
    return this.#tokens.filter(({ type }) => type === 'heading_open' || type === 'tr_open').map(({ tag }) => tag);
  }

  /** The title of the first heading. */
  get title() {
    return this.headings[0]?.title;
  }

  /** The text before the second heading: a section without its subsections. */
  get intro() {
    return this.#lines(1, this.headings[1]?.line, this.name);
  }

  /** The sections whose title is that string or matches that expression, each with its heading and its subsections. */
  sections(pattern) {
    const { headings } = this;
    return headings.filter(({ title }) => matches(title, pattern)).map(({ level, title, line }) =>
      this.#lines(line, headings.find((next) => next.line > line && next.level <= level)?.line, `"${title}" in ${this.name}`));
  }

  /** The only such section. */
  section(pattern) {
    const found = this.sections(pattern);
    assert.equal(found.length, 1, `${this.name} must have one heading "${pattern}", but has ${found.length}`);
    return found[0];
  }

  /** The fenced code blocks, also those in lists: [{ language, name, code, line }]. The code ends with a newline. See manual.mjs for the name. */
  get blocks() {
    return this.#tokens.filter(({ type }) => type === 'fence').map(({ info, content, map }) => {
      const [, language, name] = /^(.*?)(?: name=([\w-]+))?$/.exec(info.trim());
      return { language, name, code: content, line: map[0] + 1 };
    });
  }

  /** The code of each block, or of each block in that language. For a rule about all blocks; a test of one block asks for its name. */
  codes(language) {
    return this.blocks.filter((block) => language === undefined || block.language === language).map(({ code }) => code);
  }

  /** The text of each `code span` outside the blocks. */
  get spans() {
    return this.#inline.filter(({ type }) => type === 'code_inline').map(({ content }) => content);
  }

  /** The target of each link and picture, also of those written in HTML. */
  get links() {
    const fromHtml = this.#html.flatMap((html) => [...html.matchAll(/\b(?:href|src|srcset)="([^"]+)"/g)].map(([, url]) => url));
    const fromMarkdown = this.#inline.flatMap((token) => token.attrGet('href') ?? token.attrGet('src') ?? []);
    return [...fromMarkdown.map(decodeURI), ...fromHtml];
  }

  /** The fragments that a link can name: the headings as GitHub derives them, and each `<a id="…">`. */
  get anchors() {
    const seen = [];
    const fromHeadings = this.headings.map(({ title }) => {
      const anchor = title.toLowerCase().replaceAll(/[^\p{L}\p{N}_ -]/gu, '').replaceAll(' ', '-');
      const earlier = seen.filter((other) => other === anchor).length;
      seen.push(anchor);
      return earlier ? `${anchor}-${earlier}` : anchor;
    });
    return [...fromHeadings, ...this.#html.flatMap((html) => [...html.matchAll(/<a id="([^"]+)"/g)].map(([, id]) => id))];
  }

  get #inline() {
    return this.#tokens.flatMap(({ children }) => children ?? []);
  }

  get #html() {
    return [...this.#tokens, ...this.#inline].filter(({ type }) => type.startsWith('html_')).map(({ content }) => content);
  }

  /** From line `first` to the line before `end`, or to the last. */
  #lines(first, end, name) {
    return new Markdown(this.text.split(/(?<=\n)/).slice(first - 1, end && end - 1).join(''), name);
  }
}

/** `path` is absolute, or relative to the repository's root. */
export function readPage(path) {
  return new Markdown(readFileSync(resolve(ROOT, path), 'utf8'), path);
}
