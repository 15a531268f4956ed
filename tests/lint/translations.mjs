// Each Chinese page has the headings, table rows and code of its English page. Only comments may differ.
// Its links to English pages are marked as such. The runbook's last section, the table of conditions, is not translated.
import { files, finish, read } from './files.mjs';

const BLOCK = /^ *```.*?^ *```/gms;
const UNTRANSLATED = /^## Conditions$.*/ms;

const withoutComments = (code) => code.replaceAll(/(^|\s)(#|\/\/) .*/gm, '');
const outline = (text) => text.replaceAll(BLOCK, '').match(/^(#+ |\|)/gm)?.join('');
const translatedPart = (path) => path === 'docs/runbook.md' ? read(path).replace(UNTRANSLATED, '') : read(path);
const lineAt = (text, index) => text.slice(0, index).split('\n').length;

function compare(path) {
  const original = path.replace('.zh.md', '.md');
  const [english, chinese] = [translatedPart(original), read(path)];
  const [expected, found] = [english, chinese].map((text) => [...text.matchAll(BLOCK)]);
  if (found.length !== expected.length)
    return [{ path, line: 1, text: `${found.length} code blocks, but ${original} has ${expected.length}: update the translation` }];
  const findings = found.flatMap((block, k) => withoutComments(block[0]) === withoutComments(expected[k][0]) ? [] : [{
    path, line: lineAt(chinese, block.index), text: `differs from ${original}:${lineAt(english, expected[k].index)}: copy that code block`,
  }]);
  if (outline(chinese) !== outline(english))
    findings.push({ path, line: 1, text: `its headings or table rows differ from those of ${original}: update the translation` });
  return findings;
}

function unmarkedLinks(path) {
  const text = read(path);
  return [...text.matchAll(/(?<!\[English)\]\(([^)#\s]+(?<!\.zh)\.md)[^)]*\)(?!（英文）)/g)].map(({ 1: target, index }) => (
    { path, line: lineAt(text, index), text: `${target} is in English: add （英文） after the link, or link to its translation` }));
}

finish(files((path) => path.endsWith('.zh.md')).flatMap((path) => [...compare(path), ...unmarkedLinks(path)]));
