// Finds what a shell script takes from the manual: it repeats each call of code-blocks.mjs.
import { selectBlocks } from '../../support/block-selection.mjs';

const WORD = /'[^']*'|"[^"]*"|[^\s'"();&|<>]+/g;
const CALL = new RegExp(`code-blocks\\.mjs"?((?: +(?:${WORD.source}))*)`, 'g');
const OTHER_READ = /\b(awk|cat|cut|grep|head|sed|tail)\b[^|;&]* ["']?(\$\w+\/)?((docs|client)\/\S+|README\S*)\.md\b|<\s*(docs|client)\/\S+\.md\b/;
const EXEMPTION = '# lint/manual: ';

const isVariable = (word) => !word.startsWith("'") && /[$`]/.test(word);

function checkCall(path, words, needs) {
  if (words.some((word, index) => isVariable(word) && words[index - 1] !== '--into'))
    throw new Error('the check cannot tell what this takes from the manual: write out the page, the heading and the block on this line');
  const { file, blocks, into } = selectBlocks(words.map((word) => word.replace(/^(['"])(.*)\1$/, '$2')));
  needs.take(path, [file], blocks, Boolean(into));
}

/** Reports to `needs`, of ./needs.mjs. */
export function checkScript(path, source, needs) {
  source.split('\n').forEach((text, index, lines) => {
    if (/^\s*#/.test(text) || lines[index - 1]?.includes(EXEMPTION)) return;
    try {
      if (OTHER_READ.test(text)) throw new Error('the check cannot tell what this takes from the manual: use tests/support/code-blocks.mjs');
      for (const [, words] of text.matchAll(CALL)) checkCall(path, words.match(WORD) ?? [], needs);
    } catch (error) {
      needs.report({ path, line: index + 1, text: error.message.split('\n')[0] });
    }
  });
}
