// Documents: the top-level ones exist, and every relative link leads to a file and, with a fragment, a heading.
// So does every link to the manual in the product's messages, units, scripts and alerts, and every anchor that a release has cited.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { files, finish, read, ROOT } from './files.mjs';

const TOP = ['README.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md', 'CHANGELOG.md', 'LICENSE'];
const CITED = 'tests/lint/cited-anchors.txt';
const ALERTS = 'deploy/install/alerts.yml';

const PAGE = String.raw`(?<![\w./-])(?<page>\w[\w./-]*\.md)`;
/** The forms in which the product names a place in the manual. README.md has an example of each. */
const CITATIONS = [
  String.raw`(?=docs/)${PAGE}(?![#\w])`,
  String.raw`${PAGE}#(?<fragment>[\w-]+)`,
  String.raw`"(?<title>[^"]+?)\\?" in ${PAGE}`,
  String.raw`${PAGE}, (?:under )?\\?"(?<title>[^"]+?)\\?"`,
  String.raw`\.Dq (?<title>.+?) in \.Pa ${PAGE}`,
].map((form) => new RegExp(form, 'g'));

const isProduct = (path) => !/^(tests|client\/test)\/|\.(md|png)$/.test(path);
const prose = (path) => read(path).replace(/^```.*?^```/gms, '');
const headings = (path) => [...prose(path).matchAll(/^#+ (.*)/gm)].map(([, heading]) => heading);

/** The fragments of a page: its headings, as GitHub derives them, and its explicit anchors. */
function anchors(path) {
  return [
    ...headings(path).map((heading) => heading.toLowerCase().replace(/[^\p{L}\p{N}_ -]/gu, '').replaceAll(' ', '-')),
    ...[...prose(path).matchAll(/<a id="([^"]+)">/g)].map(([, id]) => id),
  ];
}

function resolves(from, target) {
  const [file, fragment] = target.split('#');
  const path = file ? join(dirname(from), file) : from;
  return existsSync(join(ROOT, path)) && (!fragment || !path.endsWith('.md') || anchors(path).includes(fragment));
}

function isInManual({ page, fragment, title }) {
  const path = [`docs/${page}`, page].find((candidate) => existsSync(join(ROOT, candidate)));
  if (!path) return false;
  if (title) return headings(path).some((heading) => heading.replace(/^\d+\. /, '') === title);
  return !fragment || anchors(path).includes(fragment);
}

/** Each line, and its text with the next two lines, because a C string, a comment or a man page may go on there. */
function withContinuations(path) {
  const lines = read(path).split('\n');
  return lines.map((line, k) => [line, lines.slice(k, k + 3).join('\n')
    .replaceAll(/(?<!\\)"[ \\]*\n\s*"/g, '').replaceAll(/\n\s*(?:(?:#|\*|\/\/) )?/g, ' ')]);
}

const findings = TOP.filter((path) => !existsSync(join(ROOT, path)))
  .map((path) => ({ path, line: 1, text: 'missing: write it' }));

for (const path of files((name) => name.endsWith('.md')))
  read(path).split('\n').forEach((text, k) => {
    for (const [, target] of text.matchAll(/\]\(([^)\s]+)\)/g))
      if (!/^[a-z]+:/.test(target) && !resolves(path, target))
        findings.push({ path, line: k + 1, text: `the link to ${target} leads nowhere` });
  });

for (const path of files(isProduct))
  withContinuations(path).forEach(([line, text], k) => {
    if (!text.includes('.md')) return;
    for (const { 0: cited, index, groups } of CITATIONS.flatMap((form) => [...text.matchAll(form)]))
      if (index < line.length && !isInManual(groups))
        findings.push({ path, line: k + 1, text: `${cited} leads nowhere: restore that place in the manual, or name another` });
  });

const citedAnchors = read(CITED).split('\n');
citedAnchors.forEach((anchor, k) => {
  const [page, fragment] = anchor.split('#');
  if (page && !isInManual({ page, fragment }))
    findings.push({ path: CITED, line: k + 1, text: `a release cites ${anchor}: keep that anchor on its page, if only above a link` });
});

read(ALERTS).split('\n').forEach((text, k) => {
  const anchor = /runbook: "(.+)"/.exec(text)?.[1];
  if (anchor && !citedAnchors.includes(anchor))
    findings.push({ path: ALERTS, line: k + 1, text: `users will copy ${anchor}: add it to ${CITED}` });
});
finish(findings);
