// The script of "Reload nginx when the gateway goes down" in docs/forwarders.md, run as its unit would against a real nginx.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Process } from '../../support/cluster/process.mjs';
import { installReloadRecipe } from '../../support/experiments/writes/recipes.mjs';
import { nginxTempPaths } from '../../support/nginx.mjs';
import { eventually, until } from '../../support/wait.mjs';

async function startNginx(t) {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-reload-'));
  chmodSync(dir, 0o777);
  writeFileSync(join(dir, 'nginx.conf'), `daemon off; pid ${dir}/nginx.pid; events {}
    http {
      ${nginxTempPaths(dir)}
      access_log off;
      lingering_time 10m; lingering_timeout 10m;
      server { listen unix:${dir}/socket; return 200; }
    }\n`);
  const nginx = new Process(['nginx', '-e', 'stderr', '-c', join(dir, 'nginx.conf')], { log: join(dir, 'nginx.log') });
  t.after(async () => {
    await nginx.end();
    rmSync(dir, { recursive: true });
  });
  await until('nginx runs', () => existsSync(join(dir, 'nginx.pid')));

  const { script, capability } = installReloadRecipe(dir);
  const call = (args, capabilities = `+${capability}`) => spawnSync('setpriv',
    ['--reuid=nobody', '--clear-groups', `--inh-caps=${capabilities}`, `--ambient-caps=${capabilities}`, script, ...args],
    { env: { PATH: process.env.PATH, RUNTIME_DIRECTORY: dir }, encoding: 'utf8' });
  const count = (title) => Number(spawnSync('pgrep', ['-c', '-P', String(nginx.pid), '-f', title], { encoding: 'utf8' }).stdout);
  const expectOldWorkers = (old) => eventually(() => assert.deepEqual([count('shutting down'), count('worker process$')], [old, 1]));

  /** Like a WebSocket, a request whose body never ends keeps its worker alive. */
  async function hold() {
    const socket = connect(join(dir, 'socket')).on('error', () => {});
    socket.write('POST / HTTP/1.1\r\nHost: shop\r\nContent-Length: 9\r\n\r\n');
    await once(socket, 'data');
    return socket;
  }
  await expectOldWorkers(0);
  return { call, expectOldWorkers, hold };
}

test('a flapping check piles up no workers, and reloads resume when the old ones have exited', { timeout: 120_000 }, async (t) => {
  const { call, expectOldWorkers, hold } = await startNginx(t);
  async function flap(oldWorkers) {
    const socket = await hold();
    for (const value of ['out', 'in']) {
      assert.equal(call(['set', value]).status, 0);
      assert.equal(call(['get']).stdout, `${value}\n`);
      await expectOldWorkers(oldWorkers);
    }
    return socket;
  }
  const sockets = [];
  for (const oldWorkers of [1, 2, 2, 2, 2]) sockets.push(await flap(oldWorkers));
  for (const socket of sockets) socket.destroy();
  await expectOldWorkers(0);
  (await flap(1)).destroy();
});

test('without the capability, the script fails with a reason, so that the runner warns', { timeout: 120_000 }, async (t) => {
  const { call } = await startNginx(t);
  const { status, stderr } = call(['set', 'out'], '-all');
  assert.notEqual(status, 0);
  assert.match(stderr, /not permitted/);
  assert.equal(call(['get']).stdout, 'in\n');
});
