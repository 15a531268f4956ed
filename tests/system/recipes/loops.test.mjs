// Each loop over the hosts that the manual prints must stop at the first host that fails, and report that without closing the reader's shell.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';

/** A loop that changes something on each host. A loop in one line, and one that only prints findings, must visit every host. */
const LOOP = /^(?:\(?for host in bff-|\(for host in \$).*; do\n(?: .*\n)+done\)?$/gm;
const loops = readdirSync('docs', { recursive: true }).filter((name) => name.endsWith('.md')).flatMap((name) =>
  readPage(`docs/${name}`).codes('sh').flatMap((code) => code.match(LOOP) ?? []).filter((loop) => !loop.includes('|| echo')).map((loop) => ({ name, loop })));

const [HOSTS] = /^hosts=.*/.exec(codeBlock('https-prepare-hosts'));

/** Pastes the loop into an interactive shell, in which every command for the host `failing` fails. */
function paste(t, loop, failing) {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-loops-'));
  t.after(() => rmSync(dir, { recursive: true }));
  mkdirSync(join(dir, 'bin'));
  symlinkSync(resolve('deploy'), join(dir, 'deploy'));
  for (const [, file] of loop.matchAll(/<([\w.-]+)\s/g)) writeFileSync(join(dir, file), '');
  for (const file of /for file in (.*);/.exec(loop)?.[1].split(' ') ?? []) writeFileSync(join(dir, file), '');
  // glbpd-setup gets the names of all hosts after --hosts.
  const standIn = `#!/bin/sh\ncall=$*\ncall=\${call%%--hosts*}\necho "$call" >>${dir}/calls\ncase "$call" in *${failing}*) exit 1 ;; esac\n`;
  for (const program of ['bin/ssh', 'bin/scp', 'bin/docker', 'bin/rsync', 'bin/curl', 'test-release']) writeFileSync(join(dir, program), standIn, { mode: 0o755 });
  const { stdout } = spawnSync('bash', ['--norc', '-i'], {
    cwd: dir, encoding: 'utf8', env: { PATH: `${dir}/bin:${process.env.PATH}` }, detached: true, input: `${HOSTS}\n${loop}\necho "status $?"; cat calls\n`,
  });
  return { status: /^status (\d+)$/m.exec(stdout)?.[1], reachedLastHost: stdout.includes('bff-3') };
}

test('the manual has such loops', () => assert.ok(loops.length >= 26, `${loops.length} loops`));

for (const [index, { name, loop }] of loops.entries()) {
  test(`loop ${index + 1}, in ${name}, stops with an error at a host that fails`, (t) => {
    assert.deepEqual(paste(t, loop, 'bff-2'), { status: '1', reachedLastHost: false }, loop);
    assert.deepEqual(paste(t, loop, 'no-such-host'), { status: '0', reachedLastHost: true }, loop);
  });
}
