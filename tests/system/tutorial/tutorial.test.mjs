// Types the numbered steps of docs/tutorial.md into two terminals, and compares what they print with the page.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { codeSteps } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { until } from '../../support/wait.mjs';
import { followPageSteps } from './demo-page.mjs';
import { startProxy } from './proxy.mjs';

const ROOT = new URL('../../../', import.meta.url);
const START_MS = 600_000; // the demo may have to build glbpd
const FINISHED = 'the command has finished';

/** The page's commands, each with its prompt and the lines of its output. */
function readSteps() {
  return codeSteps('demo-start', 'demo-pool', 'demo-kill-leader', 'demo-log', 'demo-doctor', 'demo-restart', 'demo-drain', 'demo-undrain', 'demo-quit')
    .flatMap(({ code }) => code.split(/^(?=[$>] )/m))
    .map((step) => {
      const [command, ...output] = step.trimEnd().split('\n');
      return { prompt: command[0], command: command.slice(2), output: output.filter((line) => line !== '...') };
    });
}

/** Removes what differs between runs: times, durations, terms, counts of requests and the width of columns. */
function normalize(text) {
  return text
    .replaceAll(/\d\d:\d\d:\d\d\.\d+Z|\d{13}(\.bff-\d\.\d+)?|[\d.]+ m?s\b/g, 'N')
    .replaceAll(/\d+ requests:.* attempts failed/g, 'COUNTS')
    .replaceAll(/[ \r]+/g, ' ');
}

function containsInOrder(text, lines) {
  let rest = normalize(text);
  return lines.map(normalize).every((line) => {
    const at = rest.indexOf(line);
    rest = rest.slice(at + line.length);
    return at >= 0;
  });
}

function openTerminal(env, program, ...args) {
  const child = spawn(program, args, { cwd: ROOT, env: { ...process.env, ...env, NO_COLOR: '1', SHELL: '/bin/bash' } });
  const terminal = { child, text: '', closed: once(child, 'close') };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => { terminal.text += data; });
  return terminal;
}

function type(terminal, line) {
  terminal.text = '';
  terminal.child.stdin.write(`${line}\n`);
}

const comparison = (terminal, lines) => `expected:\n${lines.join('\n')}\nprinted:\n${terminal.text}`;

function untilPrinted(terminal, lines, limitMs) {
  return until(() => `output\n${comparison(terminal, lines)}`, () => {
    if (containsInOrder(terminal.text, lines)) return true;
    assert.ok(terminal.child.stdout.readable, comparison(terminal, lines));
  }, limitMs);
}

/** A reader takes seconds for each step, so a command is repeated until the agents have caught up. */
function runInShell(shell, { command, output }) {
  return until(() => `${command}\n${comparison(shell, output)}`, async () => {
    type(shell, `${command}; echo ${FINISHED}`);
    await untilPrinted(shell, [FINISHED]);
    return containsInOrder(shell.text, output);
  });
}

function untilPageIsServed(url, demo) {
  return until(() => `the page\n${demo.text}`, async () => {
    const html = await fetch(url).then((response) => response.text(), () => '');
    if (html.includes('id="app"')) return true;
    assert.ok(!demo.text.includes('the page is not built'), demo.text);
  }, START_MS);
}

test('the commands of the tutorial print what it shows, also with http_proxy set', async (t) => {
  const parent = mkdtempSync(join(tmpdir(), 'glbp-tutorial-'));
  const dir = join(parent, 'demo');
  const [start, ...steps] = readSteps().map((step) => ({ ...step, command: step.command.replaceAll('/tmp/demo', dir) }));
  assert.equal(steps.at(-1).command, 'q');
  const proxy = await startProxy(t);
  const demo = openTerminal(proxy, 'script', '--quiet', '--return', '--command', start.command, '/dev/null');
  const shell = openTerminal(proxy, 'bash');
  t.after(async () => {
    shell.child.stdin.end();
    demo.child.kill();
    await demo.closed;
    rmSync(parent, { recursive: true, force: true });
  });

  await untilPrinted(demo, start.output, START_MS);
  assert.doesNotMatch(demo.text.split('every agent serves this pool')[0], /%GLBP-/, 'no log line comes before the pool');
  const section = readPage('docs/tutorial.md').section('6. Watch a page fail over');
  const url = section.links.find((link) => link.startsWith('http:'));
  await untilPageIsServed(url, demo);
  for (const step of steps) {
    if (step === steps.at(-1)) await followPageSteps(t, url, section.text);
    if (step.prompt === '$') {
      await runInShell(shell, step);
    } else {
      type(demo, step.command);
      await untilPrinted(demo, step.output);
    }
  }
  assert.deepEqual(await demo.closed, [0, null]);
  assert.ok(!existsSync(dir));
});
