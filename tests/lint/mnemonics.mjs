// docs/logs.md has a row for every log mnemonic in the source, and for no other.
import { files, finish, read } from './files.mjs';

const PAGE = 'docs/logs.md';
const DEPRECATED = 'agent/daemon/deprecated.c';
// An upper-case literal among the arguments of a logging call, of warn(), or of the table of events; or a `mnemonic` field.
const CALL = /\b(?:glbp_log\w*|\w*warn\w*|X)\((?:[^;"]|"[A-Z]+")*|\bmnemonic = "[A-Z]+"/g;

const used = new Map();
for (const path of files((name) => /^(agent\/.*\.c|proto\/event\.h)$/.test(name) && name !== DEPRECATED))
  for (const [call] of read(path).matchAll(CALL))
    for (const [, mnemonic] of call.matchAll(/"([A-Z]+)"/g)) used.set(mnemonic, path);

const documented = [...read(PAGE).matchAll(/^\| `([A-Z]+)` \|/gm)].map(([, mnemonic]) => mnemonic);
finish([
  ...[...used].filter(([mnemonic]) => !documented.includes(mnemonic))
    .map(([mnemonic, path]) => `${path} logs ${mnemonic}: add a row for it`),
  ...documented.filter((mnemonic) => !used.has(mnemonic)).map((mnemonic) => `nothing logs ${mnemonic}: remove its row`),
].map((text) => ({ path: PAGE, line: 1, text })));
