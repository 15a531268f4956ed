// support/ imports no suite, and system/ and bench/ share code only through support/.
import { dirname, join } from 'node:path';
import { files, finish, read } from './files.mjs';

const REFERENCE = /(?:from |import ?\(?)['"](\.[^'"]+)['"]|#include "([^"]+)"/;

const findings = [];
for (const folder of ['tests/support', 'tests/system', 'tests/bench']) {
  const allowed = [folder, 'tests/support', 'tests/node_modules'];
  for (const path of files((name) => /\.(m?js|[ch])$/.test(name), folder))
    read(path).split('\n').forEach((text, index) => {
      const [, imported, included] = REFERENCE.exec(text) ?? [];
      const target = imported ? join(dirname(path), imported) : included;
      if (target?.startsWith('tests/') && !allowed.some((prefix) => target.startsWith(`${prefix}/`)))
        findings.push({ path, line: index + 1, text: `imports ${target}: move the shared code to tests/support` });
    });
}
finish(findings);
