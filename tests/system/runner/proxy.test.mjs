// tests/run on a machine that reaches the Internet through a proxy.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { run } from './copy.mjs';

/** It serves as the site and as the proxy. Only a request to a proxy has a whole URL. */
const SERVER = `
  const server = http.createServer(({ url }, response) => response.end(url === '/' ? 'direct' : 'proxy'));
  server.listen(0, '127.0.0.1', () => console.log(String(server.address().port)));`;

test("the tests' hosts and the user's exceptions bypass the proxy, and other hosts do not", async (t) => {
  const server = spawn(process.execPath, ['-e', SERVER]);
  t.after(() => server.kill());
  const address = `127.0.0.1:${Number(String(await once(server.stdout, 'data')))}`;
  // With --connect-to, a request that takes the proxy asks for a tunnel, which the server refuses.
  const suite = `run() {
    for host in 127.0.0.2 localhost 10.77.0.1 bff-1.example.com shop.test own.invalid; do
        check $host test "$(curl -s --connect-to ::${address} http://$host/)" = direct
    done
    check mirror test "$(curl -s http://mirror.invalid/)" = proxy
  }`;
  const { total, stdout } = run({ 'requests.sh': suite }, ['all'], { http_proxy: `http://${address}`, no_proxy: 'own.invalid' });
  assert.equal(total, '7 passed, 0 failed, 0 skipped', stdout);
});
