// The demo cleans up after a signal, even if another one follows at once, as from a terminal that closes.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../support/wait.mjs';

const START_MS = 600_000; // the demo may have to build glbpd
/** The demo's shell reads this first. It sends the second signal at the worst moment: before the clean-up can ignore it. */
const SECOND_SIGNAL = 'trap() { [ "${FUNCNAME[1]:-}" != clean_up ] || kill -TERM $$; builtin trap "$@"; }';

const isRunning = (pid) => existsSync(`/proc/${pid}/exe`);

for (const [signals, preamble, port] of [['one signal', '', 21000], ['two signals', SECOND_SIGNAL, 22000]]) {
  test(`after ${signals}, the demo's agents have ended and its folder is gone`, async (t) => {
    const parent = mkdtempSync(join(tmpdir(), 'glbp-signals-'));
    t.after(() => rmSync(parent, { recursive: true }));
    const dir = join(parent, 'demo');
    const env = { ...process.env, BASH_ENV: join(parent, 'preamble') };
    writeFileSync(env.BASH_ENV, preamble);
    const demo = spawn('deploy/demo', ['--no-install', '--ports', port, '--dir', dir], { env, stdio: 'ignore' });
    const exited = once(demo, 'exit');
    await until('the demo to start', () => {
      assert.equal(demo.exitCode, null);
      return existsSync(join(dir, 'started'));
    }, START_MS);
    const agents = [1, 2, 3].map((number) => Number(readFileSync(join(dir, `bff-${number}/agent.pid`), 'utf8')));
    assert.deepEqual(agents.filter(isRunning), agents);

    demo.kill();
    assert.deepEqual([await exited, agents.filter(isRunning), existsSync(dir)], [[143, null], [], false]);
  });
}
