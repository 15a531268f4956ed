// glbpd-setup tells the problems of doctor from its remarks by their wording. Each of its patterns matches a line that doctor
// can print, and each line that doctor prints beside its findings counts as a remark.
import { execFileSync } from 'node:child_process';
import { files, finish, read, ROOT } from './files.mjs';

const SCRIPT = 'deploy/install/setup/verify.sh';
const HOLDERS = 'agent/cli/addresses.c';
const TABLE = 'agent/diagnose/table.h';

/** Adjacent string literals of C. */
const LITERALS = String.raw`((?:"(?:[^"\\]|\\.)*"\s*)+)`;

const [drained, untested, remarks] =
  execFileSync('sh', ['-ec', `. ${SCRIPT}; printf '%s\\n' "$DRAINED" "$UNTESTED" "$REMARKS"`], { cwd: ROOT, encoding: 'utf8' }).split('\n');

/**
 * The format strings that follow `call` in a file, with examples in place of their fields.
 * @param {string} path
 * @param {string} call a regular expression
 * @returns {{ path: string, line: number, text: string }[]}
 */
function formats(path, call) {
  const source = read(path);
  return [...source.matchAll(new RegExp(`${call}\\s*${LITERALS}`, 'g'))].map(({ 1: literals, index }) => ({
    path,
    line: source.slice(0, index).split('\n').length,
    text: literals.trim().slice(1, -1).replaceAll(/"\s+"/g, '').replaceAll(/%\w*?[sud]/g, '3'),
  }));
}

const printed = files((path) => path.endsWith('.c'), 'agent/doctor').flatMap((path) => formats(path, String.raw`\b(?:printf\(|fprintf\(out,)`));

const lines = [
  ...printed.map(({ text }) => text),
  ...formats(HOLDERS, String.raw`\bfprintf\(out,`).map(({ text }) => `10.0.0.101${text}`),
  ...formats(TABLE, String.raw`\bX\(GLBP_COND_DRAINED,[^\\]*\\`).map(({ text }) => `web: ${text}: its remedy`),
];

const alternatives = remarks.split(/\|(?![^(]*\))/);

finish([
  ...[...new Set([drained, untested, ...alternatives])].filter((pattern) => !lines.some((text) => new RegExp(pattern).test(text)))
    .map((pattern) => ({ path: SCRIPT, line: 1, text: `doctor prints nothing that matches "${pattern}": give the pattern its new wording` })),
  ...printed.filter(({ text }) => !new RegExp(remarks).test(text))
    .map(({ path, line }) => ({ path, line, text: `glbpd-setup would take this line for a problem: add it to REMARKS in ${SCRIPT}` })),
]);
