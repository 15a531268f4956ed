// What the demo and the server of its page refuse.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

function makeDirectory(t) {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-refusal-'));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

test('a refused --dir keeps its files, and the processes that they name', async (t) => {
  const dir = makeDirectory(t);
  const bystander = spawn('sleep', ['600']);
  const exited = once(bystander, 'exit');
  const pidFile = join(dir, 'bff-1/agent.pid');
  mkdirSync(join(dir, 'bff-1'));
  writeFileSync(pidFile, String(bystander.pid));

  const { status, stderr } = spawnSync('deploy/demo', ['--no-install', '--ports', '20000', '--dir', dir], { encoding: 'utf8' });
  bystander.kill('SIGUSR2');
  assert.match(stderr, /--dir needs a directory that does not exist yet/);
  assert.equal(status, 1);
  assert.deepEqual(await exited, [null, 'SIGUSR2']);
  assert.ok(existsSync(pidFile));
});

test('the buttons work at a loopback address, but not at a name that only begins like one', async (t) => {
  const dir = makeDirectory(t);
  const config = join(dir, 'config.json');
  writeFileSync(join(dir, 'index.html'), 'the page');
  writeFileSync(config, JSON.stringify({ nodes: { 'bff-1': '' } }));
  const server = spawn(process.execPath, ['deploy/page/page.mjs', '--root', dir, '--config', config, '--port', '0', '--control', 'true']);
  t.after(() => server.kill());
  const [url] = /http:\S+/.exec(await once(server.stdout, 'data'));

  for (const [name, status] of Object.entries({ '127.0.0.1': 200, localhost: 200, '127.0.0.1.example.test': 403 })) {
    const host = `${name}:${new URL(url).port}`;
    const headers = { host, origin: `http://${host}`, 'content-type': 'application/json' };
    const click = request(`${url}/control`, { method: 'POST', headers }).end(JSON.stringify({ node: 'bff-1', what: 'mend' }));
    const [response] = await once(click, 'response');
    assert.equal(response.resume().statusCode, status, name);
  }
});
