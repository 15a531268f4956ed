// The guide, the man page and the completions have every command and flag that glbpctl parses, and the guide shows its help.
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { codeBlock } from '../support/manual.mjs';
import { readPage } from '../support/markdown.mjs';
import { finish, read, ROOT } from './files.mjs';

const MAIN = 'agent/ctl/main.c';
const COMMANDS = 'agent/ctl/commands.c';
/** The commands that parse their own arguments. */
const OWN_PARSERS = { apply: 'agent/modes/apply/options.c' };
const GUIDE = 'docs/guide.md';
const MAN_PAGE = 'deploy/install/glbpctl.8';
const [BASH, FISH, ZSH] = ['bash', 'fish', 'zsh'].map((shell) => `deploy/install/completions/glbpctl.${shell}`);
/** In place of a command, for the flags that precede any. */
const GLOBAL = '';

function giveUp(path, text) {
  finish([{ path, line: 1, text }]);
}

/** The options of a file's call of getopt_long(): [{ key, spellings }]. The key is what that call returns for the option. */
function optionsIn(path) {
  const source = read(path);
  const long = [...source.matchAll(/\{\s*"([\w-]+)",\s*\w+_argument,\s*[^,]+,\s*'?(\w+)'?\s*\}/g)].map(([, name, key]) => ({ key, spelling: `--${name}` }));
  const letters = /getopt_long\(\w[^"]*"([^"]*)"/.exec(source)?.[1];
  if (letters === undefined || long.length !== source.match(/\b(no|required|optional)_argument\b/g)?.length)
    giveUp(path, 'cannot read the options: adapt tests/lint/flags.mjs');
  const all = [...(letters.match(/\w/g) ?? []).map((key) => ({ key, spelling: `-${key}` })), ...long];
  return [...new Set(all.map(({ key }) => key))]
    .map((key) => ({ key, spellings: all.filter((option) => option.key === key).map(({ spelling }) => spelling) }));
}

/** Each command with its options. An option that no command claims is global. */
function readCommands() {
  const rows = [...read(COMMANDS).matchAll(/\{\s*"([\w-]+)",\s*\w+,\s*\w+,\s*"(\w*)",\s*\w+\s*\}/g)];
  if (rows.length === 0) giveUp(COMMANDS, 'cannot read the commands: adapt tests/lint/flags.mjs');
  const options = optionsIn(MAIN);
  const global = options.filter(({ key }) => !rows.some(([, , keys]) => keys.includes(key)));
  const isGlobal = (option) => global.some(({ spellings }) => option.spellings.every((spelling) => spellings.includes(spelling)));
  return [[GLOBAL, global], ...rows.map(([, name, keys]) => [name, OWN_PARSERS[name]
    ? optionsIn(OWN_PARSERS[name]).filter((option) => !isGlobal(option))
    : options.filter(({ key }) => keys.includes(key))])];
}

const wordsOf = (text) => text.match(/[\w-]+/g) ?? [];
const guide = readPage(GUIDE).section('Commands').intro;
const overview = codeBlock('glbpctl-help');

/** The prose may give a flag's other spellings, but a command's lines of the overview must have one of them. */
function inGuide(command, options) {
  const usage = command === GLOBAL ? guide.text : overview.split(/^ {2}(?=\S)/m).filter((form) => form.startsWith(`${command} `)).join('');
  const listed = options.filter(({ spellings }) => spellings.some((spelling) => wordsOf(usage).includes(spelling)));
  return [...wordsOf(usage), ...listed.flatMap(({ spellings }) => spellings.filter((spelling) => guide.spans.includes(spelling)))];
}

/** A command has list items, or a section that begins with its usage. The global flags precede the first subsection. */
function inManPage(command) {
  const parts = read(MAN_PAGE).split(/^(?=\.It Ic |\.S[hs] )/m);
  const start = command === GLOBAL ? /^\.Sh DESCRIPTION/ : new RegExp(`^(\\.It |\\.Sh .*\\n\\.Nm\\n\\.)Ic ${command}\\s`);
  return wordsOf(parts.filter((part) => start.test(part)).join('').replaceAll(/\bFl /g, '-'));
}

/** Runs the completion, without the calls that ask an agent for its groups. */
function inBash(command) {
  const script = `glbpctl() { :; }; compopt() { :; }; . ${BASH}
    complete_line() { COMP_WORDS=(glbpctl "$@") COMP_CWORD=$#; _glbpctl; echo "\${COMPREPLY[*]}"; }
    complete_line ''; complete_line ${command} -`;
  return wordsOf(execFileSync('bash', ['-O', 'extglob', '-c', script], { cwd: ROOT, encoding: 'utf8' }));
}

function inFish(command) {
  const lines = read(FISH).split('\n').filter((line) => line.startsWith('complete ')).map((line) => line.replace(/ -d .*/, ''));
  const applies = (line) => (command === GLOBAL ? !line.includes(' -n ') : /-n '__fish_seen_subcommand_from ([^']*)'/.exec(line)?.[1].split(' ').includes(command));
  const flags = lines.filter(applies).join('\n').matchAll(/ -([sl]) (\S+)/g);
  const commands = lines.join('\n').matchAll(/\$first -a (\S+)/g);
  return [...[...flags].map(([, kind, name]) => (kind === 's' ? '-' : '--') + name), ...[...commands].map(([, name]) => name)];
}

function inZsh(command) {
  const lines = read(ZSH).replaceAll('\\\n', '').split('\n');
  const applies = (line) => (command === GLOBAL ? /^ *_arguments /.test(line) : /^ *([\w |-]+)\) /.exec(line)?.[1].split(' | ').includes(command));
  return [...wordsOf(lines.filter(applies).join('\n').replaceAll(/\[.*?\]/g, '')), ...lines.flatMap((line) => /^ *'([\w-]+):/.exec(line)?.[1] ?? [])];
}

const findings = [];
const PLACES = { [GUIDE]: inGuide, [MAN_PAGE]: inManPage, [BASH]: inBash, [FISH]: inFish, [ZSH]: inZsh };
for (const [command, options] of readCommands()) {
  for (const [path, wordsFor] of Object.entries(PLACES)) {
    const words = wordsFor(command, options);
    if (command !== GLOBAL && !words.includes(command)) findings.push({ path, line: 1, text: `lacks the command glbpctl ${command}: add it` });
    for (const flag of options.flatMap(({ spellings }) => spellings).filter((spelling) => !words.includes(spelling)))
      findings.push({ path, line: 1, text: `lacks the flag ${flag} of ${`glbpctl ${command}`.trim()}: add it` });
  }
}

const folders = process.env.GLBPD ? [dirname(process.env.GLBPD)] : ['release', 'asan-ubsan', 'dev'].map((name) => join(ROOT, `build/${name}/bin`));
const glbpctl = folders.map((folder) => join(folder, 'glbpctl')).find(existsSync);
// The default socket depends on the user.
const withoutSocket = (text) => text.replace(/\S+control\.sock/, '');
if (!glbpctl)
  findings.push({ path: GUIDE, line: 1, text: 'no glbpctl to compare with: build it first' });
else if (withoutSocket(overview) !== withoutSocket(`$ glbpctl help\n${execFileSync(glbpctl, ['help'], { encoding: 'utf8' })}`))
  findings.push({ path: GUIDE, line: 1, text: 'the block under "Commands" is not what glbpctl help prints: change it, or agent/ctl/help.c' });
finish(findings);
