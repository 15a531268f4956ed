#!/usr/bin/env node
// Runs the commands of docs/benchmarks.md and tests/bench/resources.md, and rewrites their tables and the READMEs' figures.
// Needs root and an idle machine.
//
//   tests/bench/publish.mjs STEP…    a step is the anchor of a section, such as an-election
//   tests/bench/publish.mjs all      takes about two hours
//
// Each step is written when it ends. Read the sentences about its figures again before you commit it.

import '../support/script.mjs';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { allSteps, PAGE, READMES, withHeadlines, withTables } from '../support/figures.mjs';
import { readPage } from '../support/markdown.mjs';
import { RELEASES } from '../support/releases.mjs';

/** With this sentence, a section is exempt from the release that the page names. */
const UNRELEASED = 'This section was measured with the current, unreleased version.';

const rewrite = (path, change) => writeFileSync(path, change(readFileSync(path, 'utf8')));
const stepNamed = (name) => allSteps(readPage).find((step) => step.name === name);

function refuse(message) {
  console.error(message);
  process.exit(2);
}

/** Shows the output too, so that a run that cannot be written is not lost. */
async function outputOf(commands) {
  const shell = spawn('bash', ['-ec', commands], { stdio: ['ignore', 'pipe', 'inherit'] });
  let output = '';
  shell.stdout.setEncoding('utf8').on('data', (text) => (output += text)).pipe(process.stdout);
  const [status, signal] = await once(shell, 'close');
  if (status !== 0) throw new Error(`its commands ended with ${signal ?? `status ${status}`}`);
  return output;
}

const known = allSteps(readPage).map(({ name }) => name);
const names = process.argv.slice(2).flatMap((name) => (name === 'all' ? known : [name]));
if (names.length === 0 || !names.every((name) => known.includes(name))) refuse(`name all, or steps from these: ${known.join(', ')}`);
const { intro } = readPage(PAGE);
const [{ model }] = cpus();
const version = execFileSync('deploy/version', { encoding: 'utf8' }).trim();
if (!intro.spans.includes(model)) refuse(`${PAGE} was measured on another processor. To use this one, name \`${model}\` there, and run all steps.`);
const isAboutThisTree = (name) => intro.text.includes(`glbpd ${version}`) || (!RELEASES.includes(version) && stepNamed(name).text.includes(UNRELEASED));
if (!names.every(isAboutThisTree))
  refuse(`${PAGE} is about another release. Name glbpd ${version} there, and run each step that this release affects.
Before a release, you can instead write this in each section that you run: ${UNRELEASED}`);

delete process.env.GLBPD; // The programs would measure that instead of this tree.
execFileSync('bash', ['-ec', `cmake --fresh --preset release -DGLBP_TESTS=ON
  cmake --build --preset release --target glbpd glbpctl glbp-link bench-least
  npm --prefix client run build`], { stdio: 'inherit' });

for (const name of names) {
  try {
    const output = await outputOf(stepNamed(name).commands);
    const step = stepNamed(name);
    rewrite(step.path, (text) => text.replace(step.text, () => withTables(step, output)));
    for (const readme of READMES) rewrite(readme, (text) => withHeadlines(text, readPage(PAGE)));
    console.error(`${name} is written`);
  } catch (error) {
    console.error(`${name} failed: ${error.message}`);
    process.exitCode = 1;
  }
}
