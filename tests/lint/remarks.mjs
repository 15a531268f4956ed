// glbpd-setup tells the problems of doctor from its remarks by their wording. Each of its patterns matches a line that doctor
// can print, and each line that doctor prints beside its findings counts as a remark.
// On a host that does not hear the cluster, it hides the advice to start the other units, so all such advice matches a pattern too.
import { execFileSync } from 'node:child_process';
import { files, finish, read, ROOT } from './files.mjs';

const SCRIPT = 'deploy/install/setup/verify.sh';
const HOLDERS = 'agent/modes/forward/show.c';
const TABLE = 'agent/diagnose/table.h';

/** The functions of doctor whose findings advise to start the forwarder or the handover service. */
const UNIT_CHECKS = {
  'agent/doctor/addresses.c': ['check_holder', 'check_rules', 'check_group'],
  'agent/doctor/members.c': ['check_forwarders', 'suggest_handover'],
};
/** The conditions whose remedies advise that. */
const UNIT_CONDITIONS = ['NO_FORWARDER', 'PEER_NO_FORWARDER'];

/** Adjacent string literals of C. */
const LITERALS = String.raw`((?:"(?:[^"\\]|\\.)*"\s*)+)`;

const [drained, untested, remarks, unitAdvice] =
  execFileSync('sh', ['-ec', `. ${SCRIPT}; printf '%s\\n' "$DRAINED" "$UNTESTED" "$REMARKS" "$UNIT_ADVICE"`], { cwd: ROOT, encoding: 'utf8' }).split('\n');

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

/**
 * The text of each match of `pattern` in a file. It joins the string literals, also those of the file's macros of one line.
 * @param {string} path
 * @param {string} scope a regular expression for the part of the file to search, which must exist
 * @param {RegExp} pattern
 * @returns {{ path: string, line: number, text: string }[]}
 */
function messages(path, scope, pattern) {
  const source = read(path);
  const part = new RegExp(scope, 'm').exec(source);
  const found = [...part?.[0].matchAll(pattern) ?? []];
  if (found.length === 0) finish([{ path, line: 1, text: `no message in /${scope}/: tell tests/lint/remarks.mjs where it is now` }]);
  const literalOf = (/** @type {string} */ token) =>
    (token.startsWith('"') ? token : new RegExp(`^#define ${token} +(".*")$`, 'm').exec(source)?.[1] ?? '');
  return found.map(({ 0: code, index }) => ({
    path,
    line: source.slice(0, part.index + index).split('\n').length,
    text: code.match(/"(?:[^"\\]|\\.)*"|\b[A-Z_]+\b/g).map((token) => literalOf(token).slice(1, -1)).join(''),
  }));
}

const advice = [
  ...Object.entries(UNIT_CHECKS).flatMap(([path, names]) =>
    names.flatMap((name) => messages(path, String.raw`^static void ${name}\([^]*?^}`, /glbp_doctor_add_finding\([^]*?\);$/gm))),
  ...UNIT_CONDITIONS.flatMap((name) => messages(TABLE, String.raw`\bX\(GLBP_COND_${name},[^]*?\) \\$`, /[^]+/g)),
];

const alternatives = remarks.split(/\|(?![^(]*\))/);

finish([
  ...[...new Set([drained, untested, ...alternatives])].filter((pattern) => !lines.some((text) => new RegExp(pattern).test(text)))
    .map((pattern) => ({ path: SCRIPT, line: 1, text: `doctor prints nothing that matches "${pattern}": give the pattern its new wording` })),
  ...printed.filter(({ text }) => !new RegExp(remarks).test(text))
    .map(({ path, line }) => ({ path, line, text: `glbpd-setup would take this line for a problem: add it to REMARKS in ${SCRIPT}` })),
  ...advice.filter(({ text }) => !new RegExp(unitAdvice).test(text))
    .map(({ path, line }) => ({ path, line, text: `glbpd-setup would show this advice before the unit may start: name the unit, or change UNIT_ADVICE in ${SCRIPT}` })),
]);
