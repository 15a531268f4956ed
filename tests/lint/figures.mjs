// The pages of benchmarks name one release, and the READMEs repeat their figures exactly.
import { PAGE, PAGES, READMES, withHeadlines } from '../support/figures.mjs';
import { readPage } from '../support/markdown.mjs';
import { commitOf, RELEASES } from '../support/releases.mjs';
import { finish, read } from './files.mjs';

const page = readPage(PAGE);
const [, current] = /^project\(\S+ VERSION (\S+)/m.exec(read('CMakeLists.txt'));
const releaseOf = (word) => [...RELEASES, current].find((name) => [name, `v${name}`].includes(word)) ?? RELEASES.find((name) => word.startsWith(commitOf(name)));

const mentions = PAGES.flatMap((path) => read(path).split('\n').flatMap((text, k) =>
  (text.match(/\w+(?:\.\d+)*/g) ?? []).map(releaseOf).filter(Boolean).map((release) => ({ path, release, line: k + 1 }))));
const findings = mentions.filter(({ release }) => release !== mentions[0].release).map(({ path, release, line }) =>
  ({ path, line, text: `names ${release} besides ${mentions[0].release}: measure again with tests/bench/publish.mjs, and compare no releases here` }));
if (mentions[0]?.path !== PAGE) findings.push({ path: PAGE, line: 1, text: 'names no release: say which one was measured' });

for (const path of READMES) {
  const lines = read(path).split('\n');
  try {
    withHeadlines(read(path), page).split('\n').forEach((wanted, k) => {
      if (wanted !== lines[k]) findings.push({ path, line: k + 1, text: `differs from ${PAGE}: write ${wanted}` });
    });
  } catch (error) {
    findings.push({ path, line: 1, text: `${error.message}: restore that, or adapt tests/support/figures.mjs` });
  }
}
finish(findings);
