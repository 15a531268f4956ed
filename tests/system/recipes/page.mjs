// The code blocks of the recipes and the runbook, and the comparison of a command's output with what the page shows.
import assert from 'node:assert/strict';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';

export const HOSTS = 'hosts.md';
export const MODES = 'modes/operate.md';

/** The recipes of these pages that have something to run. */
export const TITLES = ['recipes.md', HOSTS, MODES].map((page) => readPage(`docs/${page}`)).flatMap((page) =>
  page.headings.filter(({ level, title }) => level === 2 && page.section(title).blocks.length > 0).map(({ title }) => title));

export class Recipe {
  /** The blocks that the test has not taken yet, in the page's order. */
  unused;
  #section;

  constructor(title, page = 'recipes.md') {
    const section = readPage(`docs/${page}`).section(title);
    this.#section = section;
    this.spans = section.spans;
    this.unused = section.blocks;
  }

  /** The code of the block with that name, which then counts as used. */
  take(name) {
    const index = this.unused.findIndex((block) => block.name === name);
    assert.notEqual(index, -1, `the recipe has no unused block named "${name}"`);
    return this.unused.splice(index, 1)[0].code;
  }

  /** Leaves the blocks of a subsection to another test. */
  leave(title) {
    const { line } = this.#section.headings.find((heading) => heading.title === title);
    const lines = this.#section.section(title).blocks.map((block) => line + block.line - 1);
    this.unused = this.unused.filter((block) => !lines.includes(block.line));
  }
}

/** The gateway.json of the tutorial with a recipe's settings, added as the top of docs/recipes.md says. */
export function configWith(settings) {
  const config = JSON.parse(codeBlock('tutorial-config').replace(/^\/\/.*/, ''));
  const { groups, http, ...others } = JSON.parse(`{${settings}}`);
  const merged = groups.map((group) => {
    const kept = { ...config.groups.find(({ name }) => name === group.name) };
    if (group.url) delete kept.port;
    return { ...kept, ...group };
  });
  return `// /etc/glbpd/gateway.json\n${JSON.stringify({ ...config, ...others, http: { ...config.http, ...http }, groups: merged }, null, 2)}\n`;
}

/** The path that a file's first comment names. */
export function pathOf(file) {
  return /^(?:\/\/|#) (\S+)$/m.exec(file)[1];
}

/** The user of the job in a file of /etc/cron.d, and a command that runs it as cron does. */
export function cronJobOf(crontab) {
  const [, path, user, command] = /^(PATH=.*)\n(?:\S+ ){5}(\S+) (.*)/m.exec(crontab);
  return { user, command: `${path} /bin/sh -c '${command}'` };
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
