// docs/logs.md has a row for every cause of a change of the election state, with its text as logged, and for no other.
import { files, finish, read } from './files.mjs';

const PAGE = 'docs/logs.md';
const ELECTION = 'proto/group/election.c';
const TEXTS = 'proto/event.h';

/** What the page writes in place of a message's fields. */
const EXAMPLES = { '%n': 'bff-3', '%s': '1004', '%l': '1000' };

/** Every reason in the election's file is a cause. Other files give theirs to the function that changes the state. */
const constants = new Set([
  ...read(ELECTION).match(/\bGLBP_WHY_\w+/g),
  ...files((path) => path.endsWith('.c'), 'proto').flatMap((path) => read(path).match(/\bglbp_election_set_state\([^;]*/g) ?? [])
    .flatMap((call) => call.match(/\bGLBP_WHY_\w+/g) ?? []),
]);

const reasons = new Map([...read(TEXTS).matchAll(/\bX\((GLBP_WHY_\w+),[\s\\]+"(\w+)",([^]*?")\)/g)].map(([, constant, name, literals]) => {
  const message = [...literals.matchAll(/"([^"]*)"/g)].map(([, part]) => part).join('');
  return [constant, { name, text: message.replaceAll(/%\w/g, (field) => EXAMPLES[field] ?? field) }];
}));
const logged = new Map([...constants].filter((constant) => reasons.has(constant))
  .map((constant) => [reasons.get(constant).name, reasons.get(constant).text]));

const rows = read(PAGE).split('\n').flatMap((row, k) => {
  const [, text, name] = /^\| `([^`]+)` \| `(\w+)` \|/.exec(row) ?? [];
  return name ? [{ name, text, line: k + 1 }] : [];
});

finish([
  ...[...constants].filter((constant) => !reasons.has(constant))
    .map((constant) => ({ path: TEXTS, line: 1, text: `found no row for ${constant}: adjust tests/lint/causes.mjs to its form` })),
  ...[...logged].filter(([name, text]) => !rows.some((row) => row.name === name && row.text === text)).map(([name, text]) => ({
    path: PAGE, line: rows.find((row) => row.name === name)?.line ?? 1,
    text: `STATECHANGE has the cause ${name}: its row must start with "| \`${text}\` | \`${name}\` |"`,
  })),
  ...rows.filter(({ name }) => !logged.has(name))
    .map(({ name, line }) => ({ path: PAGE, line, text: `no STATECHANGE has the cause ${name}: remove its row` })),
]);
