// The dependency rule: nothing below includes anything above, and no file includes itself by way
// of others. Floors from below: proto/, agent/, tests/; within proto/: wire/ below group/.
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
  ctl: ['modes/apply', 'modes/forward', 'modes/handover', 'doctor', 'cli', 'config'],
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

const done = new Set();
function visit(path, trail) {
  if (done.has(path)) return;
  const at = trail.indexOf(path);
  if (at >= 0) {
    const circle = [...trail.slice(at), path];
    findings.push({ path, line: 1, text: `a circle of includes: ${circle.join(' -> ')}` });
    return;
  }
  for (const { target } of graph.get(path) ?? []) visit(target, [...trail, path]);
  done.add(path);
}
for (const path of graph.keys()) visit(path, []);
finish(findings);
