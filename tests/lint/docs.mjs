// Documents: the top-level ones exist, and every relative link leads somewhere.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { files, finish, read, ROOT } from './files.mjs';

const TOP = ['README.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md', 'CHANGELOG.md', 'LICENSE'];

const findings = TOP.filter((path) => !existsSync(join(ROOT, path)))
  .map((path) => ({ path, line: 1, text: 'missing: write it' }));

for (const path of files((name) => name.endsWith('.md')))
  read(path).split('\n').forEach((text, k) => {
    for (const [, target] of text.matchAll(/\]\(([^)#\s]+)(?:#[^)]*)?\)/g))
      if (!/^[a-z]+:/.test(target) && !existsSync(join(ROOT, dirname(path), target)))
        findings.push({ path, line: k + 1, text: `the link to ${target} leads nowhere` });
  });
finish(findings);
