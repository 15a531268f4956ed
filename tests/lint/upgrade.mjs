// deploy/upgrade/check.sh ignores the errors of check-config that a unit's drop-in may cure, and knows them by their wording.
// It also runs the installed release, so it cannot ask for data instead. This check provokes each such error in the built glbpctl.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { builtAgent, finish, read } from './files.mjs';

const SCRIPT = 'deploy/upgrade/check.sh';
/** The patterns are those for a unit that may set the variable LEVEL, which this line of the file uses. */
const VARIABLE_LINE = 2;
const WITH_VARIABLE = `{ "auth": { "keys": [] },${'\n'.repeat(VARIABLE_LINE - 1)}"log": { "level": "\${LEVEL}" } }`;
const MISSING = '/nonexistent/file';

/** @typedef {{ name: string, config: string, env?: Record<string, string> }} Sample */

/** @type {Sample[]} The last error of each must be ignored. */
const DOUBTFUL = [
  { name: 'a variable that is not set', config: WITH_VARIABLE },
  { name: 'a variable with a wrong value', config: WITH_VARIABLE, env: { LEVEL: 'placeholder' } },
  { name: 'an unreadable key', config: JSON.stringify({ auth: { keys: [{ id: 1, file: MISSING }] } }) },
  { name: 'an unreadable certificate', config: JSON.stringify({ http: { tls: { certificate: MISSING, key: MISSING } } }) },
  { name: 'an unreadable CA', config: JSON.stringify({ groups: [{ checks: [{ url: 'https://localhost/', ca: MISSING }] }] }) },
  { name: 'too many errors', config: JSON.stringify(Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`unknown${i}`, 1]))) },
];

/** @type {Sample[]} These must stop the upgrade. */
const CERTAIN = [
  { name: 'a misspelt setting beside a variable', config: WITH_VARIABLE.replace('level', 'levle'), env: { LEVEL: 'info' } },
  { name: 'a wrong value without a variable', config: '{ "log": { "level": "placeholder" } }' },
  { name: 'a file without keys', config: '{}' },
  { name: 'another variable that is not set', config: WITH_VARIABLE.replace('LEVEL', 'OTHER') },
];

const glbpd = builtAgent();
if (!glbpd) finish([{ path: SCRIPT, line: 1, text: 'no glbpctl to compare with: build it first' }]);

/**
 * @param {Sample} sample
 * @returns {{ name: string, error: string }} with the last line that check-config prints
 */
function provoke({ name, config, env = {} }) {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-upgrade-'));
  const file = join(dir, 'gateway.json');
  writeFileSync(file, config);
  const { status, stderr } = spawnSync(join(dirname(glbpd), 'glbpctl'), ['check-config', file], { encoding: 'utf8', env });
  rmSync(dir, { recursive: true });
  if (!status) finish([{ path: 'tests/lint/upgrade.mjs', line: 1, text: `check-config reports no error for ${name}: correct that sample` }]);
  return { name, error: stderr.trimEnd().split('\n').at(-1).replace(`${dir}/`, '') };
}

const source = read(SCRIPT);
const patterns = [...source.matchAll(/\bdoubtful=('[^']*'|"(?:[^"\\]|\\.)*")/g)].map(({ 1: word, index }) => ({
  line: source.slice(0, index).split('\n').length,
  pattern: execFileSync('sh', ['-uc', `doubtful='' name=LEVEL lines=${VARIABLE_LINE}; printf %s ${word}`], { encoding: 'utf8' }).replace(/^\|/, ''),
}));

/** @type {(pattern: string, error: string) => boolean} */
const matches = (pattern, error) => spawnSync('grep', ['-qE', '-e', pattern], { input: error }).status === 0;
/** @type {(sample: { error: string }) => boolean} */
const isIgnored = ({ error }) => patterns.some(({ pattern }) => matches(pattern, error));

const doubtful = DOUBTFUL.map(provoke);

finish([
  ...doubtful.filter((sample) => !isIgnored(sample)).map(({ name, error }) =>
    ({ line: 1, text: `${name} would stop a sound upgrade: add a pattern for "${error}", and keep those for the last release` })),
  ...CERTAIN.map(provoke).filter(isIgnored).map(({ name, error }) =>
    ({ line: 1, text: `${name} would not stop the upgrade: let no pattern match "${error}"` })),
  ...patterns.filter(({ pattern }) => !doubtful.some(({ error }) => matches(pattern, error))).map(({ line, pattern }) =>
    ({ line, text: `no error matches "${pattern}": add the new wording to this pattern, or a sample to tests/lint/upgrade.mjs` })),
].map((finding) => ({ path: SCRIPT, ...finding })));
