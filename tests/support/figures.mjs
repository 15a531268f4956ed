// The tables of the benchmarks' pages, and the figures that the READMEs repeat from them.
import assert from 'node:assert/strict';

/** Names the release and the processor for all pages. */
export const PAGE = 'docs/benchmarks.md';
export const PAGES = [PAGE, 'tests/bench/resources.md'];
export const READMES = ['README.md', 'README.zh.md'];

const TABLE = /^\|.*\|\n\| *:?---.*\|\n(?:\|.*\|\n)+/gm;
const SECONDS = /\d[\d.]* s\b/g;

/** The READMEs' figures in their order, each as [section, row, column]. A row is named by its first cell. */
const HEADLINES = [
  ['An election', 'until another host leads, median', 'glbpd'],
  ['An election', 'until another host leads, median', 'keepalived'],
  ['Long round trips', '40 ms', 'glbp-client: slowest'],
  ['Long round trips', '40 ms', 'axios-retry: slowest'],
  ['A first visit', 'the HTTPS setup', 'first visit, cookie'],
  ['A first visit', 'without glbpd', 'first visit, cookie'],
  ['Both halves of a site', 'healthy: a click', 'the client alone'],
  ['Both halves of a site', 'healthy: a click', 'keepalived and an nginx `upstream`'],
];

/** The sections that have commands: [{ name, commands, text }]. The name is the section's anchor, and the text ends before any subsection. */
export function stepsOf(page) {
  return page.headings.map(({ title }) => page.section(title).intro).filter((section) => section.codes('sh').length > 0).map((section) => {
    const [commands, ...others] = section.codes('sh');
    assert.equal(others.length, 0, `${section.name} must have one sh block`);
    return { name: section.anchors[0], commands, text: section.text };
  });
}

/** The steps of all pages, each with its page's `path`. */
export const allSteps = (readPage) => PAGES.flatMap((path) => stepsOf(readPage(path)).map((step) => ({ ...step, path })));

/** The text of a step, with the tables that its commands printed in place of its own. */
export function withTables({ name, text, path = PAGE }, output) {
  const [printed, own] = [output.match(TABLE) ?? [], text.match(TABLE) ?? []];
  if (printed.length !== own.length) throw new Error(`${name} has ${own.length} tables in ${path}, but its commands printed ${printed.length}`);
  const [flaw] = /\b(?:BUSY|ERROR|Infinity|NaN|undefined)\b/.exec(printed.join('')) ?? [];
  if (flaw) throw new Error(`a cell of ${name} says ${flaw}, so the run does not count; repeat it on an idle machine`);
  return text.replaceAll(TABLE, () => printed.shift());
}

function headline(page, [title, row, column]) {
  const rows = page.section(title).intro.text.split('\n').filter((line) => line.startsWith('|')).map((line) => line.split('|').slice(1).map((cell) => cell.trim()));
  const cell = rows.find(([first]) => first === row)?.[rows[0].indexOf(column)];
  return cell?.match(SECONDS)?.[0] ?? assert.fail(`"${title}" in ${PAGE} needs a time in the row "${row}" and the column "${column}"`);
}

/** The text of a README, with the page's times in the table that follows its link to the page. */
export function withHeadlines(readme, page) {
  const start = readme.indexOf(`](${PAGE})`);
  const table = start >= 0 ? readme.slice(start).match(TABLE)?.[0] : undefined;
  const times = HEADLINES.map((place) => headline(page, place));
  const cellEnd = new RegExp(`${SECONDS.source}(?= \\|)`, 'g');
  if (table?.match(cellEnd)?.length !== times.length) throw new Error(`its link to ${PAGE} must precede a table in which ${times.length} cells end with a time`);
  return readme.replace(table, () => table.replaceAll(cellEnd, () => times.shift()));
}
