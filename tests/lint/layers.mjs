// The dependency rule: nothing below includes anything above, and no file includes itself by way
// of others. Floors from below: proto/, agent/, tests/; within proto/: wire/ below group/.
// The same holds for the imports of client/src.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { files, finish, isC, read, ROOT } from './files.mjs';

// In proto/ only these of the outside world.
const PURE = /^(arpa\/inet|inttypes|limits|stdarg|stdcountof|stddef|stdint|string)\.h$|^msgpack(\.h|\/)|^openssl\//;
const MUST_NOT = [
  [/^proto\/wire\//, /^proto\/(group\/|core\.h)/, 'wire/ is below group/ and the door'],
  [/^proto\//, /^(agent|tests|client|deploy)\//, 'proto/ is the lowest floor'],
  [/^agent\//, /^(tests|client|deploy)\//, 'agent/ is below tests/'],
  [/^(proto|agent)\//, /\.c$/, 'include headers only'],
];
// What each folder of agent/ may include, besides itself and base/. ARCHITECTURE.md has this table.
const AGENT_MAY_INCLUDE = {
  daemon: ['modes/entry', 'modes/forward', 'modes/handover', 'modes/responder',
    'http', 'snapshot', 'render', 'diagnose', 'check', 'net', 'config', 'control', 'state'],
  ctl: ['modes/apply', 'modes/forward', 'modes/handover', 'setup', 'doctor', 'cli', 'config'],
  setup: ['doctor', 'cli', 'config'],
  doctor: ['modes/forward', 'cli', 'config'],
  http: ['snapshot', 'render', 'config'],
  snapshot: ['render', 'config'],
  render: ['modes/entry', 'modes/forward', 'modes/handover', 'diagnose', 'config'],
  diagnose: ['modes/entry', 'modes/forward', 'modes/handover', 'config'],
  control: ['modes/entry', 'modes/forward', 'modes/handover'],
  check: ['config'],
  net: ['config'],
  cli: ['config'],
  config: [],
  'modes/apply': ['modes/entry', 'modes/service', 'cli'],
  'modes/entry': [],
  'modes/forward': ['modes/service', 'cli', 'config'],
  'modes/handover': ['modes/forward', 'modes/service', 'cli'],
  'modes/responder': ['snapshot', 'render', 'config'],
  'modes/service': [],
  state: [],
  base: [],
};
// The headers of proto/ that agent/ may include. The rest is internal to the protocol.
const PROTO_PUBLIC = /^proto\/(\w+|group\/(balance|pool)|wire\/(envelope|message|table_v1))\.h$/;
const agentFolder = (path) => /^agent\/((?:modes\/)?[^/]+)/.exec(path)?.[1];

// Why a file in this folder of agent/ may not include `target`; undefined if it may.
function agentViolation(folder, target) {
  if (target.startsWith('proto/') && !PROTO_PUBLIC.test(target)) return 'it is internal to proto/';
  const allowed = new Set([folder, ...AGENT_MAY_INCLUDE[folder] ?? [], 'base']);
  if (agentFolder(target) && !allowed.has(agentFolder(target)))
    return `agent/${folder} may use only ${[...allowed].join(', ')}`;
}

// What each part of client/src may import, besides itself and `base`. client/src/README.md has this order.
// A part under `types` is at or above its own layer, so it may import only types from there.
const CLIENT_MAY_IMPORT = {
  base: { code: [] },
  rules: { code: [] },
  pool: { code: [], types: ['core', 'diagnostics'] },
  gateways: { code: ['pool'], types: ['core', 'choice'] },
  core: { code: [], types: ['gateways', 'pool'] },
  choice: { code: ['gateways', 'pool', 'rules'], types: ['core'] },
  start: { code: ['choice', 'gateways', 'rules'], types: ['core', 'request'] },
  diagnostics: { code: ['gateways', 'rules'], types: ['core', 'request'] },
  request: { code: ['diagnostics', 'start', 'choice', 'gateways', 'pool', 'rules'], types: ['core'] },
  live: { code: ['request', 'choice', 'gateways', 'pool'], types: ['core'] },
  disabled: { code: ['rules'] },
  client: { code: ['disabled', 'live', 'request', 'diagnostics', 'start', 'choice', 'gateways', 'pool', 'rules'] },
  axios: { code: ['request', 'rules'], types: ['client'] },
  vue: { code: ['client', 'rules'] },
  vite: { code: [], types: ['client'] },
  lazy: { code: ['axios', 'vue', 'client', 'disabled', 'start', 'rules'], types: ['request'] },
  node: { code: [] },
};
// The files at the top of client/src that are not part of `base`.
const CLIENT_TOP = { index: 'client', client: 'client', core: 'core', diagnostics: 'diagnostics', 'blocked-requests': 'diagnostics' };

function clientPart(path) {
  const [, name, isFolder] = /^client\/src\/([^/.]+)(\/)?/.exec(path) ?? [];
  return isFolder ? name : CLIENT_TOP[name] ?? 'base';
}

// Why a file in this part of client/src may not import `target`; undefined if it may.
function clientViolation(part, target, isType) {
  const { code = [], types = [] } = CLIENT_MAY_IMPORT[part] ?? {};
  const allowed = [part, ...code, ...part === 'node' ? [] : ['base']];
  if (allowed.includes(clientPart(target)) || (isType && types.includes(clientPart(target)))) return undefined;
  return `${part} may use only ${allowed.join(', ')}${types.length ? `, and the types of ${types.join(', ')}` : ''}`;
}

const isTest = (path) => path.startsWith('tests/');

const findings = [];
const graph = new Map();
for (const path of files(isC)) {
  const edges = [];
  const folder = agentFolder(path);
  if (folder && !AGENT_MAY_INCLUDE[folder])
    findings.push({ path, line: 1, text: 'not in a known folder of agent/: move it, or extend AGENT_MAY_INCLUDE' });
  read(path).split('\n').forEach((text, k) => {
    const [, quote, name] = /^\s*#\s*include\s+(["<])([^">]+)[">]/.exec(text) ?? [];
    if (!name) return;
    const line = k + 1;
    if (quote === '<') {
      if (path.startsWith('proto/') && !PURE.test(name))
        findings.push({ path, line, text: `<${name}> in proto/: only headers of data, `
          + 'msgpack and openssl are pure enough' });
      return;
    }
    const target = existsSync(join(ROOT, name)) ? name : `${dirname(path)}/${name}`;
    if (target !== name && !isTest(path))
      findings.push({ path, line, text: `"${name}": write the path from the root of the tree` });
    for (const [from, to, why] of MUST_NOT)
      if (from.test(path) && to.test(target))
        findings.push({ path, line, text: `"${name}" must not be included here: ${why}` });
    const violation = folder && agentViolation(folder, target);
    if (violation) findings.push({ path, line, text: `"${name}" must not be included here: ${violation}` });
    edges.push({ target, line });
  });
  graph.set(path, edges);
}

for (const path of files((name) => name.endsWith('.ts'), 'client/src')) {
  const edges = [];
  const part = clientPart(path);
  const source = read(path);
  if (!CLIENT_MAY_IMPORT[part])
    findings.push({ path, line: 1, text: 'not in a known folder of client/src: move it, or extend CLIENT_MAY_IMPORT' });
  for (const { 1: isType, 2: name, index } of source.matchAll(/(?:^(?:import|export) (type )?[^'=]*?|import\()'(\.[^']+)\.js'/gm)) {
    const line = source.slice(0, index).split('\n').length;
    const target = join(dirname(path), `${name}.ts`);
    const violation = clientViolation(part, target, Boolean(isType));
    if (violation) findings.push({ path, line, text: `"${name}.js" must not be imported here: ${violation}` });
    edges.push({ target, line });
  }
  graph.set(path, edges);
}

const done = new Set();
function visit(path, trail) {
  if (done.has(path)) return;
  const at = trail.indexOf(path);
  if (at >= 0) {
    const circle = [...trail.slice(at), path];
    findings.push({ path, line: 1, text: `a cycle of includes or imports: ${circle.join(' -> ')}` });
    return;
  }
  for (const { target } of graph.get(path) ?? []) visit(target, [...trail, path]);
  done.add(path);
}
for (const path of graph.keys()) visit(path, []);
finish(findings);
