// The rules of the protocol, the entry point, the forwarder and the handover: each has a test that is named after it, and a mutant
// that takes it out. A comment that cites a rule or a page cites one that is there.
import { basename } from 'node:path';
import { files, finish, read } from './files.mjs';

const RULE_SETS = [
  { page: 'docs/internals/protocol.md', folder: 'tests/protocol/spec', list: 'tests/protocol/mutants/mutants.txt' },
  { page: 'agent/modes/entry/rules.md', folder: 'tests/unit/entry', list: 'tests/protocol/mutants/entry.txt' },
  { page: 'agent/modes/forward/rules.md', folder: 'tests/unit/forward', list: 'tests/protocol/mutants/forward.txt' },
  { page: 'agent/modes/handover/rules.md', folder: 'tests/unit/handover', list: 'tests/protocol/mutants/handover.txt' },
];
// A list names each rule that no pure code decides, and the test that covers it instead.
const EXEMPTION = /^# ([A-Z]\d+) is not decided by pure code: \S/gm;
const GAP = '[\\s*/#]+'; // a comment may go on in the next line
const RULES = new RegExp(
  `\\b[Rr]ules?${GAP}([A-Z]\\d+(?:(?:,|${GAP}(?:and|or|to))${GAP}[A-Z]\\d+)*)`, 'g');
const SECTION = new RegExp(`(?<!\\bRFC${GAP}\\d+${GAP})\\b[Ss]ections?${GAP}\\d+`, 'g');
// LICENSE.md is a file of a bundled library.
const NAME = /(?<![\w.-])(?!LICENSE)\w[\w.-]*\.md\b/g;

const findings = [];
const rules = new Set();
for (const { page, folder, list } of RULE_SETS) {
  const tests = files((path) => path.endsWith('.c'), folder).map(read).join('');
  const mutants = read(list);
  const exempt = [...mutants.matchAll(EXEMPTION)].map(([, rule]) => rule);
  read(page).split('\n').forEach((line, k) => {
    const rule = /^\*\*([A-Z]\d+)\.\*\*/.exec(line)?.[1];
    if (!rule) return;
    rules.add(rule);
    if (exempt.includes(rule)) return;
    const add = (text) => findings.push({ path: page, line: k + 1, text });
    const test = `${rule.toLowerCase()}_`;
    if (!tests.includes(`START_TEST(${test}`))
      add(`${rule} has no test: write ${test}… in ${folder}`);
    if (!mutants.includes(`\n${rule}: `))
      add(`${rule} has no mutant: write one in ${list}`);
  });
}

const texts = files((path) => path !== 'tests/lint/rules.mjs'
  && !/\.(png|bin)$|(^|\/)(LICENSE|package-lock\.json)$/.test(path));
/** In a package, docs/README.md is named contents.md. */
const pages = new Set([...texts.map((path) => basename(path)), 'contents.md']);

/** Pairs of a pattern that finds citations, and a function that says what is wrong with one. */
const CITATIONS = [
  [RULES, (cited) => cited.match(/[A-Z]\d+/g).filter((rule) => !rules.has(rule))
    .map((rule) => `there is no rule ${rule}: cite one from docs/internals/protocol.md, or from a rules.md in agent/modes`)[0]],
  [SECTION, (cited) => `"${cited.replace(/[\s*/#]+/g, ' ')}": cite the number of a rule instead`],
  [NAME, (page) => !pages.has(page) && `there is no ${page}: cite a page that is there`],
];

for (const path of texts) {
  const text = read(path);
  for (const [pattern, judge] of CITATIONS)
    for (const { 0: cited, index } of text.matchAll(pattern)) {
      const wrong = judge(cited);
      const line = text.slice(0, index).split('\n').length;
      if (wrong) findings.push({ path, line, text: wrong });
    }
}
finish(findings);
