// A test asks for each named block of the manual. The blocks, pages, headings and inline code that tests ask for exist.
// The check reads the tests as text, so it sees only what they write as literals.
import assert from 'node:assert/strict';
import { codeBlock, codeSteps, PAGES } from '../support/manual.mjs';
import { Markdown, readPage } from '../support/markdown.mjs';
import { files, finish, read } from './files.mjs';

/** These define the reader, or test it and this check with pages of their own. */
const EXEMPT = /^tests\/(lint\/manual|support\/(manual|code-blocks)|system\/runner\/(manual|markdown)\.test)\.mjs$/;
const STRING = String.raw`(?:'[^'\n]*'|"[^"\n]*")`;
const TITLE = String.raw`(${STRING}|/[^/\n]+/)`;

const pages = [...PAGES].map(([path, text]) => new Markdown(text, path));
const asked = new Set();

const valueOf = (literal) => (literal.startsWith('/') ? new RegExp(literal.slice(1, -1)) : literal.slice(1, -1));

function checkNames(names, areSteps) {
  names.forEach((name) => asked.add(name));
  names.forEach(codeBlock);
  if (areSteps) codeSteps(...names);
}

function checkCall([, kind, list]) {
  assert.ok(/^(\s*'[\w-]+',?)+\s*$/.test(list), 'write the names of blocks as literals, so that this check sees them');
  checkNames(list.match(/[\w-]+/g), kind === 'Steps');
}

function checkScriptCall([, into, list]) {
  assert.ok(!/["'$]/.test(list), 'write the names of blocks as plain words, so that this check sees them');
  checkNames(list.match(/[\w-]+/g), Boolean(into));
}

/** The page is known if it is read in the same expression, or once into that variable. Otherwise, any page may have the heading. */
function checkHeading({ 1: path, 2: variable, 3: title, input }) {
  const definitions = [...input.matchAll(new RegExp(String.raw`\b${variable} = (?:readPage\('([^']+)'\);)?`, 'g'))];
  const known = path ?? (definitions.length === 1 ? definitions[0][1] : undefined);
  if (known) readPage(known).section(valueOf(title));
  else assert.ok(pages.some((page) => page.sections(valueOf(title)).length > 0), `no page has a heading ${title}`);
}

function checkSpan([, method, text]) {
  assert.ok(pages.some(({ spans }) => spans.some((span) => span[method](valueOf(text)))), `no inline code of the manual fits ${method}(${text})`);
}

/** What a test may write, and the function that throws if the manual does not fit it. */
const REQUESTS = [
  [/\bcode(Blocks?|Steps)\(([^)]*)\)/g, checkCall],
  [/\.take\('([^']*)'\)/g, ([, name]) => checkNames([name])],
  [/code-blocks\.mjs"?( --into \S+)? ((?:[^\n;&|<>)\\]|\\\n)+)/g, checkScriptCall],
  [/\breadPage\('([^']+)'\)/g, ([, path]) => readPage(path)],
  [new RegExp(String.raw`(?:(?:readPage\('([^']+)'\)|(\w+)|\))\.section|new Recipe|\b(?:recipe|modes)Test|recipe\.leave)\(${TITLE}`, 'g'), checkHeading],
  [new RegExp(String.raw`\bspan\.(startsWith|endsWith|includes)\((${STRING})\)`, 'g'), checkSpan],
];

function checkTest(path) {
  const source = read(path);
  return REQUESTS.flatMap(([pattern, check]) => [...source.matchAll(pattern)].flatMap((match) => {
    try {
      check(match);
      return [];
    } catch (error) {
      return [{ path, line: source.slice(0, match.index).split('\n').length, text: error.message.split('\n')[0] }];
    }
  }));
}

const isTest = (path) => /\.(m?js|ts|sh)$|\/[^./]+$/.test(path) && !EXEMPT.test(path);
const missing = ['tests', 'client/test'].flatMap((folder) => files(isTest, folder)).flatMap(checkTest);
const untested = pages.flatMap((page) => page.blocks.filter(({ name }) => name && !asked.has(name))
  .map(({ name, line }) => ({ path: page.name, line, text: `no test asks for the block "${name}": test it, or remove its name` })));
finish([...missing, ...untested]);
