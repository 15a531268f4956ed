// The client in workerd, which forbids timers and requests at module level, and drops those of a request that has ended.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { codeBlock } from '../../support/manual.mjs';
import { startSingleAgent } from '../../support/single-agent.mjs';
import { until } from '../../support/wait.mjs';
import { folder, PROJECT, serve, startGateways } from './lib/servers.mjs';

// The binary itself. The package's command can be a wrapper, whose child would outlive the test.
const WORKERD = createRequire(join(PROJECT, 'package.json'))('workerd').default;
const [KEEP_ALIVE] = /ctx\.waitUntil.*/.exec(codeBlock('workerd-client'));

const worker = (options, start) => `
import { createGlbp } from 'glbp.js'
const glbp = createGlbp(${JSON.stringify(options)})
${start ? 'glbp.start()' : ''}
export default {
  async fetch(request, env, ctx) {
    const { pathname, searchParams } = new URL(request.url)
    if (pathname === '/health') return new Response()
    ${KEEP_ALIVE}
    const response = await glbp.fetch('/api/me', { glbp: { key: searchParams.get('key') ?? undefined } }).catch(String)
    return Response.json({ ...(response.ok ? await response.json() : { error: response }), group: glbp.pool?.group })
  },
}`;

const CONFIG = `
using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      compatibilityDate = "2025-09-01",
      modules = [(name = "worker.js", esModule = embed "worker.js"), (name = "glbp.js", esModule = embed "glbp.js")],
    )),
    (name = "internet", network = (allow = ["local"])),
  ],
  sockets = [(name = "http", service = "main")],
);`;

/** Resolves with a function that sends a request through the worker. */
async function startWorker(t, options, start) {
  const dir = folder({
    'config.capnp': CONFIG,
    'worker.js': worker(options, start),
    'glbp.js': readFileSync(join(PROJECT, 'node_modules/glbp-client/dist/index.js')),
  });
  const { url } = await serve(t, (port) =>
    [WORKERD, 'serve', join(dir, 'config.capnp'), `--socket-addr=http=127.0.0.1:${port}`]);
  return async (query = '') => {
    const response = await fetch(`${url}/${query}`, { signal: AbortSignal.timeout(20000) });
    assert.equal(response.status, 200);
    return response.json();
  };
}

for (const start of [true, false]) {
  test(`a session fails over twice ${start ? 'with' : 'without'} start() at module level`, async (t) => {
    const gateways = await startGateways(t);
    const send = await startWorker(t, { gateways: gateways.map(({ url }) => url) }, start);
    let alive = gateways;
    for (;;) {
      const first = await send('?key=alice');
      const holder = alive.find(({ url }) => url === first.gateway);
      assert.ok(holder, JSON.stringify(first));
      for (let k = 0; k < 5; k++) assert.deepEqual(await send('?key=alice'), first);
      for (const reply of await Promise.all(Array.from({ length: 10 }, () => send()))) assert.equal(reply.error, undefined);
      if (alive.length === 1) break;
      await holder.kill();
      alive = alive.filter((gateway) => gateway !== holder);
    }
  });
}

test('the pool of an agent arrives with start() at module level', async (t) => {
  const { agent, host, adminPort } = await startSingleAgent(process.env.GLBPD, process.env.SITE_DIR);
  t.after(() => agent.end());
  const send = await startWorker(t, { agents: [`http://${host}:${adminPort}/pool/web`] }, true);
  await until('the pool arrives', async () => (await send()).group === 'web');
});
