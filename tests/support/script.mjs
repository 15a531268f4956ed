// The first import of a program that people run, such as a benchmark. With -h or --help, it prints the comment at the top
// of that program and exits. Otherwise it changes to the repository root, so that the program can start in any folder.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const [, program, ...args] = process.argv;
if (args.includes('--help') || args.includes('-h')) {
  const [comment] = /^(?:\/\/.*\n)+/m.exec(readFileSync(program, 'utf8'));
  process.stdout.write(comment.replaceAll(/^\/\/ ?/gm, ''));
  process.exit(0);
}
process.chdir(fileURLToPath(new URL('../..', import.meta.url)));
