// Caps of the style: a function 70 lines, blocks nested 4 deep.
import { functions } from './c-tokens.mjs';
import { files, finish, isC, read } from './files.mjs';

const FUNCTION_LINES = 70;
const NESTING = 4;

const findings = [];
for (const path of files(isC)) {
  const source = read(path);
  for (const { name, first, last, depth, deepest } of functions(source)) {
    const length = last - first + 1;
    if (length > FUNCTION_LINES)
      findings.push({ path, line: first, text: `${name}() has ${length} lines, the cap is `
        + `${FUNCTION_LINES}: give a part of it a name of its own` });
    if (depth > NESTING)
      findings.push({ path, line: deepest, text: `${name}() nests ${depth} deep, the cap is `
        + `${NESTING}: return early or take the inner loop out` });
  }
}
finish(findings);
