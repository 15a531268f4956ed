// docs/runbook.md has a row for every condition in the table, and for no other, and says which are warnings.
import { finish, read } from './files.mjs';

const PAGE = 'docs/runbook.md';
const TABLE = 'agent/diagnose/table.h';

const defined = new Map([...read(TABLE).matchAll(/\bX\(GLBP_COND_\w+, "(\w+)", "\w+", \w+, (\w+),/g)]
  .map(([, code, reporting]) => [code, reporting === 'FINDING' ? 'no' : 'yes']));
const documented = new Map([...read(PAGE).matchAll(/^\| `(\w+)` \| (yes|no) \|/gm)].map(([, code, warns]) => [code, warns]));

finish([
  ...[...defined].filter(([code, warns]) => documented.get(code) !== warns)
    .map(([code, warns]) => `${TABLE} defines ${code}: its row must start with "| \`${code}\` | ${warns} |"`),
  ...[...documented.keys()].filter((code) => !defined.has(code)).map((code) => `${code} is not in ${TABLE}: remove its row`),
].map((text) => ({ path: PAGE, line: 1, text })));
