// Each Chinese page has the headings, table rows and code of its English page. Only comments may differ.
// Its links to English pages are marked as such. The runbook's last section, the table of conditions, is not translated.
import { Markdown } from '../support/markdown.mjs';
import { files, finish, read } from './files.mjs';

const UNTRANSLATED = /^## Conditions$.*/ms;

const withoutComments = ({ language, name, code }) => `${language} ${name}\n${code}`.replaceAll(/(^|\s)(#|\/\/) .*/gm, '');
const translatedPart = (path) => path === 'docs/runbook.md' ? read(path).replace(UNTRANSLATED, '') : read(path);
const lineAt = (text, index) => text.slice(0, index).split('\n').length;

function compare(path) {
  const original = path.replace('.zh.md', '.md');
  const [english, chinese] = [translatedPart(original), read(path)].map((text) => new Markdown(text));
  const [expected, found] = [english.blocks, chinese.blocks];
  if (found.length !== expected.length)
    return [{ path, line: 1, text: `${found.length} code blocks, but ${original} has ${expected.length}: update the translation` }];
  const findings = found.flatMap((block, k) => withoutComments(block) === withoutComments(expected[k]) ? [] : [{
    path, line: block.line, text: `differs from ${original}:${expected[k].line}: copy that code block, with its name`,
  }]);
  if (chinese.outline.join() !== english.outline.join())
    findings.push({ path, line: 1, text: `its headings or table rows differ from those of ${original}: update the translation` });
  return findings;
}

function unmarkedLinks(path) {
  const text = read(path);
  return [...text.matchAll(/(?<!\[English)\]\(([^)#\s]+(?<!\.zh)\.md)[^)]*\)(?!（英文）)/g)].map(({ 1: target, index }) => (
    { path, line: lineAt(text, index), text: `${target} is in English: add （英文） after the link, or link to its translation` }));
}

finish(files((path) => path.endsWith('.zh.md')).flatMap((path) => [...compare(path), ...unmarkedLinks(path)]));
