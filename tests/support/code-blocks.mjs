// The Markdown reader for shell scripts. FILE is absolute, or relative to the repository's root.
//
//   node code-blocks.mjs FILE [--section REGEX] [--language NAME] [--containing TEXT]
//       prints the only such block
//   node code-blocks.mjs FILE --section REGEX --into DIR
//       writes the blocks of all such sections, without their subsections, to DIR/01.LANGUAGE and so on
//
// REGEX must match a whole title.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { selectBlocks } from './block-selection.mjs';

const { blocks, into } = selectBlocks(process.argv.slice(2));

if (into) {
  mkdirSync(into, { recursive: true });
  blocks.forEach(({ language, code }, k) => writeFileSync(join(into, `${String(k + 1).padStart(2, '0')}.${language}`), code));
} else {
  process.stdout.write(blocks[0].code);
}
